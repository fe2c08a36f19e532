/** Tests the meters of the nodes on the home screen. */
import { expect, it } from 'vitest';
import type { Observation } from '../../../src/model/observation.ts';
import { mount } from '../../helpers/mount.tsx';
import { NOW_MS, type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

const KIB_PER_GIB = 1024 ** 2;

/** Every node has 30 of 40 GiB free in /, and `fullNode` also has 2 of 10 GiB free in /var. */
const storeWithHosts = (situation: Situation, fullNode = 'node02') => {
  const store = sampleStore(situation);
  const disk = (mount: string, sizeGib: number, freeGib: number) => ({
    mounts: [mount],
    sizeKib: sizeGib * KIB_PER_GIB,
    freeKib: freeGib * KIB_PER_GIB,
  });
  const observations = store.getState().inventory.nodes.flatMap(({ name: node }) =>
    [1, 2].map(
      (ticks): Observation => ({
        kind: 'host',
        node,
        host: {
          atMs: NOW_MS,
          cpuTicks: { total: 100 * ticks, idle: 90 * ticks },
          memoryKib: { total: 8 * KIB_PER_GIB, available: 4 * KIB_PER_GIB },
          fileSystems: [disk('/', 40, 30), ...(node === fullNode ? [disk('/var', 10, 2)] : [])],
        },
      }),
    ),
  );
  store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS });
  return store;
};

const screenOf = (situation: Situation, columns: number, rows: number, fullNode?: string): string =>
  mount(storeWithHosts(situation, fullNode), columns, rows).text();

it('each of a few nodes has meters for its CPU, its memory and its fullest disk, and its uptime', () => {
  expect(screenOf('healthy', 120, 40)).toMatch(
    /^ ● node02 +cpu +10 % ■·+ +mem +50 % ■+·+ +disk +80 % ■+·+ 2 GiB free in \/var +up 1 min$/mu,
  );
});

it('a lost node says so instead of showing its last figures', () => {
  expect(screenOf('node-lost', 120, 40)).toMatch(/^ ✖ node02 +no reply$/mu);
});

it('a node is not marked as failing because a service fails on it', () => {
  expect(screenOf('quorum-lost', 120, 50)).toMatch(/^ ● node02 +cpu/mu);
});

it('many nodes form a grid, with the fullest first and the rest counted', () => {
  const text = screenOf('forty-nodes', 120, 44, 'node31');
  expect(text).toMatch(
    /─ nodes, the worst first ─+ 2 shows \d+ more ─\n +NODE +CPU +MEM +DISK +UP .*\n ● node31 +10%. +50%. +80%/u,
  );
});

it('at 80x24 the nodes get one line with the highest figures, and none if the tree needs the rows', () => {
  expect(screenOf('healthy', 80, 24)).toMatch(/─ nodes, highest: .* disk 80 % node02 ─/u);
  expect(screenOf('quorum-lost', 80, 24)).not.toContain('─ nodes');
});

it('a node without recent figures is not marked as ok', () => {
  const store = storeWithHosts('healthy');
  store.dispatch({ kind: 'tick', nowMs: NOW_MS + 300_000 });
  expect(mount(store, 120, 50).text()).toMatch(/^ \? node02 +cpu +mem +disk$/mu);
});
