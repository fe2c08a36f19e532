/** Units that systemd calls active although something is wrong, from the answers of a real systemd 257. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { detectorOf } from '../../../../src/diagnose/detectors/list.ts';
import { startWarning } from '../../../../src/diagnose/steps/start-warnings.ts';
import { errorLine } from '../../../../src/logs/deciding-line.ts';
import type { LogLine, Observation } from '../../../../src/model/observation.ts';
import { parseHost } from '../../../../src/observe/host/host-command.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { topologyOf } from '../shop.ts';
import { judged, looked, rounds, START, seen, type World, worldOf } from '../world.ts';

const fixture = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/odd-units/${name}-257.out`, import.meta.url), 'utf8');

const UNITS = parseShow(fixture('units'));
const HOST = fixture('host');
const node = 'node01';

const watching = (names: readonly string[], checks = '[]', units = UNITS): World => {
  const services = names.map((name) => `{ name: ${name}, unit: ${name}.service, checks: ${checks} }`);
  const world = worldOf(1, undefined, topologyOf(`{ name: x, services: [${services.join(', ')}] }`));
  const linked = seen(rounds(world, 3), [
    { kind: 'connection', node, connection: { state: 'up', sinceMs: START } },
  ]);
  return looked(
    linked,
    node,
    units.filter(({ unit }) => names.includes(unit.replace('.service', ''))),
  );
};

const told = (world: World, answer = HOST): World => {
  const host: Observation = {
    kind: 'host',
    node,
    host: { ...parseHost(answer, 0, 0), atMs: world.nowMs, clockMs: 0 },
  };
  return seen(world, [host]);
};

const restart = (world: World, service: string) =>
  planAction({
    cluster: judged(world),
    sudo: false,
    verb: 'restart',
    target: { kind: 'instance', service, node },
  });

const changed = ({ facts }: World): readonly string[] | undefined =>
  facts.units.get(node)?.units.flatMap(({ unit, needsReload }) => (needsReload ? [unit] : []));

test.each(['[]', '[{ id: port, kind: tcp, port: 80 }]'])(
  'a frozen unit is a cause, with the checks %s',
  (checks) => {
    const cluster = judged(watching(['well', 'frozen'], checks));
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
    const world = watching(['well', name]);
    expect(judged(world)).toMatchObject({
      verdict: 'ok',
      headline: { verdict: 'degraded' },
      warnings: [{ kind: 'unit-file', services: [name] }],
    });
    expect(restart(world, name).refusals).toHaveLength(1);
  },
);

test('a failed reload is told under the headline and before a restart', () => {
  const world = watching(['well', 'dropin', 'reload']);
  const cluster = judged(world);
  expect(cluster.headline.cause).toBe('reload on node01 · reload failed: a restart may fail, too · +1 more');
  expect(startWarning([restart(world, 'reload')], cluster)).toMatch(/^reload on node01: reload failed/u);
  expect(startWarning([restart(world, 'well')], cluster)).toBeUndefined();
});

test('the files tell of changes that systemd misses', () => {
  const world = watching(['well', 'older', 'override', 'dropin']);
  expect(changed(world)).toEqual(['dropin.service']);
  expect(changed(told(world))).toEqual(['older.service', 'override.service', 'dropin.service']);
  const withoutClock = HOST.replace('plasmatop:end', '/usr/lib/systemd/system/basic.target\n$&');
  expect(changed(told(world, withoutClock))).toEqual(['dropin.service']);
});

test('only the files count where systemd says of all units that they have changed', () => {
  const world = watching(['well', 'older'], '[]', parseShow(fixture('disable-no-reload')));
  expect(changed(world)).toEqual([]);
  expect(changed(told(world))).toEqual(['older.service']);
});

test('a scheduled reboot is told under the headline and before a restart, unless it only warns', () => {
  const world = told(watching(['well']));
  expect(judged(world).headline.cause).toBe('node01 · reboots at 08:51 UTC on 2026-12-26');
  expect(startWarning([restart(world, 'well')], judged(world))).toMatch(/^node01 reboots at 08:51/u);
  expect(judged(told(world, HOST.replace('=reboot', '=dry-reboot'))).headline.cause).toBeUndefined();
});

test('the journal tells how a command ended that systemd has forgotten at a daemon-reload', () => {
  const pre = UNITS.find(({ unit }) => unit === 'pre.service');
  const text = 'pre.service: Control process exited, code=exited, status=3/NOTIMPLEMENTED';
  const line: LogLine = {
    unit: 'pre.service',
    atMs: START,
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
  const cluster = judged(watching(['well'], '[]', units));
  expect(cluster.causes.flatMap((cause) => detectorOf(cause).steps?.(cause, cluster))).toMatchObject([
    { message: 'daemon-reload for well on node01', action: { verb: 'daemon-reload' } },
  ]);
});
