/** Shows the last lines of a unit's log, or why there are none. */

import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { shownLine, shownText } from '../../logs/shown-line.ts';
import type { InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isSshUp } from '../../model/lookup.ts';
import type { LogLine } from '../../model/observation.ts';
import { isFailing } from '../../model/unit-state.ts';
import { instanceLog, journalOf, logOf } from '../../state/pane/log.ts';
import { displayedData } from '../../state/state.ts';
import { clockNotes, logSkewMs, logTime, logTone } from '../log-format.ts';
import { LogNoteField, MissingLog } from '../log-tail.tsx';
import { Field, Section } from '../parts/page.tsx';
import { wrapTo } from '../text.ts';
import { Note } from './fields.tsx';

const VISIBLE_LINES = 8;
/** The gap after the time, and the margins of the page. */
const MARGIN_COLUMNS = 5;
/** The maximum number of rows for a warning or an error. Other lines get one row. */
const WARNING_MAX_ROWS = 3;

const fittedText = (line: LogLine, columns: number): string =>
  wrapTo(shownText(line), columns, shownLine(line).label !== '' ? WARNING_MAX_ROWS : 1).join('\n');

type Props = { readonly title: string; readonly node: NodeName; readonly log: readonly LogLine[] };

/** Shows the last lines of `log`. Renders nothing if ssh is down and no lines were received before. */
export const LogSection = ({ title, node, log }: Props) => {
  const state = useAppState();
  const { columns } = useViewport();
  if (log.length === 0 && !isSshUp(displayedData(state), node)) return null;
  const journal = journalOf(state, node);
  const [clockNote] = clockNotes(node, logSkewMs(state, node));
  // Lines may be identical, so their index is the React key.
  const lines = [...log.slice(-VISIBLE_LINES).entries()];
  return (
    <Section title={title}>
      {lines.length === 0 && <MissingLog node={node} />}
      {lines.length > 0 && clockNote && <LogNoteField {...clockNote} />}
      {lines.map(([index, line]) => {
        const time = logTime(state, line);
        return (
          <Field key={index} label={time} labelWidth={time.length + 2} tone={logTone(line)}>
            {fittedText(line, columns - MARGIN_COLUMNS - time.length) || ' '}
          </Field>
        );
      })}
      {lines.length > 0 && log.every(({ from }) => from === 'systemd') && (
        <Note tone="faint">
          These lines are all from systemd. The log view also shows the program's log files.
        </Note>
      )}
      {lines.length > 0 && journal?.state === 'failed' && (
        <Note tone="degraded">{`The log stopped: ${journal.detail}`}</Note>
      )}
    </Section>
  );
};

/** The log of an instance, and the logs of its failing first-boot steps. */
export const InstanceLogs = ({ instance }: { readonly instance: InstanceState }) => {
  const state = useAppState();
  const { node, service, unit } = instance;
  if (unit === undefined) return null;
  const units = displayedData(state).facts.units.get(node)?.units ?? [];
  const failingSteps = state.topology.firstBoot.steps.filter(
    (step) => step.service === service && units.some((other) => other.unit === step.unit && isFailing(other)),
  );
  return (
    <>
      <LogSection title="Log" node={node} log={instanceLog(state, instance)} />
      {failingSteps.map((step) => (
        <LogSection
          key={step.unit}
          title={`Log of ${step.name}`}
          node={node}
          log={logOf(state, node, step.unit)}
        />
      ))}
    </>
  );
};
