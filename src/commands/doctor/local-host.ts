/** Checks the host that the console runs on. Writes nothing. */

import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { openAudit } from '../../act/audit-file/audit.ts';
import { readRecentAudit } from '../../act/audit-file/read.ts';
import { readServiceHistory } from '../../config/service-history.ts';
import type { Config } from '../../config/types.ts';
import { openDiscoveryStore } from '../../discovery/store.ts';
import { tryRead } from '../../lib/try-read.ts';
import { THIS_HOST } from '../../model/inventory.ts';
import { plural } from '../../model/text/phrases.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { runProcess } from '../../observe/ssh/process.ts';
import type { CommandContext } from '../command.ts';
import { type CheckResult, failed, ok, warning } from './check-result.ts';

const GROUP_WRITABLE = 0o020;
const WORLD_WRITABLE = 0o002;

const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8).padStart(4, '0');

const configResult = ({ file, inventory }: Config): CheckResult => {
  const nodes = plural(inventory.nodes.length, 'node');
  if (file === undefined) return ok('config', `no file: ${nodes}`);
  const summary = `${file}, mode ${modeOf(file)}, ${nodes}`;
  // Anyone who can write to this file can name an ssh_config in it, and an ssh_config can run programs as the operator.
  return (statSync(file).mode & (GROUP_WRITABLE | WORLD_WRITABLE)) === 0
    ? ok('config', summary)
    : warning('config', `${summary}: other users can write to it`, `chmod go-w ${file}`);
};

const clientResult = async (
  { ssh, inventory }: Config,
  { clock, stopped }: CommandContext,
): Promise<CheckResult> => {
  if (!ssh.enabled) return ok('ssh client', 'not used: ssh.enabled is false');
  if (inventory.nodes.every((node) => node.ssh === THIS_HOST)) return ok('ssh client', 'not used');
  const result = await runProcess('ssh', ['-V'], { timeoutMs: 5000, maxBytes: 1024, clock, signal: stopped });
  const version = sanitiseLine(result.stderr.trim().split('\n')[0] ?? '', 80);
  if (result.exitCode === 0) return ok('ssh client', version, result.durationMs);
  const remedy = 'install the OpenSSH client, and make sure that ssh is in PATH';
  return failed('ssh client', result.reason || version, remedy);
};

const mayWrite = (path: string): boolean => tryRead(() => accessSync(path, constants.W_OK)).ok;

const auditResult = ({ audit, readOnly }: Config): CheckResult => {
  const { file } = audit;
  const result = openAudit(file).check();
  // No action runs without an audit record, but a read-only console needs none.
  if (!result.ok) return (readOnly ? warning : failed)('audit', result.problem, result.remedy);
  const exists = existsSync(file);
  return ok('audit', exists ? `${file}, mode ${modeOf(file)}` : `${file}, created at the first action`);
};

/**
 * A Unix socket path has at most 104 bytes on some systems. ssh needs 17 of them, our directory and the socket's name
 * the rest.
 */
const MAX_RUNTIME_DIR_BYTES = 55;

const socketResult = (runtimeDir: string): CheckResult => {
  if (!mayWrite(runtimeDir)) {
    return failed('sockets', `${runtimeDir} is not writable`, 'set TMPDIR to a directory of your own');
  }
  if (Buffer.byteLength(runtimeDir) <= MAX_RUNTIME_DIR_BYTES) return ok('sockets', `in ${runtimeDir}`);
  const remedy = 'set TMPDIR to a shorter path, like /tmp';
  return failed('sockets', `${runtimeDir}: the path is too long for a socket`, remedy);
};

/** Reads the stored data on which the safety checks rely. */
const storedDataResults = async (
  config: Config,
  context: CommandContext,
): Promise<readonly CheckResult[]> => {
  readServiceHistory(config);
  openDiscoveryStore(context, config.inventory.id);
  await readRecentAudit(config.audit.file);
  return context.unreadable
    .takeUnprinted()
    .map(({ problem, remedy }) => warning('stored data', problem, remedy));
};

export const localResults = async (
  config: Config,
  context: CommandContext,
): Promise<readonly CheckResult[]> => [
  configResult(config),
  ...(config.notes ?? []).map(({ file, message, remedy }) =>
    warning('blind spot', sanitiseLine(`${file}: ${message}`), remedy),
  ),
  ok('node.js', process.version),
  await clientResult(config, context),
  auditResult(config),
  ...(await storedDataResults(config, context)),
  socketResult(tmpdir()),
];
