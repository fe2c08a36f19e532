/** Computes the texts of the header's first row, and the figures beside a healthy verdict. Pure. */

import { detectorOf } from '../../diagnose/detectors/list.ts';
import type { FleetReport } from '../../diagnose/fleet/headline.ts';
import { outdatedAfterMs } from '../../diagnose/health/outdated-responses.ts';
import { frontTraffic } from '../../diagnose/signals/requests.ts';
import { reportedVerdict } from '../../diagnose/summary/reported-verdict.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import type { Verdict } from '../../model/cluster.ts';
import { formatAge, formatClock, formatDateTime, formatLatency } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { formatRate, formatShare } from '../../model/text/quantities.ts';
import { fastestPollIntervalMs } from '../../model/topology/check-schedule.ts';
import { acknowledgedCount } from '../../state/acknowledged.ts';
import { displayedCluster } from '../../state/derived.ts';
import { aggregateFigures, instanceFiguresOf, NOTABLE_ERROR_SHARE } from '../../state/figures.ts';
import { hasQuietHeader, headerState } from '../../state/progress-banner.ts';
import { type AppState, displayedData, type Figures, isOneHost } from '../../state/state.ts';
import { clip, width } from '../text.ts';

type TonedText = readonly [text: string, tone: Tone];

/** Data older than this many intervals is not called live. */
const LIVE_INTERVALS = 3;
/** Blanks between the parts of the first row. */
export const TITLE_GAP = 2;

/** Returns the flags that affect how keys and numbers must be read, such as PAUSED and READ-ONLY. */
const flagsOf = (state: AppState, showsHostNote: boolean): readonly TonedText[] => {
  const { headline, insecure } = displayedData(state).cluster;
  const isPast = state.mode.source === 'past';
  const flags: TonedText[] = [];
  // The flag is only the first clause, such as "Local host is too busy", for a header without room for the whole note.
  const hostProblem = showsHostNote ? undefined : headline.localProblem?.split(/[:,]/u)[0];
  if (hostProblem !== undefined) flags.push([hostProblem, 'flag']);
  if (state.pausedData !== undefined)
    flags.push(
      isPast ? ['PAUSED', 'flag'] : [`PAUSED ${formatAge(state.nowMs - state.pausedData.nowMs)}`, 'alarm'],
    );
  if (state.fullDisk !== undefined && !isPast) flags.push(['LOCAL DISK FULL', 'alarm']);
  if (state.unreadableData !== undefined) flags.push(['UNREADABLE DATA', 'flag']);
  if (insecure) flags.push(['INSECURE TLS', 'alarm']);
  if (state.mode.readOnly && !isPast) flags.push(['READ-ONLY', 'flag']);
  if (state.mode.source === 'demo' && state.inventory.cluster !== 'demo') flags.push(['DEMO', 'flag']);
  return flags;
};

const fleetAge = ({ dataMs, queryFailure }: FleetReport, nowMs: number): TonedText =>
  dataMs === undefined
    ? ['no data yet', 'faint']
    : [`Prometheus ${formatAge(nowMs - dataMs)} ago`, queryFailure === undefined ? 'plain' : 'down'];

/** Returns "live" while the data are young enough to support every verdict, and otherwise their age. */
const dataAgeLabel = (state: AppState): TonedText => {
  if (state.fleet !== undefined) return fleetAge(state.fleet, state.nowMs);
  const { dataAgeMs, oldestOutdatedAgeMs } = state.cluster;
  if (dataAgeMs === undefined) return ['no data yet', 'faint'];
  const isSshWatched = state.inventory.nodes.some(({ ssh }) => ssh !== undefined);
  const signalIntervalMs = fastestPollIntervalMs(state.topology, state.options, isSshWatched);
  const liveMs =
    state.options.lag === undefined ? LIVE_INTERVALS * signalIntervalMs : outdatedAfterMs(signalIntervalMs);
  return oldestOutdatedAgeMs === undefined && dataAgeMs <= liveMs
    ? ['live', 'faint']
    : [`stale ${formatAge(oldestOutdatedAgeMs ?? dataAgeMs)}`, 'down'];
};

/** The time and the age of the data or, for a recording, the moment on the screen. */
export const headerTimeOf = (state: AppState): readonly TonedText[] =>
  state.mode.source === 'past'
    ? [[` PAST ${formatDateTime(state.nowMs, state.timeZone)} `, 'past']]
    : [[formatClock(state.nowMs, state.timeZone), 'faint'], dataAgeLabel(state)];

const columnsOf = (...texts: readonly string[]): number =>
  texts.reduce((sum, text) => sum + width(text) + TITLE_GAP, 0);

/**
 * The left side of a first row of `columns` columns: the space for the banner, and the texts after it. Flexbox knows
 * no order of importance, so this decides it: the flags and the time stay, then the banner, the name, and the size.
 */
export const headerTitleOf = (state: AppState, columns: number, showsHostNote: boolean) => {
  const { banner } = state.mode;
  const { cluster: name, nodes } = state.inventory;
  const sizeText =
    (isOneHost(state) && nodes[0]?.name) || plural(state.fleet?.fleet?.nodes ?? nodes.length, 'node');
  const flags = flagsOf(state, showsHostNote);
  const bannerColumns = columns - 2 - columnsOf(...[...flags, ...headerTimeOf(state)].map(([text]) => text));
  const freeColumns = bannerColumns - (banner === undefined ? 0 : columnsOf(`[${banner}]`)) + TITLE_GAP;
  const hasOnlyName = flags.length === 0 && banner === undefined;
  const texts: TonedText[] = [];
  if (hasOnlyName || columnsOf(name) <= freeColumns)
    texts.push([clip(name, freeColumns - TITLE_GAP), 'strong']);
  if (sizeText !== name && columnsOf(name, sizeText) <= freeColumns) texts.push([sizeText, 'plain']);
  // A quiet header has this count beside its sentence. It comes last, and so is the first to be hidden.
  const count = hasQuietHeader(state) ? 0 : acknowledgedCount(displayedData(state).cluster);
  const acknowledged: readonly TonedText[] = count > 0 ? [[plural(count, 'acknowledged fault'), 'flag']] : [];
  return { bannerColumns, texts: [...texts, ...flags, ...acknowledged] };
};

/** The figures of the service that users call, as its row in the tree has them. */
const frontFigures = (state: AppState): Figures => {
  const figures = instanceFiguresOf(state);
  const frontInstances = frontTraffic(displayedCluster(state))?.all ?? [];
  return aggregateFigures(frontInstances.flatMap(({ instance }) => figures.get(instance.id) ?? []));
};

/** The sentence of a quiet header, and the figures beside it. "Healthy" never stands beside a notable share of errors. */
export const quietHeaderOf = (state: AppState) => {
  const { headline, findings } = displayedData(headerState(state)).cluster;
  const { verdict, sentence, users } = headline;
  const { requests, errors = 0, p95 } = frontFigures(state);
  const hasErrors = Boolean(requests) && errors >= NOTABLE_ERROR_SHARE;
  // Above a tree that is all green, the header says what it is still waiting for.
  if (verdict !== 'ok') return { verdict, sentence, figures: findings[0]?.evidence ?? [] };
  const figures = [
    requests !== undefined && `${formatRate(requests)} req/s`,
    requests && !hasErrors && `${formatShare(errors)} errors`,
    requests && p95 !== undefined && `p95 ${formatLatency(p95)}`,
    users,
  ].flatMap((text) => text || []);
  const withErrors = `All checks pass, but ${formatShare(errors)} of recent requests failed.`;
  return { verdict, sentence: hasErrors ? withErrors : sentence, figures };
};

/** The symbol before the headline. An anomaly is not "ok", and a sentence about a recovery never has that of a fault. */
export const headlineMarkOf = (state: AppState): Verdict => {
  const { cluster } = displayedData(headerState(state));
  const mark = reportedVerdict(cluster);
  const [first] = (state.pausedData ? undefined : state.sentenceSource)?.findings ?? cluster.findings;
  return mark !== 'ok' && first && detectorOf(first).isRecovery ? 'starting' : mark;
};
