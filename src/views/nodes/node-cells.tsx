/** The columns of a node's row: its state, its ssh link, a cell for each service, and what its host uses. */

import { Box } from 'ink';
import { hostFaultText } from '../../diagnose/reasons/host-text.ts';
import type { Viewport } from '../../hooks/screen/layout.ts';
import type { Theme, Tone } from '../../hooks/screen/theme.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { InstanceState, NodeState, Verdict } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { isStandby } from '../../model/lookup.ts';
import { mainServices } from '../../model/topology/graph.ts';
import { HOST_FIGURES, hostFigures } from '../../state/figures.ts';
import { type AppState, shown, topFrame } from '../../state/state.ts';
import { FigureTitle } from '../figures.tsx';
import type { Columns } from '../parts/data-table.tsx';
import { Meter } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { isDead, linkLabel, shortWord } from '../verdict-words.ts';
import { HOST_GAP, nodeWidths, shortTitles, WORDS_FROM } from './node-columns.ts';

/** Only trouble has a colour. */
export const troubleTone = (verdict: Verdict | 'plain'): Tone =>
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
      tone={isCursor ? 'cursor' : troubleTone(verdict ?? 'plain')}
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

type NodeItem = { readonly node: NodeState; readonly isSelected: boolean };

export const nodeColumns = (state: AppState, viewport: Viewport, { glyph }: Theme): Columns<NodeItem> => {
  const widths = nodeWidths(state, viewport);
  const { cluster, facts } = shown(state);
  const { column: selectedService, sort } = topFrame(state.ui);
  const services = widths.cell > 0 ? mainServices(state.topology) : [];
  const titles = shortTitles(
    services.map(({ title }) => title),
    widths.cell - 1,
  );
  const hasWords = widths.state > 2;
  const stateText = ({ node: { verdict, reachable, power } }: NodeItem): string =>
    hasWords ? `${glyph(verdict)} ${reachable ? verdict : SILENCE[power ?? 'none']}` : glyph(verdict);
  const linkOf = ({ name, link }: NodeState) =>
    linkLabel(link, facts.pushed.get(name), facts.rights.get(name));
  return [
    { title: 'NODE', width: widths.name, cell: ({ node }) => node.name },
    {
      title: hasWords && 'STATE',
      width: widths.state,
      gap: 0,
      tone: ({ node }) => troubleTone(node.verdict),
      cell: stateText,
    },
    widths.link > 0 && {
      title: 'SSH',
      width: widths.link,
      gap: 0,
      tone: ({ node }) => troubleTone(linkOf(node)[1]),
      cell: ({ node }) => linkOf(node)[0],
    },
    ...services.map(({ name }, index) => ({
      title: <Label tone={name === selectedService ? 'key' : 'column'}>{titles[index]}</Label>,
      width: widths.cell,
      gap: 0,
      cell: ({ node, isSelected }: NodeItem) => (
        <ServiceCell
          instance={cluster.instances.get(instanceId(name, node.name))}
          width={widths.cell}
          isDead={isDead(cluster, node.name)}
          isCursor={isSelected && name === selectedService}
        />
      ),
    })),
    widths.host > 0 && {
      title: HOST_FIGURES.map((name) => (
        <FigureTitle key={name} name={name} sort={sort} width={widths.host} />
      )),
      cell: ({ node }) => <HostUse node={node} width={widths.host} />,
    },
  ];
};
