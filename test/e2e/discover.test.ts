/** Runs `plasmatop discover` where nothing names the nodes: on a terminal it asks for them. */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { ownCluster, ownDirectory, ownSession } from './owned.ts';

const open = (cwd: string, ...args: readonly string[]) => {
  const home = ownDirectory();
  const env = { HOME: home, XDG_CONFIG_HOME: home, PATH: `${cwd}${delimiter}${process.env.PATH}` };
  return ownSession({ args: ['discover', ...args], cwd, env });
};

it('writes nothing after Ctrl-C, asks again after a wrong answer, and keeps the answers if no node can be asked', async () => {
  const cwd = ownDirectory();
  const interrupted = open(cwd);
  await interrupted.until(/Nodes, as name/u);
  interrupted.type('ctrl-c');
  expect((await interrupted.exited).code).toBe(130);
  expect(readdirSync(cwd)).toEqual([]);

  const session = open(cwd);
  for (const [prompt, answer] of [
    [/Nodes, as name or name=address/u, 'node01 -x'],
    [/"-x" is not.*Nodes, as name/su, 'a.invalid b=b.invalid'],
    [/Name of the cluster/u, 'prod'],
    [/CA of the certificates/u, 'absent.pem'],
    [/tls\.ca: .*CA of the/su, ''],
    [/User on the nodes/u, '-x'],
    [/ssh\.user: .*User on the/su, 'ops'],
    [/Read-only: refuse every action/u, 'y'],
  ] as const) {
    await session.until(prompt);
    session.type(answer, 'enter');
  }
  expect((await session.exited).code).toBe(69);
  expect(session.text()).toContain('no node could be asked over ssh');
  const file = join(cwd, 'plasmatop.yaml');
  expect(statSync(file).mode & 0o777).toBe(0o644);
  expect(parse(readFileSync(file, 'utf8'))).toEqual({
    cluster: 'prod',
    nodes: ['a.invalid', { name: 'b', address: 'b.invalid' }],
    ssh: { user: 'ops' },
    readOnly: true,
  });
});

it('asks nothing that a flag says, and needs no file for services whose topology is built in', async () => {
  const cwd = ownDirectory();
  const { sshConfigFile } = await ownCluster();
  // ssh finds the ssh_config of its user without HOME.
  const ssh = `#!/bin/sh\nPATH='${process.env.PATH}' exec ssh -F '${sshConfigFile}' "$@"\n`;
  writeFileSync(join(cwd, 'ssh'), ssh, { mode: 0o755 });
  const session = open(cwd, '--cluster', 'prod', '--read-only', '--out', 'etc');
  await session.until(/Nodes, as name/u);
  session.type('node01 node02 node03', 'enter');
  for (const prompt of [/CA of the certificates/u, /User on/u]) {
    await session.until(prompt);
    session.type('enter');
  }
  expect((await session.exited).code).toBe(0);
  expect(session.text()).toContain('the nodes run PlasmaCloud, whose topology is built in');
  expect(readdirSync(join(cwd, 'etc'))).toEqual(['plasmatop.yaml']);
  expect(parse(readFileSync(join(cwd, 'etc', 'plasmatop.yaml'), 'utf8'))).toEqual({
    topology: 'plasmacloud',
    nodes: ['node01', 'node02', 'node03'],
    cluster: 'prod',
    readOnly: true,
  });
});
