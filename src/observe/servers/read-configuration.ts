/**
 * Reads the configuration of a web server or load balancer. A configuration holds secrets, so an awk program on the
 * node follows the includes and prints only the directives on its allow-list. That is why no parser library is used: it
 * would need the whole files on this host.
 */

import { SHORT_BYTES, tryRead } from '../../lib/try-read.ts';
import type { SshState } from '../../model/observation.ts';
import { remoteCommand, withKillTimeout } from '../../model/text/shell-quote.ts';
import type { UnitName } from '../../model/topology.ts';
import { type Command, parseParts } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { awkPrograms } from '../files/awk-programs.ts';
import { interpretApache } from './apache.ts';
import { interpretCaddy } from './caddy.ts';
import { type Directive, lastValue, parseDirectives, problemOf } from './directives.ts';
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

/**
 * Parses the output of the awk program; undefined if it did not run. Output that was cut off is used without its last
 * line, which may be incomplete, and adds a problem.
 */
const parseConfiguration = (syntax: Syntax, stdout: string): Configuration | undefined => {
  const { status, parts } = parseParts(stdout, { configuration: [] });
  if (status === 'not-run') return undefined;
  const isTruncated = status === 'cut-off';
  const { directives, problems } = parseDirectives(
    isTruncated ? parts.configuration.slice(0, -1) : parts.configuration,
  );
  const interpretation = tryRead(() => INTERPRETERS[syntax](directives), stdout.length > SHORT_BYTES);
  const limitProblems =
    isTruncated || !interpretation.ok ? [problemOf('limit', lastValue(directives, 'main') ?? syntax)] : [];
  return {
    ...(interpretation.ok ? interpretation.value : EMPTY_CONFIGURATION),
    problems: [...limitProblems, ...problems],
  };
};

type Reading = { readonly hasResponded: boolean; readonly configuration?: Configuration };

/** For how long a reading may be reused, ms. */
const REUSE_MS = 30_000;
/** The latest readings of each connection, by syntax and unit. */
const recentReadings = new WeakMap<SshState, Map<string, Reading>>();

const remember = (connection: SshState, key: string, reading: Reading): void => {
  const readings = recentReadings.get(connection) ?? new Map<string, Reading>();
  recentReadings.set(connection, readings.set(key, reading));
  setTimeout(() => readings.get(key) === reading && readings.delete(key), REUSE_MS).unref();
};

/**
 * Reads the configuration of a unit, which need not be running. `configuration` is absent if the node does not answer,
 * refuses the command or has no awk; `shell` reports the last two as blind spots. With `mayReuse`, a reading of the last
 * 30 s serves instead, such as that of discovery. Never rejects.
 */
export const readConfiguration = async (
  shell: NodeShell,
  syntax: Syntax,
  unit: UnitName,
  { mayReuse = false } = {},
): Promise<Reading> => {
  const key = `${syntax} ${unit}`;
  const recent = mayReuse ? recentReadings.get(shell.state())?.get(key) : undefined;
  if (recent !== undefined) return recent;
  const result = await shell.run(remoteCommand(configurationCommand(syntax, unit)), {
    maxBytes: MAX_OUTPUT_BYTES,
  });
  if (!result.ok) return { hasResponded: false };
  const reading = { hasResponded: true, configuration: parseConfiguration(syntax, result.stdout) };
  if (reading.configuration !== undefined) remember(shell.state(), key, reading);
  return reading;
};
