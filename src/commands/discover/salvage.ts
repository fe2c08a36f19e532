/** Lets `discover --force` replace a configuration or a topology that has errors. */

import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { parse, stringify } from 'yaml';
import { requestedFile } from '../../config/named-configs.ts';
import { candidateFiles } from '../../config/paths.ts';
import { readSafeText } from '../../config/safe-file.ts';
import { configSchema } from '../../config/schema.ts';
import { tryRead } from '../../lib/try-read.ts';
import { formatProblems } from '../../model/config-problem.ts';
import { isJsonObject } from '../../model/json.ts';
import { type CommandContext, wrongConfig } from '../command.ts';
import { tryConfig } from '../load-config.ts';

/** The settings that a new configuration takes over from the one that it replaces. */
export const KEPT_SETTINGS = ['cluster', 'tls', 'ssh', 'readOnly'];
/** These settings decide what is discovered, and do not depend on a topology. */
const DISCOVERY_SETTINGS = ['nodes', 'via', 'ignoreUnits'];

/** A typing error elsewhere in the file must not end read-only mode. */
const READ_ONLY_LINE = /^readOnly: *true\b/mu;

const removeUnknownKeys = (settings: object): void => {
  for (const issue of configSchema.safeParse(settings).error?.issues ?? []) {
    if (issue.code !== 'unrecognized_keys') continue;
    const block = issue.path.reduce<object>((parent, key) => Reflect.get(parent, key), settings);
    for (const key of issue.keys) Reflect.deleteProperty(block, key);
  }
};

/** The services and ports of a node refer to the topology that is being replaced. */
const withoutServices = (node: unknown): unknown => {
  if (!isJsonObject(node)) return node;
  const { services: _services, ports: _ports, ...rest } = node;
  return rest;
};

/** Reduces a configuration to the nodes and the way to reach them. Throws if the text is not a YAML mapping. */
const accessSettings = (text: string): string => {
  const settings = Object.fromEntries(
    Object.entries<unknown>(parse(text, { logLevel: 'error' })).filter(
      ([key]) => KEPT_SETTINGS.includes(key) || DISCOVERY_SETTINGS.includes(key),
    ),
  );
  if (Array.isArray(settings.nodes)) settings.nodes = settings.nodes.map(withoutServices);
  removeUnknownKeys(settings);
  return stringify(settings);
};

/**
 * If `file` is the configuration in use and has errors, prints them, and returns the text to use instead. That text has
 * the settings that are still usable, or none if flags name the nodes. Throws a `Refusal` if neither is enough.
 */
export const salvageConfig = (file: string, context: CommandContext): string | undefined => {
  const fileInUse = requestedFile(context.flags.config, context) ?? candidateFiles(context).find(existsSync);
  if (fileInUse !== file) return undefined;
  // A file that is named needs no trust, so one that is only untrusted does not count as having errors.
  const withNamedFile = { ...context, flags: { ...context.flags, config: file } };
  const loaded = tryConfig(withNamedFile);
  const content = readSafeText(file, 'any');
  if (loaded.ok || !('text' in content)) return undefined;

  const isUsable = (text: string): boolean => tryConfig(context, undefined, undefined, text).ok;
  const reduced = tryRead(() => accessSettings(content.text));
  const keepsSettings = reduced.ok && isUsable(reduced.value);
  // Trust is tied to the whole text, so the reduced one has none. Its settings must not be dropped for that reason.
  if (reduced.ok && !keepsSettings && tryConfig(withNamedFile, undefined, undefined, reduced.value).ok) {
    const message = 'its settings for ssh or TLS need trust, which a file with errors cannot have';
    const remedy = `read them; if you trust them, add --config ${basename(file)}`;
    throw wrongConfig([...loaded.problems, { file, path: '', message, remedy }]);
  }
  const hasNodeFlags = (context.flags.nodes ?? context.flags.inventory) !== undefined;
  if (!keepsSettings && !(hasNodeFlags && isUsable('{}'))) {
    const message = 'the nodes and their settings cannot be taken from this file';
    const remedy = 'correct it, or replace all its settings: plasmatop discover --force --nodes a,b,c';
    throw wrongConfig([...loaded.problems, ...(hasNodeFlags ? [] : [{ file, path: '', message, remedy }])]);
  }
  const isReadOnly = READ_ONLY_LINE.test(content.text);
  const outcome = keepsSettings
    ? 'only its nodes and its known settings for ssh and TLS are used'
    : `none of its settings is used${isReadOnly ? ', except readOnly' : ''}`;
  context.stderr.write(
    `${formatProblems(loaded.problems)}\nplasmatop: ${file} cannot be loaded, so ${outcome}\n`,
  );
  if (keepsSettings) return reduced.value;
  return isReadOnly ? 'readOnly: true' : '{}';
};
