/**
 * Relates the errors of a node to what the usual lines of its logs say (analyse/lost-success.ts): whether the work has
 * failed with them, or goes on. Pure.
 */

import { templateOf } from '../../logs/line-kind.ts';
import { isRefusal } from '../../logs/line-outcome.ts';
import { messageOf } from '../../logs/message.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import type { RepeatingError } from '../../model/log.ts';
import type { LostSuccess } from '../../model/lost-success.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import { elapsedOnNode, isUp, unitIn } from '../../model/unit-state.ts';

export type UsualLines = NonNullable<LostSuccess['usual']>;

export type WeighedError = RepeatingError & {
  /** The usual lines that have stopped, or have become rare, with this error. */
  readonly lostLines?: UsualLines;
  /** The usual lines of success go on beside this error. */
  readonly isHarmless?: boolean;
};

/** An error belongs to a loss of work if the two began within this time of each other, ms. */
const SAME_ONSET_MS = 60_000;

/** Failures are reported for so many of their pauses after the last one, or for `minMs`. */
const FADING = { pauses: 10, minMs: 45_000 };

const isSameMessage = (one: string, other: string): boolean =>
  templateOf(messageOf(one)) === templateOf(messageOf(other));

/** Whether the result is about the present run of a service. The work of a job ends as a matter of course. */
export const isOfPresentRun = (loss: LostSuccess, node: string, cluster: ClusterHealth): boolean => {
  const snapshot = cluster.facts.units.get(node);
  const unit = unitIn(snapshot, loss.unit);
  if (serviceAt(cluster, node, loss.unit)?.job) return false;
  // The units of other accounts are known only by their logs.
  if (snapshot === undefined || unit === undefined) return true;
  if (!isUp(unit)) return false;
  const startMs = cluster.atMs - (elapsedOnNode(snapshot, unit.activeEnterMs, cluster.atMs) ?? Infinity);
  if (startMs < loss.sinceMs) return true;
  if (loss.invocation && unit.invocation) return loss.invocation === unit.invocation;
  // The lines of a file do not tell their run, so a later run is blamed only once the earlier failures have ceased.
  const fadingMs = Math.max(FADING.minMs, (FADING.pauses * 60_000) / (loss.failure?.perMinute ?? 0));
  return cluster.atMs - startMs > fadingMs;
};

/** Whether the error has taken the place of the usual lines. Those that have only stopped are in another log. */
const accompanies = (error: RepeatingError, { failure, sinceMs }: LostSuccess): boolean =>
  (failure !== undefined && isSameMessage(error.text, failure.text)) ||
  (error.isNew && !isRefusal(error.text) && Math.abs(error.sinceMs - sinceMs) <= SAME_ONSET_MS);

const isListedAsHarmless = ({ text }: RepeatingError, { harmlessErrors = [] }: LostSuccess): boolean =>
  harmlessErrors.some((other) => isSameMessage(text, other) || (isRefusal(text) && isRefusal(other)));

/**
 * The repeating errors of a node, each with what it costs. A failure that has taken the place of the usual lines is
 * among them even if it is rare, has always occurred now and then, or is no error by its level.
 */
export const weighedErrors = (node: string, cluster: ClusterHealth): readonly WeighedError[] => {
  const { errors = [], lostSuccesses = [] } = cluster.facts.logErrors.get(node) ?? {};
  const results = lostSuccesses.filter((loss) => isOfPresentRun(loss, node, cluster));
  if (results.length === 0) return errors;
  const ownerOf = ({ unit }: { readonly unit: string }): string =>
    serviceAt(cluster, node, unit)?.name ?? unit;
  const resultsFor = (error: RepeatingError): readonly LostSuccess[] =>
    results.filter((result) => ownerOf(result) === ownerOf(error));
  const lossOf = (error: RepeatingError): LostSuccess | undefined =>
    resultsFor(error).find((loss) => loss.usual !== undefined && accompanies(error, loss));
  const unlisted = results.flatMap((loss): WeighedError | [] => {
    const { unit, invocation, sinceMs, failure, usual } = loss;
    if (failure === undefined || errors.some((error) => lossOf(error) === loss)) return [];
    return { ...failure, unit, invocation, sinceMs, isNew: true, lostLines: usual };
  });
  const weigh = (error: RepeatingError): WeighedError => {
    const lostLines = lossOf(error)?.usual;
    if (lostLines) return { ...error, isNew: true, lostLines };
    return { ...error, isHarmless: resultsFor(error).some((result) => isListedAsHarmless(error, result)) };
  };
  return [...unlisted, ...errors.map(weigh)];
};

const rateText = (perMinute: number): string =>
  perMinute >= 1 ? `${perMinute}/min` : `${Number((60 * perMinute).toPrecision(1))}/h`;

/** `"invoice … was sent" has fallen from 200/min to 20/min.` */
export const lostLinesText = ({ label, perMinute, perMinuteNow }: UsualLines): string => {
  const subject = label === '' ? 'Its usual line' : `"${label}"`;
  return perMinuteNow === 0
    ? `${subject} was logged ${rateText(perMinute)}, and has stopped.`
    : `${subject} has fallen from ${rateText(perMinute)} to ${rateText(perMinuteNow)}.`;
};
