/**
 * Tests how the arguments of an action command and its `--node` flags are resolved to instances, boot steps and nodes.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readTargets } from '../../../src/commands/targets.ts';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import type { Verb } from '../../../src/model/action.ts';
import { targetName } from '../../../src/model/actions/action-name.ts';
import { commandTargets, isVerb, VERBS } from '../../../src/model/actions/verbs.ts';
import type { ClusterNode } from '../../../src/model/inventory.ts';
import { resultOrRefusalText } from '../../helpers/refusal.ts';
import { poolTopology } from '../../helpers/worker-pool.ts';
import { topologyFromYaml } from '../diagnose/shop.ts';

const topology = builtinTopology();
const allServices = topology.services.map(({ name }) => name);
const node = (name: string, services: readonly string[] = allServices): ClusterNode => ({
  name,
  address: name,
  ssh: name,
  services,
  ports: new Map(),
  tags: [],
});
const config = {
  topology,
  inventory: {
    cluster: 'test',
    nodes: [node('node01'), node('node02', ['chainfire', 'flaredb']), node('node03')],
  },
};

/** The targets, or the text of the refusal. */
const parseTargets = (
  verb: Verb,
  targetArgs: readonly string[],
  nodeFlags: readonly string[] = [],
  clusterConfig = config,
) => resultOrRefusalText(() => readTargets(verb, targetArgs, nodeFlags, clusterConfig));
/** Returns "TITLE: TARGET TARGET …", or the text of the refusal. */
const describeTargets = (...args: Parameters<typeof parseTargets>): string => {
  const result = parseTargets(...args);
  return typeof result === 'string' ? result : `${result.title}: ${result.targets.map(targetName).join(' ')}`;
};

describe('the target parser', () => {
  it('a short name or a unit name, given with a node, resolves to one instance', () => {
    expect(describeTargets('restart', ['chainfire@node02'])).toBe('chainfire@node02: chainfire@node02');
    expect(describeTargets('restart', ['chainfire.service@node02'])).toBe(
      'chainfire@node02: chainfire@node02',
    );
    expect(describeTargets('restart', ['chainfire'], ['node02'])).toBe('chainfire@node02: chainfire@node02');
  });

  it('the instance of a template may be named as for systemctl, with or without a node', () => {
    const cluster = {
      topology: topologyFromYaml('{ name: x, services: [{ name: db, unit: postgresql@15-main.service }] }'),
      inventory: { cluster: 'x', nodes: [node('node01', ['db'])] },
    };
    for (const argument of ['postgresql@15-main', 'postgresql@15-main@node01'])
      expect(describeTargets('reload', [argument], [], cluster)).toBe('db@node01: db@node01');
  });

  it('a unit name is refused as a target when the service has several units', () => {
    const pool = {
      topology: poolTopology(),
      inventory: { cluster: 'pool', nodes: [node('node01', ['web'])] },
    };
    for (const argument of [
      'web.service',
      'web.socket@node01',
      'worker@1.service',
      'worker@1.service@node01',
    ])
      expect(parseTargets('restart', [argument], [], pool), argument).toMatch(
        /is one of several units of (?:web|worker)\./u,
      );
    expect(parseTargets('restart', ['web'], [], pool)).toMatchObject({ title: 'web@node01' });
  });

  it('a unit name that two services share resolves to the service on the given node', () => {
    const [service] = topology.services;
    const servicesSharingUnit = ['orders', 'users'].map((name) => ({
      ...service,
      name,
      unit: 'patroni.service',
    }));
    const sharedUnitConfig = {
      topology: { ...topology, services: servicesSharingUnit as typeof topology.services },
      inventory: { cluster: 'two', nodes: [node('a', ['orders']), node('b', ['users'])] },
    };
    expect(parseTargets('restart', ['patroni.service@b'], [], sharedUnitConfig)).toMatchObject({
      title: 'users@b',
    });
    expect(parseTargets('restart', ['patroni.service'], [], sharedUnitConfig)).toContain(
      'patroni.service is the unit of orders and users',
    );
  });

  it('a service given without a node resolves to all instances of that service', () => {
    expect(describeTargets('restart', ['chainfire'])).toBe(
      'chainfire on 3 nodes: chainfire@node01 chainfire@node02 chainfire@node03',
    );
    expect(describeTargets('restart', ['iam'])).toBe('iam on 2 nodes: iam@node01 iam@node03');
    expect(describeTargets('restart', ['iam.service'], ['node03', 'node01'])).toBe(
      'iam on 2 nodes: iam@node03 iam@node01',
    );
  });

  it("expands @TAG to a service's instances on the tagged nodes, or to those nodes themselves", () => {
    const [one = node('node01'), two = node('node02'), three = node('node03')] = config.inventory.nodes;
    const taggedConfig = {
      topology,
      inventory: {
        cluster: 'test',
        nodes: [
          { ...one, tags: ['r1'] },
          { ...two, tags: ['r1', 'storage'] },
          { ...three, tags: ['storage'] },
        ],
      },
    };
    const describeTagged = (
      verb: Verb,
      targetArgs: readonly string[],
      nodeFlags: readonly string[] = [],
    ): string => describeTargets(verb, targetArgs, nodeFlags, taggedConfig);
    expect(describeTagged('restart', ['chainfire'], ['@storage'])).toBe(
      'chainfire on 2 nodes: chainfire@node02 chainfire@node03',
    );
    expect(describeTagged('restart', ['iam@@r1'])).toBe('iam@node01: iam@node01');
    expect(describeTagged('restart', ['chainfire'], ['@r1', 'node03', '@storage'])).toBe(
      'chainfire on 3 nodes: chainfire@node01 chainfire@node02 chainfire@node03',
    );
    expect(describeTagged('start', ['@storage'])).toBe('2 targets: node02 node03');
    expect(describeTagged('restart', ['chainfire'], ['@storge'])).toBe(
      'no node has the tag "storge". did you mean @storage?',
    );
    expect(describeTagged('start', ['@r2'])).toMatch(/^no node has the tag "r2"/);
    expect(describeTagged('start', ['@storage'], ['node01'])).toBe(
      '@storage already names nodes. Remove --node.',
    );
    expect(describeTagged('restart', ['iam'], ['@none'])).toMatch(/^no node has the tag "none"/);
  });

  it('restart accepts a first-boot step as a target, and start accepts a whole node', () => {
    expect(parseTargets('restart', ['flaredb-cluster-join.service@node02'])).toMatchObject({
      targets: [{ kind: 'step', step: 'flaredb-cluster-join', node: 'node02' }],
    });
    expect(describeTargets('restart', ['iam-initial-setup'])).toMatch(/^iam-initial-setup on 2 nodes/);
    expect(parseTargets('start', ['node02'])).toMatchObject({ targets: [{ kind: 'node', node: 'node02' }] });
  });

  it('a repeated target is returned once, and targets keep the order of the arguments', () => {
    expect(describeTargets('restart', ['iam@node03', 'chainfire@node01', 'iam@node03'])).toBe(
      '2 targets: iam@node03 chainfire@node01',
    );
    expect(describeTargets('start', ['node03', 'node01'])).toBe('2 targets: node03 node01');
  });

  it.each<[Verb, readonly string[], readonly string[], RegExp]>([
    ['restart', ['chainfir'], [], /no service, step or node.*"chainfir"\. did you mean chainfire\?/],
    ['restart', ['iam@node1'], [], /no node is called "node1"\. did you mean node01\?/],
    ['restart', ['iam'], ['node4'], /no node is called "node4"\. did you mean/],
    ['restart', ['iam@node02'], [], /iam does not run on node02\. It runs on node01 and node03\./],
    ['restart', ['chain*'], [], /no service, step or node/],
    ['restart', ['iam@'], [], /no node is called ""/],
    ['restart', ['@node01'], [], /^no node has the tag "node01". Add tags/],
    ['restart', ['iam@node01@node02'], [], /no node is called "node01@node02"/],
    ['restart', ['iam@node01'], ['node03'], /already names its node/],
    ['kill', ['node02'], [], /kill does not work on a whole node/],
    ['stop', ['iam-initial-setup@node01'], [], /plasmatop restart iam-initial-setup@node01/],
    ['start', ['node02'], ['node02'], /node02 is already a node/],
    ['start', ['nod02'], [], /or node is called "nod02"\. did you mean node02\?/],
    ['thaw', [], [], /thaw needs a target\. Example: plasmatop systemctl thaw chainfire@node02/],
    ['restart', [], ['node01'], /restart needs a target\. Example: plasmatop restart chainfire@node02/],
    ['restart', ['\u001b[2Jx'], [], /^no service, step or node is called "·x"/],
  ])(
    'an invalid target is refused with an explanation: %s %j with --node %j',
    (verb, targetArgs, nodeFlags, expectedError) => {
      expect(describeTargets(verb, targetArgs, nodeFlags)).toMatch(expectedError);
    },
  );

  it('a target name that is both a node and a service is refused', () => {
    const ambiguousConfig = { ...config, inventory: { cluster: 'x', nodes: [node('iam')] } };
    expect(parseTargets('restart', ['iam'], [], ambiguousConfig)).toContain('is both a node and');
    expect(parseTargets('restart', ['iam@iam'], [], ambiguousConfig)).toMatchObject({ title: 'iam@iam' });
  });

  it('arbitrary arguments never resolve to an unknown node or to a kind of target that the verb rejects', async () => {
    const argument = fc.oneof(
      fc.string(),
      fc
        .tuple(
          fc.constantFrom(...allServices, 'iam-initial-setup', 'node02', 'x'),
          fc.constantFrom('', '@node01', '@y'),
        )
        .map(([name, nodeSuffix]) => `${name}${nodeSuffix}`),
    );
    await fc.assert(
      fc.property(fc.constantFrom(...VERBS), fc.array(argument), (verb, targetArgs) => {
        if (!isVerb(verb)) return;
        const result = parseTargets(verb, targetArgs);
        if (typeof result === 'string') return;
        for (const target of result.targets) {
          expect(commandTargets(verb)).toContain(target.kind);
          expect(config.inventory.nodes.map(({ name }) => name)).toContain(target.node);
        }
      }),
    );
  });
});

it.each([
  ['iam@main.service@node03', /: iam@node03$/u],
  ['iam@main.service', /: iam@node01 iam@node03$/u],
])('accepts the instance of a template as a unit name: %s', (arg, expected) => {
  const services = topology.services.map((one) =>
    one.name === 'iam' ? { ...one, unit: 'iam@main.service' } : one,
  );
  expect(describeTargets('restart', [arg], [], { ...config, topology: { ...topology, services } })).toMatch(
    expected,
  );
});
