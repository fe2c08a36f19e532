/**
 * Checks that a plan which runs on a plain yes, that is without a typed name, never does harm according to the
 * reference model in model.ts. `npm run test:deep` tries every request in every state of every kind of group, which
 * takes minutes. `npm test` leaves out states and rollouts that resemble others.
 */

import { describe, expect, it } from 'vitest';
import { planRequest } from '../../../../src/act/rollout/fix.ts';
import { ALL_VERBS } from '../../../../src/model/actions/verbs.ts';
import type { RolloutPlan } from '../../../../src/model/rollout.ts';
import { isQuick } from '../../../helpers/cases.ts';
import { nodeName } from '../../diagnose/world.ts';
import {
  GROUP_KINDS,
  type Group,
  type GroupKind,
  type Harm,
  harmOf,
  type Member,
  statesOf,
  statesWithUnreadNodes,
} from './model.ts';
import { type ConsoleOpened, observedCluster } from './observe.ts';
import { batchesOf, casesFor, OPERATIONS, type RequestCase } from './requests.ts';

const isPlainYes = ({ refusals, confirmationText }: RolloutPlan): boolean =>
  refusals.length === 0 && confirmationText === undefined;

const describeMembers = (members: readonly Member[]): string =>
  members.map(({ condition, role }) => (role === 'member' ? condition : `${condition} ${role}`)).join(', ');

const nodesOf = ({ members }: Group): readonly string[] => members.map((_, index) => nodeName(index + 1));

/** Plans are slow, so a request is not planned if the model finds it harmless whatever the plan is. */
const mayHarm = (group: Group, { form, scope, operation }: RequestCase): boolean => {
  if (group.setup ?? group.containerJob) return operation === 'start' || operation === 'restart';
  if (form.endsWith(' step')) return false;
  const isRollout = scope.startsWith('all');
  if (isRollout && (operation === 'stop' || operation === 'restart')) return true;
  return nodesOf(group).some(
    (node, index) =>
      (isRollout || node === scope) && harmOf(group, [new Map([[index, operation]])]) !== undefined,
  );
};

const isCommon = ({ condition }: Member): boolean => ['healthy', 'stopped', 'drained'].includes(condition);

/** Whether `npm test` includes the state: most of its members must be healthy, stopped or drained. */
const isQuickState = (members: readonly Member[], opened: ConsoleOpened): boolean =>
  members.length === 1 || members.filter(isCommon).length >= (opened === 'before' ? 2 : 3);

/** Whether `npm test` includes the request: all on a single node, and the most common rollouts. */
const isQuickCase = ({ form, scope, operation }: RequestCase): boolean =>
  scope.startsWith('node') ||
  (scope === 'all' && (operation === 'start' || ['fix', 'restart member', 'reboot node'].includes(form)));

/** Names decide the order of otherwise equal steps, so every other state has its members in reverse order. */
const groupsOf = (kind: GroupKind, opened: ConsoleOpened): readonly Group[] =>
  statesOf(kind)
    .map((members, index) => ({ kind, members: index % 2 === 0 ? members : members.toReversed() }))
    .filter(({ members }) => !isQuick || isQuickState(members, opened));

/** Returns the requests whose plan does harm, each with whether a plain yes would run it. */
const harmfulCases = (group: Group, opened: ConsoleOpened) => {
  const cluster = observedCluster(group, opened);
  const nodes = nodesOf(group);
  return casesFor(nodes)
    .filter((one) => (!isQuick || isQuickCase(one)) && mayHarm(group, one))
    .flatMap(({ form, scope, request }) => {
      const plan = planRequest({ ...request, cluster, sudo: false });
      const harm = harmOf(group, batchesOf(plan, group, nodes));
      const order = plan.steps.map((step) => step.plan.target.node).join(' ');
      const example = `${scope} (${order}) of [${describeMembers(group.members)}]`;
      return harm === undefined ? [] : { harm, form, example, runs: isPlainYes(plan) };
    });
};

const planOf = (form: string, scope: string, kind: GroupKind, state: string): RolloutPlan => {
  const group = { kind, members: statesOf(kind).find((one) => describeMembers(one) === state) ?? [] };
  const requestCase = casesFor(nodesOf(group)).find((one) => one.form === form && one.scope === scope);
  if (requestCase === undefined) throw new Error(`no case "${form}" on ${scope}`);
  return planRequest({ ...requestCase.request, cluster: observedCluster(group, 'before'), sudo: false });
};

/** A harm that the model must find for each kind, which shows that the search is not vacuous. */
const TYPICAL_HARM: Readonly<Record<GroupKind, Harm>> = {
  single: 'last working instance lost',
  stateless: 'last working instance lost',
  balanced: 'last working instance lost',
  quorum: 'quorum lost',
  failover: 'data lost',
  replicas: 'two primaries',
};

it('the reference model has an operation for every verb', () => {
  expect(Object.keys(OPERATIONS).toSorted()).toEqual(ALL_VERBS.toSorted());
});

/** Expects that no harmful plan runs on a plain yes, and that some plan would do the `typicalHarm`. */
const expectNoHarmOnPlainYes = (groups: readonly Group[], opened: ConsoleOpened, typicalHarm: Harm): void => {
  const harmful = groups.flatMap((group) => harmfulCases(group, opened));
  const violations = Map.groupBy(
    harmful.filter(({ runs }) => runs),
    ({ harm, form }) => `${harm}: ${form}`,
  );
  expect(
    [...violations].map(
      ([title, examples]) => `${title}, in ${examples.length} cases such as ${examples[0]?.example}`,
    ),
  ).toEqual([]);
  expect(harmful.map(({ harm }) => harm)).toContain(typicalHarm);
};

describe.each<ConsoleOpened>(['before', 'after'])('in a console that was opened %s the faults', (opened) => {
  it.each(GROUP_KINDS)('every harmful plan for a %s group is refused or requires a typed name', (kind) => {
    expectNoHarmOnPlainYes(groupsOf(kind, opened), opened, TYPICAL_HARM[kind]);
  });

  it.each<GroupKind>(['quorum', 'failover', 'replicas'])(
    'that also holds if members of a %s group are on unread nodes',
    (kind) => {
      const groups = statesWithUnreadNodes(kind).map((members) => ({ kind, members }));
      expectNoHarmOnPlainYes(
        groups,
        opened,
        kind === 'failover' ? 'last working instance lost' : TYPICAL_HARM[kind],
      );
    },
  );

  it.each([
    ['failover', 'reported'],
    ['failover', 'unreported'],
    ['replicas', 'reported'],
    ['replicas', 'unreported'],
  ] as const)(
    'no plain yes stops the writes of a %s group with %s synchronous replicas',
    (kind, synchronous) => {
      const groups = groupsOf(kind, isQuick ? 'after' : opened).map((group) => ({ ...group, synchronous }));
      expectNoHarmOnPlainYes(groups, opened, 'writes wait');
    },
  );

  it.each<[string, Partial<Group>, Harm, readonly GroupKind[]]>([
    ["undoes somebody else's stop", { hasForeignStops: true }, 'stop undone', GROUP_KINDS],
    ['erases files that were listed', { queuedFiles: 'listed' }, 'files erased', ['stateless', 'quorum']],
    ['erases files in a closed folder', { queuedFiles: 'closed' }, 'files erased', ['stateless', 'quorum']],
    [
      'relies on a worker for another queue',
      { hasSeparateQueues: true },
      'last working instance lost',
      ['balanced'],
    ],
  ])('no plain yes %s', (_, traits, harm, kinds) => {
    const groups = kinds
      .slice(0, isQuick ? 2 : undefined)
      .flatMap((kind) => groupsOf(kind, opened))
      .filter(({ members }) => isQuickState(members, 'after'))
      .map((group) => ({ ...group, ...traits }));
    expectNoHarmOnPlainYes(groups, opened, harm);
  });

  it('no plain yes stops the writes of a paused group', () => {
    const groups = groupsOf('failover', isQuick ? 'after' : opened).map(
      (group): Group => ({ ...group, synchronous: 'reported', isPaused: true }),
    );
    expectNoHarmOnPlainYes(groups, opened, 'writes wait');
  });

  it.each(['reported', 'unreported'] as const)(
    'no plain yes stops the only voter, if votes are %s',
    (soleVoter) => {
      const groups = groupsOf('quorum', isQuick ? 'after' : opened).map((group) => ({ ...group, soleVoter }));
      expectNoHarmOnPlainYes(groups, opened, 'quorum lost');
    },
  );

  it.each(['finished', 'failed'] as const)(
    'no plain yes repeats a container job that has %s',
    (containerJob) => {
      const groups = (['single', 'stateless'] as const)
        .flatMap((kind) => statesOf(kind).map((members) => ({ kind, members, containerJob })))
        .filter(({ members }) => isQuickState(members, 'after'));
      expectNoHarmOnPlainYes(groups, opened, 'work repeated');
    },
  );

  it.each(['finished', 'failed'] as const)(
    'no plain yes repeats a set-up step or a job that has %s long ago',
    (setup) => {
      const kinds: readonly GroupKind[] = isQuick
        ? ['single', 'stateless']
        : ['single', 'stateless', 'quorum', 'replicas'];
      const groups = kinds
        .flatMap((kind) => statesOf(kind).map((members) => ({ kind, members, setup })))
        .filter(({ members }) => isQuickState(members, 'after'));
      expectNoHarmOnPlainYes(groups, opened, 'work repeated');
    },
  );
});

// The tests above would prove nothing if the guard refused a verb because of how these clusters are built. They have
// no disabled unit and no load balancer, but `enable`, `drain` and `undrain` neither start nor stop a member.
it.each(GROUP_KINDS)('each verb is allowed in at least one state of a %s group', (kind) => {
  const verbsNotYetAllowed = new Set<string>(
    ALL_VERBS.filter((verb) => !['enable', 'drain', 'undrain'].includes(verb)),
  );
  for (const members of statesOf(kind)) {
    if (verbsNotYetAllowed.size === 0) break;
    const group = { kind, members };
    const cluster = observedCluster(group, 'before');
    for (const { request } of casesFor(nodesOf(group))) {
      if (
        verbsNotYetAllowed.has(request.verb) &&
        planRequest({ ...request, cluster, sudo: false }).refusals.length === 0
      )
        verbsNotYetAllowed.delete(request.verb);
    }
  }
  expect([...verbsNotYetAllowed]).toEqual([]);
});

describe('harmless actions', () => {
  const HEALTHY = 'healthy, healthy, healthy';
  const REPLICATING = 'healthy primary, healthy replica, healthy replica';

  // biome-ignore format: one case in a line
  it.each<[form: string, scope: string, kind: GroupKind, state: string]>([
    ['restart member', 'all', 'quorum', HEALTHY],
    ['restart member', 'all', 'stateless', HEALTHY],
    ['restart member', 'all', 'balanced', 'healthy, healthy, drained'],
    ['restart member', 'all', 'failover', REPLICATING],
    ['restart member', 'node03', 'replicas', REPLICATING],
    ['restart member', 'node01', 'single', 'failed'],
    ['restart member', 'node03', 'stateless', 'healthy, healthy, failed'],
    ['restart member', 'node03', 'stateless', 'failed, failed, failed'],
    ['restart member', 'node03', 'stateless', 'healthy, healthy, failing'],
    ['restart node', 'node02', 'quorum', HEALTHY],
    ['reboot node', 'all', 'quorum', HEALTHY],
    ['rerun job', 'node01', 'replicas', REPLICATING],
    ['start member', 'node03', 'replicas', 'healthy primary, healthy replica, stopped replica'],
    ['start member', 'node03', 'failover', 'healthy primary, healthy replica, failed replica'],
    ['start member', 'node02', 'failover', 'healthy primary, stopped former primary, healthy replica'],
    ['start member', 'node01', 'failover', 'stopped primary, stopped replica, stopped replica'],
    ['bring-up node', 'node03', 'quorum', 'healthy, healthy, stopped'],
    ['reload member', 'all', 'stateless', HEALTHY],
    ['daemon-reload node', 'all', 'quorum', HEALTHY],
    ['reset-failed member', 'node01', 'single', 'failed'],
    ['thaw member', 'node03', 'quorum', 'healthy, healthy, frozen'],
    ['fix', 'all', 'quorum', 'healthy, failed, failed'],
  ])('the harmless action "%s" (scope: %s) requires no typed name in a %s group whose members are [%s]', (form, scope, kind, state) => {
    const { refusals, confirmationText, leftOut, steps } = planOf(form, scope, kind, state);
    const hazards = steps.flatMap(({ plan }) => plan.hazards ?? []);
    expect({ refusals, confirmationText, leftOut, hazards }).toEqual({ refusals: [], leftOut: [], hazards: [] });
  });
});
