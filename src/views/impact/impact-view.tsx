/** The impact view: the state of each capability and its cause, and how far a request gets. */

import { Box } from 'ink';
import type { RequestPath } from '../../diagnose/impact/request-path.ts';
import { causeText } from '../../diagnose/reasons/cause-text.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useServiceTitle } from '../../hooks/use-service-title.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { requestPathOf } from '../../state/derived.ts';
import { Region, Row, Stack } from '../parts/boxes.tsx';
import { Headings, StaticTable } from '../parts/data-table.tsx';
import { Page } from '../parts/page.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { firstFitting, wrap } from '../text.ts';
import {
  AROUND_FOLDED,
  CapabilitySummary,
  FoldedRow,
  ShortList,
  useCapabilityColumns,
} from './capabilities.tsx';
import { foldCapabilities } from './capability-words.ts';
import { PathDiagram, pathStages } from './path-diagram.tsx';

/** The rows of the whole table, of the folded one, of the notes, of the answer with the path; and the number of stages. */
type Heights = Readonly<Record<'table' | 'folded' | 'notes' | 'path' | 'stages', number>>;

type Layout = {
  /** Capabilities that need no explanation share a paragraph. */
  readonly isFolded: boolean;
  /** The hops of the path have labels. */
  readonly isSpacious: boolean;
  /** How many notes follow the answer. */
  readonly notes: number;
  /** Blank rows below the table. */
  readonly gap: number;
};

/** The least important parts go first. If nothing fits in `rows`, the view scrolls, and keeps its notes. */
const impactLayout = (rows: number, heights: Heights): Layout => {
  const whole: Layout = { isFolded: false, isSpacious: false, notes: heights.notes, gap: 1 };
  const folded: Layout = { ...whole, isFolded: true };
  const height = ({ isFolded, isSpacious, notes, gap }: Layout): number =>
    (isFolded ? heights.folded : heights.table) +
    gap +
    notes +
    heights.path +
    (isSpacious ? heights.stages + 2 : 0);
  const choices = [
    { ...whole, isSpacious: true },
    whole,
    folded,
    { ...folded, notes: 1 },
    { ...folded, notes: 0 },
    { ...folded, notes: 0, gap: 0 },
  ];
  return choices.find((layout) => height(layout) <= rows) ?? folded;
};

/** The label of a note, and the margins. */
const AROUND_NOTE = 16;

const NoCapabilities = () =>
  useCluster().capabilities.length === 0 && (
    <Paragraph>
      Name in the topology file what users do: under "capabilities", and in the "impact" of each service that
      it needs. See docs/topology.md.
    </Paragraph>
  );

const Answer = ({ path: { verdict, sentence } }: { readonly path: RequestPath }) =>
  sentence !== '' && (
    <Box gap={1}>
      <Glyph verdict={verdict} />
      <Paragraph tone="strong">{sentence}</Paragraph>
    </Box>
  );

/** What still works on both sides of the point where a request fails: labels and their texts. */
const useNotes = (path: RequestPath): readonly (readonly [string, string])[] => {
  const titleOf = useServiceTitle();
  const { columns } = useViewport();
  if (path.sentence === '') return [];
  const meanwhile = path.meanwhile.map(({ service, text }) => `${titleOf(service)}: ${text}`);
  const versions = [meanwhile, meanwhile.slice(0, 2), meanwhile.slice(0, 1)].map((some) => some.join(' · '));
  const behind = path.behind.length === 0 ? 'nothing' : `${path.behind.map(titleOf).join(', ')} would work`;
  return [
    ...(meanwhile.length === 0
      ? []
      : [['meanwhile', firstFitting(versions, columns - AROUND_NOTE)] as const]),
    ...(path.diesAt === undefined ? [] : [['behind it', behind] as const]),
  ];
};

const FullImpact = ({ path }: { readonly path: RequestPath }) => {
  const { capabilities } = useCluster();
  const { columns, rows } = useViewport();
  const notes = useNotes(path);
  const table = useCapabilityColumns();
  const stages = pathStages(path);
  const { affected, folded } = foldCapabilities(capabilities);
  const layout = impactLayout(rows - 1, {
    table: capabilities.length,
    folded: affected.length + folded.flatMap(({ titles }) => wrap(titles, columns - AROUND_FOLDED)).length,
    notes: notes.length,
    path:
      (path.sentence === '' ? 0 : 1) + stages.reduce((sum, { calls }) => sum + Math.max(1, calls.length), 0),
    stages: stages.length,
  });
  const hasColumns = layout.isFolded
    ? affected.length > 0
    : capabilities.some(({ causes, mitigation }) => causes.length > 0 || mitigation !== undefined);
  // The page's count of lines may take the end of this row.
  const headings = (
    <Stack width="100%" flexShrink={1} paddingRight={1}>
      <Headings columns={table} indent={0} />
    </Stack>
  );
  return (
    <Page title={hasColumns ? headings : <CapabilitySummary />}>
      <NoCapabilities />
      <StaticTable
        columns={table}
        items={layout.isFolded ? affected : capabilities}
        hasHeadings={false}
        indent={0}
      />
      {layout.isFolded && folded.map((group) => <FoldedRow key={group.status} {...group} />)}
      <Stack marginTop={layout.gap} marginBottom={layout.isSpacious ? 1 : 0}>
        <Answer path={path} />
        {notes.slice(0, layout.notes).map(([label, text]) => (
          <Row key={label} paddingLeft={2}>
            <Cell tone="faint" width={12}>
              {label}
            </Cell>
            <Label>{text}</Label>
          </Row>
        ))}
      </Stack>
      <PathDiagram path={path} isSpacious={layout.isSpacious} />
    </Page>
  );
};

const Impact = () => {
  const path = requestPathOf(useAppState());
  return useViewport().compact ? (
    <Page title={<CapabilitySummary />}>
      <Answer path={path} />
      <ShortList />
      <NoCapabilities />
    </Page>
  ) : (
    <FullImpact path={path} />
  );
};

/** No capability knows of a request of the users that fails, or of new errors. What was seen comes first. */
export const ImpactView = () => {
  const { warnings } = useCluster();
  const seen = warnings.find(({ verdict }) => verdict === 'down') ?? warnings[0];
  return (
    <>
      {seen && (
        <Paragraph tone={seen.verdict} paddingX={1} flexShrink={0}>
          {`${seen.where}: ${causeText(seen)}. Below, "works" means only that the health checks pass.`}
        </Paragraph>
      )}
      <Region>
        <Impact />
      </Region>
    </>
  );
};
