/** The rows of the tree: a level, a service with its nodes, an instance, a node at fault. */

import { Box } from 'ink';
import { memo, useMemo } from 'react';
import { reasonText, shortText } from '../../diagnose/reasons/text.ts';
import type { ServiceRow, TreeRow } from '../../diagnose/tree/rows.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { InstanceState, LevelState, NodeState, Verdict } from '../../model/cluster.ts';
import { isStandby } from '../../model/lookup.ts';
import { plural } from '../../model/text/durations.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { instanceFiguresOf, together } from '../../state/figures.ts';
import { shown } from '../../state/state.ts';
import { drawnSamples, trendOf } from '../../state/trends.ts';
import { FigureCells } from '../figures.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { type NodeCells, type TreeColumns, VERDICT_COLUMNS } from './columns.ts';
import {
  asideText,
  branchText,
  cellWord,
  levelName,
  nodeGroups,
  shownVerdict,
  stateText,
  stepStatus,
  toneOf,
} from './tree-words.ts';

type MarkProps = { readonly verdict: Verdict; readonly words?: string; readonly width?: number };

/** A verdict's glyph, and words in its tone. With a width it keeps that; without, it is cut where space ends. */
const Mark = memo(({ verdict, words = '', width: columns }: MarkProps) => (
  <Cell tone={toneOf(verdict)} width={columns} flexShrink={columns === undefined ? 1 : 0}>
    {`${useTheme().glyph(verdict)} ${words}`.trimEnd()}
  </Cell>
));

type NameProps = {
  readonly branch: string;
  readonly name: string;
  readonly isPlain: boolean;
  readonly width: number;
};

const Name = memo(({ branch, name, isPlain, width: columns }: NameProps) => (
  <Box width={columns} flexShrink={0} columnGap={1}>
    <Cell tone="faint">{branch}</Cell>
    <Label tone={isPlain ? 'plain' : 'strong'}>{name}</Label>
  </Box>
));

const Level = ({ level, isFolded }: { readonly level: LevelState; readonly isFolded: boolean }) => {
  const { verdict, services } = level;
  const { folded } = useTheme().symbols;
  return (
    <>
      <Mark verdict={verdict} words={levelName(level)} />
      {isFolded && <Cell tone="faint">{`${folded} ${verdict}, ${plural(services.length, 'service')}`}</Cell>}
    </>
  );
};

type InstancesProps = { readonly instances: readonly InstanceState[] };

const Cells = ({ instances, cells }: InstancesProps & { readonly cells: NodeCells }) => {
  const cluster = useCluster();
  const { symbols } = useTheme();
  return [...cluster.nodes.keys()].map((name) => {
    const instance = instances.find(({ node }) => node === name);
    if (instance === undefined) return <Box key={name} width={cells.width} flexShrink={0} />;
    const words = cellWord(instance, cells.width - 2);
    // A standby must not look like one more copy that runs.
    if (isStandby(instance))
      return (
        <Cell key={name} tone="faint" width={cells.width} flexShrink={0}>
          {`${symbols.dot} ${words}`.trimEnd()}
        </Cell>
      );
    return <Mark key={name} verdict={shownVerdict(instance, cluster)} words={words} width={cells.width} />;
  });
};

const Exceptions = ({ instances }: InstancesProps) => {
  const cluster = useCluster();
  const { glyph } = useTheme();
  return (
    <Label>
      {nodeGroups(instances, cluster).map(({ verdict, words }, index) => (
        <Label
          key={verdict}
          tone={toneOf(verdict)}
        >{`${index === 0 ? '' : '  '}${glyph(verdict)} ${words}`}</Label>
      ))}
    </Label>
  );
};

type RowProps<Row> = { readonly row: Row; readonly columns: TreeColumns };

/** A service's latency is that at the end of its curve: the newest would change with every poll. */
const Use = ({ row, columns }: RowProps<Extract<TreeRow, { kind: 'service' | 'instance' }>>) => {
  const instances = row.kind === 'service' ? row.instances : [row.instance];
  const all = useSelector(instanceFiguresOf);
  const samples = useSelector(drawnSamples);
  const trend = useMemo(() => trendOf(samples, [row.id]), [samples, row.id]);
  const now = together(instances.flatMap(({ id }) => all.get(id) ?? []));
  const latency = row.kind === 'service' ? trend.at(-1)?.latency : now.latency;
  return <FigureCells {...columns} trend={trend} now={{ ...now, latency }} />;
};

const Service = ({ row, columns }: RowProps<ServiceRow>) => {
  const { name, state, cells, figures } = columns;
  const facts = useSelector((now) => shown(now).facts);
  const { verdict } = row.state;
  const words = stateText(row.state, state - 2);
  const aside = asideText(row, facts, state - width(words) - 4);
  return (
    <>
      <Name
        branch={branchText(row, false, useTheme())}
        name={row.service.name}
        isPlain={verdict === 'ok'}
        width={name}
      />
      <Box width={state} flexShrink={0} columnGap={2}>
        <Mark verdict={verdict} words={words} width={Math.min(state, width(words) + 2)} />
        {aside !== '' && <Label tone="faint">{aside}</Label>}
      </Box>
      {cells === undefined ? (
        <Exceptions instances={row.instances} />
      ) : (
        <Cells instances={row.instances} cells={cells} />
      )}
      {figures.length > 0 && <Use row={row} columns={columns} />}
    </>
  );
};

const Instance = ({ row, columns }: RowProps<Extract<TreeRow, { kind: 'instance' }>>) => {
  const { instance } = row;
  const { verdict, raft, reason } = instance;
  const theme = useTheme();
  const isMarked = useSelector(({ ui }) => ui.marks.has(instance.id));
  const isSorted = columns.sort !== undefined;
  return (
    <>
      <Name
        branch={branchText(row, isMarked, theme)}
        name={isSorted ? instance.id : instance.node}
        isPlain={!isMarked}
        width={columns.name}
      />
      <Mark
        verdict={shownVerdict(instance, useCluster())}
        words={columns.state > 1 ? verdict : ''}
        width={Math.min(columns.state, VERDICT_COLUMNS)}
      />
      <Box flexGrow={1} flexBasis={0}>
        <Label>{[raft, reasonText(reason)].filter(Boolean).join(', ')}</Label>
      </Box>
      {columns.figures.length > 0 && (
        <Box flexShrink={0}>
          <Use row={row} columns={columns} />
        </Box>
      )}
    </>
  );
};

const NodeAtFault = ({ node: { name, verdict, reason, failedUnits = [] } }: { readonly node: NodeState }) => {
  const failed = failedUnits.length > 0 && `failed: ${listNames(failedUnits.map(unitLabel))}`;
  const words = [`Node ${name}`, reasonText(reason) || failed].filter(Boolean).join(' · ');
  return <Mark verdict={failed && verdict === 'ok' ? 'degraded' : verdict} words={words} />;
};

const StepRow = ({ row }: { readonly row: Extract<TreeRow, { kind: 'step' }> }) => {
  const { verdict, words } = stepStatus(row, useCluster());
  const { name, service } = row.step;
  return (
    <>
      <Cell tone="faint">{branchText(row, false, useTheme())}</Cell>
      <Cell tone="strong">{row.depth === 0 ? name : name.replace(`${service}-`, '')}</Cell>
      <Mark verdict={verdict} words={`on ${row.node}: ${words}`} />
    </>
  );
};

const COMPACT_NAME_COLUMNS = 13;
/** Up to this many nodes, a narrow row has a mark for each. */
const COMPACT_NODES_MAX = 5;
const COMPACT_CELLS = { width: 1, labels: [] };

/** In a narrow terminal: the mark, the name, a mark per node, and as much of the reason as fits. */
const CompactService = ({ row }: { readonly row: ServiceRow }) => {
  const { verdict, reason } = row.state;
  const theme = useTheme();
  const isGuided = useSelector(({ ui }) => ui.treeMode === 'dependencies');
  const hasCells = useSelector(({ inventory }) => inventory.nodes.length <= COMPACT_NODES_MAX);
  return (
    <>
      <Mark verdict={verdict} width={1} />
      <Cell width={COMPACT_NAME_COLUMNS + (isGuided ? 2 : 0)}>
        {isGuided && <Label tone="faint">{branchText(row, false, theme).slice(0, -1)}</Label>}
        {row.service.name}
      </Cell>
      {hasCells && <Cells instances={row.instances} cells={COMPACT_CELLS} />}
      <Box marginLeft={1}>
        <Label tone={toneOf(verdict)}>{shortText(reason) || verdict}</Label>
      </Box>
    </>
  );
};

const CompactInstance = ({ instance }: { readonly instance: InstanceState }) => {
  const { id, node, reason } = instance;
  const verdict = shownVerdict(instance, useCluster());
  const { mark } = useTheme().symbols;
  return (
    <>
      <Cell width={1} tone="key">
        {useSelector(({ ui }) => ui.marks.has(id)) ? mark : ''}
      </Cell>
      <Mark verdict={verdict} width={1} />
      <Cell width={COMPACT_NAME_COLUMNS - 3}>{node}</Cell>
      <Label tone={toneOf(verdict)}>{reasonText(reason) || verdict}</Label>
    </>
  );
};

const Content = ({ row, columns }: RowProps<TreeRow>) => {
  const { compact } = useViewport();
  switch (row.kind) {
    case 'level':
      return <Level level={row.level} isFolded={row.folded} />;
    case 'service':
      return compact ? <CompactService row={row} /> : <Service row={row} columns={columns} />;
    case 'instance':
      return compact && columns.sort === undefined ? (
        <CompactInstance instance={row.instance} />
      ) : (
        <Instance row={row} columns={columns} />
      );
    case 'step':
      return <StepRow row={row} />;
    case 'node':
      return <NodeAtFault node={row.node} />;
    case 'summary':
      return (
        <>
          <Mark verdict="ok" words={row.text} />
          {!compact && (
            <Cell marginLeft={1}>
              <KeyHint command="back">shows them</KeyHint>
            </Cell>
          )}
        </>
      );
    default:
      return row satisfies never;
  }
};

/** The cells of any row, for a `<List>`. */
export const TreeCells = (props: RowProps<TreeRow>) => (
  <Box flexGrow={1} columnGap={1}>
    <Content {...props} />
  </Box>
);
