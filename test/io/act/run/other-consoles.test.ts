/**
 * Tests how two consoles avoid conflicting actions. Each announces its running action with a lease note, a symbolic
 * link in /dev/shm of a node. The nodes are test SSH servers that run a real shell.
 */

import { mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ServerChannel } from 'ssh2';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Writer } from '../../../../src/act/audit/records.ts';
import { thisProcess } from '../../../../src/act/audit-file/audit.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { readNotes } from '../../../../src/act/run/lease-notes.ts';
import { type OtherConsoles, watchOtherConsoles } from '../../../../src/act/run/other-consoles.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import { finishCommand, realShell, type SshServer, startSshServer } from '../../../helpers/ssh-server.ts';
import { waitFor } from '../../../helpers/wait-for.ts';
import { healthyWorld, inventoryOf, topology } from '../../../unit/act/world.ts';
import { type SshRunnerBench, startSshRunnerBench } from '../bench.ts';

/** Creates a stand-in for /dev/shm, which all accounts of a node share. */
const sharedMemory = (): string => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-shm-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
};

/** Starts a node that keeps notes in `shm`. Without `shm` it refuses to write any. */
const startNode = async (shm: string | undefined): Promise<SshServer> => {
  const server = await startSshServer({
    exec: (command, channel) => {
      if (shm === undefined && command !== 'true')
        finishCommand(channel, 126, '', 'only read-only commands are allowed');
      else realShell(command.replaceAll('/dev/shm', shm ?? ''), channel);
    },
  });
  onTestFinished(() => server.close());
  return server;
};

const inventory = inventoryOf(3);

/** Connects to `server` as the console `self`, and watches for the actions of other consoles. */
const startConsoleWatcher = async (
  server: SshServer,
  self: Writer,
  user: string,
  auditFile = '/nowhere/audit.jsonl',
  cluster = healthyWorld(inventory, Date.now()).cluster,
): Promise<OtherConsoles> => {
  const runtimeDir = sharedMemory();
  const pool = createSshPool({
    nodes: inventory.nodes.map(({ name }) => ({ name, target: 'node01' })),
    ssh: { configFile: server.configFile, options: [], connectTimeoutMs: 30_000, maxChannels: 4 },
    runtimeDir,
    clock: systemClock,
    onState: () => {},
  });
  onTestFinished(() => pool.close());
  // Opens the connection, as the polls of a console do.
  expect(await pool.connection('node01')?.run(['true'], { timeoutMs: 30_000 })).toMatchObject({ ok: true });
  const otherConsoles = watchOtherConsoles({
    ...{ topology, inventory, self, user, auditFile, cluster },
    // All nodes are one server, so only node01 has a connection.
    connection: (node) => (node === 'node01' ? pool.connection(node) : undefined),
    clock: systemClock,
  });
  onTestFinished(otherConsoles.close);
  return otherConsoles;
};

type TestConsole = SshRunnerBench & { readonly restarts: ServerChannel[]; readonly others: OtherConsoles };

/** Starts a console. The restarts that it sends run until the test answers them. */
const startConsole = async (
  shm: string | undefined,
  self: Writer,
  user: string,
  auditFile?: string,
): Promise<TestConsole> => {
  const otherConsoles = await startConsoleWatcher(await startNode(shm), self, user, auditFile);
  const runnerSetup = await startSshRunnerBench({ otherConsoles, auditFile });
  const restarts: ServerChannel[] = [];
  runnerSetup.server.handle((_command, channel) => restarts.push(channel));
  return { ...runnerSetup, restarts, others: otherConsoles };
};

const ALICE: Writer = { host: 'jump1', pid: 101 };
const BOB: Writer = { host: 'jump2', pid: 101 };

describe('two concurrent restarts from two hosts', () => {
  it('when two operators restart different quorum members at once, one restart is refused with the name of the other operator', async () => {
    const shm = sharedMemory();
    const [alice, bob] = await Promise.all([
      startConsole(shm, ALICE, 'alice'),
      startConsole(shm, BOB, 'bob'),
    ]);
    // Both dialogs are open, and both operators confirm.
    const alicePlan = alice.plan('chainfire@node01');
    const bobPlan = bob.plan('chainfire@node02');
    expect([alicePlan.risk, bobPlan.risk]).toEqual([undefined, undefined]);
    const actions = [alice.runner.execute(alicePlan), bob.runner.execute(bobPlan)];
    const refused = await Promise.race(actions);
    expect(refused).toMatchObject({ outcome: 'refused' });
    expect(refused.message).toMatch(
      /^(?:alice on jump1|bob on jump2) has been restarting chainfire@node0[12] for \d+ s, and this would break a quorum now: wait until it ends, or check the plan again$/u,
    );
    await waitFor(() => expect(alice.restarts.length + bob.restarts.length).toBe(1));
    // The refused restart is not audited.
    await waitFor(() =>
      expect([alice.auditRecords().length, bob.auditRecords().length].toSorted()).toEqual([0, 1]),
    );
    for (const channel of [...alice.restarts, ...bob.restarts]) finishCommand(channel, 1, '', 'Job failed');
    expect((await Promise.all(actions)).map(({ outcome }) => outcome).toSorted()).toEqual([
      'failed',
      'refused',
    ]);
    // The notes are removed when the restarts have ended.
    expect(readdirSync(shm)).toEqual([]);
  });
});

it('a refused restart names the operator who is restarting another member, even once that member is down', async () => {
  const shm = sharedMemory();
  const [alice, bob] = await Promise.all([startConsole(shm, ALICE, 'alice'), startConsole(shm, BOB, 'bob')]);
  const plan = bob.plan('chainfire@node02');
  const first = alice.runner.execute(alice.plan('chainfire@node01'));
  await waitFor(() => expect(alice.restarts.length).toBe(1));
  bob.poller.down = ['chainfire@node01'];
  await waitFor(() => expect(bob.plan('chainfire@node02').risk).toEqual({ kind: 'quorum' }));
  expect(await bob.runner.execute(plan)).toMatchObject({
    outcome: 'refused',
    message: expect.stringMatching(/^alice on jump1 has been restarting chainfire@node01 for /u),
  });
  for (const channel of alice.restarts) finishCommand(channel, 1, '', 'Job failed');
  await first;
});

it('refuses one of two concurrent restarts of quorum members if the consoles share an audit file but cannot write lease notes', async () => {
  const auditFile = join(sharedMemory(), 'audit.jsonl');
  const [alice, bob] = await Promise.all([
    startConsole(undefined, ALICE, 'alice', auditFile),
    startConsole(undefined, BOB, 'bob', auditFile),
  ]);
  const actions = [
    alice.runner.execute(alice.plan('chainfire@node01')),
    bob.runner.execute(bob.plan('chainfire@node02')),
  ];
  const refused = await Promise.race(actions);
  expect(refused).toMatchObject({
    outcome: 'refused',
    message: expect.stringMatching(/^tester.* has been restarting chainfire@node0[12] for /u),
  });
  await waitFor(() => expect(alice.restarts.length + bob.restarts.length).toBe(1));
  for (const channel of [...alice.restarts, ...bob.restarts]) finishCommand(channel, 1, '', 'Job failed');
  await Promise.all(actions);
  expect(alice.auditRecords().map(({ phase }) => phase)).toEqual(['intent', 'outcome']);
});

const MIGRATION = {
  verb: 'run',
  customCommand: {
    name: 'migrate',
    services: ['chainfire'],
    run: ['migrate'],
    changes: true,
    oneNode: false,
    reboots: false,
    timeoutMs: 100,
  },
} as const;

it('a custom command that has timed out still counts after it has restarted its unit', async () => {
  const auditFile = join(sharedMemory(), 'audit.jsonl');
  const node = await startNode(undefined);
  const otherConsoles = await startConsoleWatcher(node, BOB, 'bob', auditFile, () => alice.world.cluster());
  const units = { 'chainfire.service': { invocation: 'before' } };
  const alice: SshRunnerBench = await startSshRunnerBench({
    auditFile,
    units,
    minWatchMs: 100,
    minCommandMs: 3000,
  });
  // The command never returns.
  alice.server.handle(() => {
    alice.poller.units = { 'chainfire.service': { invocation: 'after' } };
  });
  const migration = alice.planOf({ ...MIGRATION, target: alice.plan('chainfire@node02').target });
  expect(await alice.runner.execute(migration)).toMatchObject({ outcome: 'timeout' });
  await otherConsoles.refresh();
  expect(otherConsoles.open()).toMatchObject([{ hasTimedOut: true }]);
});

describe('after the stop of a quorum member has timed out', () => {
  /** Starts a console whose stop of chainfire on node02 times out. The member stays active and healthy. */
  const consoleAfterTimeout = async (shm: string | undefined): Promise<SshRunnerBench> => {
    const auditFile = join(sharedMemory(), 'audit.jsonl');
    const otherConsoles = await startConsoleWatcher(
      await startNode(shm),
      thisProcess(),
      'alice',
      auditFile,
      () => alice.world.cluster(),
    );
    const alice: SshRunnerBench = await startSshRunnerBench({
      otherConsoles,
      auditFile,
      minWatchMs: 100,
      minCommandMs: 3000,
      units: { 'chainfire.service': { active: 'active', invocation: 'before' } },
    });
    const stop = alice.planOf({ verb: 'stop', target: alice.plan('chainfire@node02').target });
    expect(await alice.runner.execute(stop)).toMatchObject({ outcome: 'timeout' });
    // A console does this before it shows a plan.
    await otherConsoles.refresh();
    return alice;
  };

  it.each(['with', 'without'])(
    'a console that shares the audit file refuses to restart another member (%s lease notes)',
    async (notes) => {
      const shm = notes === 'with' ? sharedMemory() : undefined;
      const { auditFile } = await consoleAfterTimeout(shm);
      const bob = await startConsole(shm, BOB, 'bob', auditFile);
      bob.server.handle((_command, channel) => finishCommand(channel, 1, '', 'Job failed'));
      await bob.others.refresh();
      expect(await bob.runner.execute(bob.plan('chainfire@node01'))).toMatchObject({
        outcome: 'refused',
        message: expect.stringContaining(
          'stopping chainfire@node02, which timed out but may still take effect',
        ),
      });
    },
  );

  it('the console that sent the stop refuses to restart another member', async () => {
    const alice = await consoleAfterTimeout(sharedMemory());
    alice.server.handle((_command, channel) => finishCommand(channel, 1, '', 'Job failed'));
    expect(await alice.runner.execute(alice.plan('chainfire@node01'))).toMatchObject({
      outcome: 'refused',
      message: expect.stringContaining(
        'stopping chainfire@node02, which timed out but may still take effect',
      ),
    });
  });

  it('another member can be restarted once a restart of the first has succeeded', async () => {
    const alice = await consoleAfterTimeout(sharedMemory());
    alice.server.handle((_command, channel) => {
      alice.poller.units = { 'chainfire.service': { active: 'active', invocation: 'after' } };
      finishCommand(channel, 0);
    });
    const retry = { ...alice.plan('chainfire@node02'), expectedMs: 20_000 };
    expect(await alice.runner.execute(retry)).toMatchObject({ outcome: 'succeeded' });
    alice.server.handle((_command, channel) => finishCommand(channel, 1, '', 'Job failed'));
    expect(await alice.runner.execute(alice.plan('chainfire@node01'))).toMatchObject({ outcome: 'failed' });
  });

  it('a custom command on the same member is refused if its confirmation did not show the timeout', async () => {
    const alice = await consoleAfterTimeout(sharedMemory());
    const migration = alice.planOf({ ...MIGRATION, target: alice.plan('chainfire@node02').target });
    expect(await alice.runner.execute(migration)).toMatchObject({
      outcome: 'refused',
      message: expect.stringMatching(/which timed out .*: wait up to 60 s/u),
    });
  });

  it('a new process that shares the audit file can restart the same member without a typed name', async () => {
    const shm = sharedMemory();
    const { auditFile } = await consoleAfterTimeout(shm);
    const script = await startConsole(shm, ALICE, 'alice', auditFile);
    script.server.handle((_command, channel) => finishCommand(channel, 1, '', 'Job failed'));
    await script.others.refresh();
    expect(await script.runner.execute(script.plan('chainfire@node02'))).toMatchObject({ outcome: 'failed' });
  });

  it('the console that sent the stop can restart the same member without a typed name', async () => {
    const alice = await consoleAfterTimeout(sharedMemory());
    alice.server.handle((_command, channel) => finishCommand(channel, 1, '', 'Job failed'));
    // The command has reached the node, which lets it fail.
    expect(await alice.runner.execute(alice.plan('chainfire@node02'))).toMatchObject({ outcome: 'failed' });
  });
});

it('a restart that is refused because the audit log cannot be written leaves no lease note', async () => {
  const shm = sharedMemory();
  const alice = await startConsole(shm, ALICE, 'alice', join(import.meta.filename, 'audit.jsonl'));
  expect(await alice.runner.execute(alice.plan('chainfire@node01'))).toMatchObject({
    outcome: 'refused',
    message: expect.stringContaining('the audit cannot be written'),
  });
  await waitFor(() => expect(readdirSync(shm)).toEqual([]));
});

it('a restart is audited and sent even if another process keeps the audit log locked', async () => {
  const auditFile = join(sharedMemory(), 'audit.jsonl');
  writeFileSync(`${auditFile}.lock`, '1 1 another-host\n');
  const alice = await startConsole(sharedMemory(), ALICE, 'alice', auditFile);
  alice.server.handle((_command, channel) => finishCommand(channel, 1, '', 'Job failed'));
  await alice.runner.execute(alice.plan('chainfire@node01'));
  expect(alice.auditRecords()).toMatchObject([{ phase: 'intent' }, { phase: 'outcome', exitCode: 1 }]);
});

describe('a forged lease note that has a new id each time it is read', () => {
  /** Starts Bob's console against a node that forges a new restart note about `target` before every command. */
  const consoleWithForgedNote = async (target: string) => {
    const shm = sharedMemory();
    const [service, node] = target.split('@');
    let id = 0;
    const server = await startSshServer({
      exec: (command, channel) => {
        id += 1;
        const note = join(shm, 'plasmatop-jump-1-1-1');
        rmSync(note, { force: true });
        symlinkSync(
          `verb=restart&target=${target}&node=${node}&user=eve&host=jump&for=1&id=${id}&unit=${service}.service`,
          note,
        );
        realShell(command.replaceAll('/dev/shm', shm), channel);
      },
    });
    onTestFinished(() => server.close());
    const otherConsoles = await startConsoleWatcher(server, BOB, 'bob');
    const runnerSetup = await startSshRunnerBench({ otherConsoles });
    runnerSetup.server.handle((_command, channel) => finishCommand(channel, 1, '', 'Job failed'));
    return { ...runnerSetup, others: otherConsoles };
  };

  it.each(['chainfire@node02', 'chainfire@node01'])(
    'a restart that was refused because of a forged lease note runs once the operator types the service name (note about %s)',
    async (target) => {
      const bob = await consoleWithForgedNote(target);
      const plan = bob.plan('chainfire@node02');
      expect(await bob.runner.execute(plan)).toMatchObject({ outcome: 'refused' });
      const secondPlan = planAction({
        verb: 'restart',
        target: plan.target,
        cluster: bob.world.cluster(),
        sudo: true,
        running: bob.others.open(),
      });
      expect(secondPlan).toMatchObject({ confirmationText: 'chainfire', refusals: [] });
      // The command has reached the node, which lets it fail.
      expect(await bob.runner.execute(plan, { hasTypedName: true })).toMatchObject({ outcome: 'failed' });
    },
  );
});

it('refuses to restart a quorum member, even after typed confirmation, once a restart from another console has taken another member down', async () => {
  const shm = sharedMemory();
  const [alice, bob] = await Promise.all([startConsole(shm, ALICE, 'alice'), startConsole(shm, BOB, 'bob')]);
  const first = alice.runner.execute(alice.plan('chainfire@node01'));
  await waitFor(() => expect(alice.restarts.length).toBe(1));
  const second = bob.runner.execute(bob.plan('chainfire@node02'), { hasTypedName: true });
  await waitFor(() => expect(bob.others.open()).toHaveLength(1));
  bob.poller.down = ['chainfire@node01'];
  expect(await second).toMatchObject({
    outcome: 'refused',
    message: expect.stringContaining('break a quorum'),
  });
  expect(bob.restarts).toEqual([]);
  for (const channel of alice.restarts) finishCommand(channel, 1, '', 'Job failed');
  await first;
});

describe('a lease note on a node', () => {
  const NOW = 1_800_000_000_000;
  const note = (atS: number, fields: string): string => `${atS}.5000000000 plasmatop-jump2-7-1 ${fields}`;
  const RESTART =
    'verb=restart&target=chainfire%40node01&node=node01&user=bob&host=jump2&for=40&id=x&unit=chainfire.service';
  /** Parses these notes as listed by a node whose clock shows 1000 s. */
  const parseNotes = (...lines: readonly string[]) =>
    readNotes(['1000', ...lines, ''].join('\n'), topology, 'jump1', NOW);

  it('a lease note shows who is acting and since when, even when the clocks of the hosts differ', () => {
    const [parsedNote] = parseNotes(note(990, RESTART));
    expect(parsedNote?.action).toMatchObject({
      from: 'bob on jump2',
      startedAtMs: NOW - 50_000,
      plan: {
        verb: 'restart',
        target: { service: 'chainfire', node: 'node01' },
        units: ['chainfire.service'],
      },
    });
  });

  it('a lease note dated 100 s before or 1000 s after the current time of the node is ignored as expired', () => {
    expect(parseNotes(note(900, RESTART), note(2000, RESTART))).toEqual([]);
  });

  it('malformed lease notes are ignored, and control characters in a valid note are replaced', () => {
    expect(
      parseNotes('', 'x', '990 plasmatop-a b', note(990, 'verb=constructor&node=node01&user=a&unit=b')),
    ).toEqual([]);
    expect(parseNotes(note(990, RESTART.replace('for=40', 'for=x')))).toEqual([]);
    const [parsedNote] = parseNotes(note(990, RESTART.replace('user=bob', 'user=%1b%5b2Jbob%0a')));
    expect(parsedNote?.action.from).toBe('·bob on jump2');
    expect(readNotes('sh: flock: not found', topology, 'jump1', NOW)).toEqual([]);
  });
});
