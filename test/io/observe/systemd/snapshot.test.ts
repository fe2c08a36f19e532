/**
 * Tests the systemd snapshot of a node: its command, its parser on recorded output, and the whole query over real
 * ssh with a fake systemctl.
 */

import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import { instancesIn, withUnloaded } from '../../../../src/observe/systemd/instances.ts';
import { showCommand } from '../../../../src/observe/systemd/properties.ts';
import { relationsCollector } from '../../../../src/observe/systemd/relations.ts';
import { parseSnapshot, snapshotCommand, takeSnapshot } from '../../../../src/observe/systemd/snapshot.ts';
import { UNIT_PROPERTIES } from '../../../../src/observe/systemd/unit-facts.ts';
import { collectorOn } from '../../../helpers/collector.ts';

import { type Exec, startSshServer } from '../../../helpers/ssh-server.ts';

const fixturePath = (name: string): string =>
  fileURLToPath(new URL(`../../../fixtures/systemd/${name}`, import.meta.url));
const readFixture = (name: string): string => readFileSync(fixturePath(name), 'utf8');

const NOW_MS = 7;

const ALL_UNITS = [
  'chainfire.service',
  'chainfire-cluster-join.service',
  'flaredb.service',
  'flaredb-cluster-join.service',
  'iam.service',
  'iam-initial-setup.service',
  'plasmavmc.service',
  'novanet.service',
  'flashdns.service',
  'fiberlb.service',
  'lightningstor.service',
  'k8shost.service',
  'cluster-health-check.service',
];

const snapshotOutput = (show: string, uptime = '833.15 1339.79'): string =>
  [
    'plasmatop:begin',
    uptime,
    'cba672ed-d1dd-437d-aee2-ce5365f84bdf',
    'plasmatop:manager',
    readFixture('show-manager.out').trimEnd(),
    'plasmatop:units',
    `${show.trimEnd()}`,
    'plasmatop:jobs',
    'No jobs running.',
    'plasmatop:end',
    '',
  ].join('\n');

describe('snapshotCommand', () => {
  it('queries uptime, boot id, manager, units and jobs in one command line', () => {
    expect(snapshotCommand(['a.service', 'b\\x2dc.service'])).toBe(
      [
        'echo plasmatop:begin',
        'cat /proc/uptime /proc/sys/kernel/random/boot_id',
        'echo plasmatop:manager',
        'systemctl show -p Version,SystemState,SoftRebootsCount,UserspaceTimestampMonotonic,FinishTimestampMonotonic',
        'echo plasmatop:units',
        `${showCommand(UNIT_PROPERTIES, []).join(' ')} a.service 'b\\x2dc.service'`,
        'echo plasmatop:jobs',
        'systemctl list-jobs --full --no-pager',
        'echo plasmatop:end',
      ].join('; '),
    );
  });

  it('omits the unit query when there are no units', () => {
    expect(snapshotCommand([]).match(/systemctl show/gu)).toHaveLength(1);
  });
});

describe('parseSnapshot', () => {
  it('reads clock, boot, manager and units', () => {
    const parsed = parseSnapshot(snapshotOutput(readFixture('show-13-units.out')), ALL_UNITS, NOW_MS);
    expect(parsed).toMatchObject({
      ok: true,
      snapshot: {
        atMs: NOW_MS,
        bootId: 'cba672ed-d1dd-437d-aee2-ce5365f84bdf',
        monotonicMs: 833_150,
        systemdVersion: '252.39-1~deb12u2',
        systemState: 'running',
        jobs: [],
      },
    });
    expect(parsed.ok && parsed.snapshot.units.map((unit) => unit.unit)).toEqual(ALL_UNITS);
  });

  it('ignores login noise and CRLF', () => {
    const noisy = `Welcome\nA=b\n\n${snapshotOutput(readFixture('show-13-units.out'))}`.replaceAll(
      '\n',
      '\r\n',
    );
    expect(parseSnapshot(noisy, ALL_UNITS, NOW_MS)).toEqual(
      parseSnapshot(snapshotOutput(readFixture('show-13-units.out')), ALL_UNITS, NOW_MS),
    );
  });

  it('keeps the configured name of a unit that is an alias on the node', () => {
    const parsed = parseSnapshot(
      snapshotOutput(readFixture('show-notify-running.out')),
      ['alias.service'],
      NOW_MS,
    );
    expect(parsed.ok && parsed.snapshot.units).toMatchObject([
      { unit: 'alias.service', id: expect.stringMatching(/^(?!alias)/u) as unknown, mainPid: 29 },
    ]);
  });

  it('discards the uptime of a node if systemd reports unit timestamps that are later than that uptime', () => {
    const parsed = parseSnapshot(
      snapshotOutput(readFixture('show-notify-running.out'), '12.00 3.00'),
      ['chainfire.service'],
      NOW_MS,
    );
    expect(parsed.ok && parsed.snapshot.monotonicMs).toBeUndefined();
  });

  it.each([
    ['', 'the node did not run the command'],
    ['This account is not available.\n', 'the node did not run the command'],
    ['plasmatop:begin\n1.00 1.00\n', 'the answer was cut short'],
    [snapshotOutput(readFixture('show-13-units.out')).slice(0, -20), 'the answer was cut short'],
    ['plasmatop:begin\nplasmatop:manager\nplasmatop:units\nplasmatop:end\n', 'the answer was cut short'],
    [
      'plasmatop:begin\nplasmatop:manager\nplasmatop:units\nplasmatop:jobs\nplasmatop:end\n',
      'systemctl did not answer',
    ],
  ])('parseSnapshot rejects missing or incomplete output with an explanation: %j', (stdout, detail) => {
    expect(parseSnapshot(stdout, ['chainfire.service'], NOW_MS)).toEqual({ ok: false, detail });
  });
});

describe('takeSnapshot over real ssh', () => {
  const cleanups: (() => unknown)[] = [];
  let nodeDirectory = '';
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });

  /** A node whose systemctl and ls are scripts; its shell, cat and /proc are this machine's. */
  const nodeWith = async (systemctl: string, ls = 'exit 2') => {
    const directory = mkdtempSync(join(tmpdir(), 'pt-node-'));
    nodeDirectory = directory;
    cleanups.push(() => rmSync(directory, { recursive: true, force: true }));
    for (const [name, script] of Object.entries({ systemctl, ls })) {
      writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`);
      chmodSync(join(directory, name), 0o755);
    }
    const exec: Exec = (command, channel) => {
      const env = { PATH: `${directory}:/usr/bin:/bin` };
      const child = spawn('/bin/sh', ['-c', command], { env, stdio: ['ignore', 'pipe', 'pipe'] });
      child.stdout.pipe(channel, { end: false });
      child.stderr.pipe(channel.stderr, { end: false });
      child.on('close', (code) => {
        channel.exit(code ?? 0);
        channel.end();
      });
    };
    const server = await startSshServer({ exec });
    cleanups.push(() => server.close());
    const connections = createSshPool({
      nodes: [{ name: 'node01', target: 'node01' }],
      ssh: { configFile: server.configFile, options: [], connectTimeoutMs: 3000, maxChannels: 4 },
      runtimeDir: directory,
      clock: systemClock,
      onState: () => {},
    });
    cleanups.push(() => connections.close());
    const connection = connections.connection('node01');
    if (connection === undefined) throw new Error('no connection');
    return connection;
  };

  it('takeSnapshot returns the units and the boot id of the node', async () => {
    const connection = await nodeWith(
      `case "$*" in *Version*) cat ${fixturePath('show-manager.out')};; *) cat ${fixturePath('show-13-units.out')};; esac`,
    );
    const before = Date.now();
    const result = await takeSnapshot(connection, ALL_UNITS, { clock: systemClock, timeoutMs: 10_000 });
    expect(result).toMatchObject({
      ok: true,
      snapshot: { systemState: 'running', bootId: expect.any(String) },
    });
    expect(result.ok && result.snapshot.units).toHaveLength(13);
    expect(result.ok && result.snapshot.atMs).toBeGreaterThanOrEqual(before);
  });

  /** A fake systemctl that fails for `culprit`, as systemd 252 does if a command line is not valid UTF-8. */
  const systemctlFailingFor = (culprit: string): string => `
case "$*" in *Version*) cat ${fixturePath('show-manager.out')}; exit;; *list-jobs*) echo 'No jobs running.'; exit;; esac
while [ "$1" != -- ]; do shift; done; shift
for unit; do
  if [ "$unit" = ${culprit} ]; then echo 'Failed to get properties: Invalid argument' >&2; exit 1; fi
  [ -z "$more" ] || echo
  more=1
  printf 'Id=%s\\nLoadState=loaded\\nActiveState=active\\nSubState=running\\n' "$unit"
done`;

  it('takeSnapshot dates a snapshot at the end of a slow ssh login, not at the time of the request', async () => {
    const connection = await nodeWith(systemctlFailingFor('none'));
    let waitedMs = 0;
    const clock = { ...systemClock, monotonic: () => systemClock.monotonic() + waitedMs };
    const before = Date.now();
    const pendingSnapshot = takeSnapshot(connection, ['iam.service'], { clock, timeoutMs: 10_000 });
    waitedMs = 20_000;
    const result = await pendingSnapshot;
    expect(result.ok && result.snapshot.atMs).toBeGreaterThanOrEqual(before + waitedMs);
    expect(result.ok && result.snapshot.atMs).toBeLessThanOrEqual(Date.now() + waitedMs);
  });

  it.each(['iam.service', 'chainfire.service', 'cluster-health-check.service'])(
    'a unit that systemctl cannot show is marked as unreadable, and the other units stay in the snapshot: %s',
    async (culprit) => {
      const connection = await nodeWith(systemctlFailingFor(culprit));
      const result = await takeSnapshot(connection, ALL_UNITS, { clock: systemClock, timeoutMs: 10_000 });
      const loads = new Map(result.ok ? result.snapshot.units.map(({ unit, load }) => [unit, load]) : []);
      expect(loads).toEqual(
        new Map(ALL_UNITS.map((unit) => [unit, unit === culprit ? 'unreadable' : 'loaded'])),
      );
      const relations = await collectorOn(relationsCollector, connection)({ units: ALL_UNITS });
      expect(relations?.map(({ unit }) => unit)).toEqual(ALL_UNITS.filter((unit) => unit !== culprit));
    },
  );

  /** A fake systemctl with a nightly backup service and its timer. */
  const systemctlWithTimer = `
case "$*" in
  *Version*) cat ${fixturePath('show-manager.out')} ;;
  *list-jobs*) echo 'No jobs running.' ;;
  *NextElapse*) printf '%s\n' 'NextElapseUSecRealtime=Fri 2026-12-25 02:00:00 UTC' \
    NextElapseUSecMonotonic=0 'LastTriggerUSecMonotonic=1h 2min 3.5s' Id=backup.timer ActiveState=active ;;
  *) printf '%s\n' Type=oneshot Result=success Id=backup.service TriggeredBy=backup.timer LoadState=loaded \
    ActiveState=inactive SubState=dead ;;
esac`;

  it('takeSnapshot includes backup.timer in the state of backup.service, whether or not the caller names the timer', async () => {
    const connection = await nodeWith(systemctlWithTimer);
    const snapshotUnits = (triggers?: readonly string[]) =>
      takeSnapshot(connection, ['backup.service'], { clock: systemClock, timeoutMs: 10_000, triggers });
    const timer = {
      ...{ unit: 'backup.timer', active: 'active', lastMs: 3_723_500 },
      nextDate: 'Fri 2026-12-25 02:00:00 UTC',
    };
    const units = [{ unit: 'backup.service', active: 'inactive', triggers: [timer] }];
    expect(await snapshotUnits()).toMatchObject({ ok: true, snapshot: { units } });
    expect(await snapshotUnits(['backup.timer'])).toMatchObject({ ok: true, snapshot: { units } });
  });

  /**
   * A fake systemctl that reads each unit's state from a file in `systemctl.d`. A unit without a file is stopped and
   * unloaded.
   */
  const systemctlWithWorkers = `
case "$*" in *Version*) cat ${fixturePath('show-manager.out')}; exit;; *list-jobs*) echo 'No jobs running.'; exit;; esac
cd "$0.d"
if [ "$1" = list-units ]; then
  for unit in worker@*.service; do [ ! -e "$unit" ] || echo "$unit loaded active running One of the workers"; done
  echo 'worker@gone.service not-found inactive dead worker@gone.service'
  echo 'worker@$(id).service loaded active running'
  exit
fi
while [ "$1" != -- ]; do shift; done; shift
for unit; do
  printf 'Id=%s\nLoadState=loaded\n' "$unit"
  if [ -e "$unit" ]; then cat "$unit"; else printf 'ActiveState=inactive\nSubState=dead\nResult=success\nUnitFileState=disabled\n'; fi
  echo
done`;

  it('takeSnapshot finds the instances of a template, and marks those that systemd has unloaded', async () => {
    const connection = await nodeWith(systemctlWithWorkers);
    const workers = join(nodeDirectory, 'systemctl.d');
    mkdirSync(workers);
    const startWorker = (id: string, unitFile: string): void =>
      writeFileSync(
        join(workers, `worker@${id}.service`),
        `ActiveState=active\nSubState=running\nUnitFileState=${unitFile}\n`,
      );
    let instances: readonly string[] = [];
    const snapshotUnits = async (): Promise<readonly string[]> => {
      const names = ['db.service', 'worker@*.service'];
      const result = await takeSnapshot(connection, names, {
        clock: systemClock,
        timeoutMs: 10_000,
        instances,
      });
      if (!result.ok) throw new Error(result.failure.detail);
      instances = instancesIn(result.snapshot.units, names);
      return result.snapshot.units.map(({ unit, load, active }) => `${unit} ${load} ${active}`);
    };
    startWorker('1', 'disabled');
    startWorker('2', 'enabled');
    const db = 'db.service loaded inactive';
    expect(await snapshotUnits()).toEqual([
      db,
      'worker@1.service loaded active',
      'worker@2.service loaded active',
    ]);
    startWorker('3', 'enabled');
    rmSync(join(workers, 'worker@1.service'));
    const after = [
      ...[db, 'worker@1.service unloaded inactive'],
      ...['worker@2.service loaded active', 'worker@3.service loaded active'],
    ];
    expect(await snapshotUnits()).toEqual(after);
    expect(await snapshotUnits()).toEqual(after);
    startWorker('1', 'disabled');
    expect((await snapshotUnits())[1]).toBe('worker@1.service loaded active');
  });

  it('a stopped but enabled template instance is not marked as unloaded', () => {
    const stopped = { load: 'loaded', active: 'inactive', sub: 'dead', result: 'success' };
    const units: readonly UnitFacts[] = [
      { unit: 'worker@1.service', unitFile: 'enabled', ...stopped },
      { unit: 'worker@2.service', unitFile: 'static', ...stopped },
    ];
    const marked = withUnloaded(units, ['worker@*.service'], []);
    expect(marked.map(({ load }) => load)).toEqual(['loaded', 'unloaded']);
  });

  it('when all instances of a template are stopped, the snapshot marks the template or the requested instance as unloaded', async () => {
    const connection = await nodeWith(systemctlWithWorkers);
    mkdirSync(join(nodeDirectory, 'systemctl.d'));
    const snapshotUnits = async (...instances: readonly string[]) => {
      const options = { clock: systemClock, timeoutMs: 10_000, instances };
      const result = await takeSnapshot(connection, ['worker@*.service'], options);
      return result.ok && result.snapshot.units;
    };
    const facts = { load: 'unloaded', active: 'inactive', sub: 'dead', unitFile: 'disabled' };
    expect(await snapshotUnits()).toMatchObject([{ unit: 'worker@*.service', ...facts }]);
    expect(await snapshotUnits('worker@1.service')).toMatchObject([{ unit: 'worker@1.service', ...facts }]);
  });

  it('takeSnapshot queries all new template instances with one systemctl call', async () => {
    const connection = await nodeWith(`echo "$1" >>"$0.log"\n${systemctlWithWorkers}`);
    const workers = join(nodeDirectory, 'systemctl.d');
    mkdirSync(workers);
    const names = Array.from({ length: 60 }, (_, index) => `worker@${index}.service`);
    for (const name of names) writeFileSync(join(workers, name), 'ActiveState=active\nSubState=running\n');
    const result = await takeSnapshot(connection, ['worker@*.service'], {
      clock: systemClock,
      timeoutMs: 10_000,
    });
    expect(result.ok && result.snapshot.units.map(({ unit }) => unit)).toEqual(names);
    expect(readFileSync(join(nodeDirectory, 'systemctl.log'), 'utf8')).toBe(
      'show\nlist-units\nlist-jobs\nshow\n',
    );
  });

  it('at most 200 instances of a template are tracked, and running instances come first', () => {
    const instance = (id: number, active: string): UnitFacts => ({
      ...{ unit: `job@${id}.service`, load: 'loaded', active, sub: '', result: 'success' },
    });
    const units = Array.from({ length: 300 }, (_, id) => instance(id, id < 299 ? 'inactive' : 'active'));
    const trackedInstances = instancesIn(units, ['job@*.service']);
    expect(trackedInstances).toHaveLength(200);
    expect(trackedInstances[0]).toBe('job@299.service');
  });

  it('takeSnapshot keeps the system units when the user instance of systemd hangs', async () => {
    const connection = await nodeWith(`case $1 in --user) exec sleep 8;; esac\n${systemctlWithWorkers}`);
    mkdirSync(join(nodeDirectory, 'systemctl.d'));
    const units = ['db.service', 'user/sync.service'];
    const result = await takeSnapshot(connection, units, { clock: systemClock, timeoutMs: 5000 });
    expect(result).toMatchObject({
      ok: true,
      snapshot: { units: [{ unit: 'db.service', load: 'loaded' }, { load: 'unreadable' }] },
    });
  });

  it('takeSnapshot reports a template without instances as a unit that does not exist', async () => {
    const connection = await nodeWith(
      `case "$*" in *Version*) cat ${fixturePath('show-manager.out')};; *list-jobs*) echo 'No jobs running.';; esac`,
    );
    const result = await takeSnapshot(connection, ['worker@*.service'], {
      clock: systemClock,
      timeoutMs: 10_000,
    });
    expect(result).toMatchObject({ snapshot: { units: [{ unit: 'worker@*.service', load: 'not-found' }] } });
  });

  it('takeSnapshot reports the error message of a node without systemd', async () => {
    const connection = await nodeWith(
      'echo "System has not been booted with systemd as init system (PID 1)." >&2; exit 1',
    );
    expect(
      await takeSnapshot(connection, ALL_UNITS, { clock: systemClock, timeoutMs: 10_000 }),
    ).toMatchObject({
      ok: false,
      failure: {
        kind: 'no-systemd',
        detail: 'systemctl did not answer: System has not been booted with systemd as init system (PID 1).',
      },
    });
  });

  it('when systemctl prints nothing, the snapshot fails with "systemctl did not answer"', async () => {
    const connection = await nodeWith('exit 0');
    const result = await takeSnapshot(connection, ALL_UNITS, { clock: systemClock, timeoutMs: 10_000 });
    expect(result).toMatchObject({
      ok: false,
      failure: { kind: 'no-systemd', detail: 'systemctl did not answer' },
    });
  });

  it('when the bus is stopped and rescue.service runs, the snapshot fails with "the node is in rescue mode"', async () => {
    const connection = await nodeWith(
      'echo "Failed to connect to bus: No such file or directory" >&2; exit 1',
      'echo invocation:rescue.service',
    );
    expect(
      await takeSnapshot(connection, ALL_UNITS, { clock: systemClock, timeoutMs: 10_000 }),
    ).toMatchObject({
      failure: { kind: 'no-systemd', detail: 'the node is in rescue mode' },
    });
  });
});
