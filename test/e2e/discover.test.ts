/** Runs `plasmatop discover` where nothing names the nodes: on a terminal it asks for them. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { runProgram } from './demo-cluster.ts';
import { launch } from './driver.ts';
import { steady } from './steady.ts';

let cwd = '';
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'pt-discover-'));
  return () => rmSync(cwd, { recursive: true, force: true });
});

const env = () => ({
  HOME: join(cwd, 'home'),
  XDG_CONFIG_HOME: join(cwd, 'xdg'),
  // Compiled code is not what these tests look for.
  XDG_CACHE_HOME: join(homedir(), '.cache'),
});
const written = () => join(cwd, 'plasmatop.yaml');
const read = (file: string): unknown => parse(readFileSync(file, 'utf8'));

const open = (args: readonly string[] = [], more: Readonly<Record<string, string>> = {}) => {
  const session = launch({ args: ['discover', ...args], cwd, env: { ...env(), ...more } });
  onTestFinished(() => session.dispose());
  return session;
};

it('asks again after a wrong answer, and keeps the answers if no node can be asked', async () => {
  const session = open();
  for (const [question, answer] of [
    [/Nodes, as name or name=address/, 'node01 -x'],
    [/"-x" is not/, 'a.invalid b=b.invalid'],
    [/Name of the cluster/, 'prod'],
    [/CA of the certificates/, 'absent.pem'],
    [/tls\.ca: /, ''],
    [/User on the nodes/, '-x'],
    [/ssh\.user: /, 'ops'],
    [/Read-only: refuse every action/, 'y'],
  ] as const) {
    await session.until(question);
    session.type(answer, 'enter');
  }
  expect(await session.exited).toMatchObject({ code: 69 });
  expect(session.text()).toContain('no node could be asked over ssh');
  expect(statSync(written()).mode & 0o777).toBe(0o644);
  expect(read(written())).toEqual({
    cluster: 'prod',
    nodes: ['a.invalid', { name: 'b', address: 'b.invalid' }],
    ssh: { user: 'ops' },
    readOnly: true,
  });
  expect(await runProgram(['audit'], { cwd, env: env() })).toMatchObject({ exitCode: 0 });
});

it('asks nothing that a flag says, and needs no file for services whose topology is built in', async () => {
  // ssh finds the ssh_config of its user without HOME.
  const ssh = `#!/bin/sh\nPATH='${process.env.PATH}' exec ssh -F '${steady.sshConfigFile}' "$@"\n`;
  writeFileSync(join(cwd, 'ssh'), ssh, { mode: 0o755 });
  const session = open(['--cluster', 'prod', '--read-only', '--out', 'etc'], {
    PATH: `${cwd}${delimiter}${process.env.PATH}`,
  });
  await session.until(/Nodes, as name/);
  session.type('node01 node02 node03', 'enter');
  for (const question of [/CA of the certificates/, /User on/]) {
    await session.until(question);
    session.type('enter');
  }
  expect(await session.exited).toMatchObject({ code: 0 });
  expect(session.text()).toContain('the nodes run PlasmaCloud, whose topology is built in');
  expect(readdirSync(join(cwd, 'etc'))).toEqual(['plasmatop.yaml']);
  expect(read(join(cwd, 'etc', 'plasmatop.yaml'))).toEqual({
    topology: 'plasmacloud',
    nodes: ['node01', 'node02', 'node03'],
    cluster: 'prod',
    readOnly: true,
  });
});

it('keeps the answers when it replaces their file, and trusts what it has written', async () => {
  const kept = { cluster: 'prod', ssh: { config: steady.sshConfigFile }, readOnly: true };
  writeFileSync(written(), JSON.stringify({ nodes: ['node01'], ...kept }), { mode: 0o644 });
  expect(await runProgram(['audit'], { cwd, env: env() })).toMatchObject({ exitCode: 78 });
  const end = await runProgram(['discover', '--config', written(), '--force'], { cwd, env: env() });
  expect(end).toMatchObject({ exitCode: 0, stdout: expect.not.stringContaining('lacks') as unknown });
  expect(read(written())).toMatchObject({ topology: 'topology.yaml', ...kept });
  expect(await runProgram(['audit'], { cwd, env: env() })).toMatchObject({ exitCode: 0 });
});

it('asks nothing if a flag is wrong', async () => {
  const session = open(['--topology', 'absent.yaml']);
  expect(await session.exited).toMatchObject({ code: 78 });
  expect(session.text()).toContain('absent.yaml');
});

it('writes nothing after Ctrl-C', async () => {
  const session = open();
  await session.until(/Nodes, as name/);
  session.type('ctrl-c');
  expect(await session.exited).toMatchObject({ code: 130 });
  expect(readdirSync(cwd)).toEqual([]);
});

it('asks nothing without a terminal', async () => {
  const end = await runProgram(['discover'], { cwd, env: env() });
  expect(end).toMatchObject({ exitCode: 78, stderr: expect.stringContaining('--nodes') as unknown });
  expect(readdirSync(cwd)).toEqual([]);
});
