/** Tests `refusalsFor`, the guard that lists the reasons why an action must not run, on a simulated cluster. */

import { describe, expect, it } from 'vitest';
import { refusalsFor } from '../../../../src/act/plan/guard.ts';
import type { Action } from '../../../../src/model/action.ts';
import { type Inventory, instanceId } from '../../../../src/model/inventory.ts';
import type { NodeRights, ProbeResult } from '../../../../src/model/observation.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { createWorld, healthyWorld, inventoryOf, topology, type World } from '../world.ts';

const NOW = 1_800_000_000_000;

/** Returns the refusals for a restart, by default of fiberlb on node02. */
const restartRefusals = (
  world: World,
  overrides: { service?: string; node?: string; running?: readonly Action[]; rights?: NodeRights } = {},
) => {
  const { service = 'fiberlb', node = 'node02', running = [], rights } = overrides;
  const { inventory } = world;
  const unit = `${service}.service`;
  const snapshot = world.facts().units.get(node);
  return refusalsFor({
    verb: 'restart',
    target: { kind: 'instance', service, node },
    topology,
    clusterNode: inventory.nodes.find(({ name }) => name === node),
    cluster: world.cluster(),
    units: [unit],
    snapshot,
    propagatesTo: [],
    leavesStopped: [],
    starts: [],
    leftDown: [],
    pending: [],
    running,
    commands: [['sudo', '-n', 'systemctl', 'restart', '--', unit]],
    rights,
  });
};

/** Returns a restart of flaredb on node02 in this phase. `hasReturned` means that systemctl has exited. */
const flaredbRestartIn = (
  world: World,
  phase: Action['phase'],
  hasReturned = phase === 'watching',
): Action => ({
  ...(hasReturned ? { hasReturned } : {}),
  id: '1',
  plan: planRestart({
    cluster: world.cluster(),
    instance: 'flaredb@node02',
    sudo: true,
  }),
  phase,
  startedAtMs: NOW,
  message: '',
});

describe('the guard', () => {
  it('the guard allows the restart of both healthy and broken instances', () => {
    expect(restartRefusals(healthyWorld(inventoryOf(3), NOW))).toEqual([]);
    expect(restartRefusals(healthyWorld(inventoryOf(3), NOW, ['fiberlb@node02']))).toEqual([]);
  });

  it('the guard refuses a command that sudo does not allow', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const rights = (allowed: boolean): NodeRights => ({
      by: 'sudo',
      atMs: NOW,
      may: new Map([
        ['systemctl restart -- fiberlb.service', allowed],
        ['systemctl stop -- fiberlb.service', true],
      ]),
    });
    expect(restartRefusals(world, { rights: rights(true) })).toEqual([]);
    expect(restartRefusals(world, { rights: rights(false) })).toEqual([
      expect.stringMatching(
        /no permission for `sudo -n systemctl restart -- fiberlb.service` on node02: allow it in/,
      ),
    ]);
  });

  it('the guard refuses an unknown node, and a service that does not run on the node', () => {
    const world = healthyWorld(inventoryOf(3, ['chainfire']), NOW);
    expect(restartRefusals(world, { node: 'node09' })).toEqual(['there is no node node09']);
    expect(restartRefusals(world)).toEqual(['fiberlb does not run on node02']);
  });

  it('the guard refuses an action without an ssh connection, with the reason and a remedy', () => {
    const world = createWorld(inventoryOf(3), NOW);
    expect(restartRefusals(world)).toEqual(['there is no ssh connection to node02 yet']);
    world.setConnection(NOW, 'node02', { state: 'connecting', sinceMs: NOW });
    expect(restartRefusals(world)).toEqual(['ssh to node02 is still connecting']);
    const failure = {
      kind: 'auth',
      detail: 'Permission denied (publickey).',
      remedy: 'check the key',
    } as const;
    world.setConnection(NOW, 'node02', { state: 'connecting', sinceMs: NOW, after: failure });
    expect(restartRefusals(world)).toEqual([
      'no ssh to node02: Permission denied (publickey). – check the key',
    ]);
    world.setConnection(NOW, 'node02', { state: 'failed', sinceMs: NOW, failure });
    expect(restartRefusals(world)).toEqual([
      'no ssh to node02: Permission denied (publickey). – check the key',
    ]);
    const noSsh: Inventory = {
      cluster: 'test',
      nodes: inventoryOf(3).nodes.map(({ ssh: _ssh, ...node }) => node),
    };
    expect(restartRefusals(createWorld(noSsh, NOW))).toEqual(['ssh to node02 is not configured']);
  });

  const timedOut = (atMs: number): ProbeResult => ({
    atMs,
    phases: { totalMs: 1500 },
    ok: false,
    failure: { kind: 'timeout', detail: 'no answer' },
  });

  it('a restart on a node whose checks all time out is allowed while ssh works, and refused once ssh fails', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const otherInstances = topology.services.flatMap(({ name }) => [
      instanceId(name, 'node01'),
      instanceId(name, 'node03'),
    ]);
    for (const atMs of [NOW + 2000, NOW + 4000]) {
      // The other nodes must answer: if none did, this host would count as cut off.
      world.poll(atMs, [], otherInstances);
      const node02Checks = [...world.facts().checks.values()].filter(
        (check) => check.target.node === 'node02',
      );
      world.observe(
        node02Checks.map(({ target }) => ({ kind: 'probe', check: target.id, result: timedOut(atMs) })),
        atMs,
      );
    }
    expect(world.cluster().nodes.get('node02')?.reachable).toBe(false);
    expect(restartRefusals(world)).toEqual([]);
    const failure = { kind: 'timeout', detail: 'timed out', remedy: 'check the network' } as const;
    world.setConnection(NOW + 4000, 'node02', { state: 'failed', sinceMs: NOW, failure });
    expect(restartRefusals(world)).toEqual([
      'node02 is unreachable',
      'no ssh to node02: timed out – check the network',
    ]);
  });

  it('the guard refuses a unit that does not exist or is masked', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    world.snapshotUnits(NOW, 'node02', { 'fiberlb.service': { load: 'not-found', active: 'inactive' } });
    expect(restartRefusals(world)).toEqual(['fiberlb.service does not exist on node02']);
    world.snapshotUnits(NOW + 1, 'node02', { 'fiberlb.service': { load: 'masked', active: 'inactive' } });
    expect(restartRefusals(world)).toEqual([
      'fiberlb.service is masked on node02: systemctl unmask it first',
    ]);
  });

  it('the guard refuses a restart while another command is running on the same node', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    for (const phase of ['audit', 'running'] as const) {
      expect(restartRefusals(world, { running: [flaredbRestartIn(world, phase)] })).toEqual([
        'restart flaredb@node02 is still running',
      ]);
      expect(restartRefusals(world, { node: 'node01', running: [flaredbRestartIn(world, phase)] })).toEqual(
        [],
      );
    }
    // After a lost connection or a queued command, systemd may still be working.
    expect(restartRefusals(world, { running: [flaredbRestartIn(world, 'watching', false)] })).toHaveLength(1);
    // Actions that wait, are only watched or have ended do not block.
    for (const phase of ['waiting', 'watching', 'done'] as const) {
      expect(restartRefusals(world, { running: [flaredbRestartIn(world, phase)] })).toEqual([]);
    }
  });
});
