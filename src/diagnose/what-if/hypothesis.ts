/**
 * Fabricates the facts that would be observed during a planned stop, so that the ordinary health evaluation can
 * forecast its effects. The facts are the results of health checks and the snapshots of each node's systemd units.
 * Stopped instances (one service on one node) refuse connections, and their dependents answer with errors. Pure.
 */

import type { BodyField, JsonScalar } from '../../model/checks/check-kind.ts';
import { fieldsOf, responseValues } from '../../model/checks/kinds.ts';
import type { CheckFacts, CheckSchedule, ClusterFacts, ClusterHealth } from '../../model/cluster.ts';
import type { CheckSample } from '../../model/cluster-schema.ts';
import type { CheckId, InstanceId, NodeName } from '../../model/inventory.ts';
import type { NodeUnits, ProbeResult, UnitFacts } from '../../model/observation.ts';
import { scheduleOf } from '../../model/topology/check-schedule.ts';
import type { ServiceName, UnitName } from '../../model/topology.ts';
import { isVotelessRole } from '../../model/votes.ts';

type FailedResult = Extract<ProbeResult, { readonly ok: false }>;

/** Returns the check's facts as if it had failed with `last` often enough to change the verdict. */
const asFailing = (facts: CheckFacts, last: FailedResult, defaults: CheckSchedule): CheckFacts => {
  const sample: CheckSample = { atMs: last.atMs, ok: false, totalMs: 1, failure: last.failure.kind };
  const polls = Math.max(1, scheduleOf(facts.target.spec, defaults).fall);
  return {
    ...facts,
    last,
    failuresInRow: Math.max(polls, facts.failuresInRow),
    passesInRow: 0,
    firstFailure: last,
    lastFailure: last,
    history: [...facts.history, ...Array.from({ length: polls }, () => sample)],
  };
};

const refusedAt = (atMs: number): FailedResult => ({
  ok: false,
  atMs,
  phases: { totalMs: 1 },
  failure: { kind: 'refused', detail: 'refused' },
});

/**
 * A failed answer with status 503 and the changed body fields; fields that are undefined are left out. Checks without a
 * JSON body are refused instead.
 */
const unavailableResponse = (
  facts: CheckFacts,
  changes: Readonly<Record<string, JsonScalar | undefined>>,
  atMs: number,
): FailedResult => {
  if (!('fields' in facts.target.spec)) return refusedAt(atMs);
  const failure = { kind: 'status', detail: '503 Service Unavailable' } as const;
  const json = Object.fromEntries(
    Object.entries({ ...responseValues(facts.last?.response ?? facts.lastOk?.response), ...changes }).filter(
      (entry): entry is [string, JsonScalar] => entry[1] !== undefined,
    ),
  );
  const response = { kind: 'http', status: 503, body: '', json } as const;
  return { ok: false, atMs, phases: { totalMs: 1 }, failure, response };
};

const STOPPED = { active: 'inactive', sub: 'dead', result: 'success' };

const stoppedUnit = (unit: UnitFacts, monotonicMs: number | undefined): UnitFacts => {
  const { job: _job, mainPid: _mainPid, ...otherFields } = unit;
  const timestamps = { activeExitMs: monotonicMs, inactiveEnterMs: monotonicMs, stateChangeMs: monotonicMs };
  return { ...otherFields, ...STOPPED, ...(monotonicMs !== undefined && timestamps) };
};

const stoppedSnapshot = (snapshot: NodeUnits, units: ReadonlySet<UnitName>): NodeUnits => ({
  ...snapshot,
  units: snapshot.units.map((unit) =>
    units.has(unit.unit) ? stoppedUnit(unit, snapshot.monotonicMs) : unit,
  ),
  jobs: snapshot.jobs?.filter((job) => !units.has(job.unit)),
});

/** A snapshot for a node that has none: these units are down, and none is still starting. */
const assumedSnapshot = (units: ReadonlySet<UnitName>, atMs: number): NodeUnits => ({
  atMs,
  units: [...units].map((unit) => ({ unit, load: 'loaded', ...STOPPED })),
});

/** The name of the field in the check's answer that has this role. */
const fieldWithRole = ({ target }: CheckFacts, wanted: BodyField['role']): string | undefined =>
  fieldsOf(target.spec).find(({ role }) => role === wanted)?.name;

/**
 * Sets the group size in the check's last response to the present one, if the group has unwatched members. Stopping a
 * member does not change the size of its group. Where the size is known only from what the members report, the
 * remaining ones go on reporting it.
 */
const withGroupSize = (facts: CheckFacts, cluster: ClusterHealth): CheckFacts => {
  const { target, last } = facts;
  const quorum = cluster.services.get(target.service)?.quorum;
  if (quorum === undefined || last?.response?.kind !== 'http') return facts;
  const field = fieldWithRole(facts, 'cluster-size');
  const reported = field === undefined ? undefined : last.response.json?.[field];
  if (field === undefined || typeof reported !== 'number') return facts;
  if (Math.max(reported, quorum.expected) <= quorum.members.length) return facts;
  const json = { ...last.response.json, [field]: quorum.expected };
  return { ...facts, last: { ...last, response: { ...last.response, json } } };
};

/** The instances that stop, and the units that stop on each node. */
export type Stopped = {
  readonly instances: ReadonlySet<InstanceId>;
  readonly units: ReadonlyMap<NodeName, ReadonlySet<UnitName>>;
};

/** The facts after everything in `stopped` has stopped. */
export const withStopped = (cluster: ClusterHealth, stopped: Stopped): ClusterFacts => {
  const { facts, options, atMs } = cluster;
  const checks = new Map<CheckId, CheckFacts>();
  for (const [id, check] of facts.checks) {
    const isStopped = stopped.instances.has(check.target.instance);
    checks.set(id, isStopped ? asFailing(check, refusedAt(atMs), options) : withGroupSize(check, cluster));
  }
  const units = new Map(facts.units);
  const connections = new Map(facts.connections);
  for (const [node, names] of stopped.units) {
    // The node counts as connected, so that it is not taken for one that boots.
    if (connections.get(node)?.state !== 'none') connections.set(node, { state: 'up', sinceMs: atMs });
    const snapshot = facts.units.get(node);
    units.set(node, snapshot === undefined ? assumedSnapshot(names, atMs) : stoppedSnapshot(snapshot, names));
  }
  return { ...facts, checks, units, connections };
};

/** The body fields in which the check reports its connection to `service`. */
const connectionFields = (facts: CheckFacts, service: ServiceName): readonly string[] =>
  fieldsOf(facts.target.spec).flatMap(({ role, service: other, name }) =>
    role === 'connection' && other === service ? [name] : [],
  );

/**
 * The facts once the service `lost` no longer works. Its remaining members become candidates, checks that report a
 * connection to it say "disconnected", and the other `dependents` answer with an error. Returns the same object if
 * nothing changes.
 */
export const withServiceLost = (
  cluster: ClusterHealth,
  lost: ServiceName,
  dependents: ReadonlySet<InstanceId>,
): ClusterFacts => {
  const { facts, options } = cluster;
  const checks = new Map<CheckId, CheckFacts>();
  const checksWithConnectionField = [...facts.checks.values()].filter(
    (check) => connectionFields(check, lost).length > 0,
  );
  const reportingInstances = new Set(checksWithConnectionField.map(({ target }) => target.instance));
  for (const [id, check] of facts.checks) {
    const { instance, service } = check.target;
    const { verdict, memberRole: role } = cluster.instances.get(instance) ?? {};
    // Only an instance that answers can give a worse answer.
    if (verdict !== 'ok' && verdict !== 'degraded') continue;
    const field = fieldWithRole(check, 'member-role');
    const fieldNames = connectionFields(check, lost);
    const changes: Record<string, JsonScalar | undefined> = {};
    // A member that reports no role has no vote and does not take part in an election.
    const isElecting = service === lost && field !== undefined && role !== undefined;
    if (field !== undefined) {
      changes[field] = isElecting && !isVotelessRole(role) ? 'candidate' : role;
    }
    for (const name of fieldNames) changes[name] = 'disconnected';
    const failsWithoutConnectionField = dependents.has(instance) && !reportingInstances.has(instance);
    if (!isElecting && fieldNames.length === 0 && !failsWithoutConnectionField) continue;
    checks.set(id, asFailing(check, unavailableResponse(check, changes, cluster.atMs), options));
  }
  return checks.size === 0 ? facts : { ...facts, checks: new Map([...facts.checks, ...checks]) };
};
