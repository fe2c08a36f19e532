/**
 * Judges an instance (one service on one node) by what happens inside its running unit: a fault that its process titles
 * show, or a program or container of the unit that does not work. Its checks may pass all the same. Pure.
 */
import type { ClusterFacts } from '../../model/cluster.ts';
import type { InnerFault, Program, TitleReading } from '../../model/inside.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { pick } from '../../model/pick.ts';
import { isUp } from '../../model/unit.ts';
import type { InstanceInput, InstanceVerdict } from './judge-input.ts';

const PROBLEMS: Readonly<Partial<Record<Program['state'], string>>> = {
  failed: 'has failed and is not restarted',
  crashing: 'keeps restarting',
  unhealthy: 'fails its health check',
};

/** "program mailer", "container web". */
export const programLabel = ({ name, container }: Program): string =>
  `${container === undefined ? 'program' : 'container'} ${name}`;

/** Describes the first failing one of the programs or containers that a unit supervises; undefined if none fails. */
export const programsFault = (programs: readonly Program[]): InnerFault | undefined => {
  const [first, ...others] = programs
    .filter(({ state }) => state in PROBLEMS)
    .toSorted((a, b) => a.name.localeCompare(b.name));
  if (first === undefined) return undefined;
  const { state, end, sinceMs } = first;
  const more = others.length === 0 ? '' : `, and ${others.length} more fail`;
  return {
    kind: state,
    means: `${programLabel(first)} ${PROBLEMS[state]}${end && state !== 'unhealthy' ? ` (${end})` : ''}${more}`,
    impact: `The work of ${programLabel(first)} ${state === 'failed' ? 'is not done' : 'may fail'}.`,
    remedy: `read the output of ${programLabel(first)}, and restart it once it is repaired`,
    sinceMs,
  };
};

/** PostgreSQL's names skip from …000000FF to …100000000, so the six unused digits are dropped. */
const segmentNumber = (name = ''): bigint | undefined =>
  /^[\dA-F]{24}$/u.test(name)
    ? BigInt(`0x${name.slice(0, 16)}${name.slice(16).replace(/^0{6}/u, '')}`)
    : undefined;

/** Whether a replica waits for the segment that a primary has just archived, or for the next one. */
const keepsUpWithArchive = ({ awaitedSegment }: TitleReading, { titles }: ClusterFacts): boolean => {
  const awaited = segmentNumber(awaitedSegment);
  return (
    awaited !== undefined &&
    [...titles.values()]
      .flat()
      .some(({ writtenSegment }) => [awaited, awaited - 1n].includes(segmentNumber(writtenSegment) ?? -2n))
  );
};

/** The replication roles and faults inside a node's units. A program's fault applies to any run of its unit. */
export const readingsOn = (facts: ClusterFacts, node: NodeName): readonly TitleReading[] => [
  ...(facts.titles.get(node) ?? []).map((one) =>
    keepsUpWithArchive(one, facts) ? pick(one, 'unit', 'invocation', 'role') : one,
  ),
  ...[...Map.groupBy(facts.programs.get(node) ?? [], ({ unit }) => unit)].flatMap(([unit, programs]) => {
    const fault = programsFault(programs);
    return unit && fault ? { unit, fault } : [];
  }),
];

/** The replication role and the fault that were read inside the unit's current run; either may be undefined. */
export const readingOf = ({ nodeContext }: InstanceInput, unit: UnitFacts | undefined) => {
  const own = (isUp(unit) && nodeContext.reachable ? nodeContext.inside : []).filter(
    (one) => one.unit === unit?.unit && (one.invocation ?? unit.invocation) === unit.invocation,
  );
  return { role: own[0]?.role, fault: own.find(({ fault }) => fault)?.fault };
};

/** Makes a healthy instance degraded by a fault inside its unit. That fault also explains more than a failing check. */
export const withInnerFault = (judged: InstanceVerdict, fault: InnerFault | undefined): InstanceVerdict => {
  const { verdict, mayBeSymptom } = judged;
  const failsChecks = mayBeSymptom && (verdict === 'degraded' || verdict === 'down');
  if (fault === undefined || !(verdict === 'ok' || failsChecks)) return judged;
  const reason = { kind: 'inside', fault } as const;
  // The fault may be a symptom, because a worker also crashes when its database is down.
  return { ...judged, verdict: failsChecks ? verdict : 'degraded', reason, mayBeSymptom: true };
};
