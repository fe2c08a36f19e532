/** What somebody has taken off a node, or has always restarted, is no fault. */
import { describe, expect, test } from 'vitest';
import type { NodeUnits, UnitFacts } from '../../../../src/model/observation.ts';
import { healthySentence } from '../../../helpers/screen-text.ts';
import { topologyOf } from '../shop.ts';
import { judged, looked, rounds, seen, silentOn, unit, type World, worldOf } from '../world.ts';

const written = topologyOf(`
name: site
services:
  - { name: cache, unit: cache.service }
  - { name: vote, unit: vote.service, quorum: {} }
  - { name: ssh, unit: ssh.service, system: true }
  - { name: web, unit: web.service, needs: [cache], checks: [{ id: port, kind: tcp, port: 80 }] }
`);
const NODES = ['node01', 'node02', 'node03'];
const STOPPED = { active: 'inactive', sub: 'dead' };
const PURGED = { ...STOPPED, load: 'not-found', unitFile: undefined };
const DISABLED = { ...STOPPED, unitFile: 'disabled' };

const worldWith = (service: string, facts: Partial<UnitFacts>, on = ['node03'], isDiscovered = true) =>
  NODES.reduce(
    (world, node) => {
      const changed = (name: string) => (name === service && on.includes(node) ? facts : {});
      return looked(
        world,
        node,
        written.services.map(({ name }) => unit(name, { unitFile: 'enabled', ...changed(name) })),
      );
    },
    rounds(worldOf(3, undefined, isDiscovered ? { ...written, isDiscovered } : written), 8),
  );

test.each([
  ['removed', PURGED],
  ['stopped and disabled', DISABLED],
])('a service that was %s is one note', (how, facts) => {
  expect(judged(worldWith('cache', facts)).headline).toMatchObject({
    verdict: 'ok',
    cause: `cache on node03 · ${how}`,
  });
  expect(judged(worldWith('cache', facts, NODES)).headline.sentence).toBe(healthySentence(2, 3));
});

test.each([
  ['is still enabled', worldWith('cache', STOPPED)],
  ['has failed', worldWith('cache', { ...DISABLED, active: 'failed', result: 'exit-code' })],
  ['a written topology names', worldWith('cache', PURGED, ['node03'], false)],
  ['a manager should run', worldWith('cache', { ...DISABLED, manager: 'Pacemaker' }, NODES)],
  ['still counts for a majority', worldWith('vote', PURGED)],
  ['its caller misses', rounds(worldWith('cache', PURGED, NODES), 3, silentOn('web@node01'))],
])('one that %s stays a fault', (_, world) => {
  expect(judged(world).causes.filter(({ services }) => !services.includes('web'))).toHaveLength(1);
});

test('the last copy may be disabled some time before it is stopped', () => {
  const then = (world: World, facts: Partial<UnitFacts>) => {
    const others = ['vote', 'ssh', 'web'].map((name) => unit(name));
    return rounds(looked(world, 'node03', [unit('cache', facts), ...others]), 1);
  };
  const disabled = then(rounds(worldWith('cache', DISABLED, ['node01', 'node02']), 1), {
    unitFile: 'disabled',
  });
  expect(judged(then(disabled, DISABLED)).verdict).toBe('ok');
});

test('sshd is not down for the moment in which it stops, only if that takes long', () => {
  const after = (ms: number) =>
    judged(worldWith('ssh', { active: 'deactivating', activeExitMs: 1_000_000 - ms })).verdict;
  expect([after(100), after(15_000)]).toEqual(['ok', 'degraded']);
});

test('restarts are no fault of a unit that has had them all day', () => {
  const world = worldWith('cache', {});
  const after = (count: number) => {
    const rhythm = { count, firstMs: world.nowMs - count * 120_000, lastMs: world.nowMs };
    const response = { series: new Map([['cache.service', rhythm]]) };
    return judged(seen(world, [{ kind: 'restarts', node: 'node01', response }])).verdict;
  };
  expect([after(5), after(700)]).toEqual(['degraded', 'ok']);
});

test('a server that was never enabled is missed when it ends', () => {
  const running = rounds(worldWith('web', { unitFile: 'disabled' }), 1);
  const others = ['vote', 'ssh', 'cache'].map((name) => unit(name));
  const ended = looked(running, 'node03', [unit('web', DISABLED), ...others]);
  expect(judged(rounds(ended, 3, silentOn('web@node03'))).verdict).toBe('degraded');
});

describe('a disabled service that is stopped after a reboot', () => {
  const RUNNING = { unitFile: 'disabled' };
  const fresh = (nodes = 1) => worldOf(nodes, ['cache'], { ...written, isDiscovered: true });
  const poll = (
    world: World,
    bootId: string,
    facts: Partial<UnitFacts>,
    more: Partial<NodeUnits> = {},
    node = 'node01',
  ) => {
    const snapshot = {
      atMs: world.nowMs,
      bootId,
      systemState: 'running',
      units: [unit('cache', facts)],
      ...more,
    };
    return rounds(seen(world, [{ kind: 'units', node, snapshot }]), 1);
  };
  const verdictOf = (world: World) => judged(world).instances.get('cache@node01')?.verdict;
  const running = poll(fresh(), 'first', RUNNING);

  test.each([
    ['its stop was not observed', running],
    ['it stopped during the shutdown', poll(running, 'first', DISABLED, { systemState: 'stopping' })],
    [
      'only a signal reported its stop',
      poll(running, 'first', DISABLED, { pushedMs: new Map([['cache.service', running.nowMs]]) }),
    ],
  ])('is down if %s', (_, world) => {
    expect(verdictOf(poll(world, 'second', DISABLED))).toBe('down');
  });

  test('is down after a soft reboot', () => {
    expect(verdictOf(poll(running, 'first', DISABLED, { softReboots: 1 }))).toBe('down');
  });

  test('is retired if it was stopped before, or is removed afterwards', () => {
    expect(verdictOf(poll(poll(running, 'first', DISABLED), 'second', DISABLED))).toBe('ok');
    expect(verdictOf(poll(poll(running, 'second', DISABLED), 'second', PURGED))).toBe('ok');
  });

  test.each([
    ['down if both nodes ran it', ['node01', 'node02'], 'down'],
    ['a standby if it has moved to the other node', ['node01'], 'ok'],
  ])('is, by the saved history, %s', (_, nodes, verdict) => {
    const history = [{ name: 'cache', lastRuns: nodes.map((node) => ({ node, boot: 'first' })) }];
    const world = { ...fresh(2), options: { ...fresh().options, history } };
    expect(verdictOf(poll(poll(world, 'first', RUNNING, {}, 'node02'), 'second', DISABLED))).toBe(verdict);
  });
});
