/** A node whose commands run in a real shell on this host. Only `systemctl` is replaced, by a script with fixed output. */
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { remoteCommand } from '../../src/model/text/shell-quote.ts';
import { shellOn } from '../../src/observe/collect/shell.ts';
import { readServers } from '../../src/observe/servers/read-servers.ts';
import type { SshConnection } from '../../src/observe/ssh/types.ts';
import { missingToolReason, toolPath } from './tool.ts';

const AWKS = ['mawk', 'gawk', 'busybox'].filter((name) => missingToolReason(name) === undefined);
const NOBODY = 65_534;

export const UNIT = 'web.service';

/** The output of `systemctl show` for a running unit. */
export const systemctlShowOutput = (command: string, ...more: readonly string[]): string =>
  [
    `Id=${UNIT}`,
    'ActiveState=active',
    `ExecStart={ path=${command.split(' ')[0]} ; argv[]=${command} ; ignore_errors=no ; pid=0 }`,
    ...more,
    '',
  ].join('\n');

/**
 * Writes the files into a folder that lasts for one test. `ROOT` stands for that folder in the files, in `showOutput` (the
 * output of systemctl) and in the results.
 */
export const configuredNode = (showOutput: string, files: Readonly<Record<string, string>> = {}) => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'plasmatop-servers-')));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  chmodSync(root, 0o755);
  const write = (name: string, text: string, mode = 0o644): void => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text.replaceAll('ROOT', root), { mode });
  };
  for (const [name, text] of Object.entries({ ...files, '.shown': showOutput })) write(name, text);
  for (const awk of AWKS) {
    write(`.${awk}/systemctl`, '#!/bin/sh\ncat ROOT/.shown\n', 0o755);
    symlinkSync(toolPath(awk) ?? '', join(root, `.${awk}/awk`));
  }
  /** The commands that were sent, and all that the node has printed. */
  const traffic = { lines: [] as string[], output: '' };

  /** `filter` is a forced command. The commands never run as root, who may read every file. */
  const shellWith = (awk = AWKS[0], filter?: string) => {
    const runLine = async (line: string) => {
      const env = { PATH: `${root}/.${awk}:/usr/bin:/bin`, SSH_ORIGINAL_COMMAND: line };
      const account = process.getuid?.() === 0 && { uid: NOBODY, gid: NOBODY };
      const { status, stdout, stderr } = spawnSync('/bin/sh', ['-c', filter ?? line], {
        env,
        cwd: root,
        encoding: 'utf8',
        ...account,
      });
      traffic.lines.push(line);
      traffic.output += stdout + stderr;
      if (filter === undefined) expect(stderr).toBe('');
      return { ok: true, exitCode: status, stdout, stderr, truncated: false, durationMs: 0 };
    };
    const state = { state: 'up', sinceMs: 0 };
    return shellOn({
      runLine,
      state: () => state,
      run: (argv: string[]) => runLine(remoteCommand(argv)),
    } as unknown as SshConnection);
  };

  /** Calls `read` with each awk, and fails unless all give the same result. */
  const withEachAwk = async <T>(read: (shell: ReturnType<typeof shellWith>) => Promise<T>): Promise<T> => {
    const results: T[] = [];
    for (const awk of AWKS) results.push(await read(shellWith(awk)));
    for (const result of results) expect(result).toEqual(results[0]);
    const withoutRoot = (value: unknown): unknown => {
      if (typeof value === 'string') return value.replaceAll(root, 'ROOT');
      if (Array.isArray(value)) return value.map(withoutRoot);
      if (typeof value !== 'object' || value === null) return value;
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, withoutRoot(item)]));
    };
    return withoutRoot(results[0]) as T;
  };

  const configuration = () =>
    withEachAwk(async (shell) => (await readServers(shell, [UNIT]))?.get(UNIT)?.configuration);
  return { root, write, traffic, shellWith, withEachAwk, configuration };
};

/** Reads the configuration of the server that `command` starts, and checks that no word "secret" has left the node. */
export const configurationOf = async (command: string, files: Readonly<Record<string, string>>) => {
  const node = configuredNode(systemctlShowOutput(command), files);
  const configuration = await node.configuration();
  expect(node.traffic.output).not.toContain('secret');
  if (configuration === undefined) throw new Error('the configuration was not read');
  return configuration;
};

export const fileDestination = (path: string) => ({ kind: 'file', path });
