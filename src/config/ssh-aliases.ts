/** Lists the host aliases of an ssh_config and the files it includes, to select nodes by a pattern such as `prod-*`. */
import { globSync, statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { readText, SSH_CONFIG_MAX_KIB } from './read-text.ts';

export type SshAliases = {
  /** In the order of the files, without duplicates. */
  readonly aliases: readonly string[];
  /** Files that exist but cannot be read, with the reason. */
  readonly unread: readonly string[];
};

/** ssh's own limit for nested includes. */
const MAX_DEPTH = 16;

/** Splits a value into words; quotes keep words together, and a word that begins with `#` begins a comment. */
const wordsOf = (value: string): string[] => {
  const words = [...value.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/gu)];
  const end = words.findIndex(([word]) => word.startsWith('#'));
  return words
    .slice(0, end < 0 ? undefined : end)
    .map(([, double, single, plain]) => double ?? single ?? plain ?? '');
};

const isPattern = (word: string): boolean => /[*?!]/u.test(word);

/** Matches `Keyword value` and `Keyword=value`, but not comments and empty lines. */
const LINE = /^([A-Za-z]+)(?:\s*=|\s)(.*)/su;

/** Whether the pattern matches the alias. As in ssh_config, only `*` and `?` are special. */
export const isMeant = (alias: string, pattern: string): boolean => {
  const source = pattern
    .replace(/[\\^$.|+()[\]{}]/gu, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.');
  return new RegExp(`^${source}$`, 'u').test(alias);
};

/** ssh passes over included folders, and links that lead nowhere. */
const isPassedOver = (path: string): boolean => {
  try {
    return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? true;
  } catch {
    return false;
  }
};

/** Reads `file` and the files it includes. As in ssh, relative includes start at `base`. */
export const sshAliases = (source: {
  readonly file: string;
  /** `~/.ssh`, or `/etc/ssh` for the system's file. */
  readonly base: string;
  readonly home: string;
}): SshAliases => {
  const aliases = new Set<string>();
  const unread: string[] = [];
  const read = (file: string, depth: number): void => {
    const content = readText(file, SSH_CONFIG_MAX_KIB);
    if ('reason' in content) {
      unread.push(`${file}: ${content.reason}`);
      return;
    }
    for (const line of content.text.split(/\r?\n/u)) {
      const [, keyword = '', value = ''] = LINE.exec(line.trim()) ?? [];
      switch (keyword.toLowerCase()) {
        case 'host':
          for (const word of wordsOf(value)) if (!isPattern(word)) aliases.add(word);
          break;
        case 'include':
          if (depth < MAX_DEPTH) for (const word of wordsOf(value)) include(word, depth + 1);
          break;
        default:
      }
    }
  };
  const include = (word: string, depth: number): void => {
    const path = word.startsWith('~/') ? join(source.home, word.slice(2)) : word;
    for (const file of globSync(isAbsolute(path) ? path : join(source.base, path)).sort()) {
      if (!isPassedOver(file)) read(file, depth);
    }
  };
  read(source.file, 0);
  return { aliases: [...aliases], unread };
};
