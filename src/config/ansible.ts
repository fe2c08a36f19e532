/** Reads the hosts of an Ansible inventory, INI or YAML, with their groups as tags. It runs and evaluates nothing. */

import { existsSync, readdirSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { tryRead } from '../lib/try-read.ts';
import { refuseTemplate, routeOf, type Vars, wordsOf } from './ansible-route.ts';
import type { Environment } from './paths.ts';
import { expandRanges, MAX_NODES, NodesFault, tooMany } from './ranges.ts';
import { lookAt, readText } from './read-text.ts';
import { isNodeName } from './scalars.ts';
import type { NodeEntry } from './schema.ts';

const MAX_GROUPS = 1000;
/** How often hosts may be named, in all groups together. */
const MAX_MENTIONS = 50 * MAX_NODES;
/** This limit ends a loop of symbolic links. */
const MAX_FILES = 10 * MAX_NODES;
const GROUP_NAME = /^\w[\w.-]{0,199}$/u;
/** The variables that say how to reach a host. All others are ignored, whatever they hold. */
const USED =
  /^ansible_((?:ssh_)?(?:host|user|port|pass|password|private_key_file)|ssh_(?:(?:common_|extra_)?args|executable)|connection|group_priority)$/u;
/** The files that Ansible skips in the folder of an inventory, and in a folder of variables. */
const NO_HOSTS =
  /^\.|^(?:(?:host|group)_vars|vars_plugins)$|~$|\.(?:py[co]|swp|bak|rpm|md|txt|rst|orig|cfg|retry)$/u;
const NO_VARS = /^\.|~$|\.(?!(?:ya?ml|json)$)[^.]*$/u;
/** A line of ansible.cfg, or a variable of the environment, that changes the user or the route. */
const ROUTE_SETTING =
  /^(?:ansible_)?(?:remote_(?:user|port)|ssh_executable|ssh_\w{0,9}args(?=.{0,999}(?:proxy|hostname|port|user|\W-[FJlp])))\b/imu;
const NULL = ['', '~', 'null', 'None'];
const EXPORT = 'name an export in another folder: ansible-inventory -i FILE --list --yaml (it holds secrets)';
const MOVE = 'Ansible may take another route; set the same in the inventory or in ssh_config';

type Group = { readonly name: string; readonly vars: Vars; readonly parents: Set<Group> };
type Host = { readonly vars: Vars; readonly groups: Set<Group> };
type Pairs = readonly (readonly [string, unknown])[];

const usedVars = (pairs: Pairs): Vars =>
  Object.fromEntries(
    pairs.flatMap(([key, value]) => {
      const name = USED.exec(key)?.[1]?.replace(/pass$/u, 'password');
      return name === undefined ? [] : [[name, NULL.includes(String(value)) ? undefined : String(value)]];
    }),
  );

const onlyAnsible = (why: string): NodesFault =>
  new NodesFault(`not read, because ${why}; Ansible may find other hosts or addresses there`, EXPORT);

const createLists = () => {
  const groups = new Map<string, Group>();
  const hosts = new Map<string, Host>();
  let mentions = 0;
  const group = (name: string): Group => {
    if (!GROUP_NAME.test(name))
      throw new NodesFault(`"${name}" is not a valid group name`, 'use letters, digits, "-", "_" and "."');
    const found = groups.get(name) ?? { name, vars: {}, parents: new Set() };
    if (groups.set(name, found).size > MAX_GROUPS)
      throw new NodesFault(`it has more than ${MAX_GROUPS} groups`, 'name a smaller inventory');
    return found;
  };
  const addHosts = (to: Group, pattern: string, pairs: Pairs): void => {
    refuseTemplate(pattern, 'the name of a host');
    const port = isIPv6(pattern) ? undefined : /:(\d{1,5})$/u.exec(pattern)?.[1];
    const vars = usedVars(pairs);
    for (const name of expandRanges(port ? pattern.slice(0, -port.length - 1) : pattern)) {
      if (!isNodeName(name) || name.endsWith(':'))
        throw new NodesFault(`"${name}" is not a valid host name`, 'use letters, digits, "-", "_" and "."');
      // The port in a name counts only at the first mention.
      const host = hosts.get(name) ?? { vars: { ...(port && { port }) }, groups: new Set() };
      // Ansible gives the variables of a host to the group of the same name, if there is one by now.
      Object.assign((groups.get(name) ?? host).vars, vars);
      host.groups.add(to);
      mentions += 1;
      if (hosts.set(name, host).size > MAX_NODES || mentions > MAX_MENTIONS) throw tooMany('it');
    }
  };
  return { groups, hosts, group, addHosts };
};

type Lists = ReturnType<typeof createLists>;

/** Ansible reads a value as a literal of Python if it is one. Only after such a value is `#` a comment. */
const LITERAL = /^(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|(\d+))\s*(?:#.*)?$/u;

const pairOf = (text: string): readonly [string, string] => {
  const at = text.indexOf('=');
  if (at < 0) throw new NodesFault(`"${text}" is not a variable assignment`, 'write it as name=value');
  const value = text.slice(at + 1).trim();
  const [, single, double = single, literal = double] = LITERAL.exec(value) ?? [];
  return [text.slice(0, at).trim(), literal?.replace(/\\(['"\\])/gu, '$1') ?? value];
};

const readIni = (text: string, { group, addHosts }: Lists): void => {
  let section = group('ungrouped');
  let kind = 'hosts';
  // Children are resolved last, because naming a group as a child does not yet create it in Ansible.
  const children: [string, Group][] = [];
  const readLine = (line: string): void => {
    const [first, ...rest] = wordsOf(line);
    if (first === undefined || first.startsWith(';')) return;
    const header = /^\[([^:\]]+)(?::(hosts|vars|children))?\]$/u.exec(first);
    if (header !== null) [section, kind] = [group(header[1] ?? ''), header[2] ?? 'hosts'];
    else if (kind === 'children') children.push([first, section]);
    else if (kind === 'vars') Object.assign(section.vars, usedVars([pairOf(line)]));
    else {
      refuseTemplate(first, 'the name of a host');
      // An unquoted template is split at its spaces, and those pieces are not variable assignments.
      addHosts(section, first, rest.filter((word) => word.includes('=') || !line.includes('{{')).map(pairOf));
    }
  };
  for (const [index, line] of text.split('\n').entries()) {
    try {
      readLine(line);
    } catch (error) {
      throw error instanceof NodesFault ? Object.assign(error, { line: index + 1 }) : error;
    }
  }
  for (const [name, parent] of children) group(name).parents.add(parent);
};

/** Every scalar is read as text. Ansible takes a single name for a mapping with that key. */
const pairsOf = (value: unknown): Pairs => {
  if (Array.isArray(value))
    throw new NodesFault('it has a list where Ansible expects a mapping', 'write "web01:", not "- web01"');
  if (typeof value === 'string') return NULL.includes(value) ? [] : [[value, '']];
  return Object.entries(value ?? {});
};

const yamlPairs = (text: string): Pairs => {
  const read = tryRead(() =>
    parse(text, { schema: 'failsafe', merge: true, uniqueKeys: false, logLevel: 'error' }),
  );
  if (!read.ok) throw new NodesFault(`it is not valid YAML: ${read.why.split(/:?\n/u, 1)}`, 'correct it');
  return pairsOf(read.value);
};

const readYaml = (top: Pairs, { group, addHosts }: Lists): void => {
  if (top.some(([key, value]) => key === 'plugin' && typeof value === 'string'))
    throw onlyAnsible('it configures a plugin');
  // Through an alias, a group may contain itself.
  const seen = new Map<Group, Set<unknown>>();
  const readGroup = (name: string, body: unknown): Group => {
    const own = group(name);
    const bodies = seen.get(own) ?? new Set();
    if (bodies.has(body)) return own;
    seen.set(own, bodies.add(body));
    for (const [key, value] of pairsOf(body)) {
      if (key === 'vars') Object.assign(own.vars, usedVars(pairsOf(value)));
      else if (key === 'hosts') for (const [host, vars] of pairsOf(value)) addHosts(own, host, pairsOf(vars));
      else if (key === 'children') for (const child of pairsOf(value)) readGroup(...child).parents.add(own);
      else throw new NodesFault(`group ${name} has the key "${key}"`, 'use hosts, vars and children');
    }
    return own;
  };
  for (const pair of top) readGroup(...pair);
};

/** The groups in the order in which Ansible applies their variables: parents before children, then by priority and name. */
const byPrecedence = ({ groups }: Lists): readonly Group[] => {
  const depths = new Map<Group, number>();
  const path: Group[] = [];
  const depthOf = (group: Group): number => {
    const known = depths.get(group);
    if (known !== undefined) return known;
    if (path.includes(group)) {
      const circle = [...path.slice(path.indexOf(group)), group].map(({ name }) => name);
      throw new NodesFault(`a group contains itself: ${circle.join(' in ')}`, 'remove one of these children');
    }
    path.push(group);
    const depth = 1 + Math.max(group.name === 'all' ? -1 : 0, ...[...group.parents].map(depthOf));
    path.pop();
    depths.set(group, depth);
    return depth;
  };
  for (const group of groups.values()) depthOf(group);
  const priorityOf = ({ vars }: Group): number => Number(vars.group_priority ?? 1);
  return [...groups.values()].sort(
    (a, b) => depthOf(a) - depthOf(b) || priorityOf(a) - priorityOf(b) || (a.name < b.name ? -1 : 1),
  );
};

const readHosts = (path: string, text: string, lists: Lists): void => {
  if (text.startsWith('#!')) throw onlyAnsible('it is a program');
  const first = text.split('\n').find((line) => /^[^#;]/u.test(line.trim())) ?? '';
  const isYaml = /\.(?:ya?ml|json)$/u.test(path) || /^(?:---|\{\s*(?:"|$)|[\w.-]+:(?:\s|$))/u.test(first);
  if (isYaml) readYaml(yamlPairs(text), lists);
  else readIni(text, lists);
};

/**
 * Reads an inventory file or folder. Returns its hosts in order, all paths that were read, and notes on the skipped
 * parts. `chosen` limits the hosts to the values of `--nodes`. Throws a `NodesFault`, also for an unknown route.
 */
export const readAnsible = (path: string, { env, cwd, home }: Environment, chosen?: readonly string[]) => {
  const folder = existsSync(`${path}/.`) ? path : dirname(path);
  const files = [join(folder, 'group_vars'), join(folder, 'host_vars')];
  const notes = new Map<string, NodesFault>();
  const note = (fault: NodesFault, file = path) =>
    notes.set(file + fault.message, Object.assign(fault, { file }));
  const read = (file: string, skipped: RegExp, use: (file: string, text: string) => void): void => {
    if (files.push(file) > MAX_FILES)
      throw new NodesFault('it has too many files', 'look for a loop of symbolic links');
    const names = tryRead(() => readdirSync(file).filter((name) => !skipped.test(name)));
    const found = readText(file);
    try {
      if (names.ok) for (const name of names.value.sort()) read(join(file, name), skipped, use);
      else if ('reason' in found)
        throw new NodesFault(`cannot be read: ${found.reason}`, 'name readable INI or YAML');
      else if (found.text.startsWith('$ANSIBLE_VAULT')) throw onlyAnsible('it is encrypted');
      else use(file, found.text);
    } catch (error) {
      if (!(error instanceof NodesFault)) throw error;
      if (error.remedy !== EXPORT) throw Object.assign(error, { file: error.file ?? file });
      note(error, file);
    }
  };
  const varsAt = (stem: string): Vars => {
    const vars: Vars = {};
    // Only the first that exists counts: a folder hides the file of the same name.
    const paths = ['', '.yml', '.yaml', '.json'].map((extension) => join(folder, stem + extension));
    const first = paths.find((one) => lookAt(one)?.reason !== 'no such file');
    if (first) read(first, NO_VARS, (_, text) => Object.assign(vars, usedVars(yamlPairs(text))));
    return vars;
  };

  const lists = createLists();
  const [all, ungrouped] = [lists.group('all'), lists.group('ungrouped')];
  read(path, NO_HOSTS, (file, text) => readHosts(file, text, lists));
  const order = byPrecedence(lists);
  if (lists.hosts.size === 0)
    throw [...notes.values()][0] ?? new NodesFault('it names no host', 'name an Ansible inventory');
  const onDisk = new Map(order.map((group) => [group, varsAt(`group_vars/${group.name}`)]));
  // The configuration may give a tag to any host.
  const mayName = (name: string) => (word: string) =>
    /(?:^|@)@/u.test(word) || word.split('@').at(-1) === name;
  const hosts = [...lists.hosts].filter(([name]) => chosen?.some(mayName(name)) ?? true);
  const entries = hosts.map(([name, { vars: own, groups }]): NodeEntry => {
    // Iterating over a Set also visits the entries added meanwhile, so this adds all ancestors after the direct groups.
    for (const { parents } of groups) for (const parent of parents) groups.add(parent);
    const tags = [...groups].filter((one) => one !== all && one !== ungrouped).map((one) => one.name);
    const inherited = order.filter((one) => (one === ungrouped ? !tags[0] : one === all || groups.has(one)));
    // Even group_vars/all overrides the group variables in the inventory file.
    const layers = [...inherited.map(({ vars }) => vars), ...inherited.map((group) => onDisk.get(group))];
    const vars: Vars = Object.assign({}, ...layers, own, varsAt(`host_vars/${name}`));
    return { ...routeOf(name, vars, note), ...(tags.length > 0 && { tags }) };
  });

  const outside = (what: string) => new NodesFault(`${what} is outside the inventory, and not read`, MOVE);
  const usual = [`${cwd}/ansible.cfg`, `${home}/.ansible.cfg`, '/etc/ansible/ansible.cfg'];
  const file = [env.ANSIBLE_CONFIG ?? '', ...usual].find(existsSync) ?? '';
  const found = readText(file);
  const [setting] = ROUTE_SETTING.exec('text' in found ? found.text : '') ?? [];
  if (setting) note(outside(setting), file);
  for (const [key, value] of Object.entries(env))
    if (key.startsWith('ANSIBLE_') && ROUTE_SETTING.test(`${key}=${value}`)) note(outside(`$${key}`));
  for (const name of ['group_vars', 'host_vars'])
    if (cwd !== folder && existsSync(join(cwd, name))) note(outside(`./${name}`));
  return { entries, files, notes: [...notes.values()] };
};
