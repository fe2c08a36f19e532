/** Words the answer at the top of the first-boot view: the progress, when it is ready, and what holds it up. */
import type { BootProgress } from '../../diagnose/first-boot/model.ts';
import type { Verdict } from '../../model/cluster.ts';
import { formatAge, formatClock, formatElapsed, formatTook, plural } from '../../model/text/durations.ts';
import { bootOf } from '../../state/boot.ts';
import { type AppState, shown } from '../../state/state.ts';

type Answer = {
  readonly verdict: Verdict;
  readonly sentence: string;
  /** For narrow terminals. */
  readonly short: string;
  readonly second: string;
};

/** What holds the boot does not end by waiting. */
const isStuck = ({ nodes, heldBy }: BootProgress): boolean => {
  const state = nodes.find((node) => node.node === heldBy?.node)?.at?.state;
  return state === 'failed' || state === 'left-behind';
};

const bootingAnswer = (progress: BootProgress, clock: (inMs: number) => string): Answer => {
  const { done, total, etaMs, heldBy } = progress;
  const count = `${done} of ${total}`;
  const second = heldBy === undefined ? '' : `waiting for ${heldBy.words}`;
  if (etaMs !== undefined) {
    const left = formatElapsed(etaMs);
    const sentence = `${count} steps done, ready in about ${left} (${clock(etaMs)}).`;
    return { verdict: 'starting', sentence, short: `${count}, ready in about ${left}.`, second };
  }
  return isStuck(progress)
    ? {
        verdict: 'down',
        sentence: `${count} steps done. The failed step blocks the rest.`,
        short: `${count}, a step failed.`,
        second,
      }
    : { verdict: 'starting', sentence: `${count} steps done.`, short: `${count} steps done.`, second };
};

const unfinishedAnswer = (progress: BootProgress): Answer => {
  const { done, total, heldBy, nodes } = progress;
  const unseen = nodes.filter((node) => !node.seen);
  if (nodes.every((node) => !node.seen || node.at === undefined)) {
    const names = unseen.map((node) => node.node);
    const sentence = `${nodes.length - unseen.length} of ${nodes.length} nodes are ready.`;
    const few = names.length > 3 ? plural(names.length, 'node') : names.join(', ');
    return { verdict: 'unknown', sentence, short: sentence, second: `no data over ssh: ${few}` };
  }
  const left = `${total - done} of ${total} steps`;
  const second = heldBy?.words ?? '';
  // These steps were done before: a restart stopped them, or they stopped along with a restarted unit.
  return isStuck(progress)
    ? {
        verdict: 'down',
        sentence: `The boot has ended, but ${left} are not done.`,
        short: `${left} are not done.`,
        second,
      }
    : {
        verdict: 'starting',
        sentence: `The boot has ended; ${left} are starting again.`,
        short: `${left} starting again.`,
        second,
      };
};

/** "3 d ago", for a boot that ended before the console started to watch. */
const whenText = ({ past, nodes }: BootProgress, nowMs: number): string => {
  const ready = nodes.flatMap((node) => node.readyAtMs ?? []);
  return past && ready.length > 0 ? `, ${formatAge(nowMs - Math.max(...ready))} ago` : '';
};

const readyAnswer = (progress: BootProgress, nowMs: number): Answer => {
  const { nodes, tookMs, slowest } = progress;
  const last = nodes.find((node) => node.last)?.node;
  const took = `Ready${tookMs === undefined ? '' : ` after ${formatTook(tookMs)}`}${whenText(progress, nowMs)}`;
  return {
    verdict: 'ok',
    sentence: last === undefined ? `${took}.` : `${took}; ${last} was the last.`,
    short: `${took}.`,
    second:
      slowest === undefined
        ? ''
        : `slowest ${slowest.name} on ${slowest.node}: ${formatTook(slowest.tookMs)}, expected ${formatTook(slowest.expectedMs)}`,
  };
};

/** `second` is empty if there is nothing to add. */
export const bootAnswer = (state: AppState): Answer => {
  const progress = bootOf(state);
  switch (progress.phase) {
    case 'unseen':
      return {
        verdict: 'unknown',
        sentence: 'No data from systemd on any node yet.',
        short: 'No data from systemd yet.',
        second: 'this view shows what systemd reports over ssh',
      };
    case 'booting':
      return bootingAnswer(progress, (inMs) => formatClock(shown(state).nowMs + inMs, state.timeZone));
    case 'unfinished':
      return unfinishedAnswer(progress);
    case 'ready':
      return readyAnswer(progress, shown(state).nowMs);
    default:
      return progress.phase satisfies never;
  }
};
