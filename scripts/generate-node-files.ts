/**
 * Writes the files in share/, which administrators install on the nodes: the forced command for read-only keys, and the
 * sudoers rules. The templates are in scripts/node-files/. A test fails when a file is stale.
 */

import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { shippedSoftware } from '../src/config/topology/known-software.ts';
import { FINGERPRINT_PARTS } from '../src/discovery/last-result.ts';
import { RESUME, VERBS, verbs } from '../src/model/actions/verbs.ts';
import { remoteCommand } from '../src/model/text/shell-quote.ts';
import { type Command, marker } from '../src/observe/collect/parts.ts';
import { SCRIPT_COMMAND_START, scriptCommand } from '../src/observe/collect/scripts.ts';
import { LOGS_SCRIPT } from '../src/observe/containers/container-logs.ts';
import { INSPECT_SCRIPT } from '../src/observe/containers/inspect.ts';
import { CERTIFICATES_SCRIPT } from '../src/observe/files/certificate-files.ts';
import { hintCommands } from '../src/observe/files/finder.ts';
import { ANY_DAYS, listCommand, NOW_COMMAND, RECENT_DAYS } from '../src/observe/files/listing.ts';
import { READ_SCRIPT, readCommand } from '../src/observe/files/read-ranges.ts';
import { KNOWN_LINES_SCRIPT } from '../src/observe/files/search-known-lines.ts';
import { FOLLOW_UP_SCRIPT } from '../src/observe/follow-ups/script.ts';
import { LIST_PROCESSES } from '../src/observe/host/activity.ts';
import { CLOUD_INIT_COMMAND, USER_DATA_COMMAND } from '../src/observe/host/cloud-init.ts';
import { ERASED_AT_BOOT_PARTS } from '../src/observe/host/erased-at-boot.ts';
import { HANG_SURVEY_PARTS, PROGRAM_NAMES_COMMAND } from '../src/observe/host/host-collector.ts';
import { hostCommand } from '../src/observe/host/host-command.ts';
import { SHUTDOWN_PARTS } from '../src/observe/host/shutdown.ts';
import { JOBS_SCRIPT } from '../src/observe/jobs/script.ts';
import { SUMMARY_SCRIPT } from '../src/observe/journal/journal-summary.ts';
import { NAMES_SCRIPT } from '../src/observe/names/script.ts';
import { LISTENERS_PARTS } from '../src/observe/poll/passive-port-checks.ts';
import { LIMIT_PARTS } from '../src/observe/processes/limits.ts';
import { pm2LogParts } from '../src/observe/processes/managed-programs.ts';
import { ADDRESS_PARTS, FEW_CONNECTIONS_PARTS } from '../src/observe/processes/process-stats.ts';
import { PROCESSES_COMMAND } from '../src/observe/processes/table.ts';
import { REPLAY_SCRIPT } from '../src/observe/processes/title-positions.ts';
import {
  CONFIGURATION_COMMAND_START,
  configurationCommand,
  SYNTAXES,
} from '../src/observe/servers/read-configuration.ts';
import { LISTENING_COMMAND } from '../src/observe/sockets/sockets.ts';
import { CONNECTIONS_PARTS, LISTENING_PARTS } from '../src/observe/sockets/tables.ts';
import { ABANDONED_COMMAND } from '../src/observe/sockets/unused-ports.ts';
import { CHANGES_COMMAND, RPM_COMMAND } from '../src/observe/software/changes.ts';
import { JOB_QUEUE_PARTS } from '../src/observe/systemd/job-queue.ts';
import { FILES_COMMAND } from '../src/observe/systemd/unit-list.ts';
import { ACCOUNT_COMMAND, LINGERING_PARTS } from '../src/observe/systemd/user-units.ts';

/** The lines that replace each `{{name}}` in a template. */
type Placeholders = Readonly<Record<string, readonly string[]>>;

/** Quotes text for a `case` pattern that matches only this text. Double quotes keep inner single quotes readable. */
const literal = (text: string): string =>
  text.includes("'") ? `"${text.replace(/[\\"$`]/gu, '\\$&')}"` : `'${text}'`;

/** The `case` branches that allow exactly the commands in these shell lines. The template allows the markers. */
const allowLines = (...lines: readonly string[]): readonly string[] =>
  [...new Set(lines.flatMap((line) => line.split('; ')))]
    .filter((command) => !command.startsWith(`echo ${marker('')}`))
    .map((command) => `${literal(command)}) ;;`);

const allow = (...commands: readonly Command[]): readonly string[] =>
  allowLines(...commands.map(remoteCommand));

/** The pattern for a command with any further arguments. */
const withArguments = (command: Command): string => `${literal(`${remoteCommand(command)} `)}*`;

/** The pattern for the arguments of `listCommand` after its paths, with any depth and any age. */
const listingOptions = (): string => {
  const [, options = ''] = remoteCommand(listCommand([], 0, 0)).split(' -maxdepth 0 ');
  const [before, after] = options.split('-mtime -0');
  const withAge = (days: number): string => `[0-9]${literal(` ${before}-mtime -${days}${after}`)}`;
  return [RECENT_DAYS, ANY_DAYS].map(withAge).join(' | ');
};

/** The filter hashes a line up to the quote that closes its script. */
const hashOf = (command: Command): string => {
  const line = remoteCommand(command);
  return createHash('sha256')
    .update(line.slice(0, line.lastIndexOf("'")))
    .digest('hex');
};

const configurationHashes = (): readonly string[] =>
  SYNTAXES.map((syntax) => `${hashOf(configurationCommand(syntax, 'any.service'))}) ;; # ${syntax}`);

const SCRIPTS = {
  containers: INSPECT_SCRIPT,
  'logs of containers': LOGS_SCRIPT,
  'known lines': KNOWN_LINES_SCRIPT,
  'replay of a replica': REPLAY_SCRIPT,
  'follow-ups': FOLLOW_UP_SCRIPT,
  certificates: CERTIFICATES_SCRIPT,
  names: NAMES_SCRIPT,
  'scheduled jobs': JOBS_SCRIPT,
  'summary of the journal': SUMMARY_SCRIPT,
};

const scriptHashes = (): readonly string[] =>
  Object.entries(SCRIPTS).map(([name, script]) => `${hashOf(scriptCommand(script))}) ;; # ${name}`);

const filterPlaceholders = (): Placeholders => {
  const readArgv = readCommand([]);
  // Without folders, the commands that search folders end with `--`.
  const searchesFolders = (command: Command): boolean => command.at(-1) === '--';
  const hints = hintCommands([]);
  return {
    readScriptStart: [withArguments(readArgv.slice(0, readArgv.indexOf(READ_SCRIPT)))],
    readScriptHash: [hashOf(readArgv)],
    scriptStart: [withArguments(SCRIPT_COMMAND_START)],
    scriptHashes: scriptHashes(),
    configurationStart: [withArguments(CONFIGURATION_COMMAND_START)],
    configurationHashes: configurationHashes(),
    unitFiles: allow(FILES_COMMAND),
    runningUnits: allow(...FINGERPRINT_PARTS.files),
    logListing: [listingOptions()],
    logFiles: allow(NOW_COMMAND, ...hints.filter((command) => !searchesFolders(command))),
    logSettings: hints.filter(searchesFolders).map(withArguments).join(' | \\\n').split('\n'),
    localTime: allow(...pm2LogParts('').now),
    host: allowLines(hostCommand([], false, ['fstab', 'optional'])),
    hangingMounts: allow(PROGRAM_NAMES_COMMAND, ...Object.values(HANG_SURVEY_PARTS).flat()),
    processes: allow(
      ...LIMIT_PARTS.processes,
      PROCESSES_COMMAND,
      LIST_PROCESSES,
      ...JOB_QUEUE_PARTS.processes,
    ),
    network: allow(
      ...LISTENERS_PARTS.begin,
      LISTENING_COMMAND,
      ...LISTENING_PARTS.listeners,
      ABANDONED_COMMAND,
      ...[CONNECTIONS_PARTS, FEW_CONNECTIONS_PARTS, ADDRESS_PARTS].flatMap((parts) =>
        Object.values(parts).flat(),
      ),
      ...JOB_QUEUE_PARTS.links,
    ),
    cloudInit: allow(CLOUD_INIT_COMMAND, USER_DATA_COMMAND),
    shutdown: allow(
      ...SHUTDOWN_PARTS.inhibitors,
      ...SHUTDOWN_PARTS.files,
      ...SHUTDOWN_PARTS.locks,
      ...Object.values(ERASED_AT_BOOT_PARTS).flat(),
    ),
    accounts: allow(ACCOUNT_COMMAND, ...LINGERING_PARTS.lingering),
    changes: allowLines(CHANGES_COMMAND, RPM_COMMAND),
  };
};

/**
 * `systemctl enable` also accepts the path of any unit file, which would make a rule for all units equal to root. It is
 * therefore allowed only for units that are named.
 */
const specsFor = (units: 'all' | 'named') => [
  ...VERBS.filter((verb) => units === 'named' || verb !== 'enable').map((verb) => verbs[verb]),
  RESUME,
];

/** The verbs of systemctl with their options, such as `kill -s KILL`. */
const systemctlVerbs = (units: 'all' | 'named' | 'none'): readonly string[] =>
  specsFor(units === 'named' ? units : 'all')
    .filter(({ takesNoUnits = false }) => takesNoUnits === (units === 'none'))
    .map(({ systemctl }) => systemctl.join(' '));

const SYSTEMCTL = '/usr/bin/systemctl';
const RULE_START = '%plasmatop ALL=(root) NOPASSWD:';

const rulesFor = (units: 'all' | 'named', unit: string): readonly string[] =>
  systemctlVerbs(units).map((verb) => `${RULE_START} ${SYSTEMCTL} ${verb} -- ${unit}`);

/** The configuration tests of Debian's packages, each with its unit. */
const configTests = (): readonly (readonly [unit: string, command: string])[] =>
  shippedSoftware().flatMap(({ configTest }) =>
    configTest ? Object.entries(configTest.packaged ?? {}) : [],
  );

const sudoersPlaceholders = (): Placeholders => ({
  verbAlternatives: [systemctlVerbs('named').join('|')],
  commandsWithoutUnit: [
    systemctlVerbs('none')
      .map((verb) => `${SYSTEMCTL} ${verb}`)
      .join(', '),
  ],
  rulesForAllUnits: rulesFor('all', '*'),
  rulesForUnit: rulesFor('named', '$unit'),
  rulesWithoutUnit: systemctlVerbs('none').map((verb) => `${RULE_START} ${SYSTEMCTL} ${verb}`),
  rulesForTests: configTests().map(([, command]) => `${RULE_START} ${command}`),
  testForUnit: configTests().map(([unit, command]) => `${unit}.service) echo '${RULE_START} ${command}' ;;`),
});

type NodeFile = { readonly name: string; readonly text: string; readonly isExecutable: boolean };

/**
 * Fills in a template. Every inserted line gets the indentation of its placeholder. Throws if a placeholder has no
 * text.
 */
const fromTemplate = (name: string, placeholders: Placeholders): NodeFile => {
  const template = readFileSync(new URL(`node-files/${name}.in`, import.meta.url), 'utf8');
  const text = template.replace(/(^ *)?\{\{(\w+)\}\}/gmu, (_, indent = '', key: string) => {
    const lines = placeholders[key];
    if (!lines?.length) throw new Error(`${name}.in: there is no text for {{${key}}}`);
    return lines.map((line) => `${indent}${line}`).join('\n');
  });
  return { name, text, isExecutable: text.startsWith('#!') };
};

/** All files of share/. */
export const nodeFiles = (): readonly NodeFile[] => [
  fromTemplate('plasmatop-read-only', filterPlaceholders()),
  ...['plasmatop-sudoers', 'sudoers.all-units', 'sudoers.named-units'].map((name) =>
    fromTemplate(name, sudoersPlaceholders()),
  ),
  {
    name: 'systemctl-verbs.json',
    text: `${JSON.stringify(systemctlVerbs('all'), null, 2)}\n`,
    isExecutable: false,
  },
];

if (import.meta.main) {
  const folder = new URL('../share/', import.meta.url);
  mkdirSync(folder, { recursive: true });
  for (const { name, text, isExecutable } of nodeFiles()) {
    writeFileSync(new URL(name, folder), text);
    chmodSync(new URL(name, folder), isExecutable ? 0o755 : 0o644);
  }
}
