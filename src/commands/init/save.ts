/**
 * Checks a new configuration with the loader, and saves it completely or not at all. Only --force overwrites a file.
 */
import {
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { candidateFiles } from '../../config/discover.ts';
import { type LoadedConfig, loadConfig } from '../../config/load.ts';
import { codeOf } from '../../lib/error-code.ts';
import type { Problem } from '../../model/problem.ts';
import type { CommandContext } from '../context.ts';

export type Kept =
  /** `shadow`: from the current directory the console would find another configuration first. */
  | { readonly ok: true; readonly mode: string; readonly shadow: boolean }
  | { readonly ok: false; readonly problem: Problem };

/** The name of a topology that is written beside its configuration. */
export const TOPOLOGY_FILE = 'topology.yaml';

/** Readable by all: it holds no secret, and others on the host may want to watch with it. */
const MODE = 0o644;

const isThere = (path: string): Problem => ({
  file: path,
  path: '',
  message: 'already exists',
  remedy: 'choose another file with --out FILE, or overwrite it with --force',
});

const statOf = (path: string) => {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch {
    // The same obstacle makes writing fail, and is reported then.
    return undefined;
  }
};

/** Why the file cannot be written there, as far as this is known beforehand. */
export const problemOfPlace = (path: string, force: boolean): Problem | undefined => {
  const found = statOf(path);
  if (found === undefined) return undefined;
  if (found.isFile()) return force ? undefined : isThere(path);
  return {
    file: path,
    path: '',
    message: 'is not a regular file',
    remedy: 'choose another file with --out FILE',
  };
};

/** Reads a text as the loader would. */
export const loadText = (text: string, { env, cwd, home }: CommandContext): LoadedConfig => {
  const directory = mkdtempSync(join(tmpdir(), 'plasmatop-init-'));
  try {
    const file = join(directory, 'plasmatop.yaml');
    writeFileSync(file, text);
    return loadConfig({ env, cwd, home, file });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
};

/** Writes a draft beside the target, and gives it the final name once it is complete. */
export const keepFile = (text: string, path: string, force: boolean, context: CommandContext): Kept => {
  const draft = `${path}.${process.pid}.new`;
  let isDrafted = false;
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(draft, text, { mode: MODE, flag: 'wx' });
    isDrafted = true;
    // A link fails if the name is taken; a rename overwrites.
    if (force) renameSync(draft, path);
    else linkSync(draft, path);
    const [here = ''] = candidateFiles(context);
    const mode = (statSync(path).mode & 0o777).toString(8).padStart(4, '0');
    return { ok: true, mode, shadow: here !== path && existsSync(here) };
  } catch (error) {
    // Without a draft, EEXIST means that a file is where a directory has to be.
    if (isDrafted && codeOf(error) === 'EEXIST') return { ok: false, problem: isThere(path) };
    const message = `cannot be written: ${error instanceof Error ? error.message : String(error)}`;
    const remedy = 'choose a file in a directory that you can write to: --out FILE';
    return { ok: false, problem: { file: path, path: '', message, remedy } };
  } finally {
    if (isDrafted) rmSync(draft, { force: true });
  }
};
