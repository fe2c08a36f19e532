/**
 * Compares the account that nginx's files name with that of its running workers. Whenever nginx reads its files as
 * root, for a test or a reload, it gives its temporary folders to the account in them. It does so before it opens the
 * logs and the ports, and does not undo it after an error. The old workers can then buffer no large request or answer.
 */

import type { ConfigTestResult } from '../../model/config-test.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import { parseParts } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { lastValue, parseDirectives } from './directives.ts';
import { configurationCommand } from './read-configuration.ts';

const ACCOUNT_CHARS = 32;
const ACCOUNT_NAME = /^\w[\w.-]{0,31}$/u;

/** Resolves with undefined if the main file could not be read. */
const readConfiguredAccount = async (shell: NodeShell, unit: UnitName): Promise<string | undefined> => {
  const output = await shell.stdout(configurationCommand('nginx', unit));
  const { status, parts } = parseParts(output, { configuration: [] });
  const { directives, problems } = parseDirectives(parts.configuration);
  // The included files mostly describe sites, and the line is not allowed there.
  const mainFile = lastValue(directives, 'main');
  const mayBeUnread = status !== 'complete' || problems.some(({ path }) => path === mainFile);
  return lastValue(directives, 'user') ?? (mayBeUnread ? undefined : lastValue(directives, 'default_user'));
};

/** Resolves with undefined if the accounts are the same, or if one of them is not known. Never rejects. */
export const readChangedAccount = async (
  shell: NodeShell,
  unit: UnitName,
  masterPid: string,
): Promise<ConfigTestResult['changedAccount']> => {
  const configured = await readConfiguredAccount(shell, unit);
  if (configured === undefined || !ACCOUNT_NAME.test(configured)) return undefined;
  const [[userId] = [], workerLines = []] = await Promise.all([
    shell.lines(['id', '-u', '--', configured]),
    shell.lines(['ps', '-o', 'uid=', '-o', `user:${ACCOUNT_CHARS}=`, '--ppid', masterPid]),
  ]);
  const workers = workerLines.map((line) => line.trim().split(/ +/u));
  const running = workers[0]?.[1];
  // nginx rejects an account that does not exist before it touches the folders.
  if (userId === undefined || running === undefined || workers.some(([id]) => id === userId))
    return undefined;
  return { running: sanitiseLine(running, ACCOUNT_CHARS), configured };
};
