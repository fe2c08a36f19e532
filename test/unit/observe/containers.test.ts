/** Tests how the state that Docker 26 reports becomes a diagnosis. The lab's stories use the real Docker. */

import { describe, expect, it } from 'vitest';
import { statusText } from '../../../src/commands/status/text.ts';
import { canTakeOver } from '../../../src/diagnose/health/serving.ts';
import { dockerCommandOf } from '../../../src/discovery/docker-commands.ts';
import { reportsFailure } from '../../../src/logs/error-line.ts';
import { verbCommands, verbs } from '../../../src/model/actions/verbs.ts';
import { mayBeReplacementGap } from '../../../src/model/replacement-gap.ts';
import { shellOn } from '../../../src/observe/collect/shell.ts';
import { containerFacts } from '../../../src/observe/containers/container-facts.ts';
import { createContainerReader } from '../../../src/observe/containers/container-reader.ts';
import { INSPECT_SCRIPT, parseInspection } from '../../../src/observe/containers/inspect.ts';
import { parseListeners, unservedPort } from '../../../src/observe/containers/listeners.ts';
import { asBeingReplaced, createRedeploymentFilter } from '../../../src/observe/containers/redeployment.ts';
import { topologyFromYaml } from '../diagnose/shop.ts';
import {
  afterPolls,
  evaluateWorld,
  instanceStateIn,
  NODE_CLOCK_MS,
  refuseConnections,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../diagnose/world.ts';
import { AT_ONCE, containerWith, EXITED, outputOf, PORT, RUNNING } from './inspected-container.ts';

const TOPOLOGY = {
  ...topologyFromYaml('name: host\nservices: [{ name: web, unit: docker/web }]'),
  isDiscovered: true as const,
};

const headlineFor = (overrides: object, ...texts: readonly string[]): string => {
  const facts = containerFacts(containerWith(overrides), START_MS - NODE_CLOCK_MS, START_MS);
  const world = withObservations(afterPolls(worldWithTopology(TOPOLOGY, { nodes: 1 }), 6), [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: 0 } },
  ]);
  const logged = withObservations(withSnapshot(world, 'node01', [facts]), [
    {
      kind: 'log',
      node: 'node01',
      dropped: 0,
      lines: texts.map((text) => ({
        unit: facts.unit,
        atMs: Date.parse(AT_ONCE.started) - 4,
        priority: 6,
        from: 'unit',
        text,
      })),
    },
  ]);
  const { headline, services } = evaluateWorld(logged);
  return services.get('web')?.verdict === 'ok' ? 'ok' : headline.sentence;
};

const START_ERROR = 'failed to create task: unable to start container process: exec: "/app/serve"';

it.each([
  [
    { health: 'unhealthy', checks: [{ Output: 'progress\ncurl: (7) refused\n' }] },
    'health check fails: curl: (7) refused',
  ],
  [{ ...EXITED, exitCode: 1 }, 'failed, exit 1, no restart policy'],
  // After `docker kill -s HUP`, Docker no longer applies the policy.
  [{ ...EXITED, exitCode: 1, policy: 'always' }, 'failed, exit 1'],
  [{ ...EXITED, exitCode: 137, policy: 'always' }, 'stopped'],
  [{ ...EXITED, exitCode: 137 }, 'killed by SIGKILL (exit 137)'],
  [{ ...EXITED, exitCode: 137, oom: true, memory: 64 * 1024 ** 2 }, '64 MiB'],
  [{ ...EXITED, ...PORT }, 'stopped, no restart policy'],
  [{ ...AT_ONCE, status: 'restarting', exitCode: 3, restarts: 6, policy: 'always' }, 'keeps crashing'],
  [{ ...AT_ONCE, path: 'bash' }, 'its command is a shell without input'],
  [{ ...AT_ONCE, ...PORT }, 'has exited with 0 right after the start'],
  [{ status: 'paused' }, 'frozen'],
  [
    { status: 'created', pid: 0, exitCode: 126, error: `${START_ERROR}: permission denied: unknown` },
    '/app/serve is not executable',
  ],
  [
    {
      status: 'created',
      pid: 0,
      error: 'exec: "serve -p 80:80": executable file not found in $PATH: unknown',
    },
    '"serve -p 80:80" is taken as the name of one program',
  ],
])('reports a container that does not work, with its reason: %j', (overrides, reason) => {
  expect(headlineFor(overrides)).toContain(reason);
});

it('explains a program that has failed before Docker has recorded its start', () => {
  const crashing = { ...AT_ONCE, status: 'restarting', exitCode: 1, restarts: 6, policy: 'always' };
  expect(headlineFor(crashing, 'exec /app/server: exec format error')).toContain('built for another CPU');
});

it('explains a program that has even ended before Docker has recorded its start', () => {
  const finished = new Date(Date.parse(AT_ONCE.started) - 2).toISOString();
  const exited = { ...AT_ONCE, finished, exitCode: 1, restarts: 1, policy: 'on-failure' };
  expect(headlineFor(exited, 'exec /app/server: exec format error')).toContain('built for another CPU');
});

it('says that the loopback address is the container itself, unless it shares the network of its node', () => {
  const refusal = 'Error: connection to server at "localhost" (::1), port 5432 failed: Connection refused';
  expect(headlineFor({ ...AT_ONCE, exitCode: 1, network: 'bridge' }, refusal)).toContain(
    'it connects to localhost, which is the container itself',
  );
  expect(headlineFor({ ...AT_ONCE, exitCode: 1, network: 'host' }, refusal)).not.toContain('itself');
});

it.each([{}, { health: 'healthy' }, EXITED, AT_ONCE])(
  'does not report a healthy or finished container: %j',
  (overrides) => {
    expect(headlineFor(overrides)).toBe('ok');
  },
);

describe('the reading', () => {
  it('selects neither the environment nor the arguments of a container', () => {
    expect(INSPECT_SCRIPT.replace('(len .Args)', '')).not.toMatch(/\.Env|\.Args|\.Cmd|json \.(?:Config)?\}/u);
  });

  it('tolerates a missing container, but no other error and no missing end', () => {
    expect(parseInspection(outputOf('Error response from daemon: No such container: web')).kind).toBe('read');
    expect(parseInspection(outputOf('Cannot connect to the Docker daemon')).kind).toBe('no-answer');
    expect(parseInspection(outputOf().replace('plasmatop:end', '')).kind).toBe('no-answer');
  });

  it('drops a container whose name is not safe in a command', () => {
    expect(() => containerWith({ name: '/-web' })).toThrow('not read');
  });
});

it.each([
  ['00000000:0050', undefined],
  ['0100007F:0050', { port: 80, other: 80 }],
  ['00000000:1F40', { port: 80, other: 8000 }],
  ['0B00007F:A001', { port: 80 }],
])('finds out whether a container with the socket %s serves its published port', (socket, expected) => {
  const listeners =
    parseListeners(['==> /proc/40/net/tcp <==', `   0: ${socket} 00000000:0000 0A 0`]).get(40) ?? [];
  expect(unservedPort(containerWith(PORT), listeners)).toEqual(expected);
});

it.each([
  ['/usr/bin/docker compose up -d', { folder: '/srv/wiki' }],
  ['/usr/bin/docker-compose -f /opt/a/compose.yaml -p b up', { folder: '/opt/a', project: 'b' }],
  ['/usr/bin/docker run --rm --name=web shop', { names: ['web'] }],
])('finds the containers that a unit runs with %s', (argv, expected) => {
  expect(dockerCommandOf(`{ path=x ; argv[]=${argv} ; }`, '/srv/wiki')).toMatchObject(expected);
});

describe('a redeployment', () => {
  const SUCCESSOR = { id: 'b'.repeat(64), health: 'starting' };
  const CREATED = { ...SUCCESSOR, status: 'created', pid: 0, created: new Date(START_MS).toISOString() };

  /** The last state of a container that is read once with each of the overrides, at intervals of `stepMs`. */
  const stateAfter = (stepMs: number, ...readings: readonly object[]) => {
    const filter = createRedeploymentFilter();
    return readings
      .map((one, index) => filter(containerFacts(containerWith(one), 0, START_MS), index * stepMs))
      .at(-1)?.active;
  };

  it('keeps a working container up while its successor starts, but not for long', () => {
    expect(stateAfter(5000, {}, CREATED)).toBe('active');
    expect(stateAfter(20_000, {}, CREATED, SUCCESSOR)).toBe('active');
    expect(stateAfter(30_000, {}, CREATED)).toBe('activating');
    expect(stateAfter(30_000, {}, SUCCESSOR, SUCCESSOR)).toBe('activating');
  });

  it('marks a successor as being replaced for 25 s', () => {
    const filter = createRedeploymentFilter();
    const isMarkedAt = (atMs: number, overrides: object) =>
      filter(containerFacts(containerWith(overrides), 0, START_MS), atMs).container?.isBeingReplaced === true;
    const running = { id: SUCCESSOR.id };
    expect([isMarkedAt(0, {}), isMarkedAt(5000, CREATED), isMarkedAt(24_000, running)]).toEqual([
      false,
      true,
      true,
    ]);
    expect(isMarkedAt(25_000, running)).toBe(false);
  });

  it.each([
    [true, 'ok'],
    [false, 'down'],
  ])('excuses a closed port only of a container that is being replaced (%s)', (isReplaced, verdict) => {
    const topology = topologyFromYaml(
      'name: host\nservices: [{ name: web, unit: docker/web, checks: [{ id: port, kind: tcp, port: 80 }] }]',
    );
    const facts = containerFacts(containerWith({}), START_MS - NODE_CLOCK_MS, START_MS);
    const healthy = withSnapshot(afterPolls(worldWithTopology(topology, { nodes: 1 }), 6), 'node01', [facts]);
    const refused = afterPolls(healthy, 3, refuseConnections('web@node01'));
    // Docker has not been asked since.
    expect(evaluateWorld(refused).findings.filter(({ role }) => role !== 'notice')).toEqual([]);
    const asked = withSnapshot(refused, 'node01', [isReplaced ? asBeingReplaced(facts) : facts]);
    expect(evaluateWorld(asked).headline.verdict).toBe(verdict);
    expect(canTakeOver(instanceStateIn(asked, 'web@node01'))).toBe(false);
    expect(
      instanceStateIn(afterPolls(asked, 12, refuseConnections('web@node01')), 'web@node01').verdict,
    ).toBe('down');
  });

  it.each([
    ['still fails', false],
    ['passes again', true],
  ])('waits for an answer of Docker that is newer than the failure of a check that %s', (_, hasRecovered) => {
    const unit = containerFacts(containerWith({}), 0, START_MS);
    const failure = { kind: 'timeout', detail: 'no answer' } as const;
    const firstFailure = { ok: false, atMs: START_MS, failure, phases: { totalMs: 3000 } } as const;
    const response = { kind: 'tcp' } as const;
    const lastOk = { ok: true, atMs: START_MS + 3500, phases: { totalMs: 1 }, response } as const;
    const check = {
      last: hasRecovered ? lastOk : firstFailure,
      firstFailure,
      lastOk,
      failuresInRow: hasRecovered ? 0 : 1,
    };
    const isExcused = (askedAfterMs: number) =>
      mayBeReplacementGap(check, unit, { atMs: START_MS + 5000, successorSearchMs: START_MS + askedAfterMs });
    expect([isExcused(2500), isExcused(3500)]).toEqual([true, false]);
  });

  it('waits longer than 10 s for a busy Docker only if the check passes again', () => {
    const unit = containerFacts(containerWith({}), 0, START_MS);
    const failure = { kind: 'timeout', detail: 'no answer' } as const;
    const firstFailure = { ok: false, atMs: START_MS, failure, phases: { totalMs: 3000 } } as const;
    const atMs = START_MS + 15_000;
    const lastOk = { ok: true, atMs, phases: { totalMs: 1 }, response: { kind: 'tcp' } } as const;
    const checks = [
      { last: lastOk, firstFailure, lastOk, failuresInRow: 0 },
      { last: { ...firstFailure, atMs }, firstFailure, lastOk, failuresInRow: 4 },
    ];
    const snapshot = { atMs: START_MS, successorSearchMs: 0 };
    expect(checks.map((check) => mayBeReplacementGap(check, unit, snapshot))).toEqual([true, false]);
  });

  it('does not excuse an answer whose content reports a failure', () => {
    const unit = containerFacts(containerWith({}), 0, START_MS);
    const last = { ok: true, atMs: START_MS, phases: { totalMs: 1 }, response: { kind: 'tcp' } } as const;
    const check = { last, firstFailure: last, lastOk: last, failuresInRow: 1 };
    expect(mayBeReplacementGap(check, unit, { atMs: START_MS, successorSearchMs: 0 })).toBe(false);
  });

  it('counts only an answered query for a failed check as a search for successors', async () => {
    let nowMs = START_MS;
    const read = createContainerReader(['docker/web'], { now: () => nowMs, monotonic: () => nowMs });
    const searchAfter = async (stdout: string, hasFailedCheck: boolean) => {
      nowMs += 1000;
      const run = async () =>
        ({ ok: true, exitCode: 0, stdout, stderr: '', truncated: false, durationMs: 1 }) as const;
      const shell = shellOn({ run, runLine: run, state: () => ({ state: 'up', sinceMs: 0 }) });
      const snapshot = await read(shell, { atMs: nowMs, units: [] }, { failing: [], hasFailedCheck }, false);
      return snapshot.successorSearchMs;
    };
    const answer = outputOf(JSON.stringify(RUNNING));
    expect(await searchAfter(answer, false)).toBe(0);
    expect(await searchAfter(answer, true)).toBe(START_MS + 2000);
    expect(await searchAfter('', true)).toBe(START_MS + 2000);
  });

  it('is shown as a start once the checks of the container fail', () => {
    const filter = createRedeploymentFilter();
    filter(containerFacts(containerWith({}), 0, START_MS), 0);
    expect(filter(containerFacts(containerWith(CREATED), 0, START_MS), 5000, true).active).toBe('activating');
  });

  it('waits for the health check after a restart, a crash or a repair', () => {
    expect(stateAfter(5000, {}, { health: 'starting' })).toBe('activating');
    expect(stateAfter(5000, {}, { ...SUCCESSOR, restarts: 1 })).toBe('activating');
    expect(stateAfter(5000, { health: 'unhealthy' }, SUCCESSOR)).toBe('activating');
  });
});

it("does not count Docker's warning about a stopped container as its failure", () => {
  const reportsFailureAt = (level: string) =>
    reportsFailure({
      ...{ unit: 'docker.service', atMs: 0, priority: 6, from: 'unit' },
      text: `level=${level} msg="ShouldRestart failed" container=${'a'.repeat(64)} error="restart canceled"`,
    });
  expect(['warning', 'error'].map(reportsFailureAt)).toEqual([false, true]);
  const text = 'level=warning msg="cleanup warnings: failed to remove runc container" namespace=moby';
  expect(reportsFailure({ unit: 'containerd.service', atMs: 0, priority: 6, from: 'unit', text })).toBe(
    false,
  );
});

it('ignores the bindings of a container in the network of its node', () => {
  expect(containerWith({ ...PORT, network: 'host' }).ports).toEqual([]);
});

it('sends each unit of a service to its own manager', () => {
  const scope = { names: ['docker/web', 'backup-db.service'], resetGroups: [], sudo: 'none' } as const;
  expect(verbCommands(verbs.restart, scope).map((argv) => `${argv[0]} ${argv.at(-1)}`)).toEqual([
    'systemctl backup-db.service',
    'docker web',
  ]);
});

it.each([
  [{ health: 'healthy' }, /^web +ok +- /mu],
  [{}, /No service has a health check.*^web +ok +only its port is checked/msu],
])("a container's own health check counts as one, if it has one: %j", (health, expected) => {
  const topology = topologyFromYaml(
    'name: host\nservices: [{ name: web, unit: docker/web, checks: [{ id: port, kind: tcp, port: 80 }] }]',
  );
  const facts = containerFacts(containerWith(health), START_MS - NODE_CLOCK_MS, START_MS);
  const world = withSnapshot(afterPolls(worldWithTopology(topology, { nodes: 1 }), 6), 'node01', [facts]);
  const text = statusText(evaluateWorld(world));
  expect(text).toMatch(expected);
  expect(text.includes('open port')).toBe(!('health' in health));
});
