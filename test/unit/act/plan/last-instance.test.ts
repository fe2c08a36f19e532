/** Plans actions on the last working instance of a service, and on units that systemd would refuse. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { riskTexts } from '../../../../src/act/plan/risk.ts';
import { planRollout } from '../../../../src/act/rollout/plan.ts';
import type { Plan, Verb } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  evaluateWorld,
  makeUnit,
  nodeName,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';

const topology = topologyFromYaml(`
name: x
services:
  - { name: app, unit: app.service }
  - { name: cache, unit: cache.service, impact: [{ severity: degraded, text: Pages are slow }] }
  - { name: ssh, unit: ssh.service, system: true }
  - { name: base, unit: base.service }
  - { name: web, unit: web.service, requires: [base.service], impact: [{ severity: lost, text: No pages }] }
`);

type UnitStates = Readonly<Record<string, Partial<UnitFacts>>>;

/** One node for each entry. Its units run, unless the entry says otherwise. */
const worldWith = (...nodes: readonly UnitStates[]): World =>
  nodes.reduce(
    (world, changes, index) => {
      const node = nodeName(index + 1);
      const connectedWorld = withObservations(world, [
        { kind: 'connection', node, connection: { state: 'up', sinceMs: world.nowMs } },
      ]);
      return withSnapshot(
        connectedWorld,
        node,
        topology.services.map(({ name }) => makeUnit(name, changes[name])),
      );
    },
    worldWithNodes(nodes.length, undefined, topology),
  );

const planInputOf = (world: World) => ({ ...world, cluster: evaluateWorld(world), sudo: false });
const planOnNode01 = (verb: Verb, service: string, world: World): Plan =>
  planAction({ ...planInputOf(world), verb, target: { kind: 'instance', service, node: 'node01' } });

const failed = { active: 'failed', sub: 'failed', result: 'exit-code' };
const starting = { active: 'activating', sub: 'start' };

it('requires a typed name to interrupt a running system unit, but not to repair a failed one', () => {
  for (const verb of ['stop', 'restart'] as const)
    expect(planOnNode01(verb, 'ssh', worldWith({}, {}))).toMatchObject({
      confirmationText: 'ssh',
      // A restart of sshd would be safe after a test of its configuration.
      risk: { kind: verb === 'stop' ? 'system' : 'unproved' },
    });
  for (const verb of ['start', 'restart', 'rerun'] as const)
    expect(planOnNode01(verb, 'ssh', worldWith({ ssh: failed }, {}))).not.toHaveProperty('confirmationText');
});

describe('the last working instance', () => {
  it.each(['stop', 'restart'] as const)(
    'a %s of the last working instance requires a typed name, even if the topology describes no user impact',
    (verb) => {
      const { confirmationText, risk } = planOnNode01(verb, 'app', worldWith({}));
      expect([confirmationText, risk && riskTexts(risk).sentence]).toEqual([
        'app',
        'This would stop the last working instance of app.',
      ]);
      expect(planOnNode01(verb, 'app', worldWith({}, { app: failed }))).toMatchObject({
        confirmationText: 'app',
      });
      expect(planOnNode01(verb, 'app', worldWith({}, {}))).not.toHaveProperty('confirmationText');
    },
  );

  it('restarting an instance requires a typed name while its sole peer is starting', () => {
    expect(planOnNode01('restart', 'app', worldWith({}, { app: starting }))).toMatchObject({
      confirmationText: 'app',
    });
    expect(planOnNode01('restart', 'web', worldWith({}, { web: starting }))).toMatchObject({
      confirmationText: 'web',
    });
  });

  it('restarting or stopping a sole instance has the risk last-instance, even if the user impact is merely "degraded"', () => {
    expect(planOnNode01('restart', 'cache', worldWith({}))).toMatchObject({
      risk: { kind: 'last-instance' },
    });
    expect(planOnNode01('stop', 'cache', worldWith({}))).toMatchObject({ risk: { kind: 'last-instance' } });
  });

  it('restarting the last instance requires no typed name if the instance is not working, or if a rollout repairs its peer first', () => {
    expect(planOnNode01('restart', 'app', worldWith({ app: failed }))).not.toHaveProperty('confirmationText');
    expect(planOnNode01('restart', 'app', worldWith({ app: starting }))).not.toHaveProperty(
      'confirmationText',
    );
    const targets = ['node01', 'node02'].map((node) => ({ kind: 'instance', service: 'app', node }) as const);
    const request = { verb: 'restart', targets, name: 'app', batch: 1 } as const;
    expect(planRollout({ ...planInputOf(worldWith({}, { app: failed })), ...request })).not.toHaveProperty(
      'confirmationText',
    );
  });
});

describe('an action that systemd would reject', () => {
  const refusalText = (verb: Verb, service: string, changes: UnitStates): string =>
    planOnNode01(verb, service, worldWith(changes, {})).refusals.join('\n');

  it.each(['bad-setting', 'error'])(
    'a running unit whose unit file cannot be loaded (%s) can be stopped, but not restarted',
    (load) => {
      expect(refusalText('restart', 'app', { app: { load } })).toMatch(
        /^app.service on node01: .*systemd-analyze verify/u,
      );
      expect(refusalText('stop', 'app', { app: { load } })).toBe('');
    },
  );

  it('a restart is refused if a dependency or dependant of the unit has a broken unit file', () => {
    expect(refusalText('restart', 'web', { base: { load: 'bad-setting' } })).toMatch(
      /^base.service .* bad setting/u,
    );
    expect(refusalText('restart', 'web', { base: { load: 'masked' } })).toMatch(/^base.service .* masked/u);
    expect(refusalText('restart', 'base', { web: { load: 'bad-setting' } })).toMatch(
      /^web.service .* bad setting/u,
    );
    expect(refusalText('restart', 'base', { web: { load: 'masked' } })).toBe('');
  });

  it.each(['frozen', 'frozen-by-parent'])(
    'a restart or stop of a frozen unit is refused with the advice to thaw the unit (freezer state: %s)',
    (state) => {
      const [frozenUnit = {}] = parseShow(
        `Id=app.service\nLoadState=loaded\nActiveState=active\nSubState=running\nFreezerState=${state}\n`,
      );
      for (const verb of ['restart', 'stop'] as const)
        expect(refusalText(verb, 'app', { app: frozenUnit })).toBe(
          'app.service on node01: unit is frozen – systemctl thaw app.service',
        );
      expect(evaluateWorld(worldWith({ app: frozenUnit })).instances.get('app@node01')).toMatchObject({
        verdict: 'down',
        label: 'frozen',
      });
    },
  );
});
