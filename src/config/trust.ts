/**
 * A configuration that was only found in the current folder may come from a cloned repository. Settings that could do
 * harm are refused until the operator has trusted the file's content.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { tryRead } from '../lib/try-read.ts';
import { checkKindOf } from '../model/checks/kinds.ts';
import { remoteCommand } from '../model/text/shell-quote.ts';
import type { CheckSpec, Service, Topology } from '../model/topology.ts';
import { type Environment, statePath } from './paths.ts';
import { ONLY_SELF_AND_ROOT, readSafeText } from './safe-file.ts';
import type { ConfigFile } from './schema.ts';
import { shippedSoftware } from './topology/known-software.ts';
import { checkSchema } from './topology/schema.ts';

/** A setting that needs trust. `at`: its place in the configuration. `does`: "runs page-me on this host". */
export type RiskySetting = { readonly at: readonly string[]; readonly does: string };

export type Trust = {
  readonly riskySettings: readonly RiskySetting[];
  /** Changes with the configuration, and with whatever it runs or sends. */
  readonly digest: string;
};

const sha256 = (text: string | Buffer): string => createHash('sha256').update(text).digest('hex');

/** The digest of a script or a binary; undefined if it is no file that can be read. */
export const programDigest = (path: string): string | undefined => {
  const digest = tryRead(() => (statSync(path).isFile() ? sha256(readFileSync(path)) : undefined));
  return digest.ok ? digest.value : undefined;
};

/** Returns the lines that checks send, except the shipped read-only ones. A custom line could be any command. */
const customSentLines = (services: readonly Service[]): readonly string[] => {
  const linesSentBy = (checks: readonly object[]): readonly string[] =>
    checks.flatMap((check) => ('send' in check ? [check.send].flat().map(String) : []));
  const isKnown = (line: string): boolean =>
    line === 'PING' || shippedSoftware().some(({ checks }) => linesSentBy(checks).includes(line));
  return [...new Set(services.flatMap(({ checks }) => linesSentBy(checks)))].filter((line) => !isKnown(line));
};

/** Returns the commands that differ from the shipped ones, or that run more often or for longer than those do. */
const customCommandLines = (services: readonly Service[]): readonly string[] => {
  const commandsOf = (checks: readonly CheckSpec[]) =>
    checks.flatMap((check) => {
      const { intervalMs = 0, timeoutMs = 0 } = check;
      return check.kind === 'command' ? { line: remoteCommand(check.run), intervalMs, timeoutMs } : [];
    });
  const commandsByService = services.map(({ checks }) => commandsOf(checks));
  if (commandsByService.flat().length === 0) return [];
  const shippedChecks = shippedSoftware().flatMap(({ commands = [] }) => commands);
  const shippedCommands = commandsOf(shippedChecks.map((command) => checkSchema.parse(command)));
  const isShipped = ({ line, intervalMs, timeoutMs }: (typeof shippedCommands)[number]): boolean =>
    shippedCommands.some(
      (command) =>
        command.line === line && command.intervalMs <= intervalMs && command.timeoutMs >= timeoutMs,
    );
  const customCommands = commandsByService.flatMap((commands) =>
    commands.filter((command, index) => {
      const isRepeated = commands.findIndex(({ line }) => line === command.line) < index;
      return isRepeated || !isShipped(command);
    }),
  );
  return [...new Set(customCommands.map(({ line }) => line))];
};

/** `value` has the defaults filled in, and `written` has not. */
type Settings = { readonly value: ConfigFile; readonly written: unknown };

const findRiskySettings = (
  { value, written }: Settings,
  topologyServices: readonly Service[] = [],
): readonly RiskySetting[] => {
  const { ssh, notify, audit, recordHours, tls, prometheus, services = {}, commands = [] } = value;
  /** Returns an entry if the setting has a value, which replaces `%` in the description. */
  const riskIfSet = (
    at: readonly string[],
    value: string | undefined,
    description: string,
  ): readonly RiskySetting[] =>
    value === undefined || value === ''
      ? []
      : [{ at, does: description.replace('%', () => JSON.stringify(value)) }];
  const sendsHeaders = 'sends the headers in %';
  const usesKey = 'logs in with the key %';
  const nodeSshOptions = value.nodes?.flatMap((node) => node.sshOptions ?? []);
  const sshConfig = ssh.config === '/dev/null' ? undefined : ssh.config;
  return [
    ...riskIfSet(['ssh', 'config'], sshConfig, 'lets % run programs on this host'),
    ...riskIfSet(['ssh', 'options'], ssh.options.join(' '), 'gives ssh the options %'),
    ...riskIfSet(['nodes'], nodeSshOptions?.join(' '), 'gives ssh the options %'),
    ...riskIfSet(['notify', 'command'], notify.command.join(' '), 'runs % on this host'),
    ...commands.flatMap(({ run }) => riskIfSet(['commands'], remoteCommand(run), 'runs % on the nodes')),
    ...(value.users ?? []).flatMap(({ check }) =>
      riskIfSet(
        ['users'],
        checkKindOf(check).request(check, check.host ?? '', check.port),
        'runs % repeatedly',
      ),
    ),
    ...riskIfSet(['audit', 'file'], audit.file, 'writes to %'),
    // Recordings older than `recordHours` are deleted, also those of another cluster on the same nodes, so an untrusted
    // file could erase history with a low value. 0 is harmless: it records nothing and deletes nothing.
    ...(recordHours > 0 && Object.hasOwn(Object(written), 'recordHours')
      ? riskIfSet(['recordHours'], String(recordHours), 'keeps only % hours of recordings')
      : []),
    ...riskIfSet(['tls', 'key'], tls.key, usesKey),
    ...riskIfSet(['prometheus', 'headers'], prometheus?.headers, sendsHeaders),
    ...Object.entries(services).flatMap(([name, { headers, key }]) => [
      ...riskIfSet(['services', name, 'headers'], headers, sendsHeaders),
      ...riskIfSet(['services', name, 'key'], key, usesKey),
    ]),
    ...customSentLines(topologyServices).flatMap((line) =>
      riskIfSet(['topology'], line, 'sends % to a service'),
    ),
    ...topologyServices
      .flatMap(({ drain }) => (drain ? [drain.run, drain.undo] : []))
      .flatMap((run) => riskIfSet(['topology'], remoteCommand(run), 'runs % on the nodes')),
    ...customCommandLines(topologyServices).flatMap((line) =>
      riskIfSet(['topology'], line, 'runs % on the nodes'),
    ),
  ];
};

/** Lists the settings that need trust. `topology` is undefined if it needs none. `texts` go into the digest. */
export const trustNeeded = (
  settings: Settings,
  topology: Topology | undefined,
  texts: readonly (string | undefined)[],
): Trust => {
  const riskySettings = findRiskySettings(settings, topology?.services);
  return { riskySettings, digest: sha256(JSON.stringify([texts, riskySettings])) };
};

/**
 * The path of a configuration's trust record, which depends on where the configuration is. A copy in another folder is
 * not trusted: its relative paths mean other files.
 */
const recordPath = (file: string, environment: Environment): string =>
  join(statePath(environment, 'trusted'), sha256(file));

const recordText = (file: string, { digest }: Trust): string => `${digest} ${file}\n`;

/** Compares the file with its trust record. `changed` means that other content was trusted. */
export const trustState = (
  file: string,
  trust: Trust,
  environment: Environment,
): 'trusted' | 'changed' | 'new' => {
  const record = readSafeText(recordPath(file, environment), ONLY_SELF_AND_ROOT);
  if (!('text' in record)) return 'new';
  return record.text === recordText(file, trust) ? 'trusted' : 'changed';
};

/** Trusts this content of the file instead of any earlier one. Returns the error message, or undefined on success. */
export const recordTrust = (file: string, trust: Trust, environment: Environment): string | undefined => {
  const path = recordPath(file, environment);
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    // Nothing is written through a link of another account.
    const oldRecord = readSafeText(path, ONLY_SELF_AND_ROOT);
    if ('fault' in oldRecord) return `${path} is not used: ${oldRecord.fault}`;
    writeFileSync(path, recordText(file, trust), { mode: 0o600, flag: 'text' in oldRecord ? 'w' : 'wx' });
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
  const newRecord = readSafeText(path, ONLY_SELF_AND_ROOT);
  return 'fault' in newRecord ? `${path} is not used: ${newRecord.fault}` : undefined;
};
