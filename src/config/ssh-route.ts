/**
 * Works out from ssh_config which machine a destination leads to. `ssh -G` would be exact, but needs a process for each
 * node, and runs the `Match exec` commands of a file that may not be trusted yet.
 */
import { globSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { readText, SSH_CONFIG_MAX_KIB } from './read-text.ts';

const SYSTEM_CONFIG = '/etc/ssh/ssh_config';
/** Includes and jump hosts may form a loop. */
const DEPTH_MAX = 4;
const ROUTE_KEYS = ['hostname', 'port', 'proxyjump', 'proxycommand', 'canonicaldomains'];

type Applies = (host: string) => boolean;
/** `isUnsure`: the setting is inside a `Match` block, whose condition is not evaluated. */
type Scope = { readonly applies: Applies; readonly isUnsure: boolean };
type Setting = Scope & { readonly key: string; readonly value: string };

const EVERYWHERE: Scope = { applies: () => true, isUnsure: false };

/** Most patterns are plain names, and a generated file has thousands of them. */
const patternTest = (pattern: string): Applies => {
  if (!/[*?]/u.test(pattern)) return (host) => host === pattern;
  const source = pattern
    .replace(/[.+^$()[\]{}|\\]/gu, '\\$&')
    .replaceAll('?', '.')
    .replace(/\*+/gu, '.*');
  const regex = new RegExp(`^${source}$`, 'u');
  return (host) => regex.test(host);
};

const hostTest = (patterns: readonly string[]): Applies => {
  const wanted = patterns.filter((one) => !one.startsWith('!')).map(patternTest);
  const excluded = patterns.filter((one) => one.startsWith('!')).map((one) => patternTest(one.slice(1)));
  return (host) => wanted.some((test) => test(host)) && !excluded.some((test) => test(host));
};

/** `folder`: where a relative `Include` starts. */
type Place = { readonly home: string; readonly folder: string; readonly depth: number };

const settingsIn = (lines: readonly string[], outer: Scope, place: Place): readonly Setting[] => {
  let scope = outer;
  return lines.flatMap((line): readonly Setting[] => {
    const [, keyword = '', rest = ''] = /^(\w+)[\s=]+([^\s=].*)$/u.exec(line.trim()) ?? [];
    const key = keyword.toLowerCase();
    const words = (rest.split(' #')[0] ?? '').replaceAll('"', '').trim().split(/\s+/u);
    const isByName = key === 'match' && words.length === 2 && words[0]?.toLowerCase() === 'originalhost';
    if (key === 'match') scope = { ...outer, isUnsure: true };
    if (key === 'host' || isByName) {
      const test = hostTest(isByName ? (words[1] ?? '').split(',') : words);
      scope = { ...outer, applies: (host) => outer.applies(host) && test(host) };
    }
    if (key === 'include' && place.depth < DEPTH_MAX) {
      const paths = words.map((word) => word.replace(/^~(?=\/)/u, () => place.home));
      const patterns = paths.map((path) => resolve(place.folder, path));
      const files = patterns.flatMap((pattern) => globSync(pattern.replace(/\*+/gu, '*')).toSorted());
      return files.flatMap((file) => settingsOf(file, scope, { ...place, depth: place.depth + 1 }));
    }
    // The account and the key in a ProxyCommand differ between operators.
    const impersonal = words
      .filter((word, at) => ![word, words[at - 1]].some((one) => one === '-i' || one === '-l'))
      .map((word) => (key === 'proxycommand' ? word.slice(word.lastIndexOf('@') + 1) : word));
    return ROUTE_KEYS.includes(key) ? [{ key, value: impersonal.join(' '), ...scope }] : [];
  });
};

const settingsOf = (file: string, scope: Scope, place: Place): readonly Setting[] => {
  const read = readText(file, SSH_CONFIG_MAX_KIB);
  return 'text' in read ? settingsIn(read.text.split('\n'), scope, place) : [];
};

/** `options`: `Key=value`, as for ssh's -o. */
export type RouteSettings = { readonly configFile?: string; readonly options: readonly string[] };

/**
 * Returns a function from `[ssh://][user@]host[:port]` to its route: `bastion:22 > 10.0.0.1:22`. Accounts and keys are
 * omitted, so the route is the same for all operators. Settings inside `Match` blocks are appended for every host,
 * because it is safer to treat one machine as two than two machines as one.
 */
export const sshRoutes = (
  { configFile, options }: RouteSettings,
  home: string,
): ((target: string, own?: readonly string[]) => string) => {
  const own = { home, folder: join(home, '.ssh'), depth: 0 };
  const written = [
    ...settingsOf(configFile ?? join(own.folder, 'config'), EVERYWHERE, own),
    ...(configFile ? [] : settingsOf(SYSTEM_CONFIG, EVERYWHERE, { ...own, folder: dirname(SYSTEM_CONFIG) })),
  ];
  const routeTo = (target: string, first: readonly string[], depth: number): string => {
    const address = target.slice(target.lastIndexOf('@') + 1).replace(/^ssh:\/\//u, '');
    // A bare IPv6 address has no port.
    const [, bracketed, plain, port] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/u.exec(address) ?? [];
    const host = bracketed ?? plain ?? address;
    const all = [...settingsIn(first, EVERYWHERE, own), ...written].filter(({ applies }) => applies(host));
    const find = (...keys: readonly string[]) =>
      all.find(({ key, isUnsure }) => !isUnsure && keys.includes(key));
    const { key, value = 'none' } = find('proxyjump', 'proxycommand') ?? {};
    const isJump = key === 'proxyjump' && depth < DEPTH_MAX;
    const proxies =
      value === 'none' ? [] : isJump ? value.split(',').map((hop) => routeTo(hop, [], depth + 1)) : [value];
    const hostName = (find('hostname')?.value ?? '%h').replaceAll('%h', () => host).toLowerCase();
    const unsure = all.filter(({ isUnsure }) => isUnsure).map((one) => `${one.key}? ${one.value}`);
    const domains = /[.:]/u.test(hostName) ? undefined : find('canonicaldomains')?.value;
    const machine = domains === undefined ? hostName : `${hostName}.${domains}`;
    return [...proxies, `${machine}:${port ?? find('port')?.value ?? 22}`, ...unsure].join(' > ');
  };
  return (target, first = []) => routeTo(target, [...first, ...options], 0);
};
