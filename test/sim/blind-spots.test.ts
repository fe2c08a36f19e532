/**
 * Tests that blind spots (data that cannot be read from a node) are reported. The error texts come from the real
 * programs. The whole program runs against the simulated demo cluster in virtual time.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { simulate } from './harness/simulated.ts';

/** Identifies the command that lists a node's sockets with `ss`. */
const SOCKET_QUERY = 'syn-sent';

const doctorWarnings = async ({ run }: ReturnType<typeof simulate>, node: string) =>
  JSON.parse((await run('doctor', '--json', '--node', node)).stdout).nodes[0].findings.filter(
    ({ state }: { readonly state: string }) => state === 'warning',
  );

/** On node02, the matching command prints only its section markers, and `err` on stderr. */
const simulateFailingQuery = (commandPart: string, err: string) => {
  const cluster = simulate();
  cluster.fakeSsh.intercept = ({ node, line }) =>
    node === 'node02' && line.includes(commandPart)
      ? { out: `${line.match(/plasmatop:\w+/gu)?.join('\n')}\n`, err, code: 0 }
      : undefined;
  return cluster;
};

it.each([
  ['dash', 'sh: 1: eval: ss: not found'],
  ['bash', 'bash: line 1: ss: command not found'],
  ['zsh', 'zsh:1: command not found: ss'],
  ['busybox', 'sh: eval: line 0: ss: not found'],
  ['the timeout of busybox', "timeout: can't execute 'ss': No such file or directory"],
  ['the timeout of GNU', "timeout: failed to run command 'ss': No such file or directory"],
])('doctor recognises a missing program in the error message of %s', async (_, error) => {
  expect(await doctorWarnings(simulateFailingQuery(SOCKET_QUERY, error), 'node02')).toEqual([
    {
      check: 'blind spot',
      state: 'warning',
      message: 'ports and connections: ss is not installed',
      remedy: 'install iproute2 there',
    },
  ]);
});

it.each([
  ['find: unrecognized: -cnewer', ['changed files: its find lacks an option']],
  ['grep: /var/log/dpkg.log: Permission denied', ['/var/log/dpkg.log: the account may not read it']],
  // These errors are valid results, not blind spots.
  ["ls: cannot access '/var/lib/systemd/linger': No such file or directory", []],
  ['Unit iam.service could not be found.', []],
])('doctor maps the error "%s" to the blind spots %j', async (error, messages) => {
  expect(await doctorWarnings(simulateFailingQuery(SOCKET_QUERY, error), 'node02')).toMatchObject(
    messages.map((message) => ({ message })),
  );
});

it('shows a refused query as a blind spot in the header and on the node page, until it succeeds', async () => {
  const cluster = simulate();
  cluster.fakeSsh.intercept = ({ node, line }) =>
    node === 'node02' && line.includes('MemTotal') ? { out: '', err: 'only looking', code: 126 } : undefined;
  expect((await cluster.run('status')).stdout).toMatch(
    /Blind spots\n {2}node02 {2}disks and memory: the node refuses the command\n +if its key has a forced/u,
  );
  const screen = await cluster.open();
  await screen.until(/are healthy\. +1 blind spot/u);
  await screen.press(...paletteKeys('blind spots'));
  expect(await screen.until(/disks and memory on node02: .*\s+remedy +if its key/u)).toMatch(HEALTHY);
  await screen.press('2', 'down', 'enter');
  await screen.until(/blind spot +disks and memory: the node refuses the command\s+if its key/u);
  cluster.fakeSsh.intercept = undefined;
  await cluster.clock.advance(60_000);
  expect(screen.text()).not.toMatch(/blind spot|Not seen/u);
});

/** A cluster whose only service has these settings. */
const simulateSingleService = (settings: string) => {
  const cluster = simulate();
  const service = `{ name: iam, title: IAM, unit: iam.service, ${settings} }`;
  writeFileSync(join(cluster.directory, 'own.yaml'), `{ name: own, services: [${service}] }`, {
    mode: 0o600,
  });
  cluster.configure({
    topology: 'own.yaml',
    nodes: [{ name: 'node01', address: '127.0.0.1', ssh: 'node01' }],
  });
  return cluster;
};

it('doctor, status and the console report a check that cannot run as a blind spot', async () => {
  const why = 'its check cannot log in';
  const remedy = 'create the user';
  const cluster = simulateSingleService(`blindSpots: ["${why}. Remedy: ${remedy}"]`);
  expect(await doctorWarnings(cluster, 'node01')).toMatchObject([
    { check: 'blind spot', message: `IAM: ${why}`, remedy },
  ]);
  expect((await cluster.run('status')).stdout).toContain(`Blind spots\n  node01  IAM: ${why}\n    ${remedy}`);
  const { nodes } = JSON.parse((await cluster.run('status', '--json')).stdout);
  expect(nodes[0].blindSpots).toEqual([{ subject: 'IAM', reason: why, remedy }]);
  const screen = await cluster.open();
  await screen.until(/\d blind spot/u);
  await screen.press(...paletteKeys('blind spots'));
  await screen.until(/IAM on node01: its check cannot log in\s+remedy +create the user/u);
  await screen.press('2', 'enter');
  await screen.until(/blind spot +IAM: its check cannot log in\s+create the user/u);
});

it('says in the row of a service that only its port is checked', async () => {
  const cluster = simulateSingleService('checks: [{ id: port, kind: tcp, port: 8080 }]');
  expect((await cluster.run('status')).stdout).toMatch(/^iam +ok +only its port is checked/mu);
  const screen = await cluster.open();
  await screen.until('is healthy');
  await screen.press('1');
  await screen.until(/iam +. ok {2}port only/u);
});

it('reports the user units of lingering accounts as unreadable, except for the ssh account', async () => {
  const cluster = simulate();
  cluster.fakeSsh.rewrite = (out, { node }) =>
    out.replace('plasmatop:lingering\n', `$&ops\n${node === 'node03' ? 'shop\n' : ''}`);
  const { stdout, exitCode } = await cluster.run('status');
  expect(stdout).toContain('Cannot read on node03: the user units of shop');
  expect(exitCode).toBe(0);
});

it('reads the journal when journalctl does not support --namespace', async () => {
  const cluster = simulate();
  const err = "journalctl: unrecognized option '--namespace=*'";
  cluster.fakeSsh.intercept = ({ line }) =>
    line.includes('--namespace') ? { out: '', err, code: 1 } : undefined;
  expect(await doctorWarnings(cluster, 'node01')).toEqual([]);
  await cluster.onNode('node01', 'sudo systemctl restart flashdns');
  await cluster.clock.advance(20_000);
  for (const args of [['flashdns'], ['--grep', 'started']])
    expect((await cluster.run('logs', ...args)).stdout).toContain('Started');
  const screen = await cluster.open();
  await screen.until(HEALTHY);
  await screen.press('L');
  await screen.until('Started');
  expect(cluster.fakeSsh.sent.filter(({ line }) => /sudo.* journalctl/u.test(line))).toEqual([]);
});

it('reports missing journal permission when journalctl prints no entries and only a hint', async () => {
  const cluster = simulate({ config: { ssh: { sudo: false } } });
  const hint = 'Hint: You are currently not seeing messages from other users and the system.';
  cluster.fakeSsh.intercept = ({ line }) => {
    if (!line.startsWith('journalctl')) return undefined;
    return {
      out: '',
      err: line.includes('json') ? '' : hint,
      code: line.includes('--follow') ? undefined : 0,
    };
  };
  expect((await cluster.run('logs', 'iam')).stderr).toContain('no permission to read the journal');
  const screen = await cluster.open();
  await screen.until(/\d blind spot/u);
  await screen.press(...paletteKeys('blind spots'));
  await screen.until('errors in the logs on all 3 nodes');
  await screen.press('1', 'L');
  await screen.until('no permission to read the journal');
});

it('reports missing journal permission when the account can read only its own entries and sudo is not installed', async () => {
  const cluster = simulate();
  const err = 'Hint: You are currently not seeing messages from other users and the system.';
  cluster.fakeSsh.intercept = ({ line }) => {
    if (line.startsWith('sudo -n journalctl'))
      return { out: '', err: 'bash: line 1: sudo: command not found', code: 127 };
    if (!line.startsWith('journalctl')) return undefined;
    // journalctl prints its hint only with text output. The account has no entries of its own.
    return { out: '', err: line.includes('--lines=0') ? err : '', code: 0 };
  };
  expect((await cluster.run('logs', 'iam')).stderr).toContain('no permission to read the journal');
  const screen = await cluster.open();
  await screen.until(/\d blind spot/u);
  await screen.press(...paletteKeys('blind spots'));
  await screen.until('errors in the logs on all 3 nodes: no permission');
});

it('runs an action without sudo when logged in as root', async () => {
  const cluster = simulate();
  Object.assign(cluster.fakeSsh, { user: 'root' });
  expect(await cluster.run('restart', 'flashdns@node01', '--yes')).toMatchObject({ exitCode: 0 });
  expect(cluster.fakeSsh.sent.filter(({ line }) => line.includes('sudo -n'))).toEqual([]);
});
