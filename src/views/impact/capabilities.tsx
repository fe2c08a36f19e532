/** The table of capabilities: what users can and cannot do, why, and what limits the damage. */

import { capabilityLabel } from '../../diagnose/impact/capabilities.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useServiceTitle } from '../../hooks/use-service-title.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { CapabilityState, CapabilityStatus } from '../../model/cluster.ts';
import { Stack } from '../parts/boxes.tsx';
import { type Columns, Headings, StaticTable } from '../parts/data-table.tsx';
import { Field } from '../parts/page.tsx';
import { Glyph, Statement } from '../parts/status.tsx';
import { clipAtClause, width } from '../text.ts';
import { CAPABILITY_VERDICTS } from '../verdict-labels.ts';

const STATE_COLUMNS = 9;
/** The mark, its gap, and the left margin of the page. */
const MARGIN_COLUMNS = 3;
const TITLE_MAX = 30;
/** The share of the remaining columns that the causes get. The mitigation has the rest. */
const CAUSE_SHARE = 0.5;
/** In a narrower terminal, the mitigations stand below the table, because both columns would be clipped. */
const MITIGATION_FROM_COLUMNS = 110;

const useHasMitigationColumn = (): boolean => useViewport().columns >= MITIGATION_FROM_COLUMNS;

const WORST_FIRST: readonly CapabilityStatus[] = [
  'lost',
  'degraded',
  'starting',
  'at-risk',
  'unknown',
  'works',
];
/** These states have no cause, so their capabilities can share a paragraph. */
const FOLDABLE: readonly CapabilityStatus[] = ['starting', 'unknown', 'works'];

const stateTone = (state: CapabilityStatus) => (state === 'works' ? 'faint' : CAPABILITY_VERDICTS[state]);

const useColumns = (): Columns<CapabilityState> => {
  const titleOf = useServiceTitle();
  const longestTitle = Math.max(10, ...useCluster().capabilities.map(({ title }) => width(title)));
  const titleWidth = Math.min(longestTitle, TITLE_MAX);
  const remainingColumns = useViewport().columns - MARGIN_COLUMNS - titleWidth - 1 - STATE_COLUMNS;
  const hasMitigations = useHasMitigationColumn();
  const causeColumns = Math.max(
    0,
    Math.floor(hasMitigations ? remainingColumns * CAUSE_SHARE : remainingColumns) - 1,
  );
  return [
    { width: 1, cell: ({ state }) => <Glyph verdict={CAPABILITY_VERDICTS[state]} /> },
    {
      title: 'CAPABILITY',
      width: titleWidth,
      tone: ({ state }) => (state === 'works' ? 'plain' : 'strong'),
      cell: ({ title }) => title,
    },
    {
      title: 'STATE',
      width: STATE_COLUMNS - 1,
      tone: ({ state }) => stateTone(state),
      cell: ({ state }) => capabilityLabel(state),
    },
    {
      title: 'CAUSE',
      width: causeColumns,
      cell: ({ causes, isDerived }) => {
        const text = causes.map(({ service, message }) => `${titleOf(service)}: ${message}`).join(' · ');
        const mark = isDerived ? ' (derived)' : '';
        return `${clipAtClause(text, Math.max(0, causeColumns - width(mark)))}${mark}`;
      },
    },
    hasMitigations && {
      title: 'MITIGATION',
      tone: ({ state }) => (state === 'works' ? 'faint' : 'plain'),
      cell: ({ mitigation }) => clipAtClause(mitigation ?? '', remainingColumns - causeColumns - 1),
    },
  ];
};

/** "5 lost, 1 at risk, 7 work", with the mark of the worst state. */
const Summary = () => {
  const groups = Map.groupBy(useCluster().capabilities, ({ state }) => state);
  const states = WORST_FIRST.filter((state) => groups.has(state));
  const [worst] = states;
  if (worst === undefined) return null;
  const counts = states.map(
    (state) => `${groups.get(state)?.length} ${state === 'works' ? 'work' : capabilityLabel(state)}`,
  );
  const text = worst === 'works' ? `All ${groups.get(worst)?.length} capabilities work.` : counts.join(', ');
  return <Statement verdict={CAPABILITY_VERDICTS[worst]}>{text}</Statement>;
};

/** The title of the page: the table's headings or, if no capability has a cause, a summary. */
export const CapabilityTitle = () => {
  const columns = useColumns();
  if (useCluster().capabilities.every(({ state }) => FOLDABLE.includes(state))) return <Summary />;
  // The page's count of lines may take the end of this row.
  return (
    <Stack width="100%" flexShrink={1} paddingRight={1} overflow="hidden">
      <Headings columns={columns} indent={0} />
    </Stack>
  );
};

/** One row for each capability. With `isFolded`, those without a cause share a paragraph for each state. */
export const CapabilityTable = ({ isFolded }: { readonly isFolded: boolean }) => {
  const { capabilities } = useCluster();
  const { glyph } = useTheme();
  const columns = useColumns();
  const mitigations = new Set(
    useHasMitigationColumn() ? [] : capabilities.flatMap((one) => one.mitigation ?? []),
  );
  const foldedStates = isFolded ? FOLDABLE : [];
  const items = capabilities.filter(({ state }) => !foldedStates.includes(state));
  return (
    <>
      <StaticTable columns={columns} items={items} hasHeadings={false} indent={0} />
      <Stack marginLeft={-1}>
        {foldedStates.map((status) => (
          <Field
            key={status}
            label={`${glyph(CAPABILITY_VERDICTS[status])} ${capabilityLabel(status)}`}
            labelWidth={STATE_COLUMNS + 2}
            labelTone={CAPABILITY_VERDICTS[status]}
          >
            {capabilities.flatMap(({ state, title }) => (state === status ? title : [])).join(', ')}
          </Field>
        ))}
        <Field label="mitigation" labelWidth={STATE_COLUMNS + 2}>
          {[...mitigations].map((text) => `${text}.`).join(' ')}
        </Field>
      </Stack>
    </>
  );
};
