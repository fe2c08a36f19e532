/** The actions view: actions and rollouts with how they ended, and the jobs that the nodes' systemd has queued. */

import { Spacer } from 'ink';
import { Fragment, memo } from 'react';
import { stepLabel } from '../../act/plan/rollout-text.ts';
import type { Act } from '../../history/incident/acts.ts';
import type { Viewport } from '../../hooks/screen/layout.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useSelection } from '../../hooks/use-selection.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Verdict } from '../../model/cluster.ts';
import type { Rollout, RolloutStep, StepRole } from '../../model/rollout.ts';
import { formatClock, formatElapsed, formatTook } from '../../model/text/durations.ts';
import type { QueueRow } from '../../state/actions.ts';
import { actionOfStep } from '../../state/rollouts.ts';
import type { Entry } from '../../state/state.ts';
import { Region, Row, Stack } from '../parts/boxes.tsx';
import { Cells, type Columns, Headings, StaticTable } from '../parts/data-table.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { ListRow, RowDetails } from '../parts/list.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { actionTone, actionVerdict } from '../verdict-words.ts';
import { EntryDetails } from './action-details.tsx';
import {
  type ActionItem,
  actionItems,
  HEADING_ROWS,
  rowsPerAction,
  stepSummary,
  summarize,
  totalHeight,
  visibleItems,
} from './action-list.ts';

const NAME_COLUMNS = 37;
const TIME_COLUMNS = 8;

type ActionRowProps = {
  readonly verdict: Verdict;
  readonly name: string;
  /** What it does now, or how it ended. */
  readonly words: string;
  readonly tone?: Tone;
  readonly sent: string;
  readonly took: string;
  readonly isSelected?: boolean;
};

/** In few columns, the outcome has a row of its own. */
const actionColumns = ({ columns, compact }: Viewport): Columns<ActionRowProps> => {
  const isOneRow = rowsPerAction(columns) === 1;
  return [
    { width: 1, cell: ({ verdict }) => <Glyph verdict={verdict} /> },
    { title: 'ACTION', width: isOneRow ? NAME_COLUMNS : undefined, cell: ({ name }) => name },
    isOneRow && { title: 'OUTCOME', tone: ({ tone }) => tone, cell: ({ words }) => words },
    !compact && { title: 'SENT', width: TIME_COLUMNS, gap: 0, tone: 'faint', cell: ({ sent }) => sent },
    {
      title: 'TOOK',
      width: 'fit',
      minWidth: compact ? 0 : TIME_COLUMNS,
      gap: 1,
      align: 'right',
      cell: ({ took }) => took,
    },
  ];
};

const ActionRow = memo((row: ActionRowProps) => {
  const viewport = useViewport();
  return (
    <>
      <ListRow isSelected={row.isSelected}>
        <Cells columns={actionColumns(viewport)} item={row} />
      </ListRow>
      {rowsPerAction(viewport.columns) > 1 && (
        <Row paddingLeft={5}>
          <Label tone={row.tone}>{row.words}</Label>
        </Row>
      )}
    </>
  );
});

const LABEL_MAX_COLUMNS = 26;

const WAITING: Readonly<Record<StepRole, string>> = {
  down: 'down',
  alone: 'isolated leader',
  follower: 'follower',
  leader: 'leader now, goes last',
  plain: '',
};

type RolloutProps = { readonly rollout: Rollout };

const StepState = ({ rollout, step }: RolloutProps & { readonly step: RolloutStep }) => {
  const state = useAppState();
  const { dot } = useTheme().symbols;
  if (step.state === 'waiting') return <Label tone="faint">{`${dot} ${WAITING[step.role]}`}</Label>;
  if (step.state === 'skipped') return <Label tone="faint">{dot} not started</Label>;
  const action = actionOfStep(state, rollout, step);
  const { expectedMs } = step.plan;
  return (
    <>
      <Glyph verdict={action === undefined ? 'starting' : actionVerdict(action)} />
      <Label tone={action && actionTone(action)}>
        {stepSummary(action)}
        {step.state === 'ended' && step.note !== undefined && (
          <Label tone="faint">{`  (${step.note})`}</Label>
        )}
      </Label>
      {step.state === 'running' && action !== undefined && (
        <>
          <Spacer />
          <Cell marginRight={1}>
            {formatElapsed(state.nowMs - action.startedAtMs)}
            {expectedMs > 0 && ` of about ${formatTook(expectedMs)}`}
          </Cell>
        </>
      )}
    </>
  );
};

const RolloutSteps = ({ rollout }: RolloutProps) => {
  const { rows } = useViewport();
  const columns: Columns<RolloutStep> = [
    {
      width: 'fit',
      maxWidth: LABEL_MAX_COLUMNS,
      gap: 2,
      cell: ({ plan }) => stepLabel(rollout.plan, plan.target),
    },
    {
      cell: (step) => (
        <Row gap={1} width="100%">
          <StepState rollout={rollout} step={step} />
        </Row>
      ),
    },
  ];
  return <StaticTable columns={columns} items={rollout.steps.slice(0, rows)} indent={5} />;
};

type Selectable = { readonly isSelected: boolean };

const Heading = ({ children }: { readonly children: string }) => (
  <Row marginTop={1} paddingLeft={3}>
    <Label tone="column">{children}</Label>
  </Row>
);

const EntryRow = ({ entry, isSelected }: Selectable & { readonly entry: Entry }) => {
  const { nowMs, timeZone } = useAppState();
  const { verdict, name, progress, words, tone, startedAtMs, endedAtMs = nowMs } = summarize(entry, nowMs);
  const { compact } = useViewport();
  const counted = `${name}  ${progress}`;
  const isCounted = entry.kind !== 'action' && !compact && width(counted) <= NAME_COLUMNS;
  return (
    <ActionRow
      verdict={verdict}
      name={isCounted ? counted : name}
      words={words}
      tone={tone}
      sent={formatClock(startedAtMs, timeZone)}
      took={formatElapsed(endedAtMs - startedAtMs)}
      isSelected={isSelected}
    />
  );
};

/** "start flaredb@node02   waiting, job 812". */
const QueuedRow = ({ queued: { node, job }, isSelected }: Selectable & { readonly queued: QueueRow }) => (
  <ListRow isSelected={isSelected}>
    <Cell width={NAME_COLUMNS} flexShrink={1} marginLeft={2} marginRight={1}>
      {job.type} {unitLabel(job.unit)}@{node}
    </Cell>
    <Cell tone={job.state === 'running' ? 'plain' : 'faint'}>
      {job.state}, job {job.id}
    </Cell>
  </ListRow>
);

const ActionList = ({ items }: { readonly items: readonly ActionItem[] }) => {
  const { selected } = useSelection();
  return visibleItems(items, selected, useViewport().rows).map((item) =>
    item.kind === 'queued' ? (
      <Fragment key={item.id}>
        {item.hasHeading && <Heading>JOBS OF SYSTEMD ON THE NODES</Heading>}
        <QueuedRow queued={item.queued} isSelected={item.id === selected} />
      </Fragment>
    ) : (
      <Fragment key={item.id}>
        <EntryRow entry={item.entry} isSelected={item.id === selected} />
        {item.unfolded && <RolloutSteps rollout={item.unfolded} />}
      </Fragment>
    ),
  );
};

/** What was done before the console was opened, by whom, and whether it worked: as many of the newest as fit. */
const EarlierActions = ({ acts }: { readonly acts: readonly Act[] }) => {
  const timeZone = useSelector((state) => state.timeZone);
  const { columns, rows } = useViewport();
  const count = Math.floor((rows - HEADING_ROWS) / rowsPerAction(columns));
  if (count <= 0) return null;
  return (
    <>
      <Heading>BEFORE THIS CONSOLE</Heading>
      {acts.slice(0, count).map(({ id, who, what, atMs, end }) => (
        <ActionRow
          key={id}
          verdict={end === undefined ? 'unknown' : end.brief === 'done' ? 'ok' : 'degraded'}
          name={who === '' ? what : `${what}, by ${who}`}
          words={end?.words ?? 'no result was recorded'}
          sent={formatClock(atMs, timeZone)}
          took={end === undefined ? '' : formatElapsed(end.atMs - atMs)}
        />
      ))}
    </>
  );
};

const NoActions = () => (
  <Stack paddingTop={1} paddingLeft={3}>
    <Label>No actions yet.</Label>
    <Label>plasmatop audit lists earlier ones.</Label>
    <KeyHint command="restart" tone="plain">
      restarts the selected row of the tree.
    </KeyHint>
  </Stack>
);

export const ActionsView = () => {
  const state = useAppState();
  const viewport = useViewport();
  const { selected } = useSelection();
  const items = actionItems(state, viewport.columns);
  const chosen = items.find(({ id }) => id === selected);
  const earlier = state.earlierActs.filter((act) => !state.actions.some(({ id }) => id === act.id));
  const listRows = totalHeight(items);
  return (
    <>
      {!viewport.compact && <Headings columns={actionColumns(viewport)} />}
      {items.length === 0 && earlier.length === 0 ? (
        <NoActions />
      ) : (
        <Region>
          <Region flexGrow={0} flexBasis={listRows}>
            <ActionList items={items} />
          </Region>
          <RowDetails listRows={listRows}>
            {chosen?.kind === 'entry' && <EntryDetails entry={chosen.entry} />}
          </RowDetails>
          <Region>{earlier.length > 0 && <EarlierActions acts={earlier} />}</Region>
        </Region>
      )}
    </>
  );
};
