/** Tests the result of a step on node02 that has exited with 0, on the responses of real programs before and after. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { type ActionEnd, succeeded } from '../../../../src/act/outcome/goal.ts';
import { verifyGroups } from '../../../../src/act/outcome/groups.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { verificationOf } from '../../../helpers/verification.ts';
import {
  afterResponses,
  JOINED_VAULTS,
  REPLICA_LOOP,
  recordedGroup,
  SEPARATE_VAULTS,
  SWITCHED_OVER,
} from '../../diagnose/recorded-group.ts';
import {
  activeFor,
  advanceClock,
  evaluateWorld,
  makeUnit,
  type World,
  withSnapshot,
} from '../../diagnose/world.ts';

type Responses = readonly string[];
type Rerun = {
  readonly step?: string;
  readonly end?: ActionEnd;
  /** By `unit@node`. The other units are active. */
  readonly units?: Readonly<Record<string, Partial<UnitFacts>>>;
  /** The responses from the eighth poll on. */
  readonly later?: Responses;
};

const FAILED = { active: 'failed', sub: 'failed', result: 'exit-code' };
const UNFORMED = ['vault-not-initialised', 'vault-not-initialised'];
const UNJOINED = ['vault-separate-first', 'vault-not-initialised'];
const valkeys = (count = 2) => recordedGroup('valkey-server', count);
const vaults = () => recordedGroup('vault');

const withUnits = (world: World, units: Rerun['units']): World =>
  world.inventory.nodes.reduce(
    (result, { name }) =>
      withSnapshot(
        result,
        name,
        ['db', 'db-join', 'db-users'].map((unit) =>
          makeUnit(unit, activeFor(900_000, 0, units?.[`${unit}@${name}`])),
        ),
      ),
    world,
  );

/** Returns "outcome: message". Without `after`, no poll ends after the step. */
const resultOf = async (group: World, before: Responses, after: Responses | undefined, rerun: Rerun = {}) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { step = 'db-join', end = succeeded('done'), units, later } = rerun;
  let world = advanceClock(await afterResponses(withUnits(group, units), 12, before), 1);
  let cluster = evaluateWorld(world);
  const now = () => world.nowMs;
  const options = {
    cluster: () => cluster,
    clock: { ...systemClock, now, monotonic: now, activeMs: now },
    stableMs: () => 4000,
  };
  const plan = planAction({
    verb: 'rerun',
    target: { kind: 'step', step, node: 'node02' },
    cluster,
    sudo: false,
  });
  const result = verifyGroups(verificationOf(options, plan), end);
  for (let polls = 1; vi.getTimerCount() > 0; polls += 1) {
    const responses = polls >= 8 ? (later ?? after) : after;
    world = responses
      ? await afterResponses(withUnits(world, units), 2, responses)
      : advanceClock(world, 2000);
    if (responses) cluster = evaluateWorld(world);
    vi.advanceTimersByTime(250);
  }
  const { outcome, message } = await result;
  return `${outcome}: ${message}`;
};

it('a step that demotes the only primary is not healthy, whatever it is called', async () => {
  expect(await resultOf(valkeys(), SWITCHED_OVER, REPLICA_LOOP, { step: 'db-users' })).toBe(
    'not-healthy: the step ran, but db has no primary; role of db on node02 changed from primary to replica of node01',
  );
});

it('an open step on a third node does not excuse a loop', async () => {
  const units = { 'db-join@node03': FAILED, 'db@node03': FAILED };
  expect(await resultOf(valkeys(3), SWITCHED_OVER, REPLICA_LOOP, { units })).toMatch(
    /^not-healthy: .* no primary/u,
  );
});

it('a step is not healthy if the primary follows an unknown address afterwards', async () => {
  expect(await resultOf(valkeys(), SWITCHED_OVER, ['valkey-demoted', 'valkey-replica'])).toMatch(
    /^not-healthy: .* no longer has a primary/u,
  );
});

it.each([
  [
    'is still a cluster of its own',
    vaults,
    SEPARATE_VAULTS,
    'runs as 2 separate clusters: one on node01, one on node02',
  ],
  ['is still empty', vaults, UNJOINED, 'on node02 is not joined: is not initialised'],
  [
    'is still an independent primary',
    valkeys,
    ['valkey-primary', 'valkey-promoted'],
    'on node02 is not joined: it runs by itself',
  ],
])(
  'if the node %s, a join is not healthy, and another step is unverified',
  async (_, group, responses, text) => {
    expect(await resultOf(group(), responses, responses)).toBe(`not-healthy: the step ran, but db ${text}`);
    expect(await resultOf(group(), responses, responses, { step: 'db-users' })).toBe(
      `unverified: done; db ${text}`,
    );
  },
);

it('a join that takes effect later succeeds, and states the changes', async () => {
  expect(await resultOf(vaults(), SEPARATE_VAULTS, SEPARATE_VAULTS, { later: JOINED_VAULTS })).toBe(
    'succeeded: done; role of db on node02 changed from leader to follower, cluster id of db on node02 changed from 7d970b91… to 5a6d3907…',
  );
});

it('a repeated join says that nothing has changed', async () => {
  expect(await resultOf(vaults(), JOINED_VAULTS, JOINED_VAULTS)).toBe(
    'succeeded: done; role and cluster id unchanged',
  );
});

it('a failed step states what it has changed', async () => {
  const end = { outcome: 'failed', message: 'exit 1' } as const;
  expect(await resultOf(valkeys(), SWITCHED_OVER, REPLICA_LOOP, { end })).toMatch(
    /^failed: exit 1; role .* to replica of node01$/u,
  );
});

it.each(['db-join', 'db'])(
  'a join neither fails nor waits for the group while %s has yet to run on another node',
  async (unit) => {
    const rerun = { units: { [`${unit}@node01`]: FAILED }, later: JOINED_VAULTS };
    expect(await resultOf(vaults(), UNFORMED, UNFORMED, rerun)).toBe(
      `unverified: done; db has no leader; the group may still need ${unit} on node01`,
    );
  },
);

it('responses from before the step verify nothing', async () => {
  expect(await resultOf(vaults(), JOINED_VAULTS, undefined)).toMatch(
    /^unverified: done; db has not answered/u,
  );
});

it('a join that runs before its service is not compared', async () => {
  const responses = ['vault-separate-first', 'refused'];
  expect(await resultOf(vaults(), responses, responses, { units: { 'db@node02': FAILED } })).toBe(
    'unverified: done; membership not compared: db does not run on node02 yet',
  );
});

it.each([
  ['db-join', 'unverified'],
  ['db-users', 'succeeded'],
])('if the service reports nothing, %s says so, and ends as %s', async (step, outcome) => {
  const responses = ['memcached', 'memcached'];
  expect(await resultOf(recordedGroup('memcached'), responses, responses, { step })).toBe(
    `${outcome}: done; membership not compared: db reports no role, members or cluster id`,
  );
});
