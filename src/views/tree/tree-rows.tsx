/** The rows of the tree: a level, a service with its nodes, an instance, a node at fault. */

import { memo, type ReactElement, useMemo } from 'react';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { InstanceState, LevelState, NodeState, Verdict } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject, type Subject } from '../../model/finding.ts';
import { isStandby } from '../../model/lookup.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { aggregateFigures, instanceFiguresOf } from '../../state/figures.ts';
import type { JobSummary } from '../../state/job-summaries.ts';
import { repeatsHeadline } from '../../state/said-once.ts';
import { markOf, shownHealthOf, wordOf } from '../../state/shown-health.ts';
import { type AppState, displayedData } from '../../state/state.ts';
import { needsByServiceOf } from '../../state/tree/needs.ts';
import type { ServiceRow, TreeRow } from '../../state/tree/rows.ts';
import { drawnSamples, trendOf } from '../../state/trends.ts';
import { versionText } from '../../state/versions.ts';
import { FigureCells } from '../figures.tsx';
import { Span, type SpanProps, Spans } from '../parts/text.tsx';
import { width } from '../text.ts';
import { displayedVerdict, instanceCell, isNodeDead } from '../verdict-labels.ts';
import { NEEDS_GAP, type NodeCells, type TreeColumns, VERDICT_COLUMNS } from './columns.ts';
import { JobCells, JobsHeading } from './job-cells.tsx';
import { needsText } from './needs-text.ts';
import {
  asideText,
  branchText,
  instanceText,
  levelName,
  levelNumberText,
  nodeGroups,
  serviceStateText,
  shownServiceRow,
  splitOffRemark,
  stepStatus,
  toneOf,
} from './tree-text.ts';
import { useAcknowledgement } from './use-acknowledgement.ts';

type MarkProps = SpanProps & {
  readonly verdict: Verdict;
  readonly label?: string;
  readonly isAcknowledged?: boolean;
};

/** A verdict's glyph and a label, both in the verdict's tone. An acknowledged fault has a mark of its own, and no colour. */
const Mark = ({ verdict, label = '', isAcknowledged, ...span }: MarkProps) => {
  const { glyph, symbols } = useTheme();
  const text = `${isAcknowledged ? symbols.acknowledged : glyph(verdict)} ${label}`.trimEnd();
  return <Span tone={isAcknowledged ? 'plain' : toneOf(verdict)} {...span} text={text} />;
};

const faultySubjects = (instances: readonly InstanceState[]): readonly Subject[] =>
  instances.filter(({ verdict }) => verdict !== 'ok').map(instanceSubject);

type NameProps = Record<'branch' | 'name', string> & { readonly isPlain: boolean; readonly width: number };

const Name = ({ branch, name, isPlain, width: columns }: NameProps) => (
  <>
    <Span tone="faint" gap={1} text={branch} />
    <Span tone={isPlain ? 'plain' : 'strong'} width={columns - width(branch) - 1} gap={1} text={name} />
  </>
);

/** The row's own verdict also counts failed steps, so it stands if the shown health has nothing to say. */
const shownLevelVerdict = (state: AppState, level: LevelState): Verdict => {
  const { verdict = 'ok' } = shownHealthOf(state).levels.find(({ number }) => number === level.number) ?? {};
  return verdict === 'ok' ? level.verdict : verdict;
};

const Level = ({ level, isFolded }: { readonly level: LevelState; readonly isFolded: boolean }) => {
  const { services } = level;
  const verdict = useSelector((state) => shownLevelVerdict(state, level));
  const { folded } = useTheme().symbols;
  return (
    <>
      <Mark verdict={verdict} label={levelName(level)} />
      {isFolded && (
        <Span tone="faint" text={` ${folded} ${verdict}, ${plural(services.length, 'service')}`} />
      )}
    </>
  );
};

type InstancesProps = { readonly instances: readonly InstanceState[] };

const Cells = ({ instances, cells }: InstancesProps & { readonly cells: NodeCells }) => {
  const cluster = useCluster();
  const theme = useTheme();
  return [...cluster.nodes.keys()].map((name) => {
    const instance = instances.find(({ node }) => node === name);
    if (instance === undefined) return <Span key={name} gap={cells.width + 1} />;
    const { verdict, mark, label } = instanceCell(instance, cluster, theme, cells.width);
    const tone = isStandby(instance) ? 'faint' : toneOf(verdict);
    return <Span key={name} tone={tone} width={cells.width + 1} text={` ${mark} ${label}`.trimEnd()} />;
  });
};

const Exceptions = ({ instances }: InstancesProps) => {
  const { glyph } = useTheme();
  return nodeGroups(instances, useCluster()).map(({ verdict, message }, index) => (
    <Span
      key={verdict}
      tone={toneOf(verdict)}
      text={`${index === 0 ? ' ' : '  '}${glyph(verdict)} ${message}`}
    />
  ));
};

type RowProps<Row> = { readonly row: Row; readonly columns: TreeColumns };

/** Shows a row's figures. An instance that does not run leaves their space to its reason. */
const UsageCells = ({ row, columns }: RowProps<Extract<TreeRow, { kind: 'service' | 'instance' }>>) => {
  const instances = useMemo(() => (row.kind === 'service' ? row.instances : [row.instance]), [row]);
  const figuresByInstance = useSelector(instanceFiguresOf);
  const samples = useSelector(drawnSamples);
  const trend = useMemo(() => trendOf(samples, [row.id]), [samples, row.id]);
  const figures = useMemo(
    () => aggregateFigures(instances.flatMap(({ id }) => figuresByInstance.get(id) ?? [])),
    [instances, figuresByInstance],
  );
  const version = useSelector((state) => (columns.version > 0 ? versionText(state, instances) : ''));
  const isHealthy = useSelector((state) =>
    instances.every(({ id }) => shownHealthOf(state).instances.get(id)?.verdict === 'ok'),
  );
  const isStopped = row.kind === 'instance' && row.instance.verdict !== 'ok' && figures.uptime === undefined;
  return (
    (!isStopped || columns.sort) && (
      <FigureCells {...columns} trend={trend} values={figures} versionText={version} isHealthy={isHealthy} />
    )
  );
};

/** The width of a verdict's glyph and the blank after it. */
const GLYPH_COLUMNS = 2;
/** The blanks before the aside, which is a faint note in the unused part of the STATE column. */
const ASIDE_GAP = 2;

const Service = ({ row: evaluatedRow, columns }: RowProps<ServiceRow>) => {
  const shown = useSelector(shownHealthOf);
  const row = useMemo(() => shownServiceRow(shown, evaluatedRow), [shown, evaluatedRow]);
  const { name: nameColumns, state: stateColumns, cells } = columns;
  const { verdict } = row.state;
  const isMarked = useSelector(({ ui }) => row.folded && row.instances.some(({ id }) => ui.marks.has(id)));
  const labelColumns = stateColumns - GLYPH_COLUMNS;
  const acknowledgement = useAcknowledgement(faultySubjects(row.instances), labelColumns);
  const label = useSelector((state) => acknowledgement ?? serviceStateText(state, row, labelColumns));
  const [stateLabel, remark] = splitOffRemark(label);
  const verdictColumns = Math.min(stateColumns, width(label) + GLYPH_COLUMNS);
  const needs = useSelector(needsByServiceOf).get(row.service.name) ?? [];
  const facts = useSelector((state) => displayedData(state).facts);
  const asideColumns = stateColumns - width(label) - GLYPH_COLUMNS - ASIDE_GAP;
  const aside = useMemo(() => asideText(row, facts, asideColumns), [row, facts, asideColumns]);
  return (
    <>
      <Name
        branch={branchText(row, isMarked, useTheme())}
        name={row.service.name}
        isPlain={verdict === 'ok' || acknowledgement !== undefined}
        width={nameColumns + (needs.length === 0 ? columns.needs : 0)}
      />
      {columns.needs > 0 && needs.length > 0 && (
        <Span width={columns.needs} text={needsText(needs, columns.needs - NEEDS_GAP)} />
      )}
      <Mark
        verdict={markOf(row.state)}
        isAcknowledged={acknowledgement !== undefined}
        label={stateLabel}
        width={verdictColumns - width(remark)}
      />
      {remark && <Span text={remark} />}
      <Span tone="faint" width={stateColumns - verdictColumns} text={aside && `  ${aside}`} />
      {cells === undefined ? (
        columns.exceptions > 0 && <Exceptions instances={row.instances} />
      ) : (
        <Cells instances={row.instances} cells={cells} />
      )}
    </>
  );
};

const Instance = ({ row, columns }: RowProps<Extract<TreeRow, { kind: 'instance' }>>) => {
  const instance = useSelector(
    (state) => shownHealthOf(state).instances.get(row.instance.id) ?? row.instance,
  );
  const cluster = useCluster();
  const mark = displayedVerdict(instance, cluster);
  const word = isNodeDead(cluster, instance.node) ? mark : wordOf(instance);
  const theme = useTheme();
  const isMarked = useSelector(({ ui }) => ui.marks.has(instance.id));
  const isSorted = columns.sort !== undefined;
  const acknowledgement = useAcknowledgement(faultySubjects([instance]));
  const text = useSelector((state) => instanceText(state, instance));
  return (
    <>
      <Name
        branch={branchText(row, isMarked, theme)}
        name={isSorted ? instance.id : instance.node}
        isPlain={!isMarked}
        width={columns.name + columns.instanceIndent}
      />
      <Mark
        verdict={mark}
        isAcknowledged={acknowledgement !== undefined}
        label={columns.state > 1 ? word : ''}
        width={Math.min(columns.state, VERDICT_COLUMNS)}
        gap={1}
      />
      <Span text={[acknowledgement, text].filter(Boolean).join(' · ')} />
    </>
  );
};

const NodeAtFault = ({ node: evaluatedNode }: { readonly node: NodeState }) => {
  const node = useSelector((state) => shownHealthOf(state).nodes.get(evaluatedNode.name) ?? evaluatedNode);
  const { name, verdict, reason, failedUnits = [] } = node;
  const failedUnitsText = failedUnits.length > 0 && `failed: ${listNames(failedUnits.map(unitLabel))}`;
  const text = useSelector((state) =>
    repeatsHeadline(state, reasonText(reason)) ? wordOf(node) : reasonText(reason),
  );
  const acknowledgement = useAcknowledgement([nodeSubject(name)]);
  const label = [`Node ${name}`, acknowledgement, text || failedUnitsText].filter(Boolean).join(' · ');
  const mark = failedUnitsText && verdict === 'ok' ? 'degraded' : markOf(node);
  return <Mark verdict={mark} isAcknowledged={acknowledgement !== undefined} label={label} />;
};

const StepRow = ({ row }: { readonly row: Extract<TreeRow, { kind: 'step' }> }) => {
  const { verdict, message } = stepStatus(row, useCluster());
  const { name, service } = row.step;
  return (
    <>
      <Span tone="faint" gap={1} text={branchText(row, false, useTheme())} />
      <Span tone="strong" gap={1} text={row.depth === 0 ? name : name.replace(`${service}-`, '')} />
      <Mark verdict={verdict} label={`on ${row.node}: ${message}`} />
    </>
  );
};

const JobRow = ({ row, job, columns }: RowProps<TreeRow> & { readonly job: JobSummary }) => {
  const isMarked = useSelector(
    ({ ui }) => row.kind === 'service' && row.folded && row.instances.some(({ id }) => ui.marks.has(id)),
  );
  return (
    <>
      <Name
        branch={branchText(row, isMarked, useTheme())}
        name={job.name}
        isPlain={job.verdict === 'ok'}
        width={columns.name}
      />
      <JobCells job={job} columns={columns} />
    </>
  );
};

const Content = ({ row, columns }: RowProps<TreeRow>): ReactElement => {
  switch (row.kind) {
    case 'level':
      return <Level level={row.level} isFolded={row.folded} />;
    case 'service':
      return row.job ? (
        <JobRow row={row} job={row.job} columns={columns} />
      ) : (
        <Service row={row} columns={columns} />
      );
    case 'jobs':
      return <JobsHeading columns={columns} />;
    case 'job':
      return <JobRow row={row} job={row.job} columns={columns} />;
    case 'instance':
      return <Instance row={row} columns={columns} />;
    case 'step':
      return <StepRow row={row} />;
    case 'node':
      return <NodeAtFault node={row.node} />;
  }
};

export const TreeCells = memo(({ row, columns }: RowProps<TreeRow>) => (
  <>
    <Spans>
      <Span tone="faint" width={row.depth > 0 ? columns.level : 0} text={levelNumberText(row)} />
      <Content row={row} columns={columns} />
    </Spans>
    {columns.figures.length > 0 && ((row.kind === 'service' && !row.job) || row.kind === 'instance') && (
      <UsageCells row={row} columns={columns} />
    )}
  </>
));
