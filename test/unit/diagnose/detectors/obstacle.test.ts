/**
 * Tests the detection of obstacles: reasons why a failed unit would fail again if it were restarted, such as a full
 * disk or a port in use. They are read from the unit's log, exit code and restart count, and they change the next
 * steps.
 */

import { describe, expect, test } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { saferActionText } from '../../../../src/diagnose/steps/alternatives.ts';
import { knownFailure, obstacleOf } from '../../../../src/diagnose/steps/obstacles.ts';
import { errorLine } from '../../../../src/logs/deciding-line.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import type { FileSystem } from '../../../../src/model/host.ts';
import type { LogLine, UnitFacts, UnitMemory } from '../../../../src/model/observation.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import {
  downSentence,
  failedWithExit,
  READ_LOG,
  readLogStep,
  restartStep,
} from '../../../helpers/screen-text.ts';
import { instanceDown, mainProblemOf, UNIT_STOPPED } from '../problems.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  refuseConnections,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const FAILED = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 } as const;

const logLine = (text: string, overrides: Partial<LogLine> = {}): LogLine => ({
  unit: 'iam.service',
  atMs: 0,
  priority: 6,
  text,
  from: 'unit',
  invocation: 'b',
  ...overrides,
});

/** The obstacle of a unit. If that is only "it has logged an error", the reason guessed from the log instead. */
const obstacleOrGuess: typeof obstacleOf = (...given) => {
  const obstacle = obstacleOf(...given);
  const known = knownFailure(...given);
  if (obstacle?.why !== 'it has logged an error' || known === undefined || !('maybe' in known))
    return obstacle;
  const [why = '', first = ''] = known.maybe.split(': ');
  return { why, remedy: first };
};

describe('the detected reason why a failed unit cannot start', () => {
  test('a full disk is blamed when a long-running unit logs "no space left" 1 s before exiting, but not 200 s before', () => {
    const times = { inactiveExitMs: 0, activeEnterMs: 0, activeExitMs: 600_000 };
    const end = logLine('Main process exited, code=exited, status=1/FAILURE', {
      from: 'systemd',
      atMs: 600_000,
    });
    const why = (text: string, atMs: number, overrides: Partial<UnitFacts> = {}) =>
      obstacleOrGuess(makeUnit('iam.service', { ...FAILED, ...times, ...overrides }), [
        logLine(text, { atMs }),
        end,
      ])?.why;
    expect(why('no space left on device', 599_000)).toBe('its disk is full');
    expect(why('no space left on device', 400_000)).toBeUndefined();
    expect(why('too many open files', 599_000)).toBeUndefined();
    expect(why('no space left on device', 599_000, { result: 'signal', exitCode: 9 })).toBeUndefined();
  });

  test('a unit that fails right after a restart gets the advice to read its log, unless the log shows a refused connection', () => {
    const restarted = { ...FAILED, activeEnterMs: 0, activeExitMs: 600_000, inactiveExitMs: 600_010 };
    expect(obstacleOrGuess(makeUnit('iam', restarted), [])?.remedy).toBe(READ_LOG);
    expect(obstacleOrGuess(makeUnit('iam', restarted), [logLine('db: connection refused')])).toBeUndefined();
  });

  test.each([
    ['listen tcp :8080: bind: address already in use', 'another process uses its port'],
    ['Error: listen EADDRINUSE: address already in use :::8080', 'another process uses its port'],
    ['write /var/lib/iam/wal: no space left on device', 'its disk is full'],
    ['open /var/lib/iam/lock: Read-only file system', 'a folder that it writes to is read-only'],
    ['accept4: too many open files', 'it has reached its limit of open files'],
    [
      "ENOSPC: System limit for number of file watchers reached, watch '/etc'",
      'it has reached the inotify limit',
    ],
    ['inotify_init1: too many open files', 'it has reached the inotify limit'],
    [
      'nginx: [emerg] bind() to 10.9.9.9:80 failed (99: Cannot assign requested address)',
      'its node lacks the address that it listens on',
    ],
    ["RuntimeError: can't start new thread", 'it has reached its limit of processes'],
    ['sh: 1: fork: retry: Resource temporarily unavailable', 'it has reached its limit of processes'],
    ['fork: Cannot allocate memory', 'it ran out of memory'],
    ['MemoryError', 'it ran out of memory'],
    [
      'nginx: [emerg] bind() to 0.0.0.0:80 failed (13: Permission denied)',
      'it has no permission to bind its port',
    ],
    ['Error: listen EACCES: permission denied 0.0.0.0:80', 'it has no permission to bind its port'],
    ['listen unix /run/iam.sock: bind: permission denied', 'it has no permission for a file that it needs'],
    [
      'tls: failed: x509: certificate has expired or is not yet valid',
      'a certificate that it needs is refused',
    ],
    ['dial tcp: lookup node09: no such host', 'a name that it needs does not resolve there'],
    ['open /etc/iam/key.pem: permission denied', 'it has no permission for a file that it needs'],
    ['open /etc/iam/iam.toml: no such file or directory', 'a file that it needs is missing'],
    [
      '[emerg] 29055#29055: invalid parameter "foo" in /etc/nginx/nginx.conf:2',
      'its configuration has an error',
    ],
    [
      "config : parsing [h.cfg:2] : unknown keyword 'foo' in 'global' section",
      'its configuration has an error',
    ],
    ['dnsmasq: bad option at line 1 of /etc/dnsmasq.conf', 'its configuration has an error'],
    [
      'parsing YAML file /etc/p.yml: yaml: line 1: did not find expected node content',
      'its configuration has an error',
    ],
  ])(
    'a well-known error in the log of a failed unit is mapped to the reason for the failure: "%s"',
    (text, why) => {
      expect(obstacleOrGuess(makeUnit('iam', FAILED), [logLine(text), logLine('exiting')])?.why).toBe(why);
    },
  );

  test('a missing Python module in the log of a failed unit is not mistaken for a DNS failure', () => {
    const missing = logLine("ModuleNotFoundError: No module named 'yaml'");
    expect(obstacleOrGuess(makeUnit('iam', FAILED), [missing, logLine('exiting')])?.why ?? '').not.toContain(
      'resolve',
    );
  });

  test('a missing file is not blamed for a failure if the log says that the program used defaults instead', () => {
    const optional = logLine('open /etc/iam/extra.toml: no such file or directory, using defaults');
    expect(
      obstacleOrGuess(makeUnit('iam', FAILED), [optional, logLine('fatal: invalid token_ttl')]),
    ).toBeUndefined();
  });

  const reasonForLog = (...texts: readonly string[]) =>
    obstacleOrGuess(
      makeUnit('iam', FAILED),
      texts.map((text) => logLine(text)),
    )?.why;

  test.each([
    ['ERROR schema version 12 is not supported by this release'],
    ['panic: invalid memory address or nil pointer dereference'],
    ['FATAL: role "iam" does not exist: unknown user'],
    ['GET /list 400 invalid parameter "page"'],
    ['ERROR: unrecognized configuration parameter "app.user"'],
  ])(
    'a missing file is not blamed if the program continued and then logged a different error: "%s"',
    (last) => {
      const lines = ['open /var/lib/iam/cache: no such file or directory', 'connecting to db', last];
      expect(reasonForLog(...lines)).toBeUndefined();
    },
  );

  test.each([
    ['generating a self-signed certificate', undefined],
    ['wal watcher: write /srv/wal: no space left on device', 'its disk is full'],
    ['mkdir /srv/watcher/new: no space left on device', 'its disk is full'],
  ])('a misleading keyword in a log line does not determine the reason for a failure: "%s"', (text, why) => {
    expect(reasonForLog(text, 'exiting')).toBe(why);
  });

  test.each([
    ['PostgreSQL', 'FATAL:  could not create any TCP/IP sockets', 'LOG:  database system is shut down'],
    ['HAProxy', '[ALERT] Some protocols failed to start their listeners! Exiting.'],
    ['sshd', 'fatal: Cannot bind any address.'],
    ['Redis', '# Failed listening on port 6379 (tcp), aborting.'],
    ['Apache', 'no listening sockets available, shutting down', 'AH00015: Unable to open logs'],
    ["HAProxy's configuration parser", '[ALERT] (1) : config : Fatal errors found in configuration.'],
    ['npm', 'npm error code ELIFECYCLE', 'npm error errno 1'],
    ['Node.js', "Emitted 'error' event on Server instance at:", '    at emitErrorNT (net.js:1:2)'],
  ])(
    'a port in use is detected even if the program logs follow-up errors after the bind error: %s',
    (_, ...after) => {
      const lines = ['bind: Address already in use', ...after];
      expect(reasonForLog(...lines)).toBe('another process uses its port');
    },
  );

  /** The output of Node.js 24 when it exits on an unhandled error. */
  const nodeCrashLog = (message: string, code: string, syscall: string): readonly string[] => [
    ...['node:events:497', "      throw er; // Unhandled 'error' event", '      ^', `Error: ${message}`],
    ...Array.from(
      { length: 10 },
      (_, index) => `    at Server.setupListenHandle [as _listen2] (node:net:19${index}:21)`,
    ),
    ...["Emitted 'error' event on Server instance at:", '    at emitErrorNT (node:net:1973:8) {'],
    ...[
      `  code: '${code}',`,
      '  errno: -13,',
      `  syscall: '${syscall}',`,
      "  path: '/srv'",
      '}',
      'Node.js v24.21.0',
    ],
  ];

  test.each([
    [
      nodeCrashLog(
        "ENOSPC: System limit for number of file watchers reached, watch '/srv'",
        'ENOSPC',
        'watch',
      ),
      'it has reached the inotify limit',
    ],
    [
      nodeCrashLog('listen EACCES: permission denied 0.0.0.0:80', 'EACCES', 'listen'),
      'it has no permission to bind its port',
    ],
    [
      nodeCrashLog('self-signed certificate', 'DEPTH_ZERO_SELF_SIGNED_CERT', ''),
      'a certificate that it needs is refused',
    ],
  ])(
    'the reason for a Node.js crash is taken from the error message, not from the stack and properties printed below: %#',
    (texts, why) => {
      expect(reasonForLog(...texts)).toBe(why);
      const lines = texts.map((text) => logLine(text));
      expect(`Error: ${errorLine(makeUnit('iam', FAILED), lines)}`).toBe(texts[3]);
    },
  );

  test('an error logged just before 20 shutdown lines is blamed for the failure, but an error from a minute earlier is not', () => {
    const end = Array.from({ length: 20 }, (_, index) =>
      logLine(`shutting down part ${index}`, { atMs: 60_000 + index }),
    );
    const reasonIfLoggedAt = (atMs: number) =>
      obstacleOrGuess(makeUnit('iam', FAILED), [
        logLine('open /srv/lock: permission denied', { atMs }),
        ...end,
      ])?.why;
    expect(reasonIfLoggedAt(59_990)).toBe('it has no permission for a file that it needs');
    expect(reasonIfLoggedAt(1000)).toBeUndefined();
  });

  test.each([
    ['Python 3.10', []],
    ['Python 3.13', ['    ~~~~~~~~~~~~~~~~^^^^^^^^^^^^^^^^^^^^^']],
  ])(
    'a PermissionError after a bind call in a traceback is read as a missing permission to bind the port: %s',
    (_, marks) => {
      const trace = ['    self.socket.bind(self.server_address)', ...marks];
      expect(reasonForLog(...trace, 'PermissionError: [Errno 13] Permission denied')).toBe(
        'it has no permission to bind its port',
      );
    },
  );

  test('the reason for a "no space left" failure names the file system if exactly one file system is out of space or inodes', () => {
    const disk = (mount: string, freeKib: number, freeInodes = 9) => ({
      ...{ mounts: [mount], sizeKib: 1_000_000, freeKib, freeInodes },
    });
    const obstacleWithDisks = (...fileSystems: readonly FileSystem[]) =>
      obstacleOrGuess(makeUnit('iam', FAILED), [logLine('write /tmp/x: no space left on device')], {
        host: { now: { atMs: 0, fileSystems } },
      });
    expect(obstacleWithDisks(disk('/', 900_000), disk('/tmp', 0))).toEqual({
      why: '/tmp is full',
      remedy: 'free up space in /tmp',
    });
    expect(obstacleWithDisks(disk('/', 900_000), disk('/var/log', 500_000, 0))?.why).toBe(
      '/var/log has no inodes left',
    );
    expect(obstacleWithDisks(disk('/', 900_000))?.why).toBe('its disk is full');
    expect(obstacleWithDisks(disk('/', 0), disk('/tmp', 0))?.why).toBe('its disk is full');
  });

  test("an expired-certificate error is blamed on the node's clock if that clock is three days ahead of the other nodes", () => {
    const hostWithOffset = (clockMs: number) => ({ now: { atMs: 0, fileSystems: [], clockMs } });
    let text = 'x509: certificate has expired or is not yet valid';
    const why = (offsetMs: number, ...others: readonly number[]) =>
      obstacleOrGuess(makeUnit('iam', FAILED), [logLine(text)], {
        host: hostWithOffset(offsetMs),
        hosts: [offsetMs, ...others].map(hostWithOffset),
      })?.why;
    expect(why(3 * 86_400_000, 0, 0)).toBe('its clock is 3 d ahead');
    const refusal = 'a certificate that it needs is refused';
    expect(why(7000, 0, 0)).toBe(refusal);
    expect(why(3_600_000, 3_600_000, 3_600_000)).toBe(refusal);
    for (text of ['x509: certificate signed by unknown authority', 'unable to load private key']) {
      expect(why(3 * 86_400_000, 0, 0)).toBe(refusal);
    }
  });

  test("a unit that failed before its program was executed gets the reason from systemd's log lines", () => {
    const systemdLines = [
      logLine('iam.service: Failed to load environment files: No such file or directory', {
        from: 'systemd',
      }),
      logLine("iam.service: Failed to spawn 'start' task: No such file or directory", { from: 'systemd' }),
      logLine("iam.service: Failed with result 'resources'.", { from: 'systemd' }),
    ];
    const missing = 'its environment file cannot be read';
    expect(obstacleOrGuess(makeUnit('iam', { ...FAILED, result: 'resources' }), systemdLines)?.why).toBe(
      missing,
    );
    expect(errorLine(makeUnit('iam', { ...FAILED, result: 'resources' }), systemdLines)).toBe(
      'Failed to load environment files: No such file or directory',
    );
    expect(obstacleOrGuess(makeUnit('iam', FAILED), systemdLines)).toBeUndefined();
  });

  test.each([
    [217, 'its user does not exist there'],
    [203, 'its program is missing, or cannot be executed'],
    [234, 'systemd cannot run it, exit 234'],
    [3, undefined],
  ])(
    'the exit code (%i) of a failed unit with an empty log gives the same diagnosis before and after the start limit is hit',
    (exitCode, why) => {
      expect(obstacleOrGuess(makeUnit('iam', { ...FAILED, exitCode }), [])?.why).toBe(why);
      const given = { ...FAILED, result: 'start-limit-hit', exitCode, execMainCode: 1 };
      expect(obstacleOrGuess(makeUnit('iam', given), [])?.why).toBe(why);
    },
  );

  test("an OOM kill is blamed on the memory limit of the unit, the limit of its slice or the node's memory, not on a logged error", () => {
    const killed = { ...FAILED, result: 'oom-kill' };
    const limited = { ...killed, memory: { limit: 64 * 1024 ** 2, peak: 64 * 1024 ** 2 } };
    expect(obstacleOrGuess(makeUnit('iam', limited), [logLine('permission denied')])).toEqual({
      why: 'it was killed at its memory limit of 64 MiB',
      remedy: 'raise MemoryMax=',
    });
    const slice = { name: 'shop.slice', limit: 1024 ** 3, used: 1020 * 1024 ** 2 };
    const inFullSlice = { ...killed, memory: { limit: 64 * 1024 ** 2, peak: 9 * 1024 ** 2, slice } };
    expect(obstacleOrGuess(makeUnit('iam', inFullSlice), [])).toEqual({
      why: "it was killed at shop.slice's memory limit of 1 GiB",
      remedy: 'raise MemoryMax= of shop.slice',
    });
    const first = (memory: UnitMemory) => obstacleOrGuess(makeUnit('iam', { ...killed, memory }), [])?.remedy;
    expect(first({})).toMatch(/^free up memory on its node/u);
    expect(first({ limit: 64 * 1024 ** 2 })).toBe('raise MemoryMax=, or free up memory on its node');
    expect(first({ limit: 64 * 1024 ** 2, peak: 9 * 1024 ** 2 })).toMatch(/^free up memory on its node/u);
  });

  test('an "address already in use" line is ignored if logged by an earlier run, by systemd or by an active unit', () => {
    const inUse = 'bind: address already in use';
    expect(
      obstacleOrGuess(makeUnit('iam', FAILED), [logLine(inUse, { invocation: 'a' }), logLine('panic')]),
    ).toBeUndefined();
    expect(obstacleOrGuess(makeUnit('iam', FAILED), [logLine(inUse, { from: 'systemd' })])).toBeUndefined();
    expect(obstacleOrGuess(makeUnit('iam'), [logLine(inUse)])).toBeUndefined();
  });

  test('a failed unit with an empty log gets the reason "6 start attempts have failed" after five restarts, and no reason after one restart', () => {
    const reasonAfterRestarts = (restarts: number, overrides: Partial<UnitFacts> = {}) =>
      obstacleOrGuess(makeUnit('iam', { ...FAILED, restarts, ...overrides }), [])?.why;
    expect(reasonAfterRestarts(1)).toBeUndefined();
    expect(reasonAfterRestarts(5)).toBe('6 start attempts have failed, exit 1');
    expect(reasonAfterRestarts(0, { exitCode: 203 })).toBe('its program is missing, or cannot be executed');
  });

  test('earlier restarts do not count as failed starts if the unit then ran for an hour', () => {
    const reasonAfterUptime = (upMs: number, overrides: Partial<UnitFacts> = {}) => {
      const activeExitMs = 1000 + upMs;
      const times = { activeEnterMs: 1000, activeExitMs, inactiveEnterMs: activeExitMs + 5 };
      return obstacleOrGuess(makeUnit('iam', { ...FAILED, restarts: 5, ...times, ...overrides }), [])?.why;
    };
    const failedStarts = '6 start attempts have failed, exit 1';
    expect(reasonAfterUptime(3_600_000)).toBeUndefined();
    expect(reasonAfterUptime(2000)).toBe(failedStarts);
    // It was up for an hour, but the later starts failed.
    expect(reasonAfterUptime(3_600_000, { inactiveEnterMs: 4_000_000 })).toBe(failedStarts);
    expect(reasonAfterUptime(3_600_000, { result: 'start-limit-hit' })).toBe('6 start attempts have failed');
  });
});

describe('the next steps for a unit that cannot start', () => {
  /** Three nodes. On node02, iam refuses connections, has this unit state, and has logged this text. */
  const worldWithIamDown = (facts: Partial<UnitFacts>, text = ''): World => {
    const down = afterPolls(afterPolls(worldWithNodes(3), 3), 3, refuseConnections('iam@node02'));
    const units = down.topology.services.map(({ name }) => makeUnit(name, name === 'iam' ? facts : {}));
    return withObservations(withSnapshot(down, 'node02', units), [
      { kind: 'log', node: 'node02', lines: text === '' ? [] : [logLine(text)], dropped: 0 },
    ]);
  };
  const stepsIn = (world: World) =>
    nextSteps(evaluateWorld(world)).map(({ message, why, action }) => [message, why, action?.verb]);

  test('the next steps for a failed unit that logged a port conflict are to read the log and restart, with no guessed remedy', () => {
    expect(stepsIn(worldWithIamDown(FAILED, 'bind: address already in use'))).toEqual([
      [readLogStep('iam on node02'), 'it has logged an error', undefined],
      [restartStep('iam', 'node02'), failedWithExit(1), 'rerun'],
    ]);
  });

  test('no restart is suggested while systemd retries a unit whose port is in use', () => {
    const trying = { ...FAILED, active: 'activating', sub: 'auto-restart', restarts: 2 };
    expect(stepsIn(worldWithIamDown(trying, 'bind: address already in use'))).toEqual([
      [readLogStep('iam on node02'), 'it has logged an error', undefined],
    ]);
    expect(stepsIn(worldWithIamDown(trying))).toEqual([
      [restartStep('iam', 'node02'), failedWithExit(1), 'rerun'],
    ]);
  });

  test('when a unit cannot start because a required mount has failed, the first next step is to repair the mount', () => {
    const stopped = { active: 'inactive', sub: 'dead', result: 'success', inactiveEnterMs: 5000 };
    const world = worldWithIamDown(stopped);
    expect(stepsIn(world)).toEqual([[restartStep('iam', 'node02'), 'stopped', 'restart']]);
    const end = { atMs: world.nowMs, id: 7, unit: 'iam.service', result: 'dependency' };
    const dropped = withObservations(world, [{ kind: 'job-end', node: 'node02', end }]);
    expect(stepsIn(dropped)[0]?.[0]).toMatch(/^start what it requires .*: iam on node02$/u);
    const host = { atMs: world.nowMs, fileSystems: [], failedUnits: ['srv-db.mount', 'other.service'] };
    const unmounted = withObservations(dropped, [{ kind: 'host', node: 'node02', host }]);
    expect(stepsIn(unmounted)).toEqual([
      ['repair srv-db.mount (systemctl status): iam on node02', expect.any(String), undefined],
      [restartStep('iam', 'node02'), 'stopped', 'restart'],
    ]);
    expect(evaluateWorld(unmounted).headline.sentence).toBe(
      downSentence('IAM', 'node02', 'a requirement failed, and srv-db.mount is down'),
    );
    const state = { ...unmounted, cluster: evaluateWorld(unmounted) };
    const plan = planRestart({ ...state, instance: 'iam@node02', sudo: true });
    expect(saferActionText(plan, state.cluster)).toMatch(/^repair srv-db\.mount .* first: /u);
    const afterSuccessfulJob = withObservations(unmounted, [
      { kind: 'job-end', node: 'node02', end: { ...end, id: 8, result: 'done' } },
    ]);
    expect(mainProblemOf(evaluateWorld(afterSuccessfulJob))).toMatchObject(
      instanceDown('iam@node02', UNIT_STOPPED),
    );
  });

  test('a failed mount is blamed for units whose start failed on a dependency, but not for a unit that was stopped by hand', () => {
    const world = afterPolls(worldWithNodes(3), 3);
    const stopped = ['novanet', 'fiberlb', 'lightningstor'];
    const dead = { active: 'inactive', sub: 'dead', inactiveEnterMs: 5000 };
    const units = world.topology.services.map(({ name }) =>
      makeUnit(name, stopped.includes(name) ? dead : {}),
    );
    const silent = afterPolls(world, 3, refuseConnections(...stopped.map((name) => `${name}@node02`)));
    const host = { atMs: silent.nowMs, fileSystems: [], failedUnits: ['srv-db.mount'] };
    const end = { atMs: silent.nowMs, id: 7, result: 'dependency' };
    const down = withObservations(withSnapshot(silent, 'node02', units), [
      { kind: 'host', node: 'node02', host },
      { kind: 'job-end', node: 'node02', end: { ...end, unit: 'fiberlb.service' } },
      { kind: 'job-end', node: 'node02', end: { ...end, unit: 'lightningstor.service' } },
    ]);
    expect(
      evaluateWorld(down).causes.map(({ subjects, obstacle }) => [subjects.map(subjectName), obstacle]),
    ).toEqual([
      [['novanet@node02'], undefined],
      [['fiberlb@node02', 'lightningstor@node02'], 'a requirement failed, and srv-db.mount is down'],
    ]);
  });

  test('when a failed mount blocks one of two stopped units, the next steps and the start confirmation advise repairing the mount first', () => {
    const world = afterPolls(worldWithNodes(3), 3);
    const gone = {
      active: 'inactive',
      sub: 'dead',
      activeExitMs: NODE_CLOCK_MS - 200_000,
      inactiveEnterMs: NODE_CLOCK_MS - 200_000,
    };
    const facts: Readonly<Record<string, Partial<UnitFacts>>> = {
      chainfire: {
        activeExitMs: NODE_CLOCK_MS - 200_000,
        inactiveEnterMs: NODE_CLOCK_MS - 200_000,
        activeEnterMs: NODE_CLOCK_MS - 100_000,
      },
      flaredb: gone,
      novanet: { ...gone, activeExitMs: 1, inactiveEnterMs: 1 },
    };
    const units = world.topology.services.map(({ name }) => makeUnit(name, facts[name] ?? {}));
    const down = withSnapshot(
      afterPolls(world, 3, refuseConnections('flaredb@node02', 'novanet@node02')),
      'node02',
      units,
    );
    expect(stepsIn(down).map(([message]) => message)).toEqual(['start flaredb, novanet on node02']);
    const host = { atMs: down.nowMs, fileSystems: [], failedUnits: ['srv-db.mount'] };
    const end = { atMs: down.nowMs, id: 7, unit: 'novanet.service', result: 'dependency' };
    const unmounted = withObservations(down, [
      { kind: 'host', node: 'node02', host },
      { kind: 'job-end', node: 'node02', end },
    ]);
    const why = 'a requirement failed, and srv-db.mount is down';
    expect(stepsIn(unmounted)).toEqual([
      ['repair srv-db.mount (systemctl status): novanet on node02', why, undefined],
      ['start flaredb, novanet on node02', 'starts flaredb, novanet', 'bring-up'],
    ]);
    const cluster = evaluateWorld(unmounted);
    const target = { kind: 'node', node: 'node02' } as const;
    const plan = planAction({ ...unmounted, cluster, verb: 'bring-up', target, sudo: true });
    expect(saferActionText(plan, cluster)).toBe(`repair srv-db.mount (systemctl status) first: ${why}`);
  });

  test('after six failed start attempts, the first next step is to read the log of the unit', () => {
    expect(stepsIn(worldWithIamDown({ ...FAILED, restarts: 5 }))[0]).toEqual([
      readLogStep('iam on node02'),
      '6 start attempts have failed, exit 1',
      undefined,
    ]);
  });
});
