/** Tests the view of all systemd units, using output recorded on a real node that has no memory controller. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { systemClock } from '../../../src/lib/clock.ts';
import type { UnitList } from '../../../src/model/unit-list.ts';
import { shellOn } from '../../../src/observe/collect/shell.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { readUnitList } from '../../../src/observe/systemd/unit-list.ts';
import { customCommandTargets } from '../../../src/state/custom-commands.ts';
import type { Effect } from '../../../src/state/effects.ts';
import { createAppStore } from '../../../src/state/store.ts';
import { mount } from '../../helpers/mount.tsx';
import { worldWithNodes } from '../diagnose/world.ts';

const MAX_UNITS = 2000;

const readFixture = (name: string): string =>
  readFileSync(new URL(`../../fixtures/systemd/unit-list-${name}.out`, import.meta.url), 'utf8');
const RECORDED_OUTPUT = readFixture('bookworm');
const UNIT_FILES_OUTPUT =
  'UNIT FILE     STATE   PRESET\netcd.service  enabled enabled\nspare.service disabled enabled\nspare@.service disabled enabled\n';

/** Runs the real collector on this output through a fake connection, 5 s after the previous list if there is one. */
const readList = (
  stdout = RECORDED_OUTPUT,
  maxUnits = MAX_UNITS,
  previousList?: UnitList,
): Promise<UnitList> => {
  const respondWith = (text: string) => async () => ({
    ok: true,
    truncated: false,
    exitCode: 0,
    stdout: text,
  });
  // The recording has only the columns of the memory and the unit.
  const processes = readFixture('rss').replace(/^ *(\d+) /gmu, '1 0 0 $1 program ');
  const runLine = (line: string) =>
    respondWith(line.includes(' ps ') ? `plasmatop:processes\n${processes}plasmatop:end\n` : stdout)();
  const connection = {
    runLine,
    run: respondWith(UNIT_FILES_OUTPUT),
    state: () => {},
  } as unknown as SshConnection;
  const clock = { ...systemClock, monotonic: () => (previousList ? previousList.atMs + 5000 : 0) };
  return readUnitList({ shell: shellOn(connection), maxUnits, lastList: previousList, clock });
};

const openUnitsView = (
  lists: Readonly<Record<string, UnitList>>,
  { topology, inventory, options } = worldWithNodes(4),
) => {
  const store = createAppStore({
    ...{ topology, inventory, options, nowMs: Date.parse('2026-12-26T13:10:55Z'), timeZone: 0 },
    mode: { readOnly: false, source: 'live' },
  });
  const effects: Effect[] = [];
  store.onEffect((effect) => effects.push(effect));
  store.dispatch({ kind: 'loaded', data: { unitLists: new Map(Object.entries(lists)) } });
  const connection = { state: 'up', sinceMs: 0 } as const;
  const observations = Object.keys(lists).map((node) => ({ kind: 'connection', node, connection }) as const);
  store.dispatch({ kind: 'observed', observations, nowMs: store.getState().nowMs });
  const { press } = mount(store);
  return { store, effects, press, firstFrame: press('3') };
};

it('the units view merges a unit across nodes into one row of a sortable, filterable list with failed units first', async () => {
  const list = await readList();
  const { firstFrame, press } = openUnitsView({
    node01: list,
    node02: list,
    node03: { units: [], atMs: 0, failure: 'no answer' },
  });
  expect(firstFrame).toMatch(/SINCE\n.✖ backup +failed +node\[01-02\] +7 s/u);
  expect(firstFrame.replace(/\s+/gu, ' ')).toContain(
    'summed from the processes on these nodes: node01, node02 · no answer: node03 · not connected: node04',
  );
  expect(press('O')).toMatch(/SINCE\n.● patroni@15-shop +running +node\[01-02\] +273 MiB/u);
  expect(press('l')).toMatch(/\n ● {3}patroni@15-shop +running +node02 +136 MiB/u);
  const timers = press('/', ...'timer waiting', '\r');
  expect(timers).toMatch(/cal\.timer +next in 5 s .*-02\] +5 s/u);
  expect(timers).toMatch(/soon\.timer +next in 1 h/u);
});

it('uses the memory accounting of systemd if available, and derives CPU usage from two readings', async () => {
  const laterOutput = RECORDED_OUTPUT.replace(
    '[not set]\nCPUUsageNSec=1281009000',
    '4096\nCPUUsageNSec=3781009000',
  );
  const { units, isRss } = await readList(laterOutput, MAX_UNITS, await readList());
  expect(isRss).toBe(false);
  expect(units.filter(({ bytes }) => bytes !== undefined)).toMatchObject([
    { unit: 'etcd.service', bytes: 4096, cpu: [50] },
  ]);
});

it('keeps the failed and the largest units when the list exceeds its limit', async () => {
  const { units, isTruncated } = await readList(RECORDED_OUTPUT, 2);
  expect([isTruncated, ...units.map(({ unit }) => unit)]).toEqual([
    true,
    'backup.service',
    'patroni@15-shop.service',
  ]);
});

it('refuses an action on a unit whose name contains shell syntax', async () => {
  const { effects, press } = openUnitsView({
    node01: await readList(RECORDED_OUTPUT.replace('backup.service', '$(id).service')),
  });
  expect(press('r')).toContain('is not supported for actions');
  expect(effects).toEqual([]);
});

it('an action on a row of the units view targets only the nodes listed in that row, not all nodes of the service', async () => {
  const list = await readList(RECORDED_OUTPUT.replace('backup.service', 'iam.service'));
  const { store, effects, press } = openUnitsView({ node02: list, node03: list });
  const customCommand = {
    name: 'x',
    services: ['iam'],
    run: ['x'],
    changes: true,
    reboots: false,
    timeoutMs: 1,
  };
  const nodesOf = (oneNode: boolean) =>
    customCommandTargets(store.getState(), { ...customCommand, oneNode }).map(({ node }) => node);
  expect([nodesOf(false), nodesOf(true)]).toEqual([['node02', 'node03'], ['node02']]);
  press('r');
  expect(effects).toMatchObject([{ request: { targets: [{ node: 'node02' }, { node: 'node03' }] } }]);
});

it('refuses an action on a unit that is one of several units of a service', async () => {
  const world = worldWithNodes(4);
  const services = world.topology.services.map((one) =>
    one.name === 'iam' ? { ...one, moreUnits: ['backup.service'] } : one,
  );
  const { effects, press } = openUnitsView(
    { node01: await readList() },
    { ...world, topology: { ...world.topology, services } },
  );
  expect(press('r')).toContain('one of several units of iam');
  expect(effects).toEqual([]);
});

it('refuses an action on a unit that matches ignoreUnits', async () => {
  const world = worldWithNodes(4);
  const options = { ...world.options, ignoredUnits: ['back*.service'] };
  const { effects, press } = openUnitsView({ node01: await readList() }, { ...world, options });
  expect(press('r')).toContain('ignoreUnits');
  expect(effects).toEqual([]);
});

it('the unit list includes installed units that are not loaded, but omits template units', async () => {
  const { units } = await readList(RECORDED_OUTPUT, MAX_UNITS, await readList());
  expect(units.filter(({ unit }) => /^(spare|etcd)/u.test(unit))).toMatchObject([
    { unit: 'etcd.service', active: 'active' },
    { unit: 'spare.service', active: 'inactive', isWatchable: true },
  ]);
});

const exitedWith24 = (stateChangeUs: number): string =>
  `ExecMainCode=1\nExecMainStatus=24\nInactiveEnterTimestampMonotonic=5000000\nStateChangeTimestampMonotonic=${stateChangeUs}`;

it.each([
  ['ExecMainCode=1\nExecMainStatus=0', 'inactive dead', /● cal\.timer +ok, next 5 s/u],
  ['ExecMainCode=1\nExecMainStatus=3', 'failed failed', /◐ cal\.timer +last run failed/u],
  // The unit has `SuccessExitStatus=24`.
  [exitedWith24(5_000_000), 'inactive dead', /● cal\.timer +ok, next 5 s/u],
  // `reset-failed` leaves the exit code, and changes the state once more.
  [exitedWith24(9_000_000), 'inactive dead', /◐ cal\.timer +last: exit 24/u],
  ['ExecMainCode=0\nExecMainStatus=0', 'activating start', /cal\.timer +running now/u],
  ['ExecMainCode=0\nExecMainStatus=0', 'inactive dead', /cal\.timer +next in 5 s/u],
])('a timer shows the last run of its job, which has %j and is %s', async (properties, state, expected) => {
  const output = RECORDED_OUTPUT.replace('Id=cal.timer', 'Unit=job.service\nId=cal.timer').replace(
    'plasmatop:details\n',
    `job.service loaded ${state} A job\nplasmatop:details\n${properties}\nId=job.service\n\n`,
  );
  const { press } = openUnitsView({ node01: await readList(output) });
  expect(press('/', 'cal.timer', '\r')).toMatch(expected);
});
