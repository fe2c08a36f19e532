/**
 * Tests custom commands, which the operator defines in the configuration: validation, planning and execution over
 * ssh.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withUnits } from '../../../src/act/plan/attempts.ts';
import { planAction } from '../../../src/act/plan/plan.ts';
import { readPage } from '../../../src/app/remote-pages/read.ts';
import { withWatchedUnit } from '../../../src/config/extra-units.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { beginFile } from '../../../src/history/recording/encode.ts';
import { withAction } from '../../../src/model/actions/rollouts.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';
import { type ClusterNode, THIS_HOST } from '../../../src/model/inventory.ts';
import { isRemotePageOpen } from '../../../src/state/remote-page.ts';
import { mount } from '../../helpers/mount.tsx';
import { planInDialog, withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { openSshPool } from '../../helpers/ssh-pool.ts';
import { finishCommand } from '../../helpers/ssh-server.ts';
import { startSshd } from '../../helpers/sshd.ts';
import { startSshRunnerBench } from '../act/bench.ts';

const EXAMPLE = readFileSync(new URL('../../../docs/custom-commands.yaml', import.meta.url), 'utf8');

/** Loads this configuration. A file that is named explicitly, as with --config, is trusted. */
const load = (text: string, isNamed = true) => {
  const cwd = mkdtempSync(join(tmpdir(), 'plasmatop-own-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const file = join(cwd, 'plasmatop.yaml');
  writeFileSync(file, text);
  return loadConfig({ env: {}, cwd, home: join(cwd, 'home'), ...(isNamed && { file }) });
};

const configProblems = (text: string, isNamed = true): string => {
  const loaded = load(text, isNamed);
  return loaded.ok ? '' : formatProblems(loaded.problems);
};

/** Renders a console on a healthy sample cluster with the custom commands of this configuration. */
const consoleWith = (text: string, readOnly = false) => {
  const loaded = load(text);
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  const { commands = [], ui } = loaded.config;
  const store = sampleStore('healthy', { commands, keys: ui.keys, readOnly });
  return { store, effects: withPlanner(store), screen: mount(store), commands };
};

it('rejects a custom command in an untrusted file, with a key already in use, or for an unknown service', () => {
  expect(configProblems(`${EXAMPLE}topology: found\n`)).toBe('');
  expect(configProblems(EXAMPLE, false)).toContain('runs "sudo -n systemctl reboot" on the nodes');
  expect(configProblems(EXAMPLE.replace('key: B', 'key: r'))).toContain('r is the key of act, too');
  expect(configProblems(EXAMPLE.replace('key: B', 'key: W'))).toContain(
    'W is the key of own:switchover, too',
  );
  expect(configProblems(`${EXAMPLE}topology: plasmacloud\n`)).toContain('there is no service patroni');
});

it('the key of a custom command opens a confirmation for the leader or all nodes, unless the console is read-only', () => {
  const text = EXAMPLE.replace('[patroni]', '[chainfire]');
  const { store, screen } = consoleWith(text);
  expect(screen.text()).toContain('W switchover  B reboot');
  expect(screen.press('W', '\t')).toMatch(/3 votes now, 2[\s│║]+during[\s│║]+the[\s│║]+action/u);
  expect(planInDialog(store).target.node).toBe(
    store.getState().cluster.services.get('chainfire')?.quorum?.leader,
  );
  expect(consoleWith(text).screen.press('B')).toContain('Run reboot on 3 nodes');
  const readOnlyConsole = consoleWith(text, true);
  expect(readOnlyConsole.screen.press('B')).toContain('read-only');
  expect(readOnlyConsole.effects).toEqual([]);
});

it('groups nodes with identical output, sanitizes the output, and enforces the output and time limits', async () => {
  const sshd = await startSshd();
  onTestFinished(() => sshd.close());
  const { connection } = openSshPool(sshd.configFile);
  const outputPageOf = async (run: readonly string[], timeout = '20s'): Promise<string> => {
    const command = JSON.stringify({ name: 'look', key: 'B', run, changes: false, timeout });
    const { store, screen } = consoleWith(`nodes: [a]\ncommands: [${command}]`, true);
    screen.press('B');
    const { remotePage, cluster } = store.getState();
    if (remotePage === undefined) throw new Error('nothing is read');
    const lines = await readPage(remotePage.request, cluster, (node) =>
      node === 'node03' ? undefined : connection,
    );
    store.dispatch({ kind: 'remote-page', remotePage: { ...remotePage, lines } });
    const page = screen.text();
    expect(isRemotePageOpen(store.getState(), remotePage.request)).toBe(true);
    screen.press('1');
    expect(isRemotePageOpen(store.getState(), remotePage.request)).toBe(false);
    return page;
  };
  expect(await outputPageOf(['sh', '-c', 'printf "\\033[2J%s" "$0"; exit 3', '$(id)'])).toMatch(
    /node\[01-02\] \(2\): exit 3\s+·\$\(id\)\s+node03 \(1\): no ssh connection/u,
  );
  expect(await outputPageOf(['printf', '%s=%s', 'password', 'swordfish'])).toContain('password=***');
  expect(await outputPageOf(['yes'])).toContain('(2): ended after 64 KiB of output');
  expect(await outputPageOf(['sleep', '60'], '1s')).toContain('(2): ended after 1 s');
});

it('a custom command fails on a non-zero exit code, and times out if its expected reboot does not happen', async () => {
  const { server, runner, planOf, auditRecords } = await startSshRunnerBench();
  const customCommand = {
    name: 'x',
    services: [],
    run: ['x'],
    changes: true,
    oneNode: false,
    reboots: false,
    timeoutMs: 300,
  };
  const plan = planOf({ verb: 'run', customCommand, target: { kind: 'node', node: 'node02' } });
  server.handle((_command, channel) => finishCommand(channel, 3));
  expect(await runner.execute(plan)).toMatchObject({ outcome: 'failed', message: 'exit 3' });
  expect(auditRecords()[0]).toMatchObject({
    verb: 'run',
    customCommand: 'x',
    commands: [['timeout', '-k', '2', '0.3', 'x']],
  });
  server.handle((_command, channel) => finishCommand(channel, 0));
  const action = await runner.execute(
    planOf({ verb: 'run', customCommand: { ...customCommand, reboots: true }, target: plan.target }),
  );
  expect(action).toMatchObject({
    outcome: 'timeout',
    message: expect.stringContaining('no new boot yet'),
  });
});

const CUSTOM_COMMAND = {
  name: 'x',
  services: [],
  run: ['x'],
  changes: true,
  oneNode: false,
  reboots: false,
  timeoutMs: 20_000,
};

it('a reboot plan shows the risks of a node that runs the console, has no known services or has disabled units', () => {
  const { cluster: healthy } = sampleStore('healthy').getState();
  const planReboot = (change: Partial<ClusterNode>, cluster = healthy) => {
    const nodes = cluster.inventory.nodes.map((node) => ({ ...node, ...change }));
    return planAction({
      ...{
        verb: 'run',
        customCommand: { ...CUSTOM_COMMAND, reboots: true },
        target: { kind: 'node', node: 'node02' },
      },
      cluster: { ...cluster, inventory: { ...cluster.inventory, nodes } },
      sudo: true,
    });
  };
  expect(planReboot({ ssh: THIS_HOST }).hazards?.join()).toContain('the console runs on node02');
  expect(planReboot({ services: [] }).changes[1]).toMatchObject({ kind: 'node-down', isSafe: false });
  expect(planReboot({}).quorum[0]?.after).toBe(3);
  const disabled = withUnits(healthy, 'node02', () => ({ unitFile: 'disabled' }));
  expect(planReboot({}, disabled).quorum[0]?.after).toBe(2);
});

it('reports that the service is still stopped after a custom command exits with 0', async () => {
  const { runner, planOf } = await startSshRunnerBench({
    units: { 'fiberlb.service': { active: 'failed', sub: 'failed' } },
  });
  const target = { kind: 'instance', service: 'fiberlb', node: 'node02' } as const;
  const action = await runner.execute(
    planOf({ verb: 'run', customCommand: { ...CUSTOM_COMMAND, services: ['fiberlb'] }, target }),
  );
  expect(action.message).toBe('exit 0; still stopped: fiberlb');
});

it('adding cron.service to the watch list treats it as a job that may be inactive, even if the topology defines it as a permanent service', () => {
  const loaded = load('nodes: [a]\ntopology: plasmacloud');
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  const { topology } = withWatchedUnit(loaded.config, { unit: 'cron.service', nodes: ['a'] });
  const services = topology.services.map((service) => ({ ...service, job: false }));
  const next = withWatchedUnit(
    { ...loaded.config, topology: { ...topology, services } },
    { unit: 'cron.service', nodes: ['a'] },
  );
  const nodeServices = next.topology.services.filter(({ name }) =>
    next.inventory.nodes[0]?.services.includes(name),
  );
  expect(nodeServices.filter(({ unit }) => unit === 'cron.service')).toMatchObject([{ job: true }]);
});

it.each([
  [255, 'mux_client_request_session: session request failed: Session open refused by peer'],
  [255, 'kex_exchange_identification: read: Connection reset by peer'],
  [1, 'Password change required but no TTY available.'],
])(
  "does not retry or reconnect when a custom command's failure looks like an ssh error: exit %i, %s",
  async (exitCode, stderr) => {
    const { server, runner, planOf, auditRecords } = await startSshRunnerBench();
    server.handle((command, channel) =>
      command.endsWith(' x')
        ? finishCommand(channel, exitCode, '', `${stderr}\n`)
        : finishCommand(channel, 0),
    );
    const plan = planOf({
      verb: 'run',
      customCommand: CUSTOM_COMMAND,
      target: { kind: 'node', node: 'node02' },
    });
    for (const runs of [1, 2]) {
      expect(await runner.execute(plan)).toMatchObject({
        outcome: 'failed',
        message: `exit ${exitCode}: ${stderr}`,
      });
      expect(server.commands().filter((command) => command.endsWith(' x'))).toHaveLength(runs);
    }
    expect(server.connections()).toBe(1);
    expect(auditRecords().at(-1)).toMatchObject({ outcome: 'failed', message: `exit ${exitCode}`, exitCode });
  },
);

it.each([0, 3])(
  'shows the last output line after exit %i, and keeps it out of the audit log and the recording',
  async (exitCode) => {
    const { server, runner, planOf, auditRecords } = await startSshRunnerBench();
    server.handle((_command, channel) => finishCommand(channel, exitCode, 'hunter2\n'));
    const action = await runner.execute(
      planOf({ verb: 'run', customCommand: CUSTOM_COMMAND, target: { kind: 'node', node: 'node02' } }),
    );
    expect(action.message).toMatch(/: hunter2$/u);

    const before = sampleStore('healthy').getState();
    const after = { ...before, rollouts: withAction([], action) };
    const files = {
      head: beginFile(after).lines,
      moment: beginFile(before).encoder.moment([], before, after),
      audit: auditRecords(),
    };
    for (const storedData of Object.values(files)) {
      expect(JSON.stringify(storedData)).toContain(`exit ${exitCode}`);
      expect(JSON.stringify(storedData)).not.toContain('hunter2');
    }
  },
);
