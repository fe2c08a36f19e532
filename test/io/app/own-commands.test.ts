/** The operator's own commands, from the configuration and the key to the node. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { planAction } from '../../../src/act/plan/plan.ts';
import { withUnits } from '../../../src/act/plan/steps.ts';
import { readPage } from '../../../src/app/remote-pages/read.ts';
import { withWatchedUnit } from '../../../src/config/extra-units.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { beginFile } from '../../../src/history/recording/encode.ts';
import { withAction } from '../../../src/model/actions/rollouts.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';
import { type ClusterNode, THIS_HOST } from '../../../src/model/inventory.ts';
import { isRemotePageOpen } from '../../../src/state/remote-page.ts';
import { mount } from '../../helpers/mount.tsx';
import { linksTo } from '../../helpers/open-links.ts';
import { askedPlan, withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { answer } from '../../helpers/ssh-server.ts';
import { startSshd } from '../../helpers/sshd.ts';
import { bench } from '../act/bench.ts';

const EXAMPLE = readFileSync(new URL('../../../docs/own-commands.yaml', import.meta.url), 'utf8');

const load = (text: string, isNamed = true) => {
  const cwd = mkdtempSync(join(tmpdir(), 'plasmatop-own-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const file = join(cwd, 'plasmatop.yaml');
  writeFileSync(file, text);
  return loadConfig({ env: {}, cwd, home: join(cwd, 'home'), ...(isNamed && { file }) });
};

const problems = (text: string, isNamed = true): string => {
  const loaded = load(text, isNamed);
  return loaded.ok ? '' : formatProblems(loaded.problems);
};

const consoleWith = (text: string, readOnly = false) => {
  const loaded = load(text);
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  const { commands = [], ui } = loaded.config;
  const store = sampleStore('healthy', { commands, keys: ui.keys, readOnly });
  return { store, effects: withPlanner(store), screen: mount(store), commands };
};

it('are refused without trust, with a key that is taken, or for a service that cannot exist', () => {
  expect(problems(`${EXAMPLE}topology: found\n`)).toBe('');
  expect(problems(EXAMPLE, false)).toContain('runs "sudo -n systemctl reboot" on the nodes');
  expect(problems(EXAMPLE.replace('key: B', 'key: r'))).toContain('r is the key of act, too');
  expect(problems(EXAMPLE.replace('key: B', 'key: W'))).toContain('W is the key of own:switchover, too');
  expect(problems(`${EXAMPLE}topology: plasmacloud\n`)).toContain('there is no service patroni');
});

it('are planned like a restart, on the leader if they are for one node, and not in read-only mode', () => {
  const text = EXAMPLE.replace('[patroni]', '[chainfire]');
  const { store, screen } = consoleWith(text);
  expect(screen.text()).toContain('W switchover  B reboot');
  expect(screen.press('W')).toMatch(/3 votes now, 2 during the[\s│]+action/u);
  expect(askedPlan(store).target.node).toBe(
    store.getState().cluster.services.get('chainfire')?.quorum?.leader,
  );
  expect(consoleWith(text).screen.press('B')).toContain('Run reboot on 3 nodes');
  const watching = consoleWith(text, true);
  expect(watching.screen.press('B')).toContain('read-only');
  expect(watching.effects).toEqual([]);
});

it('fold equal output, clean it, and end what prints or runs without end', async () => {
  const sshd = await startSshd();
  onTestFinished(() => sshd.close());
  const { connection } = linksTo(sshd.configFile);
  const pageOf = async (run: readonly string[], timeout = '20s'): Promise<string> => {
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
  expect(await pageOf(['sh', '-c', 'printf "\\033[2J%s" "$0"; exit 3', '$(id)'])).toMatch(
    /node\[01-02\] \(2\): exit 3\s+·\$\(id\)\s+node03 \(1\): no ssh connection/u,
  );
  expect(await pageOf(['printf', '%s=%s', 'password', 'swordfish'])).toContain('password=***');
  expect(await pageOf(['yes'])).toContain('(2): ended after 64 KiB of output');
  expect(await pageOf(['sleep', '60'], '1s')).toContain('(2): ended after 1 s');
});

it('fail with the exit code, and a reboot fails if the node has no new boot', async () => {
  const { server, runner, planOf, audited } = await bench();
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
  server.handle((_command, channel) => answer(channel, 3));
  expect(await runner.execute(plan)).toMatchObject({ outcome: 'failed', message: 'exit 3' });
  expect(audited()[0]).toMatchObject({
    verb: 'run',
    customCommand: 'x',
    commands: [['timeout', '-k', '2', '0.3', 'x']],
  });
  server.handle((_command, channel) => answer(channel, 0));
  const action = await runner.execute(
    planOf({ verb: 'run', customCommand: { ...customCommand, reboots: true }, target: plan.target }),
  );
  expect(action).toMatchObject({
    outcome: 'timeout',
    message: expect.stringContaining('not back with a new boot'),
  });
});

const OWN = {
  name: 'x',
  services: [],
  run: ['x'],
  changes: true,
  oneNode: false,
  reboots: false,
  timeoutMs: 20_000,
};

it('warn before they reboot the console’s host, and count what stays down or is not known', () => {
  const { cluster: healthy } = sampleStore('healthy').getState();
  const reboot = (change: Partial<ClusterNode>, cluster = healthy) => {
    const nodes = cluster.inventory.nodes.map((node) => ({ ...node, ...change }));
    return planAction({
      ...{ verb: 'run', customCommand: { ...OWN, reboots: true }, target: { kind: 'node', node: 'node02' } },
      cluster: { ...cluster, inventory: { ...cluster.inventory, nodes } },
      sudo: true,
    });
  };
  expect(reboot({ ssh: THIS_HOST }).hazards?.join()).toContain('the console runs on node02');
  expect(reboot({ services: [] }).changes[1]).toMatchObject({ kind: 'node-down', isSafe: false });
  expect(reboot({}).quorum[0]?.after).toBe(3);
  const disabled = withUnits(healthy, 'node02', () => ({ unitFile: 'disabled' }));
  expect(reboot({}, disabled).quorum[0]?.after).toBe(2);
});

it('do not call a service healthy that stays down', async () => {
  const { runner, planOf } = await bench({
    units: { 'fiberlb.service': { active: 'failed', sub: 'failed' } },
  });
  const target = { kind: 'instance', service: 'fiberlb', node: 'node02' } as const;
  const action = await runner.execute(
    planOf({ verb: 'run', customCommand: { ...OWN, services: ['fiberlb'] }, target }),
  );
  expect(action.message).toBe('exit 0; still stopped: fiberlb');
});

it('an opened unit need not run, even if it must on other nodes', () => {
  const loaded = load('nodes: [a]\ntopology: plasmacloud');
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  const { topology } = withWatchedUnit(loaded.config, { unit: 'cron.service', nodes: ['a'] });
  const services = topology.services.map((one) => ({ ...one, job: false }));
  const next = withWatchedUnit(
    { ...loaded.config, topology: { ...topology, services } },
    { unit: 'cron.service', nodes: ['a'] },
  );
  const here = next.topology.services.filter(({ name }) => next.inventory.nodes[0]?.services.includes(name));
  expect(here.filter(({ unit }) => unit === 'cron.service')).toMatchObject([{ job: true }]);
});

it.each([
  [255, 'mux_client_request_session: session request failed: Session open refused by peer'],
  [255, 'kex_exchange_identification: read: Connection reset by peer'],
  [1, 'Password change required but no TTY available.'],
])('run once and keep the connection if they end as ssh does: exit %i, %s', async (exitCode, said) => {
  const { server, runner, planOf, audited } = await bench();
  server.handle((command, channel) =>
    command.endsWith(' x') ? answer(channel, exitCode, '', `${said}\n`) : answer(channel, 0),
  );
  const plan = planOf({ verb: 'run', customCommand: OWN, target: { kind: 'node', node: 'node02' } });
  for (const runs of [1, 2]) {
    expect(await runner.execute(plan)).toMatchObject({
      outcome: 'failed',
      message: `exit ${exitCode}: ${said}`,
    });
    expect(server.commands().filter((command) => command.endsWith(' x'))).toHaveLength(runs);
  }
  expect(server.connections()).toBe(1);
  expect(audited().at(-1)).toMatchObject({ outcome: 'failed', message: `exit ${exitCode}`, exitCode });
});

it.each([0, 3])(
  'show their last line after exit %i, and keep it out of the audit and the recording',
  async (exitCode) => {
    const { server, runner, planOf, audited } = await bench();
    server.handle((_command, channel) => answer(channel, exitCode, 'hunter2\n'));
    const action = await runner.execute(
      planOf({ verb: 'run', customCommand: OWN, target: { kind: 'node', node: 'node02' } }),
    );
    expect(action.message).toMatch(/: hunter2$/u);

    const before = sampleStore('healthy').getState();
    const after = { ...before, rollouts: withAction([], action) };
    const files = {
      head: beginFile(after).lines,
      moment: beginFile(before).encoder.moment([], before, after),
      audit: audited(),
    };
    for (const kept of Object.values(files)) {
      expect(JSON.stringify(kept)).toContain(`exit ${exitCode}`);
      expect(JSON.stringify(kept)).not.toContain('hunter2');
    }
  },
);
