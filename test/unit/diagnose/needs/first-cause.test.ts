/** Which fault is named first: by needs on the same node, by guesses, and where no need is known. */

import { describe, expect, it } from 'vitest';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { allHardDependencies, expectedTargets } from '../../../../src/model/topology/graph.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import { etcdLost, firstOf, noPrimary, noServer, shop, topologyOf } from '../shop.ts';
import {
  type Answers,
  activeFor,
  fail,
  judged,
  later,
  looked,
  rounds,
  sick,
  unit,
  worldOf,
} from '../world.ts';

const check = (port: number): string => `checks: [{ id: ask, kind: http, port: ${port} }]`;
const MUNGE = '{ service: munge, sameNode: true, guess: true }';

/** As the nodes of a Slurm site tell it. slurmd knows its controller; the rest is from `After=`. */
const slurm: Topology = {
  ...topologyOf(`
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

const ran = activeFor(600_000);
const ended = { ...ran, activeExitMs: 990_000, inactiveEnterMs: 990_000 };
const STOPPED = { ...ended, active: 'inactive', sub: 'dead' };
const CRASHED = { ...ended, active: 'failed', sub: 'failed', result: 'exit-code', exitHow: 1, exitCode: 1 };
const NOT_STARTED = { ...CRASHED, inactiveExitMs: 989_000 };
const KILLED = { ...NOT_STARTED, result: 'signal', exitHow: 2, exitCode: 9 };

type Faults = Readonly<Record<string, Partial<UnitFacts> | 'complains' | 'silent'>>;

/** The judgement of a console that opens during these faults, which are by instance. */
const during = (faults: Faults) => {
  const all = worldOf(3, undefined, slurm);
  const nodes = all.inventory.nodes.map((node) => ({ ...node, services: servicesOn(node.name) }));
  const inventory = { ...all.inventory, nodes };
  const answers: Answers = ({ instance }, atMs) =>
    faults[instance] && (faults[instance] === 'complains' ? sick(atMs, {}) : fail(atMs, 'refused'));
  const polled = rounds({ ...all, inventory, targets: expectedTargets(slurm, inventory) }, 8, answers);
  const unitOn = (node: string, name: string): UnitFacts => {
    const fault = faults[`${name}@${node}`];
    return unit(name, typeof fault === 'object' ? fault : ran);
  };
  return judged(
    nodes.reduce(
      (world, { name, services }) =>
        looked(
          world,
          name,
          services.map((one) => unitOn(name, one)),
        ),
      later(polled, 1),
    ),
  );
};

const complaining = (...ids: readonly string[]): Faults =>
  Object.fromEntries(ids.map((id) => [id, 'complains']));

describe('the causes, in the order in which they are shown', () => {
  it.each<[string, Faults, readonly string[]]>([
    [
      'munge stops on the head',
      {
        'munge@node01': STOPPED,
        ...complaining('slurmctld@node01', 'slurmdbd@node01', 'slurmd@node02', 'slurmd@node03'),
      },
      ['munge on node01'],
    ],
    [
      'munge stops on a worker',
      { 'munge@node02': STOPPED, 'slurmd@node02': 'complains' },
      ['munge on node02'],
    ],
    [
      'the controller then misses that worker',
      { 'munge@node02': STOPPED, ...complaining('slurmd@node02', 'slurmctld@node01') },
      ['munge on node02', 'slurmctld on node01'],
    ],
    [
      'munge stops on another node',
      { 'munge@node03': STOPPED, 'slurmd@node02': 'complains' },
      ['munge on node03', 'slurmd on node02'],
    ],
    ['MariaDB fails all checks', complaining('mariadb@node01', 'slurmdbd@node01'), ['mariadb on node01']],
    ['MariaDB stops', { 'mariadb@node01': STOPPED, 'slurmdbd@node01': 'complains' }, ['mariadb on node01']],
    [
      'a start fails without it',
      { 'mariadb@node01': STOPPED, 'slurmdbd@node01': NOT_STARTED },
      ['mariadb on node01'],
    ],
    [
      'one is silent, and another one complains',
      { 'slurmd@node02': 'silent', 'web@node01': 'complains' },
      ['web on node01', 'slurmd on node02'],
    ],
    [
      'two complain',
      complaining('slurmd@node02', 'slurmd@node03', 'web@node01'),
      ['slurmd on node02, node03', 'web on node01'],
    ],
  ])('%s', (_, faults, places) => {
    const { causes, cause } = during(faults).headline;
    expect(causes?.map(({ where }) => where)).toEqual(places);
    expect(cause?.split(' · ')[0]).toBe(places[0]);
  });

  it('do not offer an unrelated fault as the cause of the worst effect', () => {
    const { sentence, causes } = during({ 'munge@node02': STOPPED, 'web@node01': 'complains' }).headline;
    expect(sentence).toMatch(/^web fails on node01/u);
    expect(causes).toMatchObject([{ label: 'symptom' }, { label: 'also', where: 'munge on node02' }]);
  });
});

it.each([
  ['a guess', 'a stop', 'mariadb@node01', 'slurmdbd@node01', STOPPED],
  ['a guess', 'a crash after a long run', 'mariadb@node01', 'slurmdbd@node01', CRASHED],
  ['a guess', 'a kill', 'mariadb@node01', 'slurmdbd@node01', KILLED],
  ['a need', 'a kill', 'slurmctld@node01', 'slurmd@node02', KILLED],
] as const)('%s does not explain %s', (_, __, needed, id, end) => {
  expect(during({ [needed]: STOPPED, [id]: end }).instances.get(id)?.verdict).toBe('down');
});

it.each([3, 12])(
  'a guess explains a group that has no leader, %i polls after the console opened',
  (polls) => {
    const services = shop.services.map((one) =>
      one.name === 'patroni' ? { ...one, needs: [], mayNeed: ['etcd'] } : one,
    );
    const world = rounds(
      worldOf(3, undefined, { ...shop, services }),
      polls,
      firstOf(etcdLost, noPrimary, noServer),
    );
    expect(judged(world).causes.map(({ where }) => where)).toEqual(['etcd on node02, node03']);
  },
);

it('a guess promises no loss', () => {
  expect(allHardDependencies(slurm, 'slurmd')).toEqual(['slurmctld']);
  expect(during({ 'mariadb@node01': STOPPED }).services.get('slurmdbd')?.missingDependency).toBeUndefined();
});
