/** The first boot: how far the cluster is, all nodes at once, and the steps of the node that holds things up. */

import { Box } from 'ink';
import type { BootProgress, NodeBoot } from '../../diagnose/first-boot/model.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import type { LogLine } from '../../model/observation.ts';
import { formatAge, formatElapsed, formatTook, plural } from '../../model/text/durations.ts';
import { bootLines, bootOf, unfoldedBoot } from '../../state/boot.ts';
import { selectedRow } from '../../state/rows.ts';
import { type AppState, shown } from '../../state/state.ts';
import { storyOf } from '../../state/story.ts';
import { journalOf, logOf, logSkewMs, logTime, logTone, skewText } from '../log-words.ts';
import { Region, Row, Stack } from '../parts/boxes.tsx';
import { Glyph, Meter } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { Quorums } from '../quorums.tsx';
import { BootChart } from './boot-chart.tsx';
import { BootMatrix } from './boot-matrix.tsx';
import { BootSummary, PastBoot } from './boot-times.tsx';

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

/** Shown only while the header tells of a fault, and not of the boot. */
const bootingAnswer = (progress: BootProgress): Answer => {
  const { done, total, etaMs, heldBy } = progress;
  const short = `${done} of ${total} steps done.`;
  const second = heldBy === undefined ? '' : `waiting for ${heldBy.words}`;
  const left = etaMs === undefined ? '' : ` About ${formatElapsed(etaMs)} left.`;
  return isStuck(progress)
    ? { verdict: 'down', sentence: `${short} The failed step blocks the rest.`, short, second }
    : { verdict: 'starting', sentence: `${short}${left}`, short, second };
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
  const verdict = isStuck(progress) ? 'down' : 'starting';
  // Steps that start were done before: a restart stopped them, or they stopped along with a restarted unit.
  const short = `${total - done} of ${total} steps are ${verdict === 'down' ? 'not done' : 'starting again'}.`;
  const sentence = `The boot has ended${verdict === 'down' ? ', but' : ';'} ${short}`;
  return { verdict, sentence, short, second: heldBy?.words ?? '' };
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
const bootAnswer = (state: AppState): Answer => {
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
      return bootingAnswer(progress);
    case 'unfinished':
      return unfinishedAnswer(progress);
    case 'ready':
      return readyAnswer(progress, shown(state).nowMs);
    default:
      return progress.phase satisfies never;
  }
};

const Progress = () => {
  const state = useAppState();
  const { columns, compact } = useViewport();
  const { phase, done, total } = bootOf(state);
  const { verdict, sentence, short, second } = bootAnswer(state);
  return (
    <Stack paddingLeft={1}>
      <Row columnGap={1}>
        <Glyph verdict={verdict} />
        {phase === 'booting' && (
          <Row>
            <Meter share={done / total} width={Math.floor(columns / (compact ? 8 : 4))} tone={verdict} />
          </Row>
        )}
        <Label tone="strong">{compact ? short : sentence}</Label>
      </Row>
      <Box paddingLeft={2} height={compact ? 2 : 1} overflow="hidden" alignItems="flex-start">
        {compact ? <Paragraph>{second}</Paragraph> : <Label>{second}</Label>}
      </Box>
      {!compact && phase !== 'unseen' && <Quorums paddingLeft={2} />}
    </Stack>
  );
};

/** The last lines. The unit's own last line in its current run is always one: it says more than systemd's do. */
const lastLines = (lines: readonly LogLine[], rows: number): readonly LogLine[] => {
  const last = lines.slice(-rows);
  const own = lines.findLast(
    ({ from, invocation }) => from === 'unit' && invocation === lines.at(-1)?.invocation,
  );
  return own === undefined || last.includes(own) ? last : [own, ...last.slice(1)];
};

/** Follows the step under the cursor, or else the one that holds up the node. It fills its viewport. */
const BootLog = ({ boot }: { readonly boot: NodeBoot }) => {
  const state = useAppState();
  const selected = useSelector(selectedRow);
  const { rows, compact } = useViewport();
  const entry = bootLines(state, boot).find(({ id }) => id === selected)?.entry ?? boot.at;
  if (entry === undefined || entry.unit.endsWith('.target')) return null;
  const all = logOf(state, boot.node, entry.unit);
  const lines = lastLines(all, rows);
  const journal = journalOf(state, boot.node);
  const skewMs = logSkewMs(state, boot.node);
  const skew = skewMs === 0 ? '' : `, ${compact ? '' : 'its clock is '}${skewText(skewMs)}`;
  return (
    <Box paddingLeft={1} columnGap={2}>
      {!compact && <Cell tone="faint">log</Cell>}
      <Box flexDirection="column" flexGrow={1} flexBasis={0}>
        {lines.map((line) => (
          <Label key={all.indexOf(line)}>
            <Label tone="faint">{`${logTime(state, line)}${skew}`}</Label>{' '}
            <Label tone={logTone(line)}>{line.text}</Label>
          </Label>
        ))}
        {lines.length === 0 &&
          (journal?.state === 'failed' ? (
            <Label tone="degraded">no log: {journal.detail}</Label>
          ) : (
            <Label tone="faint">no lines of {entry.name} yet</Label>
          ))}
      </Box>
    </Box>
  );
};

const Boot = () => {
  const state = useAppState();
  const { compact } = useViewport();
  const { phase, timings } = bootOf(state);
  const boot = unfoldedBoot(state);
  return (
    <>
      <BootMatrix />
      {boot && !compact && <BootChart boot={boot} />}
      <Region minHeight={boot ? 1 : 0}>
        {boot && <BootLog boot={boot} />}
        {!boot && !compact && phase === 'ready' && <BootSummary steps={timings} />}
      </Region>
    </>
  );
};

export const FirstBootView = () => {
  const { past, timings } = useSelector(bootOf);
  const isInHeader = useSelector((state) => storyOf(state)?.kind === 'boot');
  return (
    <>
      {!isInHeader && <Progress />}
      {past ? <PastBoot steps={timings} /> : <Boot />}
    </>
  );
};
