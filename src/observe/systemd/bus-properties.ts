/** Converts systemd properties from the bus into the text that `systemctl show` prints for them. Pure. */
import type { UnitFacts } from '../../model/observation.ts';
import { factsOf, type Properties, type UNIT_PROPERTIES } from './show.ts';

type Property = (typeof UNIT_PROPERTIES)[number];

const INVOCATION_BYTES = 16;

/**
 * The text for one value; undefined for types that are not used. Time spans stay in µs, a unit that `parseSpan`
 * accepts.
 */
export const propertyText = (name: string, value: unknown): string | undefined => {
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (typeof value === 'number') return name.endsWith('USec') ? `${value}us` : String(value);
  if (Buffer.isBuffer(value)) return value.length === INVOCATION_BYTES ? value.toString('hex') : '';
  // A job is a pair of id and path; id 0 means that there is none.
  if (Array.isArray(value) && typeof value[0] === 'number') return value[0] === 0 ? '' : String(value[0]);
  return undefined;
};

/** The property behind each fact that comes from systemd. */
const SOURCE: {
  readonly [Fact in Exclude<
    keyof UnitFacts,
    'unit' | 'account' | 'memory' | 'failedCommand' | 'crashes' | 'failedRun'
  >]-?: Property;
} = {
  load: 'LoadState',
  active: 'ActiveState',
  sub: 'SubState',
  result: 'Result',
  type: 'Type',
  unitFile: 'UnitFileState',
  restarts: 'NRestarts',
  exitCode: 'ExecMainStatus',
  exitHow: 'ExecMainCode',
  mainPid: 'MainPID',
  statusText: 'StatusText',
  invocation: 'InvocationID',
  needsReload: 'NeedDaemonReload',
  isFrozen: 'FreezerState',
  job: 'Job',
  inactiveExitMs: 'InactiveExitTimestampMonotonic',
  activeEnterMs: 'ActiveEnterTimestampMonotonic',
  activeExitMs: 'ActiveExitTimestampMonotonic',
  inactiveEnterMs: 'InactiveEnterTimestampMonotonic',
  stateChangeMs: 'StateChangeTimestampMonotonic',
  timeoutStartMs: 'TimeoutStartUSec',
  restartMs: 'RestartUSec',
  nextRestartMs: 'RestartUSecNext',
  condition: 'ConditionResult',
  conditionMs: 'ConditionTimestampMonotonic',
  assertion: 'AssertResult',
  triggers: 'TriggeredBy',
};

/** Names of all properties in use. */
export const READ_PROPERTIES: ReadonlySet<string> = new Set(Object.values(SOURCE));

/** Updates `known` with the `changed` properties; the others keep their values. */
export const withProperties = (known: UnitFacts, changed: Properties): UnitFacts => {
  const fresh = factsOf(
    new Map([
      ['Id', known.unit],
      ['ActiveState', known.active],
      ['SubState', known.sub],
      ['ExecMainCode', String(known.exitHow ?? 0)],
      ...changed,
    ]),
  );
  if (fresh === undefined) return known;
  const kept = Object.entries(SOURCE).filter(([, property]) => !changed.has(property));
  const fromKnown = kept.flatMap(([fact]) => {
    const value = known[fact as keyof UnitFacts];
    return value === undefined ? [] : [[fact, value] as const];
  });
  return { ...fresh, ...Object.fromEntries(fromKnown), unit: known.unit };
};
