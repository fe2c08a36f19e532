/**
 * Reads the hosts of an Ansible inventory, INI or YAML, with their groups as tags. It runs and evaluates nothing.
 * A host's variables come from four layers, of which later ones win: its groups in the inventory, group_vars/, its own
 * entry in the inventory, and host_vars/. ansible-route.ts converts them to a route.
 */

import { existsSync, readdirSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import { tryRead } from '../lib/try-read.ts';
import { type AnsibleVars, ansibleNodeEntry, refuseTemplate, shlexSplit } from './ansible-route.ts';
import type { Environment } from './paths.ts';
import { expandRanges, MAX_NODES, NodeListError, tooManyNodesError } from './ranges.ts';
import { checkReadable, readText } from './read-text.ts';
import { isNodeName } from './scalars.ts';
import type { NodeEntry } from './schema.ts';

const MAX_GROUPS = 1000;
/** How often hosts may be named, in all groups together. */
const MAX_MENTIONS = 50 * MAX_NODES;
/** This limit ends a loop of symbolic links. */
const MAX_FILES = 10 * MAX_NODES;
const GROUP_NAME = /^\w[\w.-]{0,199}$/u;
/** The variables that say how to reach a host. All others are ignored, whatever they hold. */
const CONNECTION_VARIABLE =
  /^ansible_((?:ssh_)?(?:host|user|port|pass|password|private_key_file)|ssh_(?:(?:common_|extra_)?args|executable)|connection|group_priority)$/u;
/** In an inventory's folder, Ansible skips hidden files, the folders of variables, backups and these extensions. */
const SKIPPED_INVENTORY_FILE =
  /^\.|^(?:(?:host|group)_vars|vars_plugins)$|~$|\.(?:py[co]|swp|bak|rpm|md|txt|rst|orig|cfg|retry)$/u;
/** In a folder of variables, Ansible skips hidden files, backups, and all extensions but those of YAML and JSON. */
const SKIPPED_VARS_FILE = /^\.|~$|\.(?!(?:ya?ml|json)$)[^.]*$/u;
/**
 * Matches the name of a setting, in ansible.cfg or the environment, that changes the user or the route: remote_user,
 * remote_port, ssh_executable, or ssh_*args if its value mentions a proxy, host name, port, user, -F, -J, -l or -p.
 */
const ROUTE_SETTING =
  /^(?:ansible_)?(?:remote_(?:user|port)|ssh_executable|ssh_\w{0,9}args(?=.{0,999}(?:proxy|hostname|port|user|\W-[FJlp])))\b/imu;
const NULL_VALUES = ['', '~', 'null', 'None'];
const EXPORT_REMEDY =
  'name an export in another folder: ansible-inventory -i FILE --list --yaml (it holds secrets)';
const MOVE_SETTING_REMEDY = 'Ansible may take another route; set the same in the inventory or in ssh_config';

type Group = { readonly name: string; readonly vars: AnsibleVars; readonly parents: Set<Group> };
type Host = { readonly vars: AnsibleVars; readonly groups: Set<Group> };
type Pairs = readonly (readonly [string, unknown])[];

const connectionVars = (pairs: Pairs): AnsibleVars =>
  Object.fromEntries(
    pairs.flatMap(([key, value]) => {
      const name = CONNECTION_VARIABLE.exec(key)?.[1]?.replace(/pass$/u, 'password');
      return name === undefined
        ? []
        : [[name, NULL_VALUES.includes(String(value)) ? undefined : String(value)]];
    }),
  );

/** The error for a file that only Ansible itself can evaluate. Such a file is skipped with a note. */
const needsAnsibleError = (reason: string): NodeListError =>
  new NodeListError(
    `not read, because ${reason}; Ansible may find other hosts or addresses there`,
    EXPORT_REMEDY,
  );

const createInventoryBuilder = () => {
  const groups = new Map<string, Group>();
  const hosts = new Map<string, Host>();
  let mentions = 0;
  const ensureGroup = (name: string): Group => {
    if (!GROUP_NAME.test(name))
      throw new NodeListError(`"${name}" is not a valid group name`, 'use letters, digits, "-", "_" and "."');
    const group = groups.getOrInsert(name, { name, vars: {}, parents: new Set() });
    if (groups.size > MAX_GROUPS)
      throw new NodeListError(`it has more than ${MAX_GROUPS} groups`, 'name a smaller inventory');
    return group;
  };
  const addHosts = (group: Group, pattern: string, pairs: Pairs): void => {
    refuseTemplate(pattern, 'the name of a host');
    const port = isIPv6(pattern) ? undefined : /:(\d{1,5})$/u.exec(pattern)?.[1];
    const vars = connectionVars(pairs);
    for (const name of expandRanges(port ? pattern.slice(0, -port.length - 1) : pattern)) {
      if (!isNodeName(name) || name.endsWith(':'))
        throw new NodeListError(
          `"${name}" is not a valid host name`,
          'use letters, digits, "-", "_" and "."',
        );
      // The port in a name counts only at the first mention.
      const host = hosts.get(name) ?? { vars: { ...(port && { port }) }, groups: new Set() };
      // Ansible gives the variables of a host to the group of the same name, if there is one by now.
      Object.assign((groups.get(name) ?? host).vars, vars);
      host.groups.add(group);
      mentions += 1;
      hosts.set(name, host);
      if (hosts.size > MAX_NODES || mentions > MAX_MENTIONS) throw tooManyNodesError('it');
    }
  };
  return { groups, hosts, ensureGroup, addHosts };
};

type InventoryBuilder = ReturnType<typeof createInventoryBuilder>;

/** Ansible reads a value as a literal of Python if it is one. Only after such a value is `#` a comment. */
const LITERAL = /^(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|(\d+))\s*(?:#.*)?$/u;

const parseAssignment = (text: string): readonly [string, string] => {
  const equalsIndex = text.indexOf('=');
  if (equalsIndex < 0)
    throw new NodeListError(`"${text}" is not a variable assignment`, 'write it as name=value');
  const value = text.slice(equalsIndex + 1).trim();
  const [, singleQuoted, doubleQuoted, digits] = LITERAL.exec(value) ?? [];
  const literal = digits ?? doubleQuoted ?? singleQuoted;
  return [text.slice(0, equalsIndex).trim(), literal?.replace(/\\(['"\\])/gu, '$1') ?? value];
};

/** Matches `[group]` and `[group:kind]`. */
const SECTION_HEADER = /^\[([^:\]]+)(?::(hosts|vars|children))?\]$/u;

const readIni = (text: string, { ensureGroup, addHosts }: InventoryBuilder): void => {
  let section = ensureGroup('ungrouped');
  let kind = 'hosts';
  // Children are resolved last, because naming a group as a child does not yet create it in Ansible.
  const children: [string, Group][] = [];
  const readLine = (line: string): void => {
    const [first, ...assignments] = shlexSplit(line);
    if (first === undefined || first.startsWith(';')) return;
    const header = SECTION_HEADER.exec(first);
    if (header !== null) {
      section = ensureGroup(header[1] ?? '');
      kind = header[2] ?? 'hosts';
    } else if (kind === 'children') children.push([first, section]);
    else if (kind === 'vars') Object.assign(section.vars, connectionVars([parseAssignment(line)]));
    else {
      refuseTemplate(first, 'the name of a host');
      // An unquoted template is split at its spaces, and those pieces are not variable assignments.
      addHosts(
        section,
        first,
        assignments.filter((token) => token.includes('=') || !line.includes('{{')).map(parseAssignment),
      );
    }
  };
  for (const [index, line] of text.split('\n').entries()) {
    try {
      readLine(line);
    } catch (error) {
      throw error instanceof NodeListError ? Object.assign(error, { line: index + 1 }) : error;
    }
  }
  for (const [name, parent] of children) ensureGroup(name).parents.add(parent);
};

/** Returns the entries of a YAML mapping. Like Ansible, it treats a single name as a mapping with that key. */
const pairsOf = (value: unknown): Pairs => {
  if (Array.isArray(value))
    throw new NodeListError('it has a list where Ansible expects a mapping', 'write "web01:", not "- web01"');
  if (typeof value === 'string') return NULL_VALUES.includes(value) ? [] : [[value, '']];
  return Object.entries(value ?? {});
};

const yamlPairs = (text: string): Pairs => {
  const parsed = tryRead(() =>
    parse(text, { schema: 'failsafe', merge: true, uniqueKeys: false, logLevel: 'error' }),
  );
  if (!parsed.ok)
    throw new NodeListError(`it is not valid YAML: ${parsed.why.split(/:?\n/u, 1)}`, 'correct it');
  return pairsOf(parsed.value);
};

const readYaml = (topLevel: Pairs, { ensureGroup, addHosts }: InventoryBuilder): void => {
  if (topLevel.some(([key, value]) => key === 'plugin' && typeof value === 'string'))
    throw needsAnsibleError('it configures a plugin');
  // Through an alias, a group may contain itself.
  const visitedBodies = new Map<Group, Set<unknown>>();
  const readGroup = (name: string, body: unknown): Group => {
    const group = ensureGroup(name);
    const bodies = visitedBodies.get(group) ?? new Set();
    if (bodies.has(body)) return group;
    visitedBodies.set(group, bodies.add(body));
    for (const [key, value] of pairsOf(body)) readSection(group, key, value);
    return group;
  };
  const readSection = (parent: Group, key: string, value: unknown): void => {
    if (key === 'vars') {
      Object.assign(parent.vars, connectionVars(pairsOf(value)));
    } else if (key === 'hosts') {
      for (const [host, vars] of pairsOf(value)) addHosts(parent, host, pairsOf(vars));
    } else if (key === 'children') {
      for (const [name, body] of pairsOf(value)) readGroup(name, body).parents.add(parent);
    } else {
      throw new NodeListError(`group ${parent.name} has the key "${key}"`, 'use hosts, vars and children');
    }
  };
  for (const [name, body] of topLevel) readGroup(name, body);
};

/**
 * The groups in the order in which Ansible applies their variables: parents before children, then by priority and name.
 */
const groupsByPrecedence = ({ groups }: InventoryBuilder): readonly Group[] => {
  const depths = new Map<Group, number>();
  const path: Group[] = [];
  const depthOf = (group: Group): number => {
    const cachedDepth = depths.get(group);
    if (cachedDepth !== undefined) return cachedDepth;
    if (path.includes(group)) {
      const cycle = [...path.slice(path.indexOf(group)), group].map(({ name }) => name);
      throw new NodeListError(
        `a group contains itself: ${cycle.join(' in ')}`,
        'remove one of these children',
      );
    }
    path.push(group);
    // `all` has the depth 0, and is the implicit parent of every other group.
    const depth = 1 + Math.max(group.name === 'all' ? -1 : 0, ...[...group.parents].map(depthOf));
    path.pop();
    depths.set(group, depth);
    return depth;
  };
  // This finds every cycle before the sort begins.
  for (const group of groups.values()) depthOf(group);
  const priorityOf = ({ vars }: Group): number => Number(vars.group_priority ?? 1);
  return [...groups.values()].sort(
    (a, b) => depthOf(a) - depthOf(b) || priorityOf(a) - priorityOf(b) || (a.name < b.name ? -1 : 1),
  );
};

/** Matches a document marker, the start of a JSON object, or `key:`. */
const YAML_START = /^(?:---|\{\s*(?:"|$)|[\w.-]+:(?:\s|$))/u;

const readHosts = (path: string, text: string, builder: InventoryBuilder): void => {
  if (text.startsWith('#!')) throw needsAnsibleError('it is a program');
  const firstLine = text.split('\n').find((line) => /^[^#;]/u.test(line.trim())) ?? '';
  const isYaml = /\.(?:ya?ml|json)$/u.test(path) || YAML_START.test(firstLine);
  if (isYaml) readYaml(yamlPairs(text), builder);
  else readIni(text, builder);
};

/** Reads the files of the inventory at `path`. It collects their paths, and a note on each part that is skipped. */
const createFileReader = (path: string) => {
  // `PATH/.` exists only if the path is a folder.
  const folder = existsSync(`${path}/.`) ? path : dirname(path);
  const files = [join(folder, 'group_vars'), join(folder, 'host_vars')];
  const notes = new Map<string, NodeListError>();
  const addNote = (fault: NodeListError, file = path) =>
    notes.set(file + fault.message, Object.assign(fault, { file }));
  /** Calls `onFile` for a file, or for each file below a folder. */
  const readTree = (
    file: string,
    skipPattern: RegExp,
    onFile: (file: string, text: string) => void,
  ): void => {
    files.push(file);
    if (files.length > MAX_FILES)
      throw new NodeListError('it has too many files', 'look for a loop of symbolic links');
    const names = tryRead(() => readdirSync(file).filter((name) => !skipPattern.test(name)));
    const content = readText(file);
    try {
      if (names.ok) for (const name of names.value.sort()) readTree(join(file, name), skipPattern, onFile);
      else if ('reason' in content)
        throw new NodeListError(`cannot be read: ${content.reason}`, 'name readable INI or YAML');
      else if (content.text.startsWith('$ANSIBLE_VAULT')) throw needsAnsibleError('it is encrypted');
      else onFile(file, content.text);
    } catch (error) {
      if (!(error instanceof NodeListError)) throw error;
      // Only `needsAnsibleError` gives this remedy.
      const isSkippable = error.remedy === EXPORT_REMEDY;
      if (!isSkippable) throw Object.assign(error, { file: error.file ?? file });
      addNote(error, file);
    }
  };
  const readVars = (stem: string): AnsibleVars => {
    const vars: AnsibleVars = {};
    // Only the first that exists counts: a folder hides the file of the same name.
    const paths = ['', '.yml', '.yaml', '.json'].map((extension) => join(folder, stem + extension));
    const existingPath = paths.find((candidate) => checkReadable(candidate)?.reason !== 'no such file');
    if (existingPath)
      readTree(existingPath, SKIPPED_VARS_FILE, (_, text) =>
        Object.assign(vars, connectionVars(yamlPairs(text))),
      );
    return vars;
  };

  return { folder, files, notes, addNote, readTree, readVars };
};

type FileReader = ReturnType<typeof createFileReader>;

/** Adds a note for each setting outside the inventory that may change how Ansible reaches a host. */
const noteExternalSettings = ({ env, cwd, home }: Environment, { folder, addNote }: FileReader): void => {
  const externalSettingNote = (subject: string) =>
    new NodeListError(`${subject} is outside the inventory, and not read`, MOVE_SETTING_REMEDY);
  const defaultPaths = [`${cwd}/ansible.cfg`, `${home}/.ansible.cfg`, '/etc/ansible/ansible.cfg'];
  const file = [env.ANSIBLE_CONFIG ?? '', ...defaultPaths].find(existsSync) ?? '';
  const content = readText(file);
  const [setting] = ROUTE_SETTING.exec('text' in content ? content.text : '') ?? [];
  if (setting) addNote(externalSettingNote(setting), file);
  for (const [key, value] of Object.entries(env))
    if (key.startsWith('ANSIBLE_') && ROUTE_SETTING.test(`${key}=${value}`))
      addNote(externalSettingNote(`$${key}`));
  for (const name of ['group_vars', 'host_vars'])
    if (cwd !== folder && existsSync(join(cwd, name))) addNote(externalSettingNote(`./${name}`));
};

/**
 * Whether an item of `--nodes` may select the host. A selector is `[user@]host` or `[user@]@tag`. A tag may select any
 * host, because the configuration can add tags.
 */
const maySelect = (selector: string, host: string): boolean =>
  /(?:^|@)@/u.test(selector) || selector.split('@').at(-1) === host;

/**
 * Reads an inventory file or folder. Returns its hosts in order, all paths that were read, and notes on the skipped
 * parts. `selectors` limits the hosts to the values of `--nodes`. Throws a `NodeListError`, also for an unknown route.
 */
export const readAnsible = (path: string, environment: Environment, selectors?: readonly string[]) => {
  const reader = createFileReader(path);
  const { files, notes } = reader;
  const builder = createInventoryBuilder();
  const allGroup = builder.ensureGroup('all');
  const ungrouped = builder.ensureGroup('ungrouped');
  reader.readTree(path, SKIPPED_INVENTORY_FILE, (file, text) => readHosts(file, text, builder));
  const orderedGroups = groupsByPrecedence(builder);
  if (builder.hosts.size === 0)
    throw [...notes.values()][0] ?? new NodeListError('it names no host', 'name an Ansible inventory');
  const fileVarsByGroup = new Map(
    orderedGroups.map((group) => [group, reader.readVars(`group_vars/${group.name}`)]),
  );
  const hosts = [...builder.hosts].filter(
    ([name]) => selectors?.some((selector) => maySelect(selector, name)) ?? true,
  );
  const entries = hosts.map(([name, { vars: hostVars, groups }]): NodeEntry => {
    // Iterating over a Set also visits the entries added meanwhile, so this adds all ancestors after the direct groups.
    for (const { parents } of groups) for (const parent of parents) groups.add(parent);
    const tags = [...groups]
      .filter((group) => group !== allGroup && group !== ungrouped)
      .map((group) => group.name);
    const appliedGroups = orderedGroups.filter((group) =>
      group === ungrouped ? tags.length === 0 : group === allGroup || groups.has(group),
    );
    // Even group_vars/all overrides the group variables in the inventory file.
    const layers = [
      ...appliedGroups.map(({ vars }) => vars),
      ...appliedGroups.map((group) => fileVarsByGroup.get(group)),
    ];
    const vars: AnsibleVars = Object.assign({}, ...layers, hostVars, reader.readVars(`host_vars/${name}`));
    return { ...ansibleNodeEntry(name, vars, reader.addNote), ...(tags.length > 0 && { tags }) };
  });

  noteExternalSettings(environment, reader);
  return { entries, files, notes: [...notes.values()] };
};
