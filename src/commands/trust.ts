/** `plasmatop trust`: allows the configuration in the current folder to run programs, until its content changes. */

import { basename } from 'node:path';
import { loadConfig } from '../config/load.ts';
import { CONFIG_FILE, candidateFiles, type Environment } from '../config/paths.ts';
import { recordTrust } from '../config/trust.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { type CommandContext, defineCommand, exitCode, refusal, wrongConfig } from './command.ts';
import { CLUSTER_ONLY_FLAGS } from './command-line/flags.ts';

/** Trusts a configuration that plasmatop has just written. A failure is ignored: loading the file reports it later. */
export const trustWritten = (file: string, { env, cwd, home }: Environment): void => {
  if (basename(file) !== CONFIG_FILE) return;
  const loaded = loadConfig({ env, cwd, home, file });
  if (loaded.ok && loaded.trust.riskySettings.length > 0) recordTrust(file, loaded.trust, { env, cwd, home });
};

const trust = async ({ env, cwd, home, stdout }: CommandContext): Promise<number> => {
  const environment = { env: { ...env, PLASMATOP_CONFIG: '' }, cwd, home };
  const [file = ''] = candidateFiles(environment);
  const loaded = loadConfig({ ...environment, found: file, isTrusting: true });
  if (!loaded.ok) throw wrongConfig(loaded.problems);
  const { riskySettings } = loaded.trust;
  if (riskySettings.length === 0) {
    stdout.write(`${file} needs no trust: it runs nothing, and sends no secret\n`);
    return exitCode.ok;
  }
  const failure = recordTrust(file, loaded.trust, environment);
  if (failure !== undefined) {
    const remedy = `name the file instead: --config ${file}`;
    throw refusal(`the trust cannot be saved: ${failure}`, remedy, exitCode.cannotCreate);
  }
  const lines = riskySettings.map(({ at, does }) => `  ${sanitiseLine(`${at.join('.')} ${does}`)}\n`);
  stdout.write(`${file} is trusted until it changes\n${lines.join('')}`);
  return exitCode.ok;
};

export const command = defineCommand({
  flags: {},
  without: CLUSTER_ONLY_FLAGS,
  examples: [['plasmatop trust', 'run this after reading the file; any change to the file ends the trust']],
  exits: [
    ['0', 'trusted, or the file needs no trust'],
    ['73', 'the trust cannot be saved'],
  ],
  run: trust,
});
