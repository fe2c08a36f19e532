/**
 * Tests how readServers finds the program and configuration files of a unit, and that one bad file does not affect
 * the others. The node is a temporary folder (ROOT) read by a real shell.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import { readServers } from '../../../../src/observe/servers/read-servers.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { configuredNode, systemctlShowOutput, UNIT } from '../../../helpers/configured-node.ts';

it.each([
  ['/srv/venv/bin/gunicorn app:app', 'gunicorn'],
  ['/usr/bin/env A=b /usr/bin/uwsgi --ini a.ini', 'uwsgi'],
  ['/bin/sh -c exec caddy run', 'caddy'],
  ['/usr/bin/docker run nginx', 'docker'],
])('identifies the program in the command line %s with one query to the node', async (command, program) => {
  const node = configuredNode(systemctlShowOutput(command));
  expect(await readServers(node.shellWith(), [UNIT])).toEqual(new Map([[UNIT, { program }]]));
  expect(node.traffic.lines).toHaveLength(1);
});

it('leaves out a unit that is not running', async () => {
  const node = configuredNode(systemctlShowOutput('/usr/sbin/nginx').replace('=active', '=failed'));
  expect(await readServers(node.shellWith(), [UNIT])).toEqual(new Map());
});

it('resolves with undefined if the node does not answer', async () => {
  const runLine = async () => ({ ok: false, failure: { kind: 'closed', detail: '', remedy: '' } });
  expect(await readServers(shellOn({ runLine } as unknown as SshConnection), [UNIT])).toBeUndefined();
});

it("prefers the running process's command line to the unit's", async () => {
  const node = configuredNode('', { 'running.conf': 'http { server { listen 81; } }' });
  const child = spawn('cat', {
    argv0: `nginx: master process nginx -c ${node.root}/running.conf -g daemon on;`,
  });
  onTestFinished(async () => {
    child.stdin.end();
    await once(child, 'close');
  });
  await once(child, 'spawn');
  node.write('.shown', systemctlShowOutput('nginx -c ROOT/edited.conf', `MainPID=${child.pid}`));
  expect(await node.configuration()).toMatchObject({ sites: [{ port: 81 }], problems: [] });
});

it('reports each unreadable or invalid included file, and still finds the sites in the other files', async () => {
  const site = (name: string) => `server { server_name ${name}.example; }\n`;
  const node = configuredNode(systemctlShowOutput('nginx -c ROOT/nginx.conf'), {
    'nginx.conf':
      'http { include sites/*; include closed/*; include absent.conf; include "$(echo secret >&2)"; }',
    'sites/a\nplasmatop:end': site('odd'),
    'sites/brace': `} ${site('brace')}`,
    'sites/cycle': 'include ./sites/cycle;',
    'sites/folder/a': site('folder'),
    'sites/large': `${'#\n'.repeat(4.3e6)}${site('large')}`,
    'sites/private': site('private'),
    'sites/quote': 'server { root "/srv; }',
    'sites/z': site('good'),
    'closed/a': site('closed'),
  });
  const pathOf = (name: string) => join(node.root, name);
  symlinkSync('loop', pathOf('sites/loop'));
  execFileSync('mkfifo', [pathOf('sites/pipe')]);
  for (const name of ['sites/private', 'closed']) chmodSync(pathOf(name), 0);
  const configuration = await node.configuration().finally(() => chmodSync(pathOf('closed'), 0o755));
  expect(configuration?.sites.flatMap(({ names }) => names)).toEqual(['good.example']);
  expect(configuration?.problems.map(({ path, why }) => `${path} ${why}`)).toEqual([
    'ROOT/sites/a?plasmatop:end has a control character in its name',
    'ROOT/sites/brace has a syntax that is not understood',
    'ROOT/sites/cycle includes itself',
    'ROOT/sites/folder is a folder',
    'ROOT/sites/large is larger than 8 MiB, or has a line of more than 64 KiB',
    'ROOT/sites/loop is a link that leads to no file',
    'ROOT/sites/pipe is not a regular file',
    'ROOT/sites/private may not be read by the account',
    'ROOT/sites/quote has a syntax that is not understood',
    'ROOT/closed may not be read by the account',
    'ROOT/absent.conf does not exist',
    'ROOT/$(echo secret >&2) does not exist',
  ]);
});

it('reports an included folder that links to itself instead of looping', async () => {
  const node = configuredNode(systemctlShowOutput('httpd -f ROOT/conf/httpd.conf'), {
    'conf/httpd.conf': 'Include sites',
    'sites/z': 'Listen 81',
  });
  symlinkSync('.', join(node.root, 'sites/loop'));
  expect(await node.configuration()).toMatchObject({
    sites: [{ port: 81 }],
    problems: [{ path: 'ROOT/sites', why: 'includes itself' }],
  });
});

it('uses truncated output, and reports the configuration as incomplete', async () => {
  const node = configuredNode(systemctlShowOutput('haproxy -f ROOT/a.cfg'), {
    'a.cfg': 'listen a\nbind :80\nbind :8080\n',
  });
  const runLine = async (line: string) => {
    const result = await node.shellWith().run(line);
    return result.ok ? { ...result, stdout: result.stdout.replace(/(?<=:808)0.*/su, '') } : result;
  };
  const { state } = node.shellWith();
  const servers = await readServers(shellOn({ runLine, state } as unknown as SshConnection), [UNIT]);
  expect(servers?.get(UNIT)?.configuration).toMatchObject({
    listeners: [{ ports: [80] }],
    problems: [{ path: `${node.root}/a.cfg`, why: expect.stringContaining('only in part') }],
  });
});
