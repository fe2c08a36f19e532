/** Reads a node's journal once, to its end. */
import type { NodeName } from '../../model/inventory.ts';
import type { LogLine } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { type FeedTrouble, troubleOf } from './feed.ts';
import { type JournalAsk, journalWays, MISSING, refusalAtEnd } from './journal.ts';
import { createJournalIntake, type JournalIntake } from './journal-intake.ts';

const DETAIL_CHARS = 200;

export type ReadOptions = {
  readonly node: NodeName;
  readonly link: Pick<Link, 'open'>;
  readonly ask: JournalAsk;
  readonly sudo: boolean;
  readonly intake: JournalIntake;
  /** Called when the intake may have new lines to drain. */
  readonly report: () => void;
  readonly signal: AbortSignal;
};

export type ReadTrouble = Pick<FeedTrouble, 'detail' | 'remedy'>;

/**
 * Reads everything into the intake. Resolves with the reason when the journal could not be read, with undefined when it
 * was read or the signal aborted.
 */
export const readJournal = async (options: ReadOptions): Promise<ReadTrouble | undefined> => {
  const { ask, sudo } = options;
  let trouble: FeedTrouble | undefined;
  for (const words of journalWays(ask, sudo)) {
    trouble = await readOnce(words, options);
    if (trouble?.kind !== 'refused') break;
  }
  return (
    trouble && {
      detail: sanitiseLine(trouble.detail, DETAIL_CHARS),
      remedy: sanitiseLine(trouble.remedy, DETAIL_CHARS),
    }
  );
};

const readOnce = async (
  words: readonly string[],
  { link, ask, intake, report, signal }: ReadOptions,
): Promise<FeedTrouble | undefined> => {
  if (signal.aborted) return undefined;
  const opened = await link.open(words);
  if (!opened.ok) return troubleOf({ kind: 'failed', failure: opened.failure }, 'journalctl', MISSING);
  const { command } = opened;
  intake.restart(ask.lines);
  command.stdout.on('data', (chunk: Uint8Array) => {
    // After an abort, another command may already be filling the intake.
    if (signal.aborted) return;
    intake.take(chunk);
    report();
  });
  // Drained so that the command cannot block; its end also carries the stderr text.
  command.stderr.resume();
  signal.addEventListener('abort', command.close, { once: true });
  if (signal.aborted) command.close();
  const drained = new Promise((resolve) => command.stdout.once('close', resolve));
  const [end] = await Promise.all([command.ended, drained]);
  signal.removeEventListener('abort', command.close);
  if (signal.aborted) return undefined;
  report();
  const refusal = refusalAtEnd(end);
  if (refusal !== undefined) return refusal;
  return end.kind === 'exited' && end.exitCode === 0 ? undefined : troubleOf(end, 'journalctl', MISSING);
};

const LAST_LINES = 50;
const LAST_LINES_MS = 5000;

/** About fifty lines for each of these units, from the present boot; none if the journal cannot be read. */
export const readLastLines = async (
  link: Link,
  units: readonly UnitName[],
  sudo: boolean,
  stopped: AbortSignal,
): Promise<readonly LogLine[]> => {
  const intake = createJournalIntake(new Set(units));
  const ask = { units, follow: false, lines: LAST_LINES * units.length, boot: 0 };
  const signal = AbortSignal.any([stopped, AbortSignal.timeout(LAST_LINES_MS)]);
  await readJournal({ node: link.node, link, ask, sudo, intake, report: () => {}, signal });
  return intake.drain().entries.map(({ line }) => line);
};
