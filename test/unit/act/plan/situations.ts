/** Builds the circumstances of a plan: groups with faults, unfinished actions, and what was read from a node. */

import type { Action, Plan } from '../../../../src/model/action.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { type CheckResponder, failingProbe, passingProbe } from '../../diagnose/world.ts';
import type { Condition, GroupKind, Role } from '../exhaustive/model.ts';
import { observedCluster } from '../exhaustive/observe.ts';
import { targetOf } from '../rollout/three-services.ts';

const groupCache = new Map<string, Cluster>();

/** Builds a group from a text such as "healthy primary, stopped replica". That takes many polls, so it is cached. */
export const clusterWithMembers = (kind: GroupKind, state: string): Cluster => {
  const members = state.split(', ').map((text) => {
    const [condition, ...role] = text.split(' ');
    return { condition: condition as Condition, role: (role.join(' ') || 'member') as Role };
  });
  const cluster = groupCache.get(`${kind} ${state}`) ?? observedCluster({ kind, members }, 'before');
  groupCache.set(`${kind} ${state}`, cluster);
  // The planner caches its steps by the cluster object, and tests must not share those.
  return { ...cluster };
};

/** The fields of a service whose check reports the role of each member. */
export const WITH_ROLES = {
  checks: [{ id: 'role', kind: 'http', port: 80, fields: [{ name: 'role', role: 'member-role' }] }],
};

/** The members report these roles, from node01 on. A member that is `down` refuses connections. */
export const reportingRoles =
  (...roles: readonly (string | undefined)[]): CheckResponder =>
  (target, atMs) => {
    const role = roles[Number(target.node.slice(-2)) - 1];
    return role === 'down' ? failingProbe(atMs, 'refused') : passingProbe(target, atMs, { role });
  };

/** An action that has been running since time 0. */
export const runningAction = (plan: Plan, fields: Partial<Action> = {}): Action => ({
  id: `${plan.unit} ${plan.target.node}`,
  plan,
  phase: 'running',
  startedAtMs: 0,
  message: '',
  ...fields,
});

/** These units on node01 have a condition that is not met. */
export const unmetCondition = (...units: readonly string[]): Observation => ({
  kind: 'conditions',
  node: 'node01',
  testedUnits: units,
  unmet: new Map(units.map((unit) => [unit, 'ConditionPathExists=/a'])),
});

/** Alice maintains a target such as `app@node01` or `node01`. */
export const maintenanceOf = (name: string): Observation => {
  const target = targetOf(name);
  return { kind: 'maintenance', node: target.node, response: [{ target, by: 'alice', untilMs: Infinity }] };
};
