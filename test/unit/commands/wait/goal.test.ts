/** Tests how the value of `plasmatop wait --for` is parsed into a goal. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readGoal } from '../../../../src/commands/wait/goal.ts';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import type { ClusterNode } from '../../../../src/model/inventory.ts';
import { resultOrRefusalText } from '../../../helpers/refusal.ts';

const topology = builtinTopology();
const allServices = topology.services.map(({ name }) => name);
const node = (name: string, overrides: Partial<ClusterNode> = {}): ClusterNode => ({
  name,
  address: name,
  ssh: name,
  services: allServices,
  ports: new Map(),
  tags: [],
  ...overrides,
});
const { ssh: _none, ...withoutSsh } = node('node03');
const configOf = (nodes: readonly ClusterNode[], isSshEnabled = true) => ({
  topology,
  inventory: { cluster: 'test', nodes },
  ssh: {
    enabled: isSshEnabled,
    options: [],
    sudo: true,
    sudoNeedsPassword: false,
    follow: true,
    checkRights: true,
    connectTimeoutMs: 1,
  },
});
/** node02 runs only two services, and node03 has no ssh. */
const threeNodes = configOf([
  node('node01'),
  node('node02', { services: ['chainfire', 'flaredb'] }),
  withoutSsh,
]);

/** Returns the error message for a goal, or "accepted". */
const goalError = (text: string, config = threeNodes): string =>
  resultOrRefusalText(() => readGoal(text, config) && 'accepted');

describe('the goal parser', () => {
  it('each kind of goal is parsed, and a goal that needs systemd skips nodes without ssh', () => {
    expect(readGoal('ready', threeNodes)).toEqual({
      goal: { title: 'ready', source: 'boot', nodes: ['node01', 'node02'], needsQuorum: true },
      skipped: ['node03'],
    });
    expect(readGoal('healthy', threeNodes)).toMatchObject({ goal: { source: 'health' }, skipped: [] });
    expect(readGoal('chainfire', threeNodes)).toMatchObject({
      goal: {
        source: 'health',
        only: { name: 'chainfire' },
        nodes: ['node01', 'node02', 'node03'],
        needsQuorum: true,
      },
    });
    expect(readGoal('iam@node03', threeNodes)).toMatchObject({
      goal: { title: 'iam@node03', nodes: ['node03'], needsQuorum: false },
      skipped: [],
    });
    expect(readGoal('iam-initial-setup', threeNodes)).toMatchObject({
      goal: { source: 'boot', only: { unit: 'iam-initial-setup.service' }, nodes: ['node01'] },
      skipped: ['node03'],
    });
  });

  it('a unit name such as chainfire.service gives the same goal as the service or step name', () => {
    expect(readGoal('chainfire.service', threeNodes)).toEqual(readGoal('chainfire', threeNodes));
    expect(readGoal('flaredb-cluster-join.service@node01', threeNodes)).toEqual(
      readGoal('flaredb-cluster-join@node01', threeNodes),
    );
  });

  it('the error for an invalid goal suggests the closest name, or lists the nodes that run the service', () => {
    expect(goalError('chainfir')).toBe('no service or step is called "chainfir". did you mean chainfire?');
    expect(goalError('raedy')).toContain('did you mean ready?');
    expect(goalError('xyzzy')).toContain('use one of ready, healthy, chainfire');
    expect(goalError('')).toContain('use one of ready');
    expect(goalError('iam@node1')).toContain('no node is called "node1". did you mean node01?');
    expect(goalError('iam@node02')).toBe('iam does not run on node02. It runs on node01 and node03.');
    expect(goalError('ready@node01')).toContain('ready applies to the whole cluster');
  });

  it('a goal that needs systemd is refused when ssh is missing or off', () => {
    expect(goalError('flaredb-cluster-join@node03')).toMatch(
      /node03 has no ssh.*healthy, which needs no ssh/,
    );
    expect(goalError('ready', configOf([node('node01')], false))).toMatch(/ssh is off/);
    expect(() => readGoal('ready', configOf([node('node01')], false))).toThrow(
      expect.objectContaining({ exitCode: 78 }),
    );
    expect(goalError('healthy', configOf([node('node01')], false))).toBe('accepted');
    expect(goalError('iam', configOf([node('node01')], false))).toBe('accepted');
  });

  it('arbitrary goal text causes no crash and no control characters in the error message', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        expect(goalError(text)).not.toMatch(/[\x00-\x1f\x7f-\x9f]/u);
      }),
    );
  });
});
