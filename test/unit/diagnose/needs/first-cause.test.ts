/**
 * Tests which of several faults is named first, with declared, guessed and unknown dependencies. The cluster is a
 * Slurm site with the head node node01 and two workers.
 */

import { describe, expect, it } from 'vitest';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { allHardDependencies, expectedTargets } from '../../../../src/model/topology/graph.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import {
  combineResponders,
  etcdQuorumLost,
  haproxyWithoutServer,
  patroniWithoutPrimary,
  shopTopology,
  topologyFromYaml,
} from '../shop.ts';
import {
  activeFor,
  advanceClock,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  unhealthyResponse,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const check = (port: number): string => `checks: [{ id: health, kind: http, port: ${port} }]`;
const MUNGE = '{ service: munge, sameNode: true, guess: true }';

/**
 * The discovered topology. The dependency of slurmd on its controller is certain; the others are guessed from
 * `After=`.
 */
const slurm: Topology = {
  ...topologyFromYaml(`
name: hpc
services:
  - { name: mariadb, unit: mariadb.service, ${check(3306)} }
  - { name: munge, unit: munge.service }
  - { name: slurmctld, unit: slurmctld.service, needs: [${MUNGE}], ${check(6817)} }
  - { name: slurmd, unit: slurmd.service, needs: [slurmctld, ${MUNGE}], ${check(6818)} }
  - name: slurmdbd
    unit: slurmdbd.service
    needs: [${MUNGE}, { service: mariadb, sameNode: true, guess: true }]
    ${check(6819)}
  - { name: web, unit: web.service, ${check(80)} }
`),
  isDiscovered: true,
};

const servicesOn = (node: string): readonly string[] =>
  node === 'node01' ? ['mariadb', 'munge', 'slurmctld', 'slurmdbd', 'web'] : ['munge', 'slurmd'];

const RUNNING = activeFor(600_000);
const ended = { ...RUNNING, activeExitMs: NODE_CLOCK_MS - 10_000, inactiveEnterMs: NODE_CLOCK_MS - 10_000 };
const STOPPED = { ...ended, active: 'inactive', sub: 'dead' };
const CRASHED = {
  ...ended,
  active: 'failed',
  sub: 'failed',
  result: 'exit-code',
  execMainCode: 1,
  exitCode: 1,
};
const FAILED_START = { ...CRASHED, inactiveExitMs: NODE_CLOCK_MS - 11_000 };
const KILLED = { ...FAILED_START, result: 'signal', execMainCode: 2, exitCode: 9 };

type Faults = Readonly<Record<string, Partial<UnitFacts> | 'returns-503' | 'refuses'>>;

/** Evaluates the cluster for a console that opens during these faults, given by instance. */
const evaluateDuring = (faults: Faults) => {
  const all = worldWithTopology(slurm, { nodes: 3 });
  const nodes = all.inventory.nodes.map((node) => ({ ...node, services: servicesOn(node.name) }));
  const inventory = { ...all.inventory, nodes };
  const responder: CheckResponder = ({ instance }, atMs) =>
    faults[instance] &&
    (faults[instance] === 'returns-503' ? unhealthyResponse(atMs, {}) : failingProbe(atMs, 'refused'));
  const polled = afterPolls({ ...all, inventory, targets: expectedTargets(slurm, inventory) }, 8, responder);
  const unitOn = (node: string, name: string): UnitFacts => {
    const fault = faults[`${name}@${node}`];
    return makeUnit(name, typeof fault === 'object' ? fault : RUNNING);
  };
  return evaluateWorld(
    nodes.reduce(
      (world, { name, services }) =>
        withSnapshot(
          world,
          name,
          services.map((one) => unitOn(name, one)),
        ),
      advanceClock(polled, 1),
    ),
  );
};

const returning503 = (...ids: readonly string[]): Faults =>
  Object.fromEntries(ids.map((id) => [id, 'returns-503']));

describe('the causes in the headline', () => {
  it.each<[string, Faults, readonly string[]]>([
    [
      'are only munge if it stops on the head node and all Slurm daemons fail',
      {
        'munge@node01': STOPPED,
        ...returning503('slurmctld@node01', 'slurmdbd@node01', 'slurmd@node02', 'slurmd@node03'),
      },
      ['munge on node01'],
    ],
    [
      'are only munge if it stops on a worker whose slurmd fails',
      { 'munge@node02': STOPPED, 'slurmd@node02': 'returns-503' },
      ['munge on node02'],
    ],
    [
      'list munge on a worker before the failing controller',
      { 'munge@node02': STOPPED, ...returning503('slurmd@node02', 'slurmctld@node01') },
      ['munge on node02', 'slurmctld on node01'],
    ],
    [
      'list munge and slurmd separately if they fail on different nodes',
      { 'munge@node03': STOPPED, 'slurmd@node02': 'returns-503' },
      ['munge on node03', 'slurmd on node02'],
    ],
    [
      'are only MariaDB if both it and slurmdbd fail their checks',
      returning503('mariadb@node01', 'slurmdbd@node01'),
      ['mariadb on node01'],
    ],
    [
      'are only MariaDB if it stops and slurmdbd fails its checks',
      { 'mariadb@node01': STOPPED, 'slurmdbd@node01': 'returns-503' },
      ['mariadb on node01'],
    ],
    [
      'are only MariaDB if it stops and slurmdbd fails to start',
      { 'mariadb@node01': STOPPED, 'slurmdbd@node01': FAILED_START },
      ['mariadb on node01'],
    ],
    [
      'list the only web server before one unrelated worker',
      { 'slurmd@node02': 'refuses', 'web@node01': 'returns-503' },
      ['web on node01', 'slurmd on node02'],
    ],
    [
      'list slurmd before an unrelated web server if both fail on all their nodes',
      returning503('slurmd@node02', 'slurmd@node03', 'web@node01'),
      ['slurmd on node02, node03', 'web on node01'],
    ],
  ])(
    'the headline lists root causes, with the most severe first: the causes %s',
    (_, faults, expectedCauses) => {
      const { causes, cause } = evaluateDuring(faults).headline;
      expect(causes?.map(({ where }) => where)).toEqual(expectedCauses);
      expect(cause?.split(' · ')[0]).toBe(expectedCauses[0]);
    },
  );

  it('the headline lists a stopped munge under "also", not as the cause, when an unrelated web service returns 503', () => {
    const { sentence, causes } = evaluateDuring({
      'munge@node02': STOPPED,
      'web@node01': 'returns-503',
    }).headline;
    expect(sentence).toMatch(/^web fails on node01/u);
    expect(causes).toMatchObject([{ label: 'symptom' }, { label: 'also', where: 'munge on node02' }]);
  });
});

it.each([
  ['guessed', 'a stop', 'mariadb@node01', 'slurmdbd@node01', STOPPED],
  ['guessed', 'a crash after a long run', 'mariadb@node01', 'slurmdbd@node01', CRASHED],
  ['guessed', 'a kill', 'mariadb@node01', 'slurmdbd@node01', KILLED],
  ['declared', 'a kill', 'slurmctld@node01', 'slurmd@node02', KILLED],
] as const)('a stopped %s dependency does not explain %s of its dependant', (_, __, needed, id, end) => {
  expect(evaluateDuring({ [needed]: STOPPED, [id]: end }).instances.get(id)?.verdict).toBe('down');
});

it.each([3, 12])(
  'a database without a leader is blamed on its failed guessed dependency, %i polls after the console opened',
  (polls) => {
    const services = shopTopology.services.map((one) =>
      one.name === 'patroni' ? { ...one, needs: [], mayNeed: ['etcd'] } : one,
    );
    const world = afterPolls(
      worldWithTopology({ ...shopTopology, services }, { nodes: 3 }),
      polls,
      combineResponders(etcdQuorumLost, patroniWithoutPrimary, haproxyWithoutServer),
    );
    expect(evaluateWorld(world).causes.map(({ where }) => where)).toEqual(['etcd on node02, node03']);
  },
);

it('a guessed dependency is not a hard dependency, and is not reported as missing when it stops', () => {
  expect(allHardDependencies(slurm, 'slurmd')).toEqual(['slurmctld']);
  expect(
    evaluateDuring({ 'mariadb@node01': STOPPED }).services.get('slurmdbd')?.missingDependency,
  ).toBeUndefined();
});
