/** Maps verdicts and other states to texts and colours, for all views. */

import type { Theme, Tone } from '../hooks/screen/theme.ts';
import type { Action, ActionOutcome } from '../model/action.ts';
import { hasNoRights } from '../model/actions/permissions.ts';
import { singleActionOf } from '../model/actions/rollouts.ts';
import { isGoodOutcome } from '../model/actions/verbs.ts';
import type {
  CapabilityStatus,
  CheckFacts,
  CheckState,
  Cluster,
  InstanceState,
  PushedEvents,
  Verdict,
} from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { isStandby, isSystemdSilent } from '../model/lookup.ts';
import type { NodeRights, SshState } from '../model/observation.ts';
import type { Rollout } from '../model/rollout.ts';
import { markOf, type Shown } from '../state/shown-health.ts';
import { width } from './text.ts';

/** The order in which verdicts are counted. */
export const WORST_FIRST: readonly Verdict[] = [
  'down',
  'late',
  'degraded',
  'blocked',
  'starting',
  'unknown',
  'ok',
];

/** True if the node is unreachable while others answer. Its instances are shown as down, as users cannot reach them. */
export const isNodeDead = ({ nodes }: Cluster, name: NodeName): boolean => {
  const node = nodes.get(name);
  return (
    node?.reachable === false &&
    node.verdict === 'down' &&
    [...nodes.values()].some((other) => other.reachable)
  );
};

/** The verdict that an instance's mark shows. */
export const displayedVerdict = (instance: Shown<InstanceState>, cluster: Cluster): Verdict =>
  isNodeDead(cluster, instance.node) ? 'down' : markOf(instance);

/** The mark and the word of a check. A failure that is not yet confirmed leaves the verdict, but is not shown as "ok". */
export const checkStatus = (
  { verdict }: CheckState,
  facts: CheckFacts | undefined,
): { readonly verdict: Verdict; readonly word: string } =>
  verdict === 'ok' && facts?.last?.ok === false
    ? { verdict: 'unknown', word: 'checking again' }
    : { verdict: verdict === 'failing' ? 'down' : verdict, word: verdict };

const STATUS_MAX_CHARS = 9;

/**
 * Returns the mark and the short status for an instance in a cell of `columns` columns. The status is omitted for a
 * healthy instance, for a blocked one (whose row names the cause), and if it does not fit.
 */
export const instanceCell = (
  instance: InstanceState,
  cluster: Cluster,
  { glyph, symbols }: Theme,
  columns: number,
) => {
  const verdict = displayedVerdict(instance, cluster);
  const omitsStatus = !isStandby(instance) && (instance.verdict === 'ok' || instance.verdict === 'blocked');
  const shortStatus =
    instance.label.length <= STATUS_MAX_CHARS
      ? instance.label
      : `${instance.label.slice(0, STATUS_MAX_CHARS - 1)}.`;
  // A standby must not look like one more copy that runs.
  const mark = isStandby(instance) ? symbols.dot : glyph(verdict);
  return { verdict, mark, label: omitsStatus || width(shortStatus) + 2 > columns ? '' : shortStatus };
};

export const CAPABILITY_VERDICTS: Readonly<Record<CapabilityStatus, Verdict>> = {
  works: 'ok',
  // A capability at risk still works, but it needs attention.
  'at-risk': 'late',
  starting: 'starting',
  unknown: 'unknown',
  degraded: 'degraded',
  lost: 'down',
};

/** A node's ssh connection as a short text and a verdict for its colour. If it is up, names a missing feature. */
export const sshStatusLabel = (
  connection: SshState,
  pushed?: PushedEvents,
  rights?: NodeRights,
): readonly [string, Verdict | 'plain'] => {
  switch (connection.state) {
    case 'none':
      return ['no ssh', 'unknown'];
    case 'connecting':
      return ['opening', 'starting'];
    case 'up':
      if (rights !== undefined && hasNoRights(rights))
        return [rights.by === 'sudo' ? 'no sudo' : 'no rights', 'degraded'];
      if (pushed?.feeds.bus?.state === 'failed') return ['polled', 'unknown'];
      return pushed?.feeds.journal?.state === 'failed' ? ['no log', 'unknown'] : ['ssh up', 'plain'];
    case 'failed':
      return [isSystemdSilent(connection) ? 'no data' : 'ssh fails', 'degraded'];
  }
};

const OUTCOME_VERDICTS: Readonly<Record<ActionOutcome, Verdict>> = {
  succeeded: 'ok',
  unverified: 'unknown',
  failed: 'down',
  'not-healthy': 'down',
  timeout: 'down',
  refused: 'unknown',
  cancelled: 'unknown',
  unknown: 'unknown',
};

/** The verdict whose mark an action gets. A running action looks like something that is starting. */
export const actionVerdict = (action: Action): Verdict =>
  action.outcome === undefined ? 'starting' : OUTCOME_VERDICTS[action.outcome];

/** The colour of the text about an action: only good and bad outcomes are coloured. */
export const actionTone = (action: Action): Tone => {
  const verdict = actionVerdict(action);
  return verdict === 'ok' || verdict === 'down' ? verdict : 'plain';
};

const ROLLOUT_VERDICTS = { running: 'starting', gate: 'starting', paused: 'degraded', done: 'ok' } as const;

export const rolloutVerdict = (rollout: Rollout): Verdict => {
  const { state, steps } = rollout;
  const singleAction = singleActionOf(rollout);
  if (singleAction !== undefined) return actionVerdict(singleAction);
  if (state === 'done' && steps.some(({ action }) => action?.outcome === 'unverified')) return 'unknown';
  if (state !== 'stopped') return ROLLOUT_VERDICTS[state];
  const endedSteps = steps.filter((step) => step.state === 'ended');
  // A rollout that was ended by hand, or refused before anything ran, has broken nothing.
  const hasFailed =
    endedSteps.length === steps.length || endedSteps.some(({ action }) => !isGoodOutcome(action?.outcome));
  return hasFailed ? 'down' : 'unknown';
};

export const rolloutTone = (rollout: Rollout): Tone => {
  const verdict = rolloutVerdict(rollout);
  return verdict === 'ok' || verdict === 'down' || verdict === 'degraded' ? verdict : 'plain';
};
