/** Plans actions on the last working instance of a service, and on units that systemd would refuse. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { riskTexts } from '../../../../src/act/plan/risk.ts';
import { planRollout } from '../../../../src/act/rollout/plan.ts';
import type { Plan, Verb } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { topologyOf } from '../../diagnose/shop.ts';
import { judged, looked, nodeName, seen, unit, type World, worldOf } from '../../diagnose/world.ts';

const topology = topologyOf(`
name: x
services:
  - { name: own, unit: own.service }
  - { name: cache, unit: cache.service, impact: [{ severity: degraded, text: Pages are slow }] }
  - { name: ssh, unit: ssh.service, system: true }
  - { name: base, unit: base.service }
  - { name: web, unit: web.service, requires: [base.service], impact: [{ severity: lost, text: No pages }] }
`);

type Changes = Readonly<Record<string, Partial<UnitFacts>>>;

/** One node for each entry. Its units run, unless the entry says otherwise. */
const cluster = (...nodes: readonly Changes[]): World =>
  nodes.reduce(
    (world, changes, index) => {
      const node = nodeName(index + 1);
      const linked = seen(world, [
        { kind: 'connection', node, connection: { state: 'up', sinceMs: world.nowMs } },
      ]);
      return looked(
        linked,
        node,
        topology.services.map(({ name }) => unit(name, changes[name])),
      );
    },
    worldOf(nodes.length, undefined, topology),
  );

const planning = (world: World) => ({ ...world, cluster: judged(world), sudo: false });
const plan = (verb: Verb, service: string, world: World): Plan =>
  planAction({ ...planning(world), verb, target: { kind: 'instance', service, node: 'node01' } });

const failed = { active: 'failed', sub: 'failed', result: 'exit-code' };
const starting = { active: 'activating', sub: 'start' };

it('needs the name to interrupt a system unit that runs, but not to repair one', () => {
  for (const verb of ['stop', 'restart'] as const)
    expect(plan(verb, 'ssh', cluster({}, {}))).toMatchObject({
      confirmationText: 'ssh',
      risk: { kind: 'system' },
    });
  for (const verb of ['start', 'restart', 'rerun'] as const)
    expect(plan(verb, 'ssh', cluster({ ssh: failed }, {}))).not.toHaveProperty('confirmationText');
});

describe('the last working instance', () => {
  it.each(['stop', 'restart'] as const)('needs its name for a %s, although no impact is written', (verb) => {
    const { confirmationText, risk } = plan(verb, 'own', cluster({}));
    expect([confirmationText, risk && riskTexts(risk).sentence]).toEqual([
      'own',
      'This stops the last working instance of own.',
    ]);
    expect(plan(verb, 'own', cluster({}, { own: failed }))).toMatchObject({ confirmationText: 'own' });
    expect(plan(verb, 'own', cluster({}, {}))).not.toHaveProperty('confirmationText');
  });

  it('is the last one while the other only starts', () => {
    expect(plan('restart', 'own', cluster({}, { own: starting }))).toMatchObject({ confirmationText: 'own' });
    expect(plan('restart', 'web', cluster({}, { web: starting }))).toMatchObject({ confirmationText: 'web' });
  });

  it('needs its name even if the topology says that users can do without it', () => {
    expect(plan('restart', 'cache', cluster({}))).toMatchObject({ risk: { kind: 'last-instance' } });
    expect(plan('stop', 'cache', cluster({}))).toMatchObject({ risk: { kind: 'last-instance' } });
  });

  it('is no reason to make a repair harder', () => {
    expect(plan('restart', 'own', cluster({ own: failed }))).not.toHaveProperty('confirmationText');
    expect(plan('restart', 'own', cluster({ own: starting }))).not.toHaveProperty('confirmationText');
    const targets = ['node01', 'node02'].map((node) => ({ kind: 'instance', service: 'own', node }) as const);
    const request = { verb: 'restart', targets, name: 'own', batch: 1 } as const;
    expect(planRollout({ ...planning(cluster({}, { own: failed })), ...request })).not.toHaveProperty(
      'confirmationText',
    );
  });
});

describe('an action that systemd would refuse', () => {
  const refusals = (verb: Verb, service: string, changes: Changes): string =>
    plan(verb, service, cluster(changes, {})).refusals.join('\n');

  it.each(['bad-setting', 'error'])('is a restart of a running unit that is loaded as %s', (load) => {
    expect(refusals('restart', 'own', { own: { load } })).toMatch(
      /^own.service on node01: .*systemd-analyze verify/u,
    );
    expect(refusals('stop', 'own', { own: { load } })).toBe('');
  });

  it('is a restart of a sound unit that requires a broken one, or takes one along', () => {
    expect(refusals('restart', 'web', { base: { load: 'bad-setting' } })).toMatch(
      /^base.service .* bad setting/u,
    );
    expect(refusals('restart', 'web', { base: { load: 'masked' } })).toMatch(/^base.service .* masked/u);
    expect(refusals('restart', 'base', { web: { load: 'bad-setting' } })).toMatch(
      /^web.service .* bad setting/u,
    );
    expect(refusals('restart', 'base', { web: { load: 'masked' } })).toBe('');
  });

  it.each(['frozen', 'frozen-by-parent'])('is a restart or a stop of a unit that is %s', (state) => {
    const [own = {}] = parseShow(
      `Id=own.service\nLoadState=loaded\nActiveState=active\nSubState=running\nFreezerState=${state}\n`,
    );
    for (const verb of ['restart', 'stop'] as const)
      expect(refusals(verb, 'own', { own: own })).toBe(
        'own.service on node01: unit is frozen – systemctl thaw own.service',
      );
    expect(judged(cluster({ own: own })).instances.get('own@node01')).toMatchObject({
      verdict: 'down',
      label: 'frozen',
    });
  });
});
