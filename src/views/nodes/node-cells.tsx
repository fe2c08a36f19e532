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
import { clip, width } from '../text.ts';
import { isDead, linkLabel, shortWord } from '../verdict-words.ts';

type NodeWidths = {
  readonly name: number;
  readonly state: number;
  readonly link: number;
  /** 0 if the services are left out. */
  readonly cell: number;
  /** Each of the host's figures, with its bar; 0 if there is no space for them. */
  readonly host: number;
};

const NAME_MAX = 18;
/** From this width on, a cell has a word beside its mark. */
const WORDS_FROM = 8;
const CELL_MAX = 12;
/** A figure of the host with a bar of 10, 5 or 3 columns, and the narrowest cells that may be left beside it. */
const HOST_BESIDE_WORDS = [
  [17, 10],
  [12, 10],
] as const;
const HOST_BESIDE_MARKS = [...HOST_BESIDE_WORDS, [12, 5], [10, 3]] as const;
/** Blanks after each figure of the host but the last. */
const HOST_GAP = 2;

/** Column widths: name, state and link come first, and the services share the rest. */
const nodeWidths = (state: AppState, viewport: Viewport): NodeWidths => {
  const longest = Math.max(4, ...state.inventory.nodes.map((node) => width(node.name)));
  const name = Math.min(viewport.compact ? 10 : NAME_MAX, longest);
  const { cluster, facts } = shown(state);
  const isSorted = topFrame(state.ui).sort !== undefined;
  // While all is well, the cells need no words.
  const isQuiet =
    facts.hosts.size > 0 && [...cluster.nodes.values()].every(({ verdict }) => verdict === 'ok');
  const fixed = viewport.compact ? { name, state: 2, link: 0 } : { name, state: isQuiet ? 6 : 11, link: 10 };
  const left = viewport.columns - 1 - name - 1 - fixed.state - fixed.link;
  const services = mainServices(state.topology);
  const count = Math.max(1, services.length);
  const beside = (host: number): number =>
    Math.floor((left - Math.max(0, HOST_FIGURES.length * host - HOST_GAP)) / count);
  const choices = isQuiet || isSorted ? HOST_BESIDE_MARKS : HOST_BESIDE_WORDS;
  const [host = 0] = viewport.compact ? [] : (choices.find(([one, least]) => beside(one) >= least) ?? []);
  // The figures that were asked for take the place of the services.
  if (isSorted && host === 0)
    return { ...fixed, host: Math.min(12, Math.floor(left / HOST_FIGURES.length)), cell: 0 };
  const cell = beside(host);
  const most = Math.max(CELL_MAX, ...services.map(({ title }) => width(title) + 1));
  return { ...fixed, host, cell: Math.min(most, Math.max(2, cell)) };
};

/** From this width on, a long title is cut. In fewer columns a cut title says nothing, so it is abbreviated. */
const CUT_FROM = 7;

/**
 * Abbreviates titles so that no two are alike: FDNS for FlashDNS by its capitals and digits, otherwise the first
 * letters. If that is taken, the first letter and another one.
 */
const shortTitles = (titles: readonly string[], columns: number): readonly string[] => {
  if (columns >= CUT_FROM) return titles.map((title) => clip(title, columns));
  const taken = new Set<string>();
  return titles.map((title) => {
    const capitals = title.replace(/[^\p{Lu}\d]/gu, '');
    const letters = capitals.length >= 2 ? capitals : title;
    const others = [...letters.slice(1), ...title.slice(1)].map(
      (letter) => `${letters.slice(0, 1)}${letter}`,
    );
    const tries =
      width(title) <= columns ? [title] : [letters.slice(0, columns), ...(columns < 2 ? [] : others)];
    const short = tries.find((one) => !taken.has(one)) ?? tries[0] ?? '';
    taken.add(short);
    return short.slice(0, Math.max(1, columns));
  });
};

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
