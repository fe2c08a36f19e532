import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readGoal } from '../../../../src/commands/wait/goal.ts';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import type { ClusterNode } from '../../../../src/model/inventory.ts';
import { orRefusal } from '../../../helpers/refusal.ts';

const topology = builtinTopology();
const all = topology.services.map(({ name }) => name);
const node = (name: string, more: Partial<ClusterNode> = {}): ClusterNode => ({
  name,
  address: name,
  ssh: name,
  services: all,
  ports: new Map(),
  tags: [],
  ...more,
});
const { ssh: _none, ...withoutSsh } = node('node03');
const configOf = (nodes: readonly ClusterNode[], enabled = true) => ({
  topology,
  inventory: { cluster: 'test', nodes },
  ssh: {
    enabled,
    options: [],
    sudo: true,
    sudoNeedsPassword: false,
    follow: true,
    checkRights: true,
    connectTimeoutMs: 1,
  },
});
const three = configOf([node('node01'), node('node02', { services: ['chainfire', 'flaredb'] }), withoutSsh]);

const refusal = (text: string, config = three): string =>
  orRefusal(() => readGoal(text, config) && 'accepted');

describe('the goal parser', () => {
  it('reads what to wait for, and leaves out nodes without ssh when systemd must be asked', () => {
    expect(readGoal('ready', three)).toEqual({
      goal: { title: 'ready', source: 'boot', nodes: ['node01', 'node02'], needsQuorum: true },
      skipped: ['node03'],
    });
    expect(readGoal('healthy', three)).toMatchObject({ goal: { source: 'health' }, skipped: [] });
    expect(readGoal('chainfire', three)).toMatchObject({
      goal: {
        source: 'health',
        only: { name: 'chainfire' },
        nodes: ['node01', 'node02', 'node03'],
        needsQuorum: true,
      },
    });
    expect(readGoal('iam@node03', three)).toMatchObject({
      goal: { title: 'iam@node03', nodes: ['node03'], needsQuorum: false },
      skipped: [],
    });
    expect(readGoal('iam-initial-setup', three)).toMatchObject({
      goal: { source: 'boot', only: { unit: 'iam-initial-setup.service' }, nodes: ['node01'] },
      skipped: ['node03'],
    });
  });

  it('reads a unit name as its service or step', () => {
    expect(readGoal('chainfire.service', three)).toEqual(readGoal('chainfire', three));
    expect(readGoal('flaredb-cluster-join.service@node01', three)).toEqual(
      readGoal('flaredb-cluster-join@node01', three),
    );
  });

  it('suggests the nearest goal or node, or the nodes that run the service', () => {
    expect(refusal('chainfir')).toBe('no service or step is called "chainfir". did you mean chainfire?');
    expect(refusal('raedy')).toContain('did you mean ready?');
    expect(refusal('xyzzy')).toContain('use one of ready, healthy, chainfire');
    expect(refusal('')).toContain('use one of ready');
    expect(refusal('iam@node1')).toContain('no node is called "node1". did you mean node01?');
    expect(refusal('iam@node02')).toBe('iam does not run on node02. It runs on node01 and node03.');
    expect(refusal('ready@node01')).toContain('ready applies to the whole cluster');
  });

  it('refuses a goal that needs systemd when ssh is missing or off', () => {
    expect(refusal('flaredb-cluster-join@node03')).toMatch(/node03 has no ssh.*healthy, which needs no ssh/);
    expect(refusal('ready', configOf([node('node01')], false))).toMatch(/ssh is off/);
    expect(() => readGoal('ready', configOf([node('node01')], false))).toThrow(
      expect.objectContaining({ exitCode: 78 }),
    );
    expect(refusal('healthy', configOf([node('node01')], false))).toBe('accepted');
    expect(refusal('iam', configOf([node('node01')], false))).toBe('accepted');
  });

  it('only refuses, and prints no control characters', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        expect(refusal(text)).not.toMatch(/[\x00-\x1f\x7f-\x9f]/u);
      }),
    );
  });
});
