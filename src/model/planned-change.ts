/**
 * Defines the planned change. Every action, whatever its verb, is translated into one list of these, and the safety
 * checks see only that list.
 */
import * as z from 'zod';
import type { Shape } from './schema.ts';
import type { UnitName } from './topology.ts';

const unitChangeSchema = z.object({
  kind: z.enum([
    'start',
    'restart',
    'stop',
    'kill',
    'reload',
    'thaw',
    'reset-failed',
    'daemon-reload',
    'enable',
    'drain',
    'undrain',
  ]),
  node: z.string(),
  unit: z.string(),
  /**
   * Why the unit changes.
   * - `named`: the command names it.
   * - `topology`: the topology ties it to a named unit.
   * - `systemd`: only the units' settings on the node tie it to a named unit.
   * - `reboot`: its node reboots.
   * - `custom-command`: a user-defined command is assumed to restart it.
   */
  origin: z.enum(['named', 'topology', 'systemd', 'reboot', 'custom-command']),
  /** The unit that passes the change on to this one, and the setting by which it does so. */
  from: z.object({ unit: z.string(), setting: z.string() }).optional(),
  /** For a restart: why the unit would not run again afterwards, such as "it is disabled". */
  staysDown: z.string().optional(),
});
export type UnitChange = Shape<typeof unitChangeSchema>;

const nodeDownSchema = z.object({ kind: z.literal('node-down'), node: z.string() });

/** An effect that cannot be predicted. `description` is a sentence that says what is not known. */
const unknownChangeSchema = z.object({
  kind: z.literal('unknown'),
  node: z.string(),
  description: z.string(),
});

export type PlannedChange = UnitChange | Shape<typeof nodeDownSchema> | Shape<typeof unknownChangeSchema>;

const safetySchema = z.object({ isSafe: z.boolean(), reason: z.string() });
/** Whether a rule has found a change to be safe. `reason` gives the evidence, or says which evidence is missing. */
export type Safety = Shape<typeof safetySchema>;

export const safe = (reason: string): Safety => ({ isSafe: true, reason });
export const unproved = (reason: string): Safety => ({ isSafe: false, reason });

export const assessedChangeSchema = z.discriminatedUnion('kind', [
  unitChangeSchema.extend(safetySchema.shape),
  nodeDownSchema.extend(safetySchema.shape),
  unknownChangeSchema.extend(safetySchema.shape),
]);
export type AssessedChange = Shape<typeof assessedChangeSchema>;

/** Returns the changes of units that are of one of these kinds. */
export const changesOfKind = (
  changes: readonly PlannedChange[],
  ...kinds: readonly UnitChange['kind'][]
): readonly UnitChange[] =>
  changes.filter((change): change is UnitChange => 'unit' in change && kinds.includes(change.kind));

/** Returns the names of the changed units, each once. */
export const changedUnits = (changes: readonly PlannedChange[]): readonly UnitName[] => [
  ...new Set(changes.flatMap((change) => ('unit' in change ? change.unit : []))),
];

/** Returns the units that do no work during the changes, or from then on. */
export const interruptedUnits = (changes: readonly PlannedChange[]): readonly UnitName[] =>
  changedUnits(changesOfKind(changes, 'restart', 'stop', 'kill'));

/** Returns the units that begin or resume their work. */
export const startedUnits = (changes: readonly PlannedChange[]): readonly UnitName[] =>
  changedUnits(changesOfKind(changes, 'start', 'restart', 'thaw'));
