/** Tests the CPU and memory columns of services and nodes, and sorting by them with the `O` key. */

import { describe, expect, it } from 'vitest';
import type { Observation } from '../../../src/model/observation.ts';
import { selectedRow } from '../../../src/state/rows.ts';
import { mount } from '../../helpers/mount.tsx';
import { NOW_MS, type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

const MIB = 1024 ** 2;

/** iam uses the most memory on node02, and node03 the most CPU. k8shost has no usage data. */
const storeWithUsage = (situation: Situation, hasMemory = true) => {
  const store = sampleStore(situation);
  const observations = [...store.getState().facts.units].flatMap(
    ([node, snapshot], nodeIndex): Observation[] => {
      const usage = snapshot.units
        .filter(({ unit }) => unit !== 'k8shost.service')
        .map(({ unit }) => ({
          unit,
          cpu: unit === 'novanet.service' ? 20 * nodeIndex : 0.3,
          memory: hasMemory ? (unit === 'iam.service' && nodeIndex === 1 ? 900 : 40) * MIB : undefined,
        }));
      const host = (ticks: number): Observation => ({
        kind: 'host',
        node,
        host: {
          atMs: NOW_MS,
          cpuTicks: { total: 100 * ticks, idle: (90 - 30 * nodeIndex) * ticks },
          memoryKib: { total: 8 * MIB, available: 4 * MIB },
          fileSystems: [{ mounts: ['/'], sizeKib: 40 * MIB, freeKib: 30 * MIB }],
        },
      });
      return [{ kind: 'units', node, snapshot: { ...snapshot, usage } }, host(1), host(2)];
    },
  );
  store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS });
  return store;
};

describe('the resource columns of services', () => {
  it.each([
    [100, 24],
    [120, 40],
  ])(
    'the CPU and memory columns of a service show the sum over all instances, and are blank without data (%i columns)',
    (columns, rows) => {
      const text = mount(storeWithUsage('healthy'), columns, rows).text();
      expect(text).toMatch(/STATE +\w*01 +\w*02 +\w*03 +CPU +MEMORY/u);
      expect(text).toMatch(/iam .* 0\.9 % +980 MiB/u);
      expect(text).toMatch(
        columns === 100 ? /k8shost .*● ok(?: +●){3}\n/u : /k8shost .*● ok(?: +●){3} +<1 min/u,
      );
    },
  );

  it('the CPU and memory columns of a service remain visible next to the failure reasons in an outage', () => {
    const { text, press } = mount(storeWithUsage('quorum-lost'), 100, 24);
    expect(text()).toMatch(/iam +flaredb +⊘ blocked +by flaredb .* 980 MiB/u);
    expect(press('O')).toMatch(/▾MEMORY.*\n❯ +iam@node02 .* 900 MiB/u);
  });

  it('repeated presses of O sort by memory, CPU, uptime and restarts, and then restore the default order', () => {
    const store = storeWithUsage('healthy');
    const { text, press } = mount(store);
    const unsortedFrame = text();
    press('O');
    expect(selectedRow(store.getState())).toBe('instance:iam@node02');
    expect(press('O')).toMatch(/▾CPU.*\n❯ +novanet@node03 .* 40 %/u);
    expect(press('O')).toContain('▾UP');
    expect(press('O')).toContain('▾RESTARTS');
    expect(press('O')).toBe(unsortedFrame);
  });

  it('without memory data, O sorts by CPU instead and shows a notice', () => {
    const text = mount(storeWithUsage('healthy', false)).press('O');
    expect(text).toContain('▾CPU');
    expect(text).toContain('no figures for memory');
  });
});

it('the nodes view shows usage bars, and can be sorted by CPU', () => {
  const { press } = mount(storeWithUsage('healthy'), 200, 24);
  expect(press('2')).toMatch(/node02 .* ■{4}·{4} +50 % +■{3}·{5} +40 % +■{2}·{6} +25 %/u);
  expect(press('O', 'O')).toMatch(/▾CPU.*\n❯node03 .* 70 %/u);
});
