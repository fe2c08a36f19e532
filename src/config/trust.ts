/**
 * A configuration that was only found in the current folder may come from a cloned repository. Settings that could do
 * harm are refused until the operator has trusted the file's content.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { tryRead } from '../lib/try-read.ts';
import { kindOf } from '../model/checks/kinds.ts';
import { remoteCommand } from '../model/text/shell-quote.ts';
import type { CheckSpec, Service, Topology } from '../model/topology.ts';
import { type Environment, statePath } from './paths.ts';
import { NO_OTHERS, readSafeText } from './safe-file.ts';
import type { ConfigFile } from './schema.ts';
import { shippedSoftware } from './topology/known.ts';
import { checkSchema } from './topology/schema.ts';

/** A setting that needs trust. `at`: its place in the configuration. `does`: "runs page-me on this host". */
export type Power = { readonly at: readonly string[]; readonly does: string };

export type Trust = {
  readonly powers: readonly Power[];
  /** Changes with the configuration, and with whatever it runs or sends. */
  readonly digest: string;
};

const sha256 = (text: string | Buffer): string => createHash('sha256').update(text).digest('hex');

/** The digest of a script or a binary; undefined if it is no file that can be read. */
export const programDigest = (path: string): string | undefined => {
  const read = tryRead(() => (statSync(path).isFile() ? sha256(readFileSync(path)) : undefined));
  return read.ok ? read.value : undefined;
};

/** Returns the lines that checks send, except the shipped read-only ones. A custom line could be any command. */
const ownLines = (services: readonly Service[]): readonly string[] => {
  const sent = (checks: readonly object[]): readonly string[] =>
    checks.flatMap((check) => ('send' in check ? [check.send].flat().map(String) : []));
  const isKnown = (line: string): boolean =>
    line === 'PING' || shippedSoftware().some(({ checks }) => sent(checks).includes(line));
  return [...new Set(services.flatMap(({ checks }) => sent(checks)))].filter((line) => !isKnown(line));
};

/** Returns the commands that differ from the shipped ones, or that run more often or for longer than those do. */
const ownCommands = (services: readonly Service[]): readonly string[] => {
  const runs = (checks: readonly CheckSpec[]) =>
    checks.flatMap((check) => {
      const { intervalMs = 0, timeoutMs = 0 } = check;
      return check.kind === 'command' ? { line: remoteCommand(check.run), intervalMs, timeoutMs } : [];
    });
  const all = services.map(({ checks }) => runs(checks));
  if (all.flat().length === 0) return [];
  const written = shippedSoftware().flatMap(({ commands = [] }) => commands);
  const shipped = runs(written.map((command) => checkSchema.parse(command)));
  const own = all.flatMap((here) =>
    here.filter(
      ({ line, intervalMs, timeoutMs }, index) =>
        here.findIndex((one) => one.line === line) < index ||
        !shipped.some(
          (one) => one.line === line && one.intervalMs <= intervalMs && one.timeoutMs >= timeoutMs,
        ),
    ),
  );
  return [...new Set(own.map(({ line }) => line))];
};

/** `value` has the defaults filled in, and `written` has not. */
type Settings = { readonly value: ConfigFile; readonly written: unknown };

const powersOf = ({ value, written }: Settings, described: readonly Service[] = []): readonly Power[] => {
  const { ssh, notify, audit, recordHours, tls, prometheus, services = {}, commands = [] } = value;
  const power = (at: readonly string[], value: string | undefined, does: string): readonly Power[] =>
    value === undefined || value === '' ? [] : [{ at, does: does.replace('%', () => JSON.stringify(value)) }];
  const [sends, logsIn] = ['sends the headers in %', 'logs in with the key %'];
  const ofNodes = value.nodes?.flatMap((node) => node.sshOptions ?? []);
  const sshConfig = ssh.config === '/dev/null' ? undefined : ssh.config;
  return [
    ...power(['ssh', 'config'], sshConfig, 'lets % run programs on this host'),
    ...power(['ssh', 'options'], ssh.options.join(' '), 'gives ssh the options %'),
    ...power(['nodes'], ofNodes?.join(' '), 'gives ssh the options %'),
    ...power(['notify', 'command'], notify.command.join(' '), 'runs % on this host'),
    ...commands.flatMap(({ run }) => power(['commands'], remoteCommand(run), 'runs % on the nodes')),
    ...(value.users ?? []).flatMap(({ check }) =>
      power(['users'], kindOf(check).request(check, check.host ?? '', check.port), 'runs % repeatedly'),
    ),
    ...power(['audit', 'file'], audit.file, 'writes to %'),
    // Older hours are deleted, also those of another cluster on the same nodes. 0 records nothing, and deletes nothing.
    ...(recordHours > 0 && Object.hasOwn(Object(written), 'recordHours')
      ? power(['recordHours'], String(recordHours), 'keeps only % hours of recordings')
      : []),
    ...power(['tls', 'key'], tls.key, logsIn),
    ...power(['prometheus', 'headers'], prometheus?.headers, sends),
    ...Object.entries(services).flatMap(([name, { headers, key }]) => [
      ...power(['services', name, 'headers'], headers, sends),
      ...power(['services', name, 'key'], key, logsIn),
    ]),
    ...ownLines(described).flatMap((line) => power(['topology'], line, 'sends % to a service')),
    ...ownCommands(described).flatMap((line) => power(['topology'], line, 'runs % on the nodes')),
  ];
};

/** Lists the settings that need trust. `topology` is undefined if it needs none. `texts` go into the digest. */
export const trustNeeded = (
  settings: Settings,
  topology: Topology | undefined,
  texts: readonly (string | undefined)[],
): Trust => {
  const powers = powersOf(settings, topology?.services);
  return { powers, digest: sha256(JSON.stringify([texts, powers])) };
};

/** A copy in another folder is not trusted: its relative paths mean other files. */
const recordOf = (file: string, environment: Environment): string =>
  join(statePath(environment, 'trusted'), sha256(file));

const recordText = (file: string, { digest }: Trust): string => `${digest} ${file}\n`;

/** Compares the file with its trust record. `changed` means that other content was trusted. */
export const trustState = (
  file: string,
  trust: Trust,
  environment: Environment,
): 'trusted' | 'changed' | 'new' => {
  const record = readSafeText(recordOf(file, environment), NO_OTHERS);
  if (!('text' in record)) return 'new';
  return record.text === recordText(file, trust) ? 'trusted' : 'changed';
};

/** Trusts this content of the file instead of any earlier one. Returns the error message, or undefined on success. */
export const recordTrust = (file: string, trust: Trust, environment: Environment): string | undefined => {
  const path = recordOf(file, environment);
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    // Nothing is written through a link of another account.
    const before = readSafeText(path, NO_OTHERS);
    if ('fault' in before) return `${path} is not used: ${before.fault}`;
    writeFileSync(path, recordText(file, trust), { mode: 0o600, flag: 'text' in before ? 'w' : 'wx' });
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
  const after = readSafeText(path, NO_OTHERS);
  return 'fault' in after ? `${path} is not used: ${after.fault}` : undefined;
};
