/** The table of the systemd properties that make up `UnitFacts`. Snapshots and D-Bus signals are both parsed by it. */
import { managerByDropIns } from '../../model/cluster-managers.ts';
import type { TriggerUnit, UnitFacts } from '../../model/observation.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import { linesOf } from '../collect/parts.ts';
import {
  count,
  type Fields,
  flag,
  microsecondsAsMs,
  nanosecondsAsMs,
  type Properties,
  type PropertyTable,
  parseBlocks,
  parseFields,
  positive,
  shortText,
  spanMs,
} from './properties.ts';

const STATUS_TEXT_CHARS = 200;
const TRIGGER = /^[\w:.\\@-]+\.(?:timer|socket|path)$/u;

/** Only the names are known here. triggers.ts reads the state of each trigger. */
const triggerList = (value = ''): readonly TriggerUnit[] | undefined => {
  const names = value.split(' ').filter((name) => TRIGGER.test(name));
  return names.length === 0 ? undefined : names.map((unit) => ({ unit }));
};

/** The facts that a signal can change. */
export const STATE_PROPERTIES = {
  load: ['LoadState', (value) => shortText(value) ?? ''],
  active: ['ActiveState', shortText],
  sub: ['SubState', shortText],
  result: ['Result', (value) => shortText(value) ?? ''],
  type: ['Type', shortText],
  unitFile: ['UnitFileState', shortText],
  manager: ['DropInPaths', managerByDropIns],
  restarts: ['NRestarts', count],
  exitCode: ['ExecMainStatus', count],
  execMainCode: ['ExecMainCode', positive],
  mainPid: ['MainPID', positive],
  statusText: ['StatusText', (value) => (value ? sanitiseMessage(value, STATUS_TEXT_CHARS) : undefined)],
  invocation: ['InvocationID', shortText],
  needsReload: ['NeedDaemonReload', flag],
  // From systemd 256 on, the state may also be `frozen-by-parent`.
  isFrozen: ['FreezerState', (value) => value?.startsWith('frozen') || undefined],
  canReload: ['CanReload', (value) => flag(value) || undefined],
  hasFailedReload: ['ReloadResult', (value) => (shortText(value) ?? 'success') !== 'success' || undefined],
  job: ['Job', positive],
  inactiveExitMs: ['InactiveExitTimestampMonotonic', microsecondsAsMs],
  activeEnterMs: ['ActiveEnterTimestampMonotonic', microsecondsAsMs],
  activeExitMs: ['ActiveExitTimestampMonotonic', microsecondsAsMs],
  inactiveEnterMs: ['InactiveEnterTimestampMonotonic', microsecondsAsMs],
  stateChangeMs: ['StateChangeTimestampMonotonic', microsecondsAsMs],
  timeoutStartMs: ['TimeoutStartUSec', spanMs],
  restartMs: ['RestartUSec', spanMs],
  nextRestartMs: ['RestartUSecNext', spanMs],
  condition: ['ConditionResult', flag],
  conditionMs: ['ConditionTimestampMonotonic', microsecondsAsMs],
  assertion: ['AssertResult', flag],
  triggers: ['TriggeredBy', triggerList],
} as const satisfies { [Fact in keyof UnitFacts]?: PropertyTable[string] };

/** A snapshot also reads the counters, for which systemd sends no signals. */
export const UNIT_PROPERTIES = {
  ...STATE_PROPERTIES,
  cpuMs: ['CPUUsageNSec', nanosecondsAsMs],
  memory: ['MemoryCurrent', positive],
} as const;

/** Converts the parsed fields of a unit to `UnitFacts`; undefined without a name, ActiveState or SubState. */
export const factsOf = (fields: Fields<typeof UNIT_PROPERTIES> & { id: string }): UnitFacts | undefined => {
  const { id, cpuMs, memory, ...state } = fields;
  const { active, sub, execMainCode } = state;
  const unit = shortText(id);
  if (unit === undefined || active === undefined || sub === undefined) return undefined;
  // ExecMainStatus is meaningless until a main process has ended.
  const facts = { unit, ...state, active, sub, exitCode: execMainCode && state.exitCode };
  return (cpuMs ?? memory) === undefined ? facts : { ...facts, counters: { cpuMs, memory } };
};

/** Parses the output of `systemctl show`. A last block without a line end was cut off, and is left out. */
export const parseShow = (text: string): UnitFacts[] => {
  const lines = linesOf(text);
  const blocks = parseBlocks(UNIT_PROPERTIES, lines.slice(0, lines.lastIndexOf('') + 1));
  return blocks.flatMap((fields) => factsOf(fields) ?? []);
};

/** Applies the properties of a signal to a unit. Facts that do not come from `STATE_PROPERTIES` are dropped. */
export const withProperties = (previous: UnitFacts, changedProperties: Properties): UnitFacts => {
  const unchangedFacts = Object.entries(STATE_PROPERTIES)
    .filter(([, [property]]) => !changedProperties.has(property))
    .map(([fact]) => [fact, previous[fact as keyof UnitFacts]]);
  const fields = {
    ...parseFields(UNIT_PROPERTIES, changedProperties),
    ...Object.fromEntries(unchangedFacts),
  };
  const facts = factsOf({ ...fields, id: previous.unit });
  return facts ? { ...facts, unit: previous.unit, ...(previous.id && { id: previous.id }) } : previous;
};

/** The facts of a unit that systemctl cannot print. */
export const unreadableUnit = (unit: string): UnitFacts => ({
  unit,
  load: 'unreadable',
  active: 'unknown',
  sub: 'unknown',
  result: '',
});
