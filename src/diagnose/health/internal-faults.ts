/**
 * Evaluates an instance (one service on one node) by what happens inside its running unit: a fault that its process
 * titles or its log show, or a program or container of the unit that does not work. Its checks may pass all the same. Pure.
 */

import type { ClusterFacts } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { InternalFault, Program, TitleReading } from '../../model/unit-internals.ts';
import { isUp } from '../../model/unit-state.ts';
import { containerFault, projectFault } from './containers.ts';
import type { Assessor, InstanceInput } from './evaluation-input.ts';
import { loggedFaultsOn } from './inner-readings.ts';

const PROBLEM_TEXTS: Readonly<Partial<Record<Program['state'], string>>> = {
  failed: 'has failed and is not restarted',
  crashing: 'keeps restarting',
  unhealthy: 'fails its health check',
};

/** "program mailer", "container web". */
export const programLabel = ({ name, container }: Program): string =>
  `${container === undefined ? 'program' : 'container'} ${name}`;

/** Describes the first failing one of the programs or containers that a unit supervises; undefined if none fails. */
export const programsFault = (programs: readonly Program[]): InternalFault | undefined => {
  const idleManager = programs.find(({ state }) => state === 'none');
  if (idleManager !== undefined)
    return {
      kind: 'no-program',
      message: `${idleManager.name} has run no program since its start`,
      remedy: 'start the programs with pm2, and run pm2 save, so that they return after a reboot',
      sinceMs: idleManager.sinceMs,
    };
  const [first, ...otherFailing] = programs
    .filter(({ state }) => state in PROBLEM_TEXTS)
    .toSorted((a, b) => a.name.localeCompare(b.name));
  if (first === undefined) return undefined;
  const { state, end, sinceMs } = first;
  const verb = otherFailing.length === 1 ? 'fails' : 'fail';
  const moreText = otherFailing.length === 0 ? '' : `, and ${otherFailing.length} more ${verb}`;
  return {
    kind: state,
    message: `${programLabel(first)} ${PROBLEM_TEXTS[state]}${end && state !== 'unhealthy' ? ` (${end})` : ''}${moreText}`,
    impact: `The work of ${programLabel(first)} ${state === 'failed' ? 'is not done' : 'may fail'}.`,
    remedy: `read the output of ${programLabel(first)}, and restart it once it is repaired`,
    sinceMs,
  };
};

/** Numbers PostgreSQL's WAL segments. Their names skip from …000000FF to …100000000, so six digits are dropped. */
const segmentNumber = (name = ''): bigint | undefined =>
  /^[\dA-F]{24}$/u.test(name)
    ? BigInt(`0x${name.slice(0, 16)}${name.slice(16).replace(/^0{6}/u, '')}`)
    : undefined;

/** Whether a replica waits for the segment that a primary has just archived, or for the next one. */
const keepsUpWithArchive = ({ awaitedSegment }: TitleReading, { titles }: ClusterFacts): boolean => {
  const awaited = segmentNumber(awaitedSegment);
  if (awaited === undefined) return false;
  return [...titles.values()].flat().some(({ writtenSegment }) => {
    const archived = segmentNumber(writtenSegment);
    return archived === awaited || archived === awaited - 1n;
  });
};

/** The replication roles and faults inside a node's units. A program's fault applies to any run of its unit. */
export const innerReadingsOn = (facts: ClusterFacts, node: NodeName): readonly TitleReading[] => [
  ...(facts.titles.get(node) ?? []).map((reading) => ({
    ...pick(reading, 'unit', 'invocation', 'role'),
    ...(!keepsUpWithArchive(reading, facts) && pick(reading, 'fault')),
  })),
  ...loggedFaultsOn(facts, node),
  ...[...Map.groupBy(facts.programs.get(node) ?? [], ({ unit }) => unit)].flatMap(([unit, programs]) => {
    const fault = programsFault(programs);
    return unit && fault ? { unit, fault } : [];
  }),
];

/** The replication role and the fault that were read inside the unit's current run; either may be undefined. */
export const innerReadingOf = (
  { nodeContext, service, snapshot }: InstanceInput,
  unit: UnitFacts | undefined,
) => {
  if (unit === undefined || !isUp(unit) || !nodeContext.reachable)
    return { role: undefined, fault: undefined };
  const unitReadings = nodeContext.innerReadings.filter(
    (reading) => reading.unit === unit.unit && (reading.invocation ?? unit.invocation) === unit.invocation,
  );
  const fault =
    unitReadings.find((reading) => reading.fault && !reading.fault.warning)?.fault ??
    (service.composeProject && snapshot
      ? projectFault(service.composeProject, snapshot)
      : containerFault(unit));
  return { role: unitReadings[0]?.role, fault };
};

/** The fault inside the unit. It may be a symptom, because a worker also crashes when its database is down. */
export const assessPrograms: Assessor = (input, unit) => {
  const { fault } = innerReadingOf(input, unit);
  return (
    fault && {
      verdict: 'degraded',
      reason: { kind: 'internal-fault', fault },
      mayBeSymptom: true,
      mayExplain: true,
    }
  );
};
