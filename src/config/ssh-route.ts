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

type HostPredicate = (host: string) => boolean;
/** `isConditional`: the setting is inside a `Match` block, whose condition is not evaluated. */
type Scope = { readonly applies: HostPredicate; readonly isConditional: boolean };
type Setting = Scope & { readonly key: string; readonly value: string };

const EVERYWHERE: Scope = { applies: () => true, isConditional: false };

/**
 * Compiles a `Host` pattern. A plain name gets no regular expression, because a generated file has thousands of them.
 */
const patternTest = (pattern: string): HostPredicate => {
  if (!/[*?]/u.test(pattern)) return (host) => host === pattern;
  const source = pattern
    .replace(/[.+^$()[\]{}|\\]/gu, '\\$&')
    .replaceAll('?', '.')
    .replace(/\*+/gu, '.*');
  const regex = new RegExp(`^${source}$`, 'u');
  return (host) => regex.test(host);
};

const hostTest = (patterns: readonly string[]): HostPredicate => {
  const includeTests = patterns.filter((pattern) => !pattern.startsWith('!')).map(patternTest);
  const excludeTests = patterns
    .filter((pattern) => pattern.startsWith('!'))
    .map((pattern) => patternTest(pattern.slice(1)));
  return (host) => includeTests.some((test) => test(host)) && !excludeTests.some((test) => test(host));
};

/** `folder`: where a relative `Include` starts. */
type IncludeContext = { readonly home: string; readonly folder: string; readonly depth: number };

/** Returns the scope that a `Host` or `Match` line opens. Only the condition `originalhost` of `Match` is evaluated. */
const blockScope = (key: 'host' | 'match', args: readonly string[], outer: Scope): Scope => {
  const isMatchByName = key === 'match' && args.length === 2 && args[0]?.toLowerCase() === 'originalhost';
  if (key === 'match' && !isMatchByName) return { ...outer, isConditional: true };
  const test = hostTest(isMatchByName ? (args[1] ?? '').split(',') : args);
  return { ...outer, applies: (host) => outer.applies(host) && test(host) };
};

const includedSettings = (
  args: readonly string[],
  scope: Scope,
  context: IncludeContext,
): readonly Setting[] => {
  const paths = args.map((arg) => arg.replace(/^~(?=\/)/u, () => context.home));
  const patterns = paths.map((path) => resolve(context.folder, path));
  const files = patterns.flatMap((pattern) => globSync(pattern.replace(/\*+/gu, '*')).toSorted());
  return files.flatMap((file) => readSettings(file, scope, { ...context, depth: context.depth + 1 }));
};

const isLoginFlag = (arg: string | undefined): boolean => arg === '-i' || arg === '-l';

/** Removes the account and the key file from a ProxyCommand, because they differ between operators. */
const valueWithoutLogin = (key: string, args: readonly string[]): string =>
  args
    .filter((arg, index) => !isLoginFlag(arg) && !isLoginFlag(args[index - 1]))
    .map((arg) => (key === 'proxycommand' ? arg.slice(arg.lastIndexOf('@') + 1) : arg))
    .join(' ');

/** Splits `[ssh://][user@]host[:port]`. */
const parseDestination = (target: string) => {
  const address = target.slice(target.lastIndexOf('@') + 1).replace(/^ssh:\/\//u, '');
  // A bare IPv6 address has no port.
  const [, bracketed, plain, port] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/u.exec(address) ?? [];
  return { host: bracketed ?? plain ?? address, port };
};

const parseSettings = (
  lines: readonly string[],
  outer: Scope,
  context: IncludeContext,
): readonly Setting[] => {
  let scope = outer;
  return lines.flatMap((line): readonly Setting[] => {
    const [, keyword = '', argumentText = ''] = /^(\w+)[\s=]+([^\s=].*)$/u.exec(line.trim()) ?? [];
    const key = keyword.toLowerCase();
    const args = (argumentText.split(' #')[0] ?? '').replaceAll('"', '').trim().split(/\s+/u);
    if (key === 'host' || key === 'match') scope = blockScope(key, args, outer);
    if (key === 'include' && context.depth < DEPTH_MAX) {
      return includedSettings(args, scope, context);
    }
    return ROUTE_KEYS.includes(key) ? [{ key, value: valueWithoutLogin(key, args), ...scope }] : [];
  });
};

const readSettings = (file: string, scope: Scope, context: IncludeContext): readonly Setting[] => {
  const content = readText(file, SSH_CONFIG_MAX_KIB);
  return 'text' in content ? parseSettings(content.text.split('\n'), scope, context) : [];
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
): ((target: string, nodeOptions?: readonly string[]) => string) => {
  const userContext = { home, folder: join(home, '.ssh'), depth: 0 };
  const fileSettings = [
    ...readSettings(configFile ?? join(userContext.folder, 'config'), EVERYWHERE, userContext),
    ...(configFile
      ? []
      : readSettings(SYSTEM_CONFIG, EVERYWHERE, { ...userContext, folder: dirname(SYSTEM_CONFIG) })),
  ];
  const proxyRoutes = (proxy: Setting | undefined, depth: number): readonly string[] => {
    if (proxy === undefined || proxy.value === 'none') return [];
    if (proxy.key !== 'proxyjump' || depth >= DEPTH_MAX) return [proxy.value];
    return proxy.value.split(',').map((hop) => routeTo(hop, [], depth + 1));
  };
  const routeTo = (target: string, overrides: readonly string[], depth: number): string => {
    const { host, port } = parseDestination(target);
    const settings = [...parseSettings(overrides, EVERYWHERE, userContext), ...fileSettings].filter(
      ({ applies }) => applies(host),
    );
    const firstSetting = (...keys: readonly string[]) =>
      settings.find(({ key, isConditional }) => !isConditional && keys.includes(key));
    const proxies = proxyRoutes(firstSetting('proxyjump', 'proxycommand'), depth);
    const hostName = (firstSetting('hostname')?.value ?? '%h').replaceAll('%h', () => host).toLowerCase();
    const conditionalSettings = settings
      .filter(({ isConditional }) => isConditional)
      .map((setting) => `${setting.key}? ${setting.value}`);
    const domains = /[.:]/u.test(hostName) ? undefined : firstSetting('canonicaldomains')?.value;
    const machine = domains === undefined ? hostName : `${hostName}.${domains}`;
    return [
      ...proxies,
      `${machine}:${port ?? firstSetting('port')?.value ?? 22}`,
      ...conditionalSettings,
    ].join(' > ');
  };
  return (target, overrides = []) => routeTo(target, [...overrides, ...options], 0);
};
