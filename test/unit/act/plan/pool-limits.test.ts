/** Tests when a load balancer in front of app does not make its restart safe. The balancer runs on node01. */

import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { readNotes, writeCommand } from '../../../../src/act/run/lease-notes.ts';
import { drainedServers } from '../../../../src/diagnose/health/drains.ts';
import type { Plan } from '../../../../src/model/action.ts';
import type { LiveServer, PoolRouting, PoolServer } from '../../../../src/model/backends.ts';
import { drainCommandLines } from '../../../../src/model/drain.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { START_MS } from '../../diagnose/world.ts';
import { loggedDrain, loggedServers, poolServer } from './balancer-facts.ts';
import { reportingRoles, WITH_ROLES } from './situations.ts';
import { planOn, type Setup, STOPPED, smallCluster } from './small-cluster.ts';

const READY: LiveServer = { admin: 'ready', isUp: true };
const APP = { checks: [{ id: 'port', kind: 'tcp', port: 80 }] };
const SERVER = 'web/web-node01 in haproxy on node01';

const pool = (first: Partial<PoolServer>, second: Partial<PoolServer> = {}, routing: PoolRouting = {}) => ({
  name: 'web',
  servers: [
    poolServer('node01', { live: READY, ...first }),
    poolServer('node02', { live: READY, ...second }),
  ],
  ...routing,
});

const balanced = (pools: readonly ReturnType<typeof pool>[], setup: Setup = {}, app: object = {}) =>
  smallCluster({
    ...setup,
    services: { app: { ...APP, ...app }, haproxy: { needs: ['app'] } },
    units: { 'haproxy@node02': STOPPED, ...setup.units },
    observations: [
      loggedServers('node01'),
      {
        kind: 'pools',
        node: 'node01',
        response: [{ unit: 'haproxy.service', pools, runtime: { atMs: START_MS, client: ['socat'] } }],
      },
      ...(setup.observations ?? []),
    ],
  });

/** Returns why the plan needs the name; undefined for a plain yes. */
const obstacleOf = ({ confirmationText, hazards, changes }: Plan): string | undefined =>
  confirmationText && (hazards?.[0] ?? changes.find(({ isSafe }) => !isSafe)?.reason ?? 'another risk');

const restartBehind = (...args: Parameters<typeof balanced>) =>
  obstacleOf(planOn(balanced(...args), 'restart'));

it('a restart behind an ordinary pool with open requests is a plain yes', () => {
  expect(restartBehind([pool({ live: { ...READY, openWork: 'recent' } })])).toBeUndefined();
});

it('a pool that distributes by key does not show that the instances are interchangeable', () => {
  const pools = [{ ...pool({}), name: 'admin' }, pool({}, {}, { isKeyed: true })];
  expect(restartBehind(pools)).toContain('may be shards');
  expect(restartBehind(pools, {}, { interchangeable: true })).toBeUndefined();
});

describe('a peer that nginx leaves out for 120 s after a failure', () => {
  const afterStart = (ageMs: number, observations: readonly Observation[] = []) =>
    restartBehind([pool({}, { failTimeoutMs: 120_000 })], {
      snapshot: { monotonicMs: 1_000_000 },
      units: { 'app@node02': { activeEnterMs: 1_000_000 - ageMs } },
      observations,
    });

  it('does not take over until that time has passed since its start, whoever has started it', () => {
    expect([afterStart(100_000), afterStart(122_000)]).toEqual([
      expect.stringContaining('fail_timeout'),
      undefined,
    ]);
  });

  it.each([
    ['10.0.0.2:80', expect.stringContaining('fail_timeout')],
    ['10.0.0.2:8080', undefined],
    ['10.0.0.1:80', undefined],
  ])('after a later refusal by %s, has the obstacle %j', (address, obstacle) => {
    const text = `connect() failed (111: Connection refused) while connecting to upstream, upstream: "http://${address}/"`;
    const patterns = [{ unit: 'haproxy.service', text, count: 1, firstMs: START_MS, lastMs: START_MS }];
    const errors = { kind: 'logErrors', node: 'node01', response: { errors: [], patterns } } as const;
    expect(afterStart(200_000, [errors])).toEqual(obstacle);
  });
});

describe('what a drain does not protect', () => {
  const lasting = pool({ live: { ...READY, openWork: 'lasting' } });

  it('needs the name for a restart if a connection has lasted longer than the wait', () => {
    expect(restartBehind([lasting])).toContain('would be cut');
    expect(obstacleOf(planOn(balanced([lasting]), 'restart', 'app@node02'))).toBeUndefined();
    expect(obstacleOf(planOn(balanced([lasting]), 'drain'))).toBeUndefined();
  });

  it('needs the name if the server may have sticky clients', () => {
    const sticky = (live: LiveServer) => restartBehind([pool({ live }, {}, { isSticky: true })]);
    expect([sticky(READY), sticky({ ...READY, isIdle: true })]).toEqual([
      expect.stringContaining('sticky session'),
      undefined,
    ]);
  });

  it('is named for a database, which is not drained', () => {
    const app = { ...WITH_ROLES, ports: [{ port: 80, name: 'sql' }] };
    const cluster = balanced([lasting], { responses: reportingRoles('follower', 'leader') }, app);
    expect(planOn(cluster, 'restart').effects).toEqual([expect.stringContaining('must reconnect')]);
  });
});

describe('an undrain', () => {
  const disabled = (...disabledBy: NonNullable<LiveServer['disabledBy']>) =>
    pool({ live: { admin: 'disabled', isUp: false, disabledBy } });

  it.each([
    ['maintenance', 'into maintenance', 'set server web/web-node01 state ready'],
    [
      'weight',
      'a weight of 0',
      'set server web/web-node01 weight 100%; set server web/web-node01 state ready',
    ],
  ] as const)('ends a %s with the name', (setting, hazard, command) => {
    const plan = planOn(balanced([disabled(setting)]), 'undrain');
    expect(obstacleOf(plan)).toContain(hazard);
    expect(plan.drains?.flatMap(drainCommandLines)).toEqual([`HAProxy on node01: ${command}`]);
  });

  const drained = pool({ live: { admin: 'drained', isUp: true } });
  const target = { kind: 'instance', service: 'app', node: 'node01' } as const;
  const ownDrain = (sinceMs: number): Observation => ({
    kind: 'leftDrained',
    node: 'node01',
    response: [{ name: SERVER, target, sinceMs }],
  });

  it('leaves a maintenance in another pool alone while it ends a drain', () => {
    const pools = [drained, { ...disabled('maintenance'), name: 'api' }];
    const plan = planOn(balanced(pools, { observations: [ownDrain(START_MS)] }), 'undrain');
    expect(plan).toMatchObject({ drains: [{ name: SERVER }], undrained: [expect.stringContaining('api/')] });
    expect(obstacleOf(plan)).toBeUndefined();
  });

  it.each([
    ['before the end of the own action', -2000, false],
    ['after the end of the own action', 30_000, true],
  ])("takes a drain that was logged %s for somebody else's: %j", (_, offsetMs, isForeign) => {
    const endedMs = START_MS - 60_000;
    const observations = [ownDrain(endedMs), loggedDrain('node01', 'node01', endedMs + offsetMs)];
    const cluster = balanced([drained], { observations });
    expect(drainedServers(cluster).map((server) => server.isForeign === true)).toEqual([isForeign]);
    expect(obstacleOf(planOn(cluster, 'undrain'))?.includes('somebody else') === true).toBe(isForeign);
    expect(planOn(cluster, 'restart').drains === undefined).toBe(isForeign);
  });
});

describe('with a balancer that is controlled by commands', () => {
  /** Plans the verb on node01, without and with the note of another console's drain of node02. */
  const plansBesideDrain = (verb: 'drain' | 'restart', nodes = 2) => {
    const drain = { run: ['lb', 'out', '{node}'], undo: ['lb', 'in', '{node}'] };
    const cluster = smallCluster({ nodes, services: { app: { ...APP, interchangeable: true, drain } } });
    const plan = planOn(cluster, 'drain', 'app@node02');
    const text = writeCommand({ name: 'plasmatop-1', id: 'other', plan, user: 'alice', host: 'jump2' }, 0).at(
      -2,
    );
    const notes = readNotes(`100\n100 plasmatop-1 ${text}`, cluster.topology, 'jump1', cluster.atMs);
    const running = notes.map(({ action }) => action);
    return [planOn(cluster, verb), planOn(cluster, verb, 'app@node01', { running })] as const;
  };

  it('a drain is refused while another console drains the only other server', () => {
    expect(plansBesideDrain('drain').map(({ refusals }) => refusals)).toEqual([
      [],
      ['node01 has the last app in service'],
    ]);
    expect(plansBesideDrain('drain', 3)[1].refusals).toEqual([]);
  });

  it('a restart then needs the name, and is refused if it was confirmed before', () => {
    const [confirmed, current] = plansBesideDrain('restart');
    expect([confirmed, current].map(obstacleOf)).toEqual([
      undefined,
      expect.stringContaining('another console'),
    ]);
    expect(objectionsSinceConfirmation(confirmed, current, START_MS)).not.toEqual([]);
  });
});
