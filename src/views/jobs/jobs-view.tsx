/** The jobs view: actions and rollouts with how they ended, and the jobs that the nodes' systemd has queued. */
import { Fragment } from 'react';
import type { Act } from '../../history/incident/acts.ts';
import { useSelection } from '../../hooks/use-selection.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { formatClock, formatElapsed } from '../../model/text/durations.ts';
import type { QueueRow } from '../../state/queue.ts';
import type { Entry } from '../../state/state.ts';
import { Region, Row, Stack } from '../parts/boxes.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { ListRow } from '../parts/list.tsx';
import { RowDetails } from '../parts/row-details.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';
import { ActionHeading, ActionRow, NAME_COLUMNS } from './action-row.tsx';
import { JobDetails } from './job-details.tsx';
import {
  HEADING_ROWS,
  type JobItem,
  jobItems,
  rowsPerAction,
  totalHeight,
  visibleItems,
} from './job-list.ts';
import { summarize } from './job-summary.ts';
import { RolloutSteps } from './rollout-steps.tsx';

type Selectable = { readonly isSelected: boolean };

const Heading = ({ children }: { readonly children: string }) => (
  <Row marginTop={1} paddingLeft={3}>
    <Label tone="column">{children}</Label>
  </Row>
);

const EntryRow = ({ entry, isSelected }: Selectable & { readonly entry: Entry }) => {
  const { nowMs, utcOffsetMinutes } = useAppState();
  const { verdict, name, progress, words, tone, startedAtMs, endedAtMs = nowMs } = summarize(entry, nowMs);
  const { compact } = useViewport();
  const counted = `${name}  ${progress}`;
  const isCounted = entry.kind !== 'job' && !compact && width(counted) <= NAME_COLUMNS;
  return (
    <ActionRow
      verdict={verdict}
      name={isCounted ? counted : name}
      words={words}
      tone={tone}
      sent={formatClock(startedAtMs, utcOffsetMinutes)}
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

const JobList = ({ items }: { readonly items: readonly JobItem[] }) => {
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
        {item.unfolded && <RolloutSteps operation={item.unfolded} />}
      </Fragment>
    ),
  );
};

/** What was done before the console was opened, by whom, and whether it worked: as many of the newest as fit. */
const EarlierActions = ({ acts }: { readonly acts: readonly Act[] }) => {
  const utcOffsetMinutes = useSelector((state) => state.utcOffsetMinutes);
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
          sent={formatClock(atMs, utcOffsetMinutes)}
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

export const JobsView = () => {
  const state = useAppState();
  const { columns, compact } = useViewport();
  const { selected } = useSelection();
  const items = jobItems(state, columns);
  const chosen = items.find(({ id }) => id === selected);
  const earlier = state.earlierActs.filter((act) => !state.jobs.some(({ id }) => id === act.id));
  const listRows = totalHeight(items);
  return (
    <>
      {!compact && <ActionHeading />}
      {items.length === 0 && earlier.length === 0 ? (
        <NoActions />
      ) : (
        <Region>
          <Region flexGrow={0} flexBasis={listRows}>
            <JobList items={items} />
          </Region>
          <RowDetails listRows={listRows}>
            {chosen?.kind === 'entry' && <JobDetails entry={chosen.entry} />}
          </RowDetails>
          <Region>{earlier.length > 0 && <EarlierActions acts={earlier} />}</Region>
        </Region>
      )}
    </>
  );
};
