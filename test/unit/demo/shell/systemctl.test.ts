/** Checks that systemctl and other commands of a simulated node print the same text as the real ones. */
import { describe, expect, test } from 'vitest';
import type { World } from '../../../../src/demo/sim/world.ts';
import { parseSnapshot, snapshotCommand } from '../../../../src/observe/systemd/snapshot.ts';
import { runScriptOn, startScriptOn } from '../shells.ts';
import { simulatedWorld, topology } from '../worlds.ts';

const NODE = 'node02';
const sh = (world: World, script: string) => runScriptOn(world, NODE, script);

/** Makes every start of the unit fail until `reset-failed`. */
const injectStartFailure = (world: World, unit: string, code = 3): void =>
  world.inject({
    ...{ kind: 'exits', node: NODE, unit, code, afterMs: 100, line: 'FATAL', kills: false },
    heals: { by: 'reset-failed' },
  });

describe('systemctl show', () => {
  test("separates units by an empty line, and prints properties in systemd's order", () => {
    const world = simulatedWorld('steady');
    expect(sh(world, 'systemctl show -p SubState,Id,Type -- iam.service multi-user.target').out).toBe(
      'Type=simple\nId=iam.service\nSubState=running\n\nId=multi-user.target\nSubState=active\n',
    );
    expect(sh(world, 'systemctl show --property=ActiveState --value flashdns').out).toBe('active\n');
  });

  test('reports not-found for a unit that does not exist, with exit code 0', () => {
    expect(
      sh(simulatedWorld('steady'), 'systemctl show -p Id,LoadState,ActiveState,TimeoutStartUSec nosuch'),
    ).toEqual({
      out: 'TimeoutStartUSec=1min 30s\nId=nosuch.service\nLoadState=not-found\nActiveState=inactive\n',
      err: '',
      code: 0,
    });
  });

  test('shows a finished oneshot, a stopped daemon and a unit between restarts as a real node does', () => {
    const world = simulatedWorld('steady');
    const fields = 'MainPID,Result,NRestarts,ExecMainCode,ExecMainStatus,ActiveState,SubState,StatusText';
    expect(sh(world, `systemctl show -p ${fields} chainfire-cluster-join`).out).toBe(
      'MainPID=0\nStatusText=\nResult=success\nNRestarts=0\nExecMainCode=1\nExecMainStatus=0\nActiveState=active\nSubState=exited\n',
    );
    sh(world, 'sudo -n systemctl stop flaredb');
    expect(sh(world, `systemctl show -p ${fields} flaredb`).out).toBe(
      'MainPID=0\nStatusText=serving on :2479\nResult=success\nNRestarts=0\nExecMainCode=1\nExecMainStatus=0\nActiveState=inactive\nSubState=dead\n',
    );
    sh(world, 'sudo systemctl kill -s KILL novanet');
    expect(sh(world, `systemctl show -p ${fields} novanet`).out).toBe(
      'MainPID=0\nStatusText=serving on :9091\nResult=signal\nNRestarts=0\nExecMainCode=2\nExecMainStatus=9\nActiveState=activating\nSubState=auto-restart\n',
    );
  });

  test('prints times in microseconds of the clock of /proc/uptime', () => {
    const world = simulatedWorld('steady');
    sh(world, 'systemctl restart fiberlb');
    const { out } = sh(
      world,
      'cat /proc/uptime; systemctl show -p ActiveEnterTimestampMonotonic --value fiberlb',
    );
    const [uptime = '', activeEnterUs = ''] = out.split('\n');
    const ageMs = Number(uptime.split(' ')[0]) * 1000 - Number(activeEnterUs) / 1000;
    expect(ageMs).toBeGreaterThanOrEqual(-10);
    expect(ageMs).toBeLessThan(1000);
    expect(sh(world, 'systemctl show -p ActiveEnterTimestamp --value fiberlb').out).toMatch(
      /^Mon 2026-11-23 10:00:0\d UTC\n$/u,
    );
  });

  test('the snapshot command on a booting node prints output from which parseSnapshot reads the boot id, unit states and queued jobs', () => {
    const world = simulatedWorld('first-boot');
    world.advance(8000);
    const units = [...topology.services, ...topology.firstBoot.steps].map((each) => each.unit);
    const parsed = parseSnapshot(sh(world, snapshotCommand(units)).out, units, 0);
    if (!parsed.ok) throw new Error(parsed.detail);
    expect(parsed.snapshot).toMatchObject({
      systemState: 'starting',
      bootId: world.node(NODE)?.manager?.bootId,
    });
    expect(parsed.snapshot.monotonicMs).toBeGreaterThan(6000);
    const [chainfire, flaredb] = parsed.snapshot.units;
    expect(parsed.snapshot.units.map((fact) => fact.unit)).toEqual(units);
    expect(chainfire).toMatchObject({
      active: 'activating',
      sub: 'start',
      type: 'notify',
      statusText: 'warming up',
    });
    expect(flaredb).toMatchObject({ active: 'inactive', sub: 'dead', load: 'loaded' });
    expect(flaredb?.job).toBeGreaterThan(0);
  });
});

describe('systemctl start, stop, restart', () => {
  test('systemctl restart blocks until the job of the named unit ends', () => {
    const world = simulatedWorld('steady');
    const running = startScriptOn(world, NODE, 'sudo -n systemctl restart -- chainfire.service');
    expect(running.poll()).toEqual({ out: '', err: '' });
    world.advance(5000);
    expect(running.poll()).toEqual({ out: '', err: '' });
    world.advance(12_000);
    expect(running.poll()).toEqual({ out: '', err: '', code: 0 });
    expect(sh(world, 'systemctl is-active chainfire flaredb').out).toBe('active\nactivating\n');
  });

  test('systemctl restart --no-block returns at once, while the job is running', () => {
    const world = simulatedWorld('steady');
    expect(startScriptOn(world, NODE, 'systemctl restart --no-block fiberlb').poll()).toEqual({
      out: '',
      err: '',
      code: 0,
    });
    expect(sh(world, 'systemctl list-jobs').out).toMatch(
      /^JOB UNIT {12}TYPE {4}STATE\n\d+ +fiberlb\.service restart running\n\n1 jobs listed\.\n$/u,
    );
  });

  test('systemctl restart exits with 5 for an unknown unit, and systemctl stop continues with the next unit after an unknown unit', () => {
    const world = simulatedWorld('steady');
    expect(sh(world, 'sudo -n systemctl restart nosuch')).toEqual({
      out: '',
      err: 'Failed to restart nosuch.service: Unit nosuch.service not found.\n',
      code: 5,
    });
    expect(sh(world, 'systemctl stop nosuch fiberlb').err).toBe(
      'Failed to stop nosuch.service: Unit nosuch.service not loaded.\n',
    );
    expect(sh(world, 'systemctl is-active fiberlb')).toMatchObject({ out: 'inactive\n', code: 3 });
  });

  test("systemctl start and restart exit with 1 and print systemd's message if the job fails", () => {
    const world = simulatedWorld('steady');
    injectStartFailure(world, 'chainfire.service');
    expect(sh(world, 'sudo -n systemctl restart chainfire')).toEqual({
      out: '',
      err: 'Job for chainfire.service failed because the control process exited with error code.\nSee "systemctl status chainfire.service" and "journalctl -xeu chainfire.service" for details.\n',
      code: 1,
    });
    sh(world, 'systemctl stop chainfire');
    expect(sh(world, 'systemctl start flaredb')).toEqual({
      out: '',
      err: "A dependency job for flaredb.service failed. See 'journalctl -xe' for details.\n",
      code: 1,
    });
  });

  test('a waiting systemctl start reports its job as cancelled when the unit is stopped', () => {
    const world = simulatedWorld('first-boot');
    world.advance(8000);
    const start = startScriptOn(world, NODE, 'systemctl start novanet');
    start.poll();
    sh(world, 'systemctl stop novanet');
    expect(start.poll()).toEqual({ out: '', err: 'Job for novanet.service canceled.\n', code: 1 });
  });

  test('systemctl restart succeeds for a failed unit after systemctl reset-failed', () => {
    const world = simulatedWorld('steady');
    injectStartFailure(world, 'chainfire.service');
    sh(world, 'systemctl restart chainfire');
    world.advance(80_000);
    expect(sh(world, 'systemctl is-active chainfire')).toMatchObject({ out: 'failed\n', code: 3 });
    expect(sh(world, 'systemctl show -P SystemState').out).toBe('degraded\n');
    expect(
      sh(world, 'sudo -n systemctl reset-failed chainfire && sudo -n systemctl restart chainfire').code,
    ).toBe(0);
    expect(sh(world, 'systemctl show -P SystemState').out).toBe('running\n');
    expect(sh(world, 'systemctl reset-failed nosuch').code).toBe(1);
  });
});

describe('the simulated shell', () => {
  test('systemctl status exits with 0 (active), 3 (not active) or 4 (no such unit)', () => {
    const world = simulatedWorld('steady');
    const active = sh(world, 'systemctl status chainfire');
    expect(active.code).toBe(0);
    expect(active.out).toMatch(
      /^● chainfire\.service - Chainfire: .*\n {5}Loaded: loaded \(.*\n {5}Active: active \(running\) since Fri 2026-11-20 06:00:\d\d UTC; 3 d ago\n {3}Main PID: \d+ \(chainfire\)\n {5}Status: "serving on :2379"\n$/u,
    );
    sh(world, 'systemctl stop chainfire');
    expect(sh(world, 'systemctl status chainfire').code).toBe(3);
    expect(sh(world, 'systemctl status nosuch')).toEqual({
      out: '',
      err: 'Unit nosuch.service could not be found.\n',
      code: 4,
    });
  });

  test('the simulated systemctl supports reload, disable, freeze and cat', () => {
    const world = simulatedWorld('steady');
    const systemctl = (line: string) => runScriptOn(world, 'node02', `sudo -n systemctl ${line}`);
    expect([systemctl('reload fiberlb').code, systemctl('reload iam').code]).toEqual([0, 3]);
    systemctl('disable iam');
    systemctl('freeze iam');
    expect(systemctl('show -P FreezerState,UnitFileState iam').out).toBe('frozen\ndisabled\n');
    expect(systemctl('cat iam').out).toContain('# /etc/systemd/system/iam.service\n[Unit]');
  });

  test('a changed unit file has no effect until systemctl daemon-reload is run', () => {
    const world = simulatedWorld('steady');
    const showReloadState = (): string =>
      runScriptOn(world, 'node02', 'systemctl show -p NeedDaemonReload,Requires flaredb').out;
    expect(showReloadState()).toContain('NeedDaemonReload=no');
    world.inject({ kind: 'unit-file', node: 'node02', unit: 'flaredb.service', edit: { requires: [] } });
    expect(showReloadState()).toMatch(/^Requires=chainfire\.service .*\nNeedDaemonReload=yes\n$/u);
    expect(runScriptOn(world, 'node02', 'sudo -n systemctl daemon-reload')).toEqual({
      out: '',
      err: '',
      code: 0,
    });
    expect(showReloadState()).toMatch(/^Requires=sysinit\.target .*\nNeedDaemonReload=no\n$/u);
  });

  test('systemctl list-jobs reports no jobs on an idle node, and systemctl --failed lists a failed unit', () => {
    const world = simulatedWorld('steady');
    expect(sh(world, 'systemctl list-jobs').out).toBe('No jobs running.\n');
    injectStartFailure(world, 'chainfire.service');
    sh(world, 'systemctl restart chainfire');
    world.advance(80_000);
    expect(sh(world, 'systemctl --failed --no-legend').out).toMatch(
      /^● chainfire\.service loaded failed failed /u,
    );
  });

  test.each([
    ['systemctl frobnicate', 1, 'Unknown command verb frobnicate.\n'],
    ['systemctl restart', 1, 'Too few arguments.\n'],
    ['systemctl restart --frob x', 1, "systemctl: unrecognized option '--frob'\n"],
    ['nosuch -x', 127, 'sh: 1: nosuch: not found\n'],
    ['cat /etc/shadow', 1, 'cat: /etc/shadow: No such file or directory\n'],
  ])(
    'an invalid command gives the same error message and exit code as on a real node: %s',
    (script, code, err) => {
      expect(sh(simulatedWorld('steady'), script)).toMatchObject({ code, err });
    },
  );

  test('after a failed command, the shell skips the command following && and runs the command following ;', () => {
    const world = simulatedWorld('steady');
    expect(sh(world, 'false && echo a; hostname; echo \'b  c\' "d"; exit 7; echo never')).toEqual({
      out: 'node02\nb  c d\n',
      err: '',
      code: 7,
    });
  });

  test('a running script prints nothing more after its node has lost power', () => {
    const world = simulatedWorld('steady');
    const running = startScriptOn(world, NODE, 'systemctl restart chainfire; hostname');
    running.poll();
    world.inject({ kind: 'vanish', node: NODE });
    world.advance(60_000);
    expect(running.poll()).toEqual({ out: '', err: '' });
    expect(startScriptOn(world, NODE, 'true').poll()).toEqual({ out: '', err: '' });
  });
});

describe('several units in one command', () => {
  const services = topology.services.map(({ unit }) => unit);
  const allUnits = services.join(' ');
  const states = (world: World) =>
    new Set(services.map((unit) => sh(world, `systemctl is-active ${unit}`).out.trim()));
  const silentSuccess = { out: '', err: '', code: 0 };
  const invocations = (world: World) =>
    services.map((unit) => sh(world, `systemctl show -P InvocationID ${unit}`).out);

  test('stopping all services in one command stops a dependent boot step, which stays inactive when the services are started again', () => {
    const world = simulatedWorld('steady');
    expect(sh(world, `sudo -n systemctl stop -- ${allUnits}`)).toEqual(silentSuccess);
    expect(states(world)).toEqual(new Set(['inactive']));
    expect(sh(world, 'systemctl is-active iam-initial-setup').out).toBe('inactive\n');
    expect(sh(world, `sudo -n systemctl start -- ${allUnits}`)).toEqual(silentSuccess);
    expect(states(world)).toEqual(new Set(['active']));
    expect(sh(world, 'systemctl is-active iam-initial-setup').out).toBe('inactive\n');
  });

  test('systemctl restart with several units restarts every unit, in either order of the arguments', () => {
    for (const names of [services, services.toReversed()]) {
      const world = simulatedWorld('steady');
      const before = invocations(world);
      expect(sh(world, `sudo -n systemctl restart -- ${names.join(' ')}`)).toEqual(silentSuccess);
      world.advance(world.nowMs + 60_000);
      expect(states(world)).toEqual(new Set(['active']));
      expect(invocations(world).filter((run) => before.includes(run))).toEqual([]);
      expect(sh(world, 'systemctl is-active iam-initial-setup').out).toBe('active\n');
    }
  });

  test('systemctl start iam starts the units that iam requires, directly or indirectly', () => {
    const world = simulatedWorld('steady');
    sh(world, 'systemctl stop chainfire iam');
    expect(sh(world, 'systemctl start iam')).toEqual(silentSuccess);
    expect(sh(world, 'systemctl is-active chainfire flaredb iam').out).toBe('active\nactive\nactive\n');
  });
});

test("the simulated systemctl refuses a non-root user with systemd's error message if polkit denies the action", () => {
  const world = simulatedWorld('no-sudo');
  const errorAndExitCode = (node: string, script: string, user?: string) => {
    const { err, code } = runScriptOn(world, node, script, user);
    return [err, code];
  };
  expect(errorAndExitCode('node02', 'systemctl restart fiberlb')).toEqual([
    'Failed to restart fiberlb.service: Access denied\n',
    4,
  ]);
  expect(errorAndExitCode('node03', 'systemctl stop fiberlb iam')).toEqual([
    'Failed to stop fiberlb.service: Interactive authentication required.\n' +
      'Failed to stop iam.service: Interactive authentication required.\n',
    1,
  ]);
  expect(errorAndExitCode('node02', 'systemctl reset-failed fiberlb')).toEqual([
    'Failed to reset failed state of unit fiberlb.service: Access denied\n',
    1,
  ]);
  for (const [node, user] of [
    ['node01', 'ops'],
    ['node02', 'root'],
    ['node03', 'root'],
  ] as const) {
    expect(errorAndExitCode(node, 'systemctl restart fiberlb', user)).toEqual(['', 0]);
  }
  expect(errorAndExitCode('node03', 'sudo -n systemctl restart fiberlb')).toEqual(['', 0]);
});
