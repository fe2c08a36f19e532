/** Tests how the restarts in a node's journal are dated by this host's clock, and how its boots are counted. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { BOOT_SERIES_KEY } from '../../../../src/model/fault-series.ts';
import { restartsCollector } from '../../../../src/observe/systemd/restarts.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { makeUnit } from '../../diagnose/world.ts';

const NOW = 1_800_000_000_000;
const UPTIME_MS = 86_400_000;
const HOUR = 3_600_000;

/** The entry of a start that was `agoMs` ago, when the node's wall clock was `aheadMs` ahead. */
const startEntry = (agoMs: number, aheadMs: number): string =>
  JSON.stringify({
    __CURSOR: `s=${agoMs}`,
    __REALTIME_TIMESTAMP: String((NOW - agoMs + aheadMs) * 1000),
    __MONOTONIC_TIMESTAMP: String((UPTIME_MS - agoMs) * 1000),
    _BOOT_ID: 'a'.repeat(32),
    _PID: '1',
    UNIT: 'web.service',
    MESSAGE: 'Started web.service.',
  });

const collectRestarts = async (entries: readonly string[], monotonicMs: number | undefined) => {
  const run = async () => ({ ok: true, exitCode: 0, stdout: `${entries.join('\n')}\n`, stderr: '' });
  const units = [makeUnit('web', { activeEnterMs: UPTIME_MS - 5000, stateChangeMs: UPTIME_MS - 5000 })];
  const read = collectorOn(restartsCollector, { run, runLine: run, state: () => ({ state: 'up' }) });
  return (await read({ snapshot: { atMs: NOW, monotonicMs, units } }))?.series.get('web.service');
};

const EXPECTED = { count: 2, firstMs: NOW - 25_000, lastMs: NOW - 5000 };

it('dates restarts by the wall clock if the snapshot has no uptime', async () => {
  expect(await collectRestarts([startEntry(5000, 0), startEntry(25_000, 0)], undefined)).toEqual(EXPECTED);
});

it('dates no restart in the future if the node clock is ahead', async () => {
  expect((await collectRestarts([startEntry(5000, HOUR), startEntry(25_000, HOUR)], undefined))?.lastMs).toBe(
    NOW,
  );
});

it('keeps the true times of restarts from before the clock was set back', async () => {
  expect(await collectRestarts([startEntry(5000, 0), startEntry(25_000, HOUR)], UPTIME_MS)).toEqual(EXPECTED);
});

/** systemd 257, newest first: a first boot, two orderly reboots, and then two losses of power. */
const BOOT_ENTRIES = readFileSync(
  new URL('../../../fixtures/systemd/boots-257.jsonl', import.meta.url),
  'utf8',
)
  .trim()
  .split('\n');

it.each([
  [1, { count: 1, abruptCount: 0 }, undefined],
  [3, { count: 3, abruptCount: 0 }, true],
  [5, { count: 5, abruptCount: 2 }, true],
])('counts the abrupt ones among the first %i boots', async (bootCount, boots, hasRebooted) => {
  const entriesByBoot = [...Map.groupBy(BOOT_ENTRIES, (line) => JSON.parse(line)._BOOT_ID).values()];
  const stdout = `${entriesByBoot.slice(-bootCount).flat().join('\n')}\n`;
  const run = async () => ({ ok: true, exitCode: 0, stdout, stderr: '' });
  const read = collectorOn(restartsCollector, { run, runLine: run, state: () => ({ state: 'up' }) });
  const units = [makeUnit('idle', { activeEnterMs: UPTIME_MS, stateChangeMs: UPTIME_MS })];
  const result = await read({ snapshot: { atMs: NOW, units } });
  expect(result?.series.get(BOOT_SERIES_KEY)).toMatchObject(boots);
  expect(result?.hasRebooted).toBe(hasRebooted);
});
