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

const fixture = (name: string): string =>
  fileURLToPath(new URL(`../../../fixtures/systemd/${name}`, import.meta.url));
const said = (name: string): string => readFileSync(fixture(name), 'utf8');

const thirteen = [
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

const answerOf = (show: string, uptime = '833.15 1339.79'): string =>
  [
    'plasmatop:begin',
    uptime,
    'cba672ed-d1dd-437d-aee2-ce5365f84bdf',
    'plasmatop:manager',
    said('show-manager.out').trimEnd(),
    'plasmatop:units',
    `${show.trimEnd()}`,
    'plasmatop:jobs',
    'No jobs running.',
    'plasmatop:end',
    '',
  ].join('\n');

describe('snapshotCommand', () => {
  it('asks for everything in one line', () => {
    expect(snapshotCommand(['a.service', 'b\\x2dc.service'])).toBe(
      [
        'echo plasmatop:begin',
        'cat /proc/uptime',
        'cat /proc/sys/kernel/random/boot_id',
        'echo plasmatop:manager',
        'systemctl show -p Version,SystemState,SoftRebootsCount',
        'echo plasmatop:units',
        `${showCommand(UNIT_PROPERTIES, []).join(' ')} a.service 'b\\x2dc.service'`,
        'echo plasmatop:jobs',
        'systemctl list-jobs --full --no-pager',
        'echo plasmatop:end',
      ].join('; '),
    );
  });

  it('does not ask about the manager twice when there are no units', () => {
    expect(snapshotCommand([]).match(/systemctl show/gu)).toHaveLength(1);
  });
});

describe('parseSnapshot', () => {
  it('reads clock, boot, manager and units', () => {
    const parsed = parseSnapshot(answerOf(said('show-13-units.out')), thirteen, 7);
    expect(parsed).toMatchObject({
      ok: true,
      snapshot: {
        atMs: 7,
        bootId: 'cba672ed-d1dd-437d-aee2-ce5365f84bdf',
        monotonicMs: 833_150,
        systemdVersion: '252.39-1~deb12u2',
        systemState: 'running',
        jobs: [],
      },
    });
    expect(parsed.ok && parsed.snapshot.units.map((unit) => unit.unit)).toEqual(thirteen);
  });

  it('ignores login noise and CRLF', () => {
    const noisy = `Welcome\nA=b\n\n${answerOf(said('show-13-units.out'))}`.replaceAll('\n', '\r\n');
    expect(parseSnapshot(noisy, thirteen, 7)).toEqual(
      parseSnapshot(answerOf(said('show-13-units.out')), thirteen, 7),
    );
  });

  it('uses the name of the topology for a unit that the node knows by another name', () => {
    const parsed = parseSnapshot(answerOf(said('show-notify-running.out')), ['alias.service'], 7);
    expect(parsed.ok && parsed.snapshot.units).toMatchObject([
      { unit: 'alias.service', id: expect.stringMatching(/^(?!alias)/u) as unknown, mainPid: 29 },
    ]);
  });

  it('ignores an uptime that is behind the times of systemd', () => {
    const parsed = parseSnapshot(
      answerOf(said('show-notify-running.out'), '12.00 3.00'),
      ['chainfire.service'],
      7,
    );
    expect(parsed.ok && parsed.snapshot.monotonicMs).toBeUndefined();
  });

  it.each([
    ['', 'the node did not run the command'],
    ['This account is not available.\n', 'the node did not run the command'],
    ['plasmatop:begin\n1.00 1.00\n', 'the answer was cut short'],
    [answerOf(said('show-13-units.out')).slice(0, -20), 'the answer was cut short'],
    ['plasmatop:begin\nplasmatop:manager\nplasmatop:units\nplasmatop:end\n', 'the answer was cut short'],
    [
      'plasmatop:begin\nplasmatop:manager\nplasmatop:units\nplasmatop:jobs\nplasmatop:end\n',
      'systemctl did not answer',
    ],
  ])('refuses %j', (stdout, detail) => {
    expect(parseSnapshot(stdout, ['chainfire.service'], 7)).toEqual({ ok: false, detail });
  });
});

describe('lookAtNode over a real ssh', () => {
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
    if (connection === undefined) throw new Error('no link');
    return connection;
  };

  it('returns the units and the boot id of the node', async () => {
    const connection = await nodeWith(
      `case "$*" in *Version*) cat ${fixture('show-manager.out')};; *) cat ${fixture('show-13-units.out')};; esac`,
    );
    const before = Date.now();
    const seen = await takeSnapshot(connection, thirteen, { clock: systemClock, timeoutMs: 10_000 });
    expect(seen).toMatchObject({
      ok: true,
      snapshot: { systemState: 'running', bootId: expect.any(String) },
    });
    expect(seen.ok && seen.snapshot.units).toHaveLength(13);
    expect(seen.ok && seen.snapshot.atMs).toBeGreaterThanOrEqual(before);
  });

  /** As systemd 252 answers when the command line of this unit has a byte that is not UTF-8. */
  const withoutUtf8 = (culprit: string): string => `
case "$*" in *Version*) cat ${fixture('show-manager.out')}; exit;; *list-jobs*) echo 'No jobs running.'; exit;; esac
while [ "$1" != -- ]; do shift; done; shift
for unit; do
  if [ "$unit" = ${culprit} ]; then echo 'Failed to get properties: Invalid argument' >&2; exit 1; fi
  [ -z "$more" ] || echo
  more=1
  printf 'Id=%s\\nLoadState=loaded\\nActiveState=active\\nSubState=running\\n' "$unit"
done`;

  it('dates the snapshot after the wait for the login, when the node reads its clock', async () => {
    const connection = await nodeWith(withoutUtf8('none'));
    let waitedMs = 0;
    const clock = { ...systemClock, monotonic: () => systemClock.monotonic() + waitedMs };
    const before = Date.now();
    const taking = takeSnapshot(connection, ['iam.service'], { clock, timeoutMs: 10_000 });
    waitedMs = 20_000;
    const seen = await taking;
    expect(seen.ok && seen.snapshot.atMs).toBeGreaterThanOrEqual(before + waitedMs);
    expect(seen.ok && seen.snapshot.atMs).toBeLessThanOrEqual(Date.now() + waitedMs);
  });

  it.each(['iam.service', 'chainfire.service', 'cluster-health-check.service'])(
    'names %s, which systemctl cannot show, and loses no other unit',
    async (culprit) => {
      const connection = await nodeWith(withoutUtf8(culprit));
      const seen = await takeSnapshot(connection, thirteen, { clock: systemClock, timeoutMs: 10_000 });
      const loads = new Map(seen.ok ? seen.snapshot.units.map(({ unit, load }) => [unit, load]) : []);
      expect(loads).toEqual(
        new Map(thirteen.map((unit) => [unit, unit === culprit ? 'unreadable' : 'loaded'])),
      );
      const relations = await collectorOn(relationsCollector, connection)({ units: thirteen });
      expect(relations?.map(({ unit }) => unit)).toEqual(thirteen.filter((unit) => unit !== culprit));
    },
  );

  /** As systemd 252 answers for a job that a timer starts each night, and for its timer. */
  const nightly = `
case "$*" in
  *Version*) cat ${fixture('show-manager.out')} ;;
  *list-jobs*) echo 'No jobs running.' ;;
  *NextElapse*) printf '%s\n' 'NextElapseUSecRealtime=Fri 2026-12-25 02:00:00 UTC' \
    NextElapseUSecMonotonic=0 'LastTriggerUSecMonotonic=1h 2min 3.5s' Id=backup.timer ActiveState=active ;;
  *) printf '%s\n' Type=oneshot Result=success Id=backup.service TriggeredBy=backup.timer LoadState=loaded \
    ActiveState=inactive SubState=dead ;;
esac`;

  it('tells the timer of a job, with one command once the timer is known', async () => {
    const connection = await nodeWith(nightly);
    const look = (triggers?: readonly string[]) =>
      takeSnapshot(connection, ['backup.service'], { clock: systemClock, timeoutMs: 10_000, triggers });
    const timer = {
      ...{ unit: 'backup.timer', active: 'active', lastMs: 3_723_500 },
      nextDate: 'Fri 2026-12-25 02:00:00 UTC',
    };
    const units = [{ unit: 'backup.service', active: 'inactive', triggers: [timer] }];
    expect(await look()).toMatchObject({ ok: true, snapshot: { units } });
    expect(await look(['backup.timer'])).toMatchObject({ ok: true, snapshot: { units } });
  });

  /**
   * Answers for the units in the files of `$0.d`, each with its state; without a file, a unit is stopped and forgotten,
   * as systemd does with an instance that is not enabled.
   */
  const withWorkers = `
case "$*" in *Version*) cat ${fixture('show-manager.out')}; exit;; *list-jobs*) echo 'No jobs running.'; exit;; esac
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

  it('finds the instances of a template, and marks those that systemd has unloaded', async () => {
    const connection = await nodeWith(withWorkers);
    const workers = join(nodeDirectory, 'systemctl.d');
    mkdirSync(workers);
    const run = (id: string, unitFile: string): void =>
      writeFileSync(
        join(workers, `worker@${id}.service`),
        `ActiveState=active\nSubState=running\nUnitFileState=${unitFile}\n`,
      );
    let instances: readonly string[] = [];
    const look = async (): Promise<readonly string[]> => {
      const names = ['db.service', 'worker@*.service'];
      const seen = await takeSnapshot(connection, names, {
        clock: systemClock,
        timeoutMs: 10_000,
        instances,
      });
      if (!seen.ok) throw new Error(seen.failure.detail);
      instances = instancesIn(seen.snapshot.units, names);
      return seen.snapshot.units.map(({ unit, load, active }) => `${unit} ${load} ${active}`);
    };
    run('1', 'disabled');
    run('2', 'enabled');
    const db = 'db.service loaded inactive';
    expect(await look()).toEqual([db, 'worker@1.service loaded active', 'worker@2.service loaded active']);
    run('3', 'enabled');
    rmSync(join(workers, 'worker@1.service'));
    const after = [
      ...[db, 'worker@1.service unloaded inactive'],
      ...['worker@2.service loaded active', 'worker@3.service loaded active'],
    ];
    expect(await look()).toEqual(after);
    expect(await look()).toEqual(after);
    run('1', 'disabled');
    expect((await look())[1]).toBe('worker@1.service loaded active');
  });

  it('leaves an enabled instance as it is: it should run', () => {
    const stopped = { load: 'loaded', active: 'inactive', sub: 'dead', result: 'success' };
    const units: readonly UnitFacts[] = [
      { unit: 'worker@1.service', unitFile: 'enabled', ...stopped },
      { unit: 'worker@2.service', unitFile: 'static', ...stopped },
    ];
    const marked = withUnloaded(units, ['worker@*.service'], []);
    expect(marked.map(({ load }) => load)).toEqual(['loaded', 'unloaded']);
  });

  it('says the same of a template whose instances are all stopped, whether it has seen them or not', async () => {
    const connection = await nodeWith(withWorkers);
    mkdirSync(join(nodeDirectory, 'systemctl.d'));
    const look = async (...instances: readonly string[]) => {
      const options = { clock: systemClock, timeoutMs: 10_000, instances };
      const seen = await takeSnapshot(connection, ['worker@*.service'], options);
      return seen.ok && seen.snapshot.units;
    };
    const facts = { load: 'unloaded', active: 'inactive', sub: 'dead', unitFile: 'disabled' };
    expect(await look()).toMatchObject([{ unit: 'worker@*.service', ...facts }]);
    expect(await look('worker@1.service')).toMatchObject([{ unit: 'worker@1.service', ...facts }]);
  });

  it('asks for all new instances at once: there may be hundreds', async () => {
    const connection = await nodeWith(`echo "$1" >>"$0.log"\n${withWorkers}`);
    const workers = join(nodeDirectory, 'systemctl.d');
    mkdirSync(workers);
    const names = Array.from({ length: 60 }, (_, index) => `worker@${index}.service`);
    for (const name of names) writeFileSync(join(workers, name), 'ActiveState=active\nSubState=running\n');
    const seen = await takeSnapshot(connection, ['worker@*.service'], {
      clock: systemClock,
      timeoutMs: 10_000,
    });
    expect(seen.ok && seen.snapshot.units.map(({ unit }) => unit)).toEqual(names);
    expect(readFileSync(join(nodeDirectory, 'systemctl.log'), 'utf8')).toBe(
      'show\nlist-units\nlist-jobs\nshow\n',
    );
  });

  it('forgets instances that have ended where each job has a new one', () => {
    const instance = (id: number, active: string): UnitFacts => ({
      ...{ unit: `job@${id}.service`, load: 'loaded', active, sub: '', result: 'success' },
    });
    const units = Array.from({ length: 300 }, (_, id) => instance(id, id < 299 ? 'inactive' : 'active'));
    const kept = instancesIn(units, ['job@*.service']);
    expect(kept).toHaveLength(200);
    expect(kept[0]).toBe('job@299.service');
  });

  it('loses no unit of the node when the systemd of the account hangs', async () => {
    const connection = await nodeWith(`case $1 in --user) exec sleep 8;; esac\n${withWorkers}`);
    mkdirSync(join(nodeDirectory, 'systemctl.d'));
    const units = ['db.service', 'user/sync.service'];
    const seen = await takeSnapshot(connection, units, { clock: systemClock, timeoutMs: 5000 });
    expect(seen).toMatchObject({
      ok: true,
      snapshot: { units: [{ unit: 'db.service', load: 'loaded' }, { load: 'unreadable' }] },
    });
  });

  it('reports a template without instances as a unit that does not exist', async () => {
    const connection = await nodeWith(
      `case "$*" in *Version*) cat ${fixture('show-manager.out')};; *list-jobs*) echo 'No jobs running.';; esac`,
    );
    const seen = await takeSnapshot(connection, ['worker@*.service'], {
      clock: systemClock,
      timeoutMs: 10_000,
    });
    expect(seen).toMatchObject({ snapshot: { units: [{ unit: 'worker@*.service', load: 'not-found' }] } });
  });

  it('reports the error message of a node without systemd', async () => {
    const connection = await nodeWith(
      'echo "System has not been booted with systemd as init system (PID 1)." >&2; exit 1',
    );
    expect(await takeSnapshot(connection, thirteen, { clock: systemClock, timeoutMs: 10_000 })).toMatchObject(
      {
        ok: false,
        failure: {
          kind: 'no-systemd',
          detail: 'systemctl did not answer: System has not been booted with systemd as init system (PID 1).',
        },
      },
    );
  });

  it('reports that systemctl did not answer', async () => {
    const connection = await nodeWith('exit 0');
    const seen = await takeSnapshot(connection, thirteen, { clock: systemClock, timeoutMs: 10_000 });
    expect(seen).toMatchObject({
      ok: false,
      failure: { kind: 'no-systemd', detail: 'systemctl did not answer' },
    });
  });

  it('recognises rescue mode, in which the bus is stopped', async () => {
    const connection = await nodeWith(
      'echo "Failed to connect to bus: No such file or directory" >&2; exit 1',
      'echo invocation:rescue.service',
    );
    expect(await takeSnapshot(connection, thirteen, { clock: systemClock, timeoutMs: 10_000 })).toMatchObject(
      {
        failure: { kind: 'no-systemd', detail: 'the node is in rescue mode' },
      },
    );
  });
});
