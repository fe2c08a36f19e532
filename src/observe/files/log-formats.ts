/** Reads known/logs/access-logs.yaml, which describes how servers log their requests, and compiles its formats. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { type KeyedField, keyedLayout, type Layout, layoutsOf } from '../../logs/access/layout.ts';
import { parseFormat, plainField } from '../../logs/access/notations.ts';
import { type OutcomeRule, outcomeRuleSchema } from '../../logs/access/outcome.ts';
import type { LogConfiguration, LogSyntax } from '../../model/server-configuration.ts';

/** A way to read a line, with the meaning of what it says. */
export type LogFormat = {
  readonly layout: Layout;
  readonly outcomes: readonly OutcomeRule[];
  /** Programs also use the format to log nothing but their errors. */
  readonly mayOmitSuccesses?: boolean | undefined;
};

const fileSchema = () => {
  const keys = z.record(z.string(), z.array(z.string()));
  const format = z.strictObject({
    line: z.string().optional(),
    json: keys.optional(),
    pairs: keys.optional(),
    contains: z.string().optional(),
    excludes: z.string().optional(),
    mayOmitSuccesses: z.boolean().optional(),
    flags: z.record(z.string(), z.string().regex(/^[a-z]$/u)).optional(),
  });
  const logging = { outcomes: z.array(outcomeRuleSchema).default([]), formats: z.array(format).default([]) };
  const server = z.strictObject({
    programs: z.array(z.string()),
    remedy: z.string(),
    loggedBy: z.string().optional(),
    syntax: z.enum(['nginx', 'apache', 'haproxy']).optional(),
    ...logging,
  });
  return z.strictObject({
    servers: z.array(server),
    applications: z.string(),
    common: z.strictObject(logging),
  });
};
type KnownLogs = z.output<ReturnType<typeof fileSchema>>;
export type KnownServer = KnownLogs['servers'][number];
type FormatDefinition = KnownServer['formats'][number];

/** The build puts the file here as JSON. */
declare const PLASMATOP_ACCESS_LOGS: string | undefined;

let cachedFile: KnownLogs | undefined;

/** The content of the file. Throws if it is invalid, which fails the build. */
export const knownLogs = (): KnownLogs => {
  cachedFile ??=
    typeof PLASMATOP_ACCESS_LOGS === 'string'
      ? (JSON.parse(PLASMATOP_ACCESS_LOGS) as KnownLogs)
      : fileSchema().parse(
          parse(readFileSync(join(import.meta.dirname, '../../../known/logs/access-logs.yaml'), 'utf8')),
        );
  return cachedFile;
};

const keyedFields = (keys: FormatDefinition['json'] = {}): readonly KeyedField[] =>
  Object.entries(keys).flatMap(([name, aliases]) => aliases.map((key) => ({ ...plainField(name), key })));

const compileLayouts = ({ line, json, pairs, ...markers }: FormatDefinition): readonly Layout[] => {
  if (line !== undefined) return layoutsOf(parseFormat('plain', line), markers, keyedFields(pairs));
  return [keyedLayout(json ? 'json' : 'pairs', keyedFields(json ?? pairs), markers)];
};

let cachedDefaults: readonly LogFormat[] | undefined;

/** The formats that are tried on a line for which no configuration gives one, in order. */
export const defaultFormats = (): readonly LogFormat[] => {
  cachedDefaults ??= [...knownLogs().servers, knownLogs().common].flatMap(({ formats, outcomes }) =>
    formats.flatMap((definition) =>
      compileLayouts(definition).map((layout) => ({
        layout,
        outcomes,
        mayOmitSuccesses: definition.mayOmitSuccesses,
      })),
    ),
  );
  return cachedDefaults;
};

/** Compiles a format from a server's configuration. The flags that mark lines of its default format still apply. */
export const configuredFormats = (syntax: LogSyntax, format: string): readonly LogFormat[] => {
  const { outcomes = [], formats = [] } =
    knownLogs().servers.find((server) => server.syntax === syntax) ?? {};
  const layouts = layoutsOf(parseFormat(syntax, format), { flags: formats[0]?.flags });
  return layouts.map((layout) => ({ layout, outcomes }));
};

/** The web server or load balancer that has one of these names; undefined for any other program. */
export const knownServer = (names: readonly string[]): KnownServer | undefined =>
  knownLogs().servers.find(({ programs }) => names.some((name) => programs.includes(name)));

/** Whether the program runs applications that may log their requests. */
export const runsApplications = (program: string): boolean =>
  new RegExp(`^(?:${knownLogs().applications})$`, 'u').test(program);

/** The settings with which a server logs to the journal or to syslog, and their formats. */
export const journalLogging = (configuration: LogConfiguration | undefined) => {
  const settings =
    configuration?.accessLogs.filter(({ destination }) => destination.kind === 'journal') ?? [];
  const formatStrings = [...new Set(settings.flatMap(({ format }) => format ?? []))];
  const formats = configuration
    ? formatStrings.flatMap((format) => configuredFormats(configuration.syntax, format))
    : [];
  return { settings, formats };
};
