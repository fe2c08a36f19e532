/**
 * Tests units that systemd calls active although something is wrong, on recorded output of systemd 257. Each recorded
 * unit is named after its condition, such as "frozen" or "masked"; the unit "well" is healthy.
 */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { detectorOf } from '../../../../src/diagnose/detectors/list.ts';
import { startWarning } from '../../../../src/diagnose/steps/start-warnings.ts';
import { errorLine } from '../../../../src/logs/deciding-line.ts';
import type { LogLine, Observation } from '../../../../src/model/observation.ts';
import { parseHost } from '../../../../src/observe/host/host-command.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  evaluateWorld,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const fixture = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/odd-units/${name}-257.out`, import.meta.url), 'utf8');

const UNITS = parseShow(fixture('units'));
const HOST_OUTPUT = fixture('host');
const node = 'node01';

/** One node that watches the recorded units with these names. */
const worldWatching = (names: readonly string[], checks = '[]', units = UNITS): World => {
  const services = names.map((name) => `{ name: ${name}, unit: ${name}.service, checks: ${checks} }`);
  const world = worldWithTopology(topologyFromYaml(`{ name: x, services: [${services.join(', ')}] }`), {
    nodes: 1,
  });
  const connected = withObservations(afterPolls(world, 3), [
    { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
  ]);
  return withSnapshot(
    connected,
    node,
    units.filter(({ unit }) => names.includes(unit.replace('.service', ''))),
  );
};

/** Adds the recorded host facts, which list changed unit files and a scheduled reboot. */
const withHostFacts = (world: World, output = HOST_OUTPUT): World => {
  const host: Observation = {
    kind: 'host',
    node,
    host: { ...parseHost(output, 0, 0), atMs: world.nowMs, clockMs: 0 },
  };
  return withObservations(world, [host]);
};

const planRestartOf = (world: World, service: string) =>
  planAction({
    cluster: evaluateWorld(world),
    sudo: false,
    verb: 'restart',
    target: { kind: 'instance', service, node },
  });

const unitsNeedingReload = ({ facts }: World): readonly string[] | undefined =>
  facts.units.get(node)?.units.flatMap(({ unit, needsReload }) => (needsReload ? [unit] : []));

test.each(['[]', '[{ id: port, kind: tcp, port: 80 }]'])(
  'a frozen unit is reported as the cause, with a step to thaw it (checks: %s)',
  (checks) => {
    const cluster = evaluateWorld(worldWatching(['well', 'frozen'], checks));
    expect(cluster.headline.cause).toMatch(/^frozen on node01 · frozen/u);
    expect(cluster.warnings).toEqual([]);
    expect(cluster.causes.flatMap((cause) => detectorOf(cause).steps?.(cause, cluster))).toMatchObject([
      { message: 'thaw frozen on node01', action: { verb: 'thaw' } },
    ]);
  },
);

test.each(['broken', 'removed', 'masked'])(
  'a running unit whose file is %s is a warning, and is not restarted',
  (name) => {
    const world = worldWatching(['well', name]);
    expect(evaluateWorld(world)).toMatchObject({
      verdict: 'ok',
      headline: { verdict: 'degraded' },
      warnings: [{ kind: 'unit-problem', services: [name] }],
    });
    expect(planRestartOf(world, name).refusals).toHaveLength(1);
  },
);

test('a failed reload is shown under the headline and before a restart', () => {
  const world = worldWatching(['well', 'dropin', 'reload']);
  const cluster = evaluateWorld(world);
  expect(cluster.headline.cause).toBe('reload on node01 · reload failed: a restart may fail, too · +1 more');
  expect(startWarning([planRestartOf(world, 'reload')], cluster)).toMatch(
    /^reload on node01: reload failed/u,
  );
  expect(startWarning([planRestartOf(world, 'well')], cluster)).toBeUndefined();
});

test('detects changed unit files on disk that systemd has not flagged', () => {
  const world = worldWatching(['well', 'older', 'override', 'dropin']);
  expect(unitsNeedingReload(world)).toEqual(['dropin.service']);
  expect(unitsNeedingReload(withHostFacts(world))).toEqual([
    'older.service',
    'override.service',
    'dropin.service',
  ]);
  const withoutClock = HOST_OUTPUT.replace('plasmatop:end', '/usr/lib/systemd/system/basic.target\n$&');
  expect(unitsNeedingReload(withHostFacts(world, withoutClock))).toEqual(['dropin.service']);
});

test('when systemd flags every unit as needing a daemon-reload, reports only the unit whose file has changed on disk', () => {
  const world = worldWatching(['well', 'older'], '[]', parseShow(fixture('disable-no-reload')));
  expect(unitsNeedingReload(world)).toEqual([]);
  expect(unitsNeedingReload(withHostFacts(world))).toEqual(['older.service']);
});

test('a scheduled reboot is shown under the headline and before a restart, unless it is a dry run', () => {
  const world = withHostFacts(worldWatching(['well']));
  expect(evaluateWorld(world).headline.cause).toBe('node01 · reboots at 08:51 UTC on 2026-12-26');
  expect(startWarning([planRestartOf(world, 'well')], evaluateWorld(world))).toMatch(
    /^node01 reboots at 08:51/u,
  );
  expect(
    evaluateWorld(withHostFacts(world, HOST_OUTPUT.replace('=reboot', '=dry-reboot'))).headline.cause,
  ).toBeUndefined();
});

test('reads the exit code of a helper command from the journal after a daemon-reload has cleared it', () => {
  const pre = UNITS.find(({ unit }) => unit === 'pre.service');
  const text = 'pre.service: Control process exited, code=exited, status=3/NOTIMPLEMENTED';
  const line: LogLine = {
    unit: 'pre.service',
    atMs: START_MS,
    priority: 5,
    from: 'systemd',
    text,
    invocation: pre?.invocation,
  };
  expect(pre && errorLine(pre, [line])).toBe('a helper command of the unit ended with exit 3');
  expect(pre && errorLine(pre, [{ ...line, invocation: 'older' }])).toBeUndefined();
});

test('a broken unit file that has changed on disk needs a daemon-reload', () => {
  const broken = { load: 'bad-setting', active: 'inactive', sub: 'dead', needsReload: true };
  const units = UNITS.map((unit) => ({ ...unit, ...broken }));
  const cluster = evaluateWorld(worldWatching(['well'], '[]', units));
  expect(cluster.causes.flatMap((cause) => detectorOf(cause).steps?.(cause, cluster))).toMatchObject([
    { message: 'daemon-reload for well on node01', action: { verb: 'daemon-reload' } },
  ]);
});
