/**
 * A configuration that was only found in the current folder may come from a cloned repository. Settings that could do
 * harm are refused until the operator has trusted the file's content.
 */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { reasonIn } from '../lib/error-code.ts';
import { tryRead } from '../lib/try-read.ts';
import { checkKindOf } from '../model/checks/kinds.ts';
import { remoteCommand } from '../model/text/shell-quote.ts';
import type { CheckSpec, Service, Topology } from '../model/topology.ts';
import { type Environment, statePath } from './paths.ts';
import type { ConfigFile } from './schema.ts';
import { openStateFile, type StateFile } from './state-file.ts';
import { shippedSoftware } from './topology/known-software.ts';
import { checkSchema } from './topology/schema.ts';
import { type Effect, type Risk, trustDigests } from './trust-digest.ts';

/** A setting that needs trust. `at`: its place in the configuration. `does`: "runs page-me on this host". */
export type RiskySetting = { readonly at: readonly string[]; readonly does: string };

export type Trust = {
  readonly riskySettings: readonly RiskySetting[];
  /** These change with the configuration, and with whatever it runs or sends. A record may have any of them. */
  readonly digests: readonly string[];
};

/** `%` stands for the value. No digest depends on these sentences. */
export const EFFECT_TEXTS: Readonly<Record<Effect, string>> = {
  'ssh-config': 'lets % run programs on this host',
  'ssh-options': 'gives ssh the options %',
  'local-command': 'runs % on this host',
  'node-command': 'runs % on the nodes',
  'user-request': 'runs % repeatedly',
  'audit-file': 'writes to %',
  retention: 'keeps only % hours of recordings',
  key: 'logs in with the key %',
  headers: 'sends the headers in %',
  'sent-line': 'sends % to a service',
};

/** The read-only commands of earlier releases, which remain in the topologies that `discover` has written. */
const FORMERLY_SHIPPED_COMMANDS = [
  { id: 'tracking', kind: 'command', run: ['chronyc', '-n', 'tracking'], interval: '1m' },
];

const sha256 = (text: string | Buffer): string => createHash('sha256').update(text).digest('hex');

/** The digest of a script or a binary; undefined if it is no file that can be read. */
export const programDigest = (path: string): string | undefined => {
  const digest = tryRead(() => (statSync(path).isFile() ? sha256(readFileSync(path)) : undefined));
  return digest.ok ? digest.value : undefined;
};

const linesSentBy = (checks: readonly object[]): readonly string[] =>
  checks.flatMap((check) => ('send' in check ? [check.send].flat().map(String) : []));

/** Whether this is one of the read-only lines of known software. Any other line could be any command. */
const isShippedLine = (line: string): boolean =>
  line === 'PING' || shippedSoftware().some(({ checks }) => linesSentBy(checks).includes(line));

/** Returns the commands that differ from the shipped ones, or that run more often or for longer than those do. */
const customCommandLines = (
  services: readonly Service[],
  otherShippedChecks: readonly object[] = [],
): readonly string[] => {
  const commandsOf = (checks: readonly CheckSpec[]) =>
    checks.flatMap((check) => {
      const { intervalMs = 0, timeoutMs = 0 } = check;
      return check.kind === 'command' ? { line: remoteCommand(check.run), intervalMs, timeoutMs } : [];
    });
  const commandsByService = services.map(({ checks }) => commandsOf(checks));
  if (commandsByService.flat().length === 0) return [];
  const shippedChecks = shippedSoftware().flatMap(({ commands = [] }) => commands);
  const shippedCommands = commandsOf(
    [...shippedChecks, ...otherShippedChecks].map((command) => checkSchema.parse(command)),
  );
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

/** Returns an entry if the setting has a value. */
const riskIfSet = (
  at: readonly string[],
  value: string | undefined,
  effect: Effect,
  isShipped = false,
): readonly Risk[] => (value === undefined || value === '' ? [] : [{ at, effect, value, isShipped }]);

/** Lists the settings that run or send something, even a harmless line. Their order and `at` go into the digest. */
const findRisks = (
  { value, written }: Settings,
  topologyServices: readonly Service[] = [],
): readonly Risk[] => {
  const { ssh, notify, audit, recordHours, tls, prometheus, services = {}, commands = [] } = value;
  const nodeSshOptions = value.nodes?.flatMap((node) => node.sshOptions ?? []);
  const sshConfig = ssh.config === '/dev/null' ? undefined : ssh.config;
  const sentLines = new Set(topologyServices.flatMap(({ checks }) => linesSentBy(checks)));
  const neverShippedCommands = customCommandLines(topologyServices, FORMERLY_SHIPPED_COMMANDS);
  return [
    ...riskIfSet(['ssh', 'config'], sshConfig, 'ssh-config'),
    ...riskIfSet(['ssh', 'options'], ssh.options.join(' '), 'ssh-options'),
    ...riskIfSet(['nodes'], nodeSshOptions?.join(' '), 'ssh-options'),
    ...riskIfSet(['notify', 'command'], notify.command.join(' '), 'local-command'),
    ...commands.flatMap(({ run }) => riskIfSet(['commands'], remoteCommand(run), 'node-command')),
    ...(value.users ?? []).map(({ check }): Risk => {
      const request = checkKindOf(check).request(check, check.host ?? '', check.port);
      return { at: ['users'], effect: 'user-request', value: request, check };
    }),
    ...riskIfSet(['audit', 'file'], audit.file, 'audit-file'),
    // Recordings older than `recordHours` are deleted, also those of another cluster on the same nodes, so an untrusted
    // file could erase history with a low value. 0 is harmless: it records nothing and deletes nothing.
    ...(recordHours > 0 && Object.hasOwn(Object(written), 'recordHours')
      ? riskIfSet(['recordHours'], String(recordHours), 'retention')
      : []),
    ...riskIfSet(['tls', 'key'], tls.key, 'key'),
    ...riskIfSet(['prometheus', 'headers'], prometheus?.headers, 'headers'),
    ...Object.entries(services).flatMap(([name, { headers, key }]) => [
      ...riskIfSet(['services', name, 'headers'], headers, 'headers'),
      ...riskIfSet(['services', name, 'key'], key, 'key'),
    ]),
    ...[...sentLines].flatMap((line) => riskIfSet(['topology'], line, 'sent-line', isShippedLine(line))),
    ...topologyServices
      .flatMap(({ drain }) => (drain ? [drain.run, drain.undo] : []))
      .flatMap((run) => riskIfSet(['topology'], remoteCommand(run), 'node-command')),
    ...customCommandLines(topologyServices).flatMap((line) =>
      riskIfSet(['topology'], line, 'node-command', !neverShippedCommands.includes(line)),
    ),
  ];
};

/** Lists the settings that need trust. `topology` is undefined if it needs none. `texts` go into the digest. */
export const trustNeeded = (
  settings: Settings,
  topology: Topology | undefined,
  texts: readonly (string | undefined)[],
): Trust => {
  const risks = findRisks(settings, topology?.services);
  const riskySettings = risks
    .filter(({ isShipped }) => !isShipped)
    .map(({ at, effect, value }) => ({
      at,
      does: EFFECT_TEXTS[effect].replace('%', () => JSON.stringify(value)),
    }));
  return { riskySettings, digests: trustDigests(texts, risks) };
};

/**
 * Opens a configuration's trust record, whose value is a digest. Its path depends on where the configuration is. A copy
 * in another folder is not trusted: its relative paths mean other files.
 */
const openRecord = (file: string, environment: Environment): StateFile<string> => {
  const encode = (digest: string): string => `${digest} ${file}\n`;
  return openStateFile(join(statePath(environment, 'trusted'), sha256(file)), {
    data: 'trust',
    encode,
    decode: (text) => {
      const [digest = ''] = /^[\da-f]{64}/u.exec(text) ?? [];
      return text === encode(digest) ? { value: digest } : { fault: { kind: 'damaged' } };
    },
  });
};

/** Compares the file with its trust record. `changed` means that other content was trusted. */
export const trustState = (
  file: string,
  { digests }: Trust,
  environment: Environment,
): 'trusted' | 'changed' | 'new' => {
  const { value: digest } = openRecord(file, environment);
  if (digest === undefined) return 'new';
  return digests.includes(digest) ? 'trusted' : 'changed';
};

/** Trusts this content of the file instead of any earlier one. Returns the error message, or undefined on success. */
export const recordTrust = (file: string, trust: Trust, environment: Environment): string | undefined => {
  const error = openRecord(file, environment).save(trust.digests[0] ?? '');
  if (error !== undefined) return reasonIn(error);
  return trustState(file, trust, environment) === 'trusted' ? undefined : 'its record cannot be read';
};
