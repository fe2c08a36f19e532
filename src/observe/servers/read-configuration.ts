/**
 * Reads the configuration of a web server or load balancer. A configuration holds secrets, so an awk program on the
 * node follows the includes and prints only the directives on its allow-list. That is why no parser library is used: it
 * would need the whole files on this host.
 */

import { SHORT_BYTES, tryRead } from '../../lib/try-read.ts';
import { remoteCommand, withKillTimeout } from '../../model/text/shell-quote.ts';
import type { UnitName } from '../../model/topology.ts';
import { type Command, type Lines, parseParts } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { awkPrograms } from '../files/awk-programs.ts';
import { statFiles } from '../software/manifest.ts';
import { isPlainPath } from '../software/unit-files.ts';
import { interpretApache } from './apache.ts';
import { interpretCaddy } from './caddy.ts';
import { type Directive, directivesNamed, lastValue, parseDirectives, problemOf } from './directives.ts';
import { interpretHaproxy } from './haproxy.ts';
import { interpretNginx } from './nginx.ts';
import type { InterpretedConfiguration, SiteConfiguration, Syntax } from './types.ts';

const INTERPRETERS: Readonly<Record<Syntax, (directives: readonly Directive[]) => InterpretedConfiguration>> =
  {
    nginx: interpretNginx,
    apache: interpretApache,
    haproxy: interpretHaproxy,
    caddy: interpretCaddy,
  };

export const SYNTAXES = Object.keys(INTERPRETERS) as readonly Syntax[];

const KILL_AFTER_S = 6;
const MAX_OUTPUT_BYTES = 2 * 1024 ** 2;
const EMPTY_CONFIGURATION: InterpretedConfiguration = {
  accessLogs: [],
  errorLogs: [],
  sites: [],
  upstreams: [],
};

/** The arguments before the awk program. The filter share/plasmatop-read-only knows each program by its hash. */
export const CONFIGURATION_COMMAND_START = withKillTimeout(KILL_AFTER_S, 'env', 'LC_ALL=C', 'awk');

export const configurationCommand = (syntax: Syntax, unit: UnitName): Command => {
  const programs = awkPrograms();
  return [
    ...CONFIGURATION_COMMAND_START,
    `${programs[`configuration-${syntax}`]} ${programs.configuration}`,
    unit,
  ];
};

type Configuration = InterpretedConfiguration & SiteConfiguration;

/** `stamps` are the lines of `stat` for all files and folders that were read; none if they cannot show every change. */
type Reading = { readonly configuration: Configuration; readonly stamps: Lines };

const pathOf = (stamp: string): string => stamp.split(',').slice(3).join();

/**
 * Parses the output of the awk program; undefined if it did not run. Output that was cut off is used without its last
 * line, which may be incomplete, and adds a problem.
 */
const parseConfiguration = (syntax: Syntax, stdout: string): Reading | undefined => {
  const { status, parts } = parseParts(stdout, { configuration: [] });
  if (status === 'not-run') return undefined;
  const isTruncated = status === 'cut-off';
  const { directives, problems } = parseDirectives(
    isTruncated ? parts.configuration.slice(0, -1) : parts.configuration,
  );
  const interpretation = tryRead(() => INTERPRETERS[syntax](directives), stdout.length > SHORT_BYTES);
  const limitProblems =
    isTruncated || !interpretation.ok ? [problemOf('limit', lastValue(directives, 'main') ?? syntax)] : [];
  const configuration = {
    ...(interpretation.ok ? interpretation.value : EMPTY_CONFIGURATION),
    problems: [...limitProblems, ...problems],
  };
  const stamps = directivesNamed(directives, 'stamp').flatMap(({ args }) => args);
  const areStampsUsable = limitProblems.length === 0 && stamps.map(pathOf).every(isPlainPath);
  return { configuration, stamps: areStampsUsable ? stamps : [] };
};

/** The last readings on a node, by the syntax and the unit. `startedMs` is the start of the unit at that time. */
export type KnownConfigurations = Map<string, Reading & { readonly startedMs: number }>;

const knownByConnection = new WeakMap<object, KnownConfigurations>();

/** Returns the readings that `readConfiguration` reuses on this connection. A caller may add those of an earlier run. */
export const knownConfigurations = (shell: NodeShell): KnownConfigurations =>
  knownByConnection.getOrInsertComputed(shell.key, () => new Map());

const areFilesUnchanged = async (shell: NodeShell, { stamps }: Reading): Promise<boolean> => {
  const stats = stamps.length > 0 ? await statFiles(shell, stamps.map(pathOf)) : undefined;
  return stats !== undefined && stamps.every((stamp) => stats.get(pathOf(stamp))?.stamp === stamp);
};

/** Lets the last reading serve again, unless the unit has been restarted or a file has changed since. */
type Reuse = {
  /** When the running unit became active, on the node's monotonic clock. */
  readonly startedMs?: number | undefined;
  /** The files are not looked at, because discovery has just done that. */
  readonly skipsFileCheck?: boolean;
};

/**
 * Reads the configuration of a unit, which need not be running. `configuration` is absent if the node does not answer,
 * refuses the command or has no awk; `shell` reports the last two as blind spots. Never rejects.
 */
export const readConfiguration = async (
  shell: NodeShell,
  syntax: Syntax,
  unit: UnitName,
  { startedMs, skipsFileCheck = false }: Reuse = {},
): Promise<{ readonly hasResponded: boolean; readonly configuration?: Configuration }> => {
  const key = `${syntax} ${unit}`;
  const last = knownConfigurations(shell).get(key);
  const isSameRun = last !== undefined && last.startedMs === startedMs;
  if (isSameRun && (skipsFileCheck || (await areFilesUnchanged(shell, last))))
    return { hasResponded: true, configuration: last.configuration };
  knownConfigurations(shell).delete(key);
  const result = await shell.run(remoteCommand(configurationCommand(syntax, unit)), {
    maxBytes: MAX_OUTPUT_BYTES,
  });
  if (!result.ok) return { hasResponded: false };
  const reading = parseConfiguration(syntax, result.stdout);
  if (reading && startedMs) knownConfigurations(shell).set(key, { ...reading, startedMs });
  return { hasResponded: true, configuration: reading?.configuration };
};
