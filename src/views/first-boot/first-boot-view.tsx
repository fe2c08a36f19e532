/**
 * The first-boot view: the cluster's progress, a matrix of all nodes, and the chart and log of one node. An entry is
 * one unit in a node's boot, and the texts count these as steps. `heldBy` names the unit and the node that the boot
 * waits for.
 */

import type { BootEntry, BootProgress, BootState, NodeBoot } from '../../diagnose/first-boot/boot-types.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { recordToShow } from '../../logs/deciding-line.ts';
import { severityOf } from '../../logs/error-line.ts';
import { messageOf } from '../../logs/message.ts';
import { recordsOf } from '../../logs/records.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Verdict } from '../../model/cluster.ts';
import { unitOn } from '../../model/lookup.ts';
import type { LogLine, UnitFacts } from '../../model/observation.ts';
import { formatAge, formatElapsed, formatTook } from '../../model/text/durations.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { requiredBy } from '../../model/topology/graph.ts';
import type { Topology } from '../../model/topology.ts';
import { bootLines, bootOf, unfoldedBoot } from '../../state/boot.ts';
import { logOf } from '../../state/pane/log.ts';
import { progressBannerOf } from '../../state/progress-banner.ts';
import { selectedRow } from '../../state/rows.ts';
import { type AppState, displayedData } from '../../state/state.ts';
import { Progress } from '../frame/progress-banner.tsx';
import { logSkewMs, skewText } from '../log-format.ts';
import { LogLines, MissingLog } from '../log-tail.tsx';
import { Region, Row } from '../parts/boxes.tsx';
import { Field } from '../parts/page.tsx';
import { Label } from '../parts/text.tsx';
import { Quorums } from '../quorums.tsx';
import { BootChart } from './boot-chart.tsx';
import { BootMatrix } from './boot-matrix.tsx';

/** The two lines at the top of the view. `detail` is empty if there is nothing to add. */
type BootSummary = { readonly verdict: Verdict; readonly sentence: string; readonly detail: string };

/** The state of the entry that delays the boot. */
const blockingStateOf = ({ nodes, heldBy }: BootProgress): BootState | undefined =>
  nodes.find((node) => node.node === heldBy?.node)?.blockingEntry?.state;

/** True if that entry has failed or was left behind, so that waiting will not help. */
const isStuck = (progress: BootProgress): boolean => {
  const state = blockingStateOf(progress);
  return state === 'failed' || state === 'not-started';
};

const failedName = ({ heldBy }: BootProgress): string =>
  `${unitLabel(heldBy?.unit ?? '')} on ${heldBy?.node}`;

/** Says which units wait for the entry that has failed or require it, apart from `ready`, the target that ends the boot. */
const waitingText = ({ nodes, heldBy }: BootProgress, topology: Topology): string => {
  const { blockingEntry, entries = [] } = nodes.find(({ node }) => node === heldBy?.node) ?? {};
  const namesOf = (matches: (entry: BootEntry) => boolean): string =>
    sentenceList(entries.flatMap((entry) => (entry.name !== 'ready' && matches(entry) ? entry.name : [])));
  const waiting = namesOf(({ waitsFor }) => waitsFor === blockingEntry?.name);
  if (waiting !== '') return `Waiting for it: ${waiting}.`;
  const requiringUnits = requiredBy(topology, heldBy?.unit ?? '');
  const requiring = namesOf(({ unit }) => requiringUnits.includes(unit));
  return `${requiring && `Required by ${requiring}. `}${heldBy?.node} is not ready without it.`;
};

/** Sums up a boot in progress. This is visible only while the header reports a fault instead of the progress. */
const bootingSummary = (progress: BootProgress, topology: Topology): BootSummary => {
  const { done, total, etaMs, heldBy } = progress;
  const count = `${done} of ${total} steps done.`;
  const detail = heldBy === undefined ? '' : `Waiting for ${heldBy.message}`;
  const timeLeft = etaMs === undefined ? '' : ` About ${formatElapsed(etaMs)} left.`;
  return isStuck(progress)
    ? {
        verdict: 'down',
        sentence: `${count} ${failedName(progress)} has failed.`,
        detail: waitingText(progress, topology),
      }
    : { verdict: 'starting', sentence: `${count}${timeLeft}`, detail };
};

/** Sums up a boot that has ended, although some steps are not done or some nodes have sent no data. */
const unfinishedSummary = (progress: BootProgress): BootSummary => {
  const { done, total, heldBy, nodes } = progress;
  const nodesWithoutData = nodes.filter((node) => !node.hasSnapshot);
  if (nodes.every((node) => !node.hasSnapshot || node.blockingEntry === undefined)) {
    const names = nodesWithoutData.map((node) => node.node);
    const sentence = `${nodes.length - nodesWithoutData.length} of ${nodes.length} nodes are ready.`;
    const nodesText = names.length > 3 ? plural(names.length, 'node') : names.join(', ');
    return { verdict: 'unknown', sentence, detail: `No data over ssh from ${nodesText}.` };
  }
  const verdict = isStuck(progress) ? 'down' : 'starting';
  // Steps that start were done before: a restart stopped them, or they stopped along with a restarted unit.
  const count = `${total - done} of ${total} steps are ${verdict === 'down' ? 'not done' : 'starting again'}.`;
  const sentence = `The boot has ended${verdict === 'down' ? ', but' : ';'} ${count}`;
  return { verdict, sentence, detail: heldBy?.message ?? '' };
};

/** "3 d ago", for a boot that ended before the console started to watch. */
const bootAgeText = ({ isLongPast, nodes }: BootProgress, nowMs: number): string => {
  const readyTimes = nodes.flatMap((node) => node.readyAtMs ?? []);
  return isLongPast && readyTimes.length > 0 ? `, ${formatAge(nowMs - Math.max(...readyTimes))} ago` : '';
};

const delayText = ({ slowest }: BootProgress): string => {
  if (slowest === undefined) return '';
  const { name, node, tookMs, expectedMs, hasFailedBefore } = slowest;
  // The kept log may lack the first attempts, so their number would contradict that of systemd.
  const comparison = hasFailedBefore ? 'with its failed attempts' : `instead of ${formatTook(expectedMs)}`;
  return `Delayed by ${name} on ${node}, which took ${formatTook(tookMs)} ${comparison}.`;
};

const readySummary = (progress: BootProgress, nowMs: number): BootSummary => {
  const { nodes, tookMs } = progress;
  const lastNode = nodes.find((node) => node.isLast)?.node;
  const readyText = `Ready${tookMs === undefined ? '' : ` after ${formatTook(tookMs)}`}${bootAgeText(progress, nowMs)}`;
  const sentence = lastNode === undefined ? `${readyText}.` : `${readyText}; ${lastNode} was the last node.`;
  return { verdict: 'ok', sentence, detail: delayText(progress) };
};

const bootSummary = (state: AppState): BootSummary => {
  const progress = bootOf(state);
  switch (progress.phase) {
    case 'unseen':
      return {
        verdict: 'unknown',
        sentence: 'No data from systemd on any node yet.',
        detail: 'This view shows what systemd reports over ssh.',
      };
    case 'booting':
      return bootingSummary(progress, state.topology);
    case 'unfinished':
      // systemd may try a failed step again, so such a boot has not ended for the operator.
      return blockingStateOf(progress) === 'failed'
        ? bootingSummary(progress, state.topology)
        : unfinishedSummary(progress);
    case 'ready':
      return readySummary(progress, displayedData(state).nowMs);
  }
};

const Overview = () => {
  const state = useAppState();
  const { phase, done, total } = bootOf(state);
  const { verdict, sentence, detail } = bootSummary(state);
  return (
    <>
      <Progress verdict={verdict} share={phase === 'booting' ? done / total : undefined}>
        {sentence}
      </Progress>
      <Row paddingLeft={3}>
        <Label>{detail}</Label>
      </Row>
      {phase !== 'unseen' && <Quorums paddingLeft={3} />}
    </>
  );
};

/** Returns the messages of the last records, always with the one that explains the unit's state. */
const lastMessages = (
  unit: UnitFacts | undefined,
  lines: readonly LogLine[],
  rows: number,
): readonly LogLine[] => {
  const lastRecords = recordsOf(lines).slice(-rows);
  const decidingRecord = recordToShow(unit, lines);
  const isIncluded =
    decidingRecord === undefined ||
    lastRecords.some(({ atMs, text }) => atMs === decidingRecord.atMs && text === decidingRecord.text);
  return (isIncluded ? lastRecords : [decidingRecord, ...lastRecords.slice(1)]).map((record) =>
    record.from === 'unit'
      ? { ...record, text: messageOf(record.text), priority: severityOf(record) }
      : record,
  );
};

/** Follows the step under the cursor, or else the one that holds up the node. It fills its viewport. */
const BootLog = ({ boot }: { readonly boot: NodeBoot }) => {
  const state = useAppState();
  const selected = useSelector(selectedRow);
  const { rows } = useViewport();
  const entry = bootLines(state, boot).find(({ id }) => id === selected)?.entry ?? boot.blockingEntry;
  if (entry === undefined || entry.unit.endsWith('.target')) return null;
  const skewMs = logSkewMs(state, boot.node);
  const source = skewMs === 0 ? '' : `its clock is ${skewText(skewMs)}`;
  const unit = unitOn(displayedData(state).cluster, boot.node, entry.unit);
  const lines = lastMessages(unit, logOf(state, boot.node, entry.unit), rows);
  return (
    <Field label="log" labelWidth={4}>
      {lines.length === 0 ? (
        <MissingLog node={boot.node} />
      ) : (
        <LogLines lines={lines.map((line) => ({ ...line, source }))} />
      )}
    </Field>
  );
};

export const FirstBootView = () => {
  const state = useAppState();
  const boot = unfoldedBoot(state);
  const isInHeader = progressBannerOf(state)?.kind === 'boot';
  return (
    <>
      {!isInHeader && <Overview />}
      <BootMatrix />
      {boot && <BootChart boot={boot} />}
      <Region minHeight={boot ? 1 : 0}>{boot && <BootLog boot={boot} />}</Region>
    </>
  );
};
