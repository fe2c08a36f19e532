import { Box } from 'ink';
import { hostFaultText } from '../../diagnose/reasons/host-text.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { InstanceState, NodeState, Verdict } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { isStandby } from '../../model/lookup.ts';
import { mainServices } from '../../model/topology/graph.ts';
import { HOST_FIGURES, hostFigures } from '../../state/figures.ts';
import { shown, topFrame } from '../../state/state.ts';
import { Meter } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { isDead, linkLabel, shortWord } from '../verdict-words.ts';
import { type Columns, HOST_GAP, WORDS_FROM } from './node-columns.ts';

/** Only trouble has a colour. */
export const calmTone = (verdict: Verdict | 'plain'): Tone =>
  verdict === 'ok' || verdict === 'plain' ? 'faint' : verdict;

/** A healthy cell is still: its latency is on its page. */
const cellWord = (instance: InstanceState): string => {
  const { verdict, raft } = instance;
  if (verdict === 'ok' && !isStandby(instance)) return raft === 'leader' ? raft : '';
  return verdict === 'blocked' ? '' : shortWord(instance);
};

type ServiceProps = {
  readonly instance: InstanceState | undefined;
  readonly width: number;
  readonly isDead: boolean;
  readonly isCursor: boolean;
};

const ServiceCell = ({ instance, width, isDead, isCursor }: ServiceProps) => {
  const { glyph, symbols } = useTheme();
  const isMarked = useSelector(({ ui }) => instance !== undefined && ui.marks.has(instance.id));
  const verdict = instance && (isDead ? 'down' : instance.verdict);
  const whole = instance && width >= WORDS_FROM && !isDead ? cellWord(instance) : '';
  // Half a word is none.
  const word = whole.length + 3 <= width ? whole : '';
  const mark = verdict === undefined || isStandby(instance) ? symbols.dot : glyph(verdict);
  return (
    <Cell
      width={width}
      paddingRight={isMarked ? 0 : 1}
      tone={isCursor ? 'cursor' : calmTone(verdict ?? 'plain')}
    >
      {mark}
      {isMarked && symbols.mark}
      {word !== '' && ` ${word}`}
    </Cell>
  );
};

/** Fits "100 %". */
const PERCENT_COLUMNS = 5;

/** What the host lacks, or else what it uses. */
const HostUse = ({
  node: { name, hostFaults },
  width,
}: {
  readonly node: NodeState;
  readonly width: number;
}) => {
  const figures = hostFigures(useAppState(), name);
  const [fault] = hostFaults;
  if (fault !== undefined) return <Label tone="down">{hostFaultText(fault)}</Label>;
  return HOST_FIGURES.map((figure) => {
    const percent = figures[figure];
    return (
      <Box key={figure} width={width} flexShrink={0}>
        {percent !== undefined && (
          <>
            <Meter share={percent / 100} width={Math.max(0, width - HOST_GAP - PERCENT_COLUMNS)} />
            <Cell tone="faint" width={PERCENT_COLUMNS} align="right">{`${percent} %`}</Cell>
          </>
        )}
      </Box>
    );
  });
};

const SILENCE = { booting: 'boots?', stopping: 'stops', none: 'no reply' } as const;

type Props = { readonly node: NodeState; readonly columns: Columns; readonly isSelected: boolean };

export const NodeCells = ({ node, columns, isSelected }: Props) => {
  const state = useAppState();
  const { glyph } = useTheme();
  const cluster = useCluster();
  const { name, verdict, reachable } = node;
  const { pushed, rights } = shown(state).facts;
  const [link, linkTone] = linkLabel(node.link, pushed.get(name), rights.get(name));
  return (
    <>
      <Cell width={columns.name} marginRight={1}>
        {name}
      </Cell>
      <Cell width={columns.state} tone={calmTone(verdict)}>
        {glyph(verdict)}
        {columns.state > 2 && ` ${reachable ? verdict : SILENCE[node.power ?? 'none']}`}
      </Cell>
      {columns.link > 0 && (
        <Cell width={columns.link} tone={calmTone(linkTone)}>
          {link}
        </Cell>
      )}
      {columns.cell > 0 &&
        mainServices(state.topology).map((service) => (
          <ServiceCell
            key={service.name}
            instance={cluster.instances.get(instanceId(service.name, name))}
            width={columns.cell}
            isDead={isDead(cluster, name)}
            isCursor={isSelected && topFrame(state.ui).column === service.name}
          />
        ))}
      {columns.host > 0 && <HostUse node={node} width={columns.host} />}
    </>
  );
};
