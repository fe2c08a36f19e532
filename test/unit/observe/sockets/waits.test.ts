/** Tests the collector of waiting connections: its name lookups, and the readings that fail. */
import { expect, it } from 'vitest';
import { analyseWaits, newWaitHistory } from '../../../../src/analyse/waits.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { waitsCollector } from '../../../../src/observe/sockets/waits.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const ONE_WAITING_CONNECTION = [
  'plasmatop:lookups',
  'plasmatop:connections',
  'ESTAB 0 0 10.0.0.1:45000 203.0.113.10:443 ino:1 cgroup:/system.slice/app.service',
  '\t cubic bytes_sent:900 data_segs_out:3 data_segs_in:2 lastsnd:9000 lastrcv:9500 lastack:9000',
  'plasmatop:end',
  '',
].join('\n');

const NO_LISTENERS = 'plasmatop:listeners\nplasmatop:end\n';

const exited = (exitCode: number, stdout = '') => ({ ok: true, exitCode, stdout, stderr: '' });

/** Runs the collector twice, and returns the name in each result. A second lookup would find the name. */
const namesAfter = async (firstLookup: object) => {
  const lookups = [firstLookup, exited(0, '203.0.113.10    api.example\n')];
  const connection = {
    runLine: async (line: string) =>
      exited(0, line.includes('listeners') ? NO_LISTENERS : ONE_WAITING_CONNECTION),
    run: async () => lookups.shift(),
    state: () => ({ state: 'up' }),
  };
  const collect = collectorOn(waitsCollector, connection, { units: ['app.service'] });
  const namesAt = async (ms: number) =>
    (await collect({ clock: { ...systemClock, now: () => ms, monotonic: () => ms } }))?.waits.map(
      ({ name }) => name,
    );
  return [await namesAt(0), await namesAt(3000)];
};

it('a name lookup that was cancelled is repeated at the next reading', async () => {
  expect(await namesAfter({ ok: false, failure: { kind: 'cancelled' } })).toEqual([
    [undefined],
    ['api.example'],
  ]);
});

it('a host for which the resolver has no name is not looked up again', async () => {
  expect(await namesAfter(exited(2))).toEqual([[undefined], [undefined]]);
});

it('reports no waits if the listening sockets cannot be read, because the direction of a connection is then unknown', async () => {
  const runLine = async (line: string) =>
    line.includes('listeners')
      ? { ok: false, failure: { kind: 'timeout' } }
      : exited(0, ONE_WAITING_CONNECTION);
  const connection = { runLine, run: async () => exited(2), state: () => ({ state: 'up' }) };
  expect((await collectorOn(waitsCollector, connection, { units: ['app.service'] })())?.waits ?? []).toEqual(
    [],
  );
});

it('keeps the listeners of a node without waits, also after a failed reading', () => {
  const history = newWaitHistory();
  const listeners = [{ unit: 'ceph-osd@1.service', port: 6800 }];
  const sockets = { atMs: 0, connections: [], lookups: [], listeners, watchedUnits: [] };
  const context = { focus: undefined, snapshot: undefined };
  const expected = { waits: [], listeners };
  expect(analyseWaits(history, { kind: 'sockets', ...sockets }, context)).toEqual(expected);
  expect(analyseWaits(history, { kind: 'sockets-unread', atMs: 60_000 }, context)).toEqual(expected);
});
