/** `plasmatop logs`: merges the journals of services, steps and nodes, and prints them once or follows them. */

import type { Config } from '../config/types.ts';
import { untilAborted } from '../lib/pause.ts';
import { appendBatches, EMPTY_LOG } from '../logs/buffer.ts';
import type { LogBatch, LogBuffer, LogPart, LogRow, LogSource } from '../logs/log-types.ts';
import { SEARCH_HOURS } from '../logs/log-types.ts';
import { hasLevel } from '../logs/shown-line.ts';
import { rowLine, unreadFilesProblem } from '../logs/text.ts';
import type { ActionTarget } from '../model/action.ts';
import type { NodeName } from '../model/inventory.ts';
import type { NodeUnits } from '../model/observation.ts';
import { formatAge } from '../model/text/durations.ts';
import { sentenceList } from '../model/text/phrases.ts';
import { unitsOfTarget } from '../model/topology/targets.ts';
import { resolveUnitAliases } from '../model/unit-state.ts';
import { shellOn } from '../observe/collect/shell.ts';
import { logOwners } from '../observe/files/finder.ts';
import { readFiles } from '../observe/files/read-lines.ts';
import { ANY_TEXT, searchJournals } from '../observe/journal/journal-search.ts';
import type { JournalRequest } from '../observe/journal/journalctl.ts';
import { createLogSessions, type LogSessions } from '../observe/journal/log-sessions.ts';
import { readJournalWithLevel } from '../observe/journal/read-level.ts';
import type { SshPool } from '../observe/ssh/pool.ts';
import { takeSnapshot } from '../observe/systemd/snapshot.ts';
import { type CommandContext, defineCommand, exitCode, refusal } from './command.ts';
import {
  InvalidValue,
  jsonLines,
  nodeFilterFlag,
  nodes,
  TIME_FORMATS_HELP,
  text,
  time,
  type ValueType,
  wholeNumber,
} from './command-line/flags.ts';
import { connect, loginMs } from './live.ts';
import { loadConfigWithServices } from './load-config.ts';
import { asciiOnly, droppingWriter } from './print.ts';
import { hasSsh, readTargets, resolveNodeArg } from './targets.ts';

/** A snapshot that took longer than this is too imprecise to measure the node's clock. */
const SLOW_SNAPSHOT_MS = 1000;
/** The first lines of all nodes are sorted together. A node that has not answered by then is not waited for. */
const FIRST_LINES_WAIT_MS = 3000;
const DEFAULT_LINES = 100;
/** With --since all lines are wanted, up to this limit. */
const LINES_SINCE = 20_000;
const LINES_GREP = 1000;
const PATTERN_CHARS = 500;

/** The names of the levels, by journalctl's number for each. */
const LEVELS = ['emerg', 'alert', 'crit', 'err', 'warning', 'notice', 'info', 'debug'];

const level: ValueType<number> = {
  placeholder: 'LEVEL',
  read: (input) => {
    const number = LEVELS.findIndex((name, index) => input === name || input === String(index));
    return number >= 0
      ? number
      : new InvalidValue('a level', `Choose one of: ${LEVELS.join(', ')}, or 0 to 7.`);
  },
  completions: LEVELS,
};

/** The syntax of a pattern is checked only on the nodes, because journalctl's PCRE2 accepts more than JavaScript. */
const pattern: ValueType<string> = {
  placeholder: 'PATTERN',
  read: (input) =>
    input === '' || input.length > PATTERN_CHARS || /\p{Control}/u.test(input)
      ? new InvalidValue('a pattern', `Write one line of 1 to ${PATTERN_CHARS} characters.`)
      : input,
};

const flags = {
  follow: { short: 'f', help: 'keep printing new lines until stopped' },
  lines: {
    type: wholeNumber(0, 100_000),
    short: 'n',
    help: `the newest N lines in total (default ${DEFAULT_LINES}; with --since ${LINES_SINCE}; with --grep ${LINES_GREP})`,
  },
  grep: {
    type: pattern,
    help: `only lines that match this regular expression, ignoring case; searches the last ${SEARCH_HOURS} hours, or --since`,
  },
  since: { type: time, short: 'S', help: 'only lines since then; see below' },
  until: { type: time, short: 'U', help: 'only lines up to then' },
  priority: {
    type: level,
    short: 'p',
    help: 'only this level and worse ones, by priority or text: err, warning, …',
  },
  boot: { type: wholeNumber(-9999, 0), short: 'b', help: 'which boot: 0 is this one, -1 the previous one' },
  ...nodeFilterFlag,
  ...nodes,
  ...jsonLines,
} as const;

type Context = CommandContext<typeof flags>;

/** The nodes that the values of --node select, or all nodes if there are none. */
const nodeTargets = (nodeArgs: readonly string[], { inventory }: Config): readonly ActionTarget[] => {
  const names =
    nodeArgs.length > 0
      ? nodeArgs.flatMap((arg) => resolveNodeArg(arg, inventory))
      : inventory.nodes.map(({ name }) => name);
  return names.map((node) => ({ kind: 'node', node }));
};

const defaultLineCount = ({ grep, since }: Context['flags']): number => {
  if (grep) return LINES_GREP;
  return since ? LINES_SINCE : DEFAULT_LINES;
};

/** The units to read on each node, and the nodes that are left out because they have no ssh. Throws a `Refusal`. */
export const chooseJournals = (
  targetArgs: readonly string[],
  nodeArgs: readonly string[],
  config: Config,
  { isSearch = false } = {},
): { readonly parts: readonly LogPart[]; readonly leftOut: readonly NodeName[] } => {
  // `start` takes everything that has a journal: services, steps and nodes.
  const targets: readonly ActionTarget[] =
    targetArgs.length > 0
      ? readTargets('start', targetArgs, nodeArgs, config).targets
      : nodeTargets(nodeArgs, config);
  const allParts = [...Map.groupBy(targets, ({ node }) => node)].map(([node, targetsOnNode]) => ({
    node,
    // An empty list of units searches the node's whole journal.
    units:
      isSearch && targetsOnNode.some(({ kind }) => kind === 'node')
        ? []
        : [...new Set(targetsOnNode.flatMap((target) => unitsOfTarget(config, target)))],
  }));
  const parts = allParts.filter(({ node }) => hasSsh(config, node));
  const leftOut = allParts.map(({ node }) => node).filter((node) => !hasSsh(config, node));
  if (parts.length > 0) return { parts, leftOut };
  const message = config.ssh.enabled
    ? `no ssh to ${sentenceList(leftOut)}`
    : 'ssh is off in the configuration';
  throw refusal(message, 'Reading journals needs ssh.', exitCode.config);
};

/** A relative time depends neither on the node's clock nor on its time zone. */
const sinceOption = (fromMs: number, nowMs: number): string =>
  `-${Math.max(0, Math.ceil((nowMs - fromMs) / 1000))}s`;

/** Returns the number of lines, and the query for each node. `nowMs`: when the command began. */
export const journalQueryFromFlags = (
  { follow = false, since, until, grep, priority, boot, ...otherFlags }: Context['flags'],
  nowMs: number,
) => {
  const lines = otherFlags.lines ?? defaultLineCount({ grep, since });
  const fromMs = since?.(nowMs);
  const untilMs = until?.(nowMs, fromMs);
  if (untilMs !== undefined && untilMs < (fromMs ?? 0))
    throw refusal('--until is earlier than --since', 'Exchange the two times.');
  const queryFor = ({ units }: LogPart, atMs: number): JournalRequest => ({
    units,
    follow,
    lines,
    since: fromMs === undefined ? undefined : sinceOption(fromMs, atMs),
    untilMs,
    priority,
    boot,
  });
  return { lines, fromMs, untilMs, queryFor };
};

/** Turns a level without a target into a search of all journals. Throws a `Refusal` if a target is needed. */
const withDefaultSearch = (context: Context): Context => {
  const { args, flags } = context;
  if (args.length > 0 || flags.grep !== undefined) return context;
  if (flags.priority === undefined || flags.follow)
    throw refusal('logs needs a target', 'Example: plasmatop logs chainfire -f. See: plasmatop logs --help');
  return { ...context, flags: { ...flags, grep: ANY_TEXT } };
};

const logs = async (context: Context): Promise<number> => {
  const { stderr, clock, flags } = context;
  if (flags.follow && flags.boot) throw refusal('an earlier boot cannot be followed', 'Remove -f or -b.');
  if (flags.follow && flags.until) throw refusal('--until does not go with -f', 'Remove one of them.');
  const { grep } = flags;
  if (grep !== undefined && flags.follow) throw refusal('--grep does not go with -f', 'Remove one of them.');
  const query = journalQueryFromFlags(flags, clock.now());
  const config = await loadConfigWithServices(context);
  const { parts: requestedParts, leftOut } = chooseJournals(context.args, flags.node ?? [], config, {
    isSearch: grep !== undefined,
  });
  if (leftOut.length > 0)
    stderr.write(`plasmatop: not reading these nodes, because they have no ssh: ${leftOut.join(', ')}\n`);

  let sessions: LogSessions | undefined;
  const names = requestedParts.map(({ node }) => node);
  const connections = connect(config, context, names, (node, state) =>
    sessions?.onConnectionState(node, state),
  );
  try {
    const snapshots = await takeSnapshots(connections, requestedParts, context);
    const parts = requestedParts.map((part) => ({
      ...part,
      units: resolveUnitAliases(snapshots.get(part.node), part.units),
    }));
    if (context.stopped.aborted) return exitCode.unknown;
    const format = flags.json
      ? rowJson
      : (row: LogRow) => (config.ui.ascii ? asciiOnly(rowLine(row)) : rowLine(row));
    const print = (rows: readonly LogRow[]): string => rows.map((row) => `${format(row)}\n`).join('');
    const reader = { ...query, connections, config, parts, merge: createLogMerge(snapshots), print };
    if (!flags.follow) {
      // A search that leaves out a node cannot say that nothing matches.
      const isComplete = (await printOnce(reader, context)) && (grep === undefined || leftOut.length === 0);
      return isComplete ? exitCode.ok : exitCode.unknown;
    }
    const liveReader = flags.priority === undefined ? reader : await printPastOfLevel(reader, context);
    return await followUntilStopped(liveReader, context, (openedSessions) => {
      sessions = openedSessions;
    });
  } finally {
    sessions?.close();
    await connections.close();
  }
};

/** A row for programs; the field `schema` counts breaking changes. */
const rowJson = (row: LogRow): string => {
  const { node, kind } = row;
  if (row.kind === 'mark') return JSON.stringify({ schema: 1, node, kind, mark: row.mark });
  const { atMs, unit, priority, from, invocation, file, text } = row.line;
  const at = new Date(atMs).toISOString();
  return JSON.stringify({ schema: 1, node, kind, at, unit, priority, from, invocation, file, text });
};

const ownersOn = (config: Config, node: NodeName) =>
  logOwners(config.topology, unitsOfTarget(config, { kind: 'node', node }));

type Snapshots = ReadonlyMap<NodeName, NodeUnits>;

/** Sorts the rows of batches that arrive together by time. It keeps no lines itself. */
const createLogMerge = (snapshots: Snapshots) => {
  let buffer: LogBuffer = EMPTY_LOG;
  return (batches: readonly LogBatch[]): readonly LogRow[] => {
    const merged = appendBatches(buffer, batches, (node) => snapshots.get(node), Number.POSITIVE_INFINITY);
    buffer = { ...merged, rows: [] };
    return merged.rows;
  };
};

type JournalReader = ReturnType<typeof journalQueryFromFlags> & {
  readonly connections: SshPool;
  readonly config: Config;
  readonly parts: readonly LogPart[];
  readonly merge: ReturnType<typeof createLogMerge>;
  readonly print: (rows: readonly LogRow[]) => string;
};

/** Snapshots of the units and of the nodes' clocks, from the nodes that answer. */
const takeSnapshots = async (
  connections: SshPool,
  parts: readonly LogPart[],
  { clock, stopped }: CommandContext,
): Promise<Snapshots> => {
  const timeoutMs = loginMs(parts.length);
  const snapshots = new Map<NodeName, NodeUnits>();
  const snapshotNode = async ({ node, units }: LogPart): Promise<void> => {
    const connection = connections.connection(node);
    const take = async () =>
      connection && takeSnapshot(connection, units, { clock, timeoutMs, signal: stopped });
    const first = await take();
    // A slow login would be mistaken for a clock offset and put the node's lines out of order, so it is measured again.
    const isLate = first?.ok && clock.now() - first.snapshot.atMs > SLOW_SNAPSHOT_MS;
    const result = isLate ? await take() : first;
    if (result?.ok) snapshots.set(node, result.snapshot);
  };
  await Promise.all(parts.map(snapshotNode));
  return snapshots;
};

const reportFailure = (
  { stderr }: CommandContext,
  node: NodeName,
  { detail, remedy }: { readonly detail: string; readonly remedy: string },
): void => {
  stderr.write(`plasmatop: ${node}: ${detail}\n${remedy === '' ? '' : `  ${remedy}\n`}`);
};

/** Prints the newest lines of all nodes, or the newest matches. Returns false when a node was not read in full. */
const printOnce = async (
  { connections, config, parts, lines, fromMs, untilMs, queryFor, merge, print }: JournalReader,
  context: Context,
): Promise<boolean> => {
  const { stdout, stderr, stopped, clock } = context;
  const { grep: pattern, boot, priority } = context.flags;
  const nowMs = clock.now();
  const withinMs = Math.max(0, nowMs - (fromMs ?? (untilMs ?? nowMs) - SEARCH_HOURS * 3_600_000));
  const readOptions = { sudo: config.ssh.sudo, signal: stopped };
  const batches = new Map<NodeName, LogBatch>();
  const sources: LogSource[] = [];
  const onBatch = (batch: LogBatch, source: LogSource): void => {
    batches.set(batch.node, batch);
    sources.push(source);
    if (source.state === 'failed') reportFailure(context, batch.node, source);
  };
  const readPart = async (part: LogPart): Promise<void> => {
    const connection = connections.connection(part.node);
    const shell = connection && shellOn(connection, { signal: stopped });
    const journal =
      shell && (await readJournalWithLevel(shell, queryFor(part, clock.now()), readOptions.sudo));
    const fileQuery = { ...queryFor(part, clock.now()), isForViewer: true };
    const files = shell && (await readFiles(shell, ownersOn(config, part.node), fileQuery));
    const entries = [...(journal?.entries ?? []), ...(files?.entries ?? [])];
    const problem = journal?.problem ?? unreadFilesProblem(files?.unreadable ?? []);
    // `shed` counts the lines that a live feed drops. A single read drops none.
    const batch = { node: part.node, entries, shed: 0, cuts: files?.cuts };
    onBatch(batch, problem ? { state: 'failed', ...problem } : { state: 'read' });
  };
  if (pattern === undefined) await Promise.all(parts.map(readPart));
  else
    await searchJournals(
      parts,
      { pattern, withinMs, untilMs, lines, boot, priority },
      {
        ...readOptions,
        connection: connections.connection,
        owners: (node) => ownersOn(config, node),
        onResult: onBatch,
      },
    );
  if (stopped.aborted) return false;
  const allRows = merge(parts.flatMap(({ node }) => batches.get(node) ?? []));
  const rows = newestRows(allRows, lines);
  stdout.write(print(rows));
  const isComplete = sources.every(({ state }) => state !== 'failed');
  if (pattern === undefined) {
    const mayLackLines = fromMs !== undefined && context.flags.lines === undefined && rows.length >= lines;
    if (mayLackLines)
      stderr.write('plasmatop: older lines are left out; raise -n, or choose a shorter time\n');
    return isComplete;
  }
  if (rows.length < allRows.length || sources.some((source) => 'isTruncated' in source && source.isTruncated))
    stderr.write('plasmatop: older matches are left out; raise -n, or narrow the search\n');
  else if (allRows.length === 0 && isComplete)
    stderr.write(
      `plasmatop: no line of ${untilMs ? 'that time' : `the last ${formatAge(withinMs)}`} matches\n`,
    );
  return isComplete;
};

/** The last `count` lines and the marks among them. */
const newestRows = (rows: readonly LogRow[], count: number): readonly LogRow[] => {
  let remaining = count;
  const from = rows.findLastIndex((row) => {
    if (row.kind === 'line') remaining -= 1;
    return remaining < 0;
  });
  return rows.slice(from + 1);
};

/** The feed begins this much before the lines were read that it follows, so that no line falls between them. */
const OVERLAP_MS = 2000;

/**
 * Prints the newest lines of a level, which may be far older than the lines with which a feed begins. Returns the
 * reader of the later ones. It gets the lines of all priorities, because their text decides.
 */
const printPastOfLevel = async (reader: JournalReader, context: Context): Promise<JournalReader> => {
  const keyOf = (row: LogRow): string =>
    row.kind === 'line' ? `${row.node} ${row.line.atMs} ${row.line.text}` : '';
  const fromMs = context.clock.now() - OVERLAP_MS;
  const pastKeys = new Set<string>();
  const merge: JournalReader['merge'] = (batches) => {
    const rows = reader.merge(batches);
    for (const row of rows) pastKeys.add(keyOf(row));
    return rows;
  };
  const once: JournalReader['queryFor'] = (part, atMs) => ({ ...reader.queryFor(part, atMs), follow: false });
  await printOnce({ ...reader, merge, queryFor: once }, context);
  const isWanted = (row: LogRow): boolean =>
    row.kind !== 'line' || (hasLevel(row.line, context.flags.priority) && !pastKeys.has(keyOf(row)));
  return {
    ...reader,
    lines: LINES_SINCE,
    queryFor: (part, atMs) => ({
      ...reader.queryFor(part, atMs),
      lines: LINES_SINCE,
      since: sinceOption(fromMs, atMs),
      priority: undefined,
    }),
    merge: (batches) => reader.merge(batches).filter(isWanted),
  };
};

/** Prints each new line until a signal comes. */
const followUntilStopped = async (
  { connections, config, parts, lines, queryFor, merge, print }: JournalReader,
  context: CommandContext,
  onOpened: (sessions: LogSessions) => void,
): Promise<number> => {
  const { clock, stdout, stderr, stopped } = context;
  const sourceByNode = new Map<NodeName, LogSource>();
  /** The batches that are held back to be sorted together; undefined once they have been printed. */
  let firstBatches: LogBatch[] | undefined = [];
  const writeLines = droppingWriter(stdout, stderr);
  const write = (rows: readonly LogRow[]): void => writeLines(print(rows), rows.length);
  const printFirstBatches = (): void => {
    clearTimeout(timer);
    const rows = merge(firstBatches ?? []);
    firstBatches = undefined;
    write(newestRows(rows, lines));
  };
  const nodesWithUnreadFiles = new Set<NodeName>();
  const reportUnreadFiles = ({ node, unreadable = [] }: LogBatch): void => {
    const problem = unreadFilesProblem(unreadable);
    if (problem === undefined || nodesWithUnreadFiles.has(node)) return;
    nodesWithUnreadFiles.add(node);
    reportFailure(context, node, problem);
  };
  const timer = setTimeout(printFirstBatches, FIRST_LINES_WAIT_MS);

  const sessions = createLogSessions({
    connection: (node) => connections.connection(node),
    sudo: () => config.ssh.sudo,
    owners: (node) => ownersOn(config, node),
    clock,
    buildQuery: (_, part) => queryFor(part, clock.now()),
    deliver: ({ batches, sources }) => {
      for (const [node, source] of sources) {
        if (source.state === 'failed') reportFailure(context, node, source);
        sourceByNode.set(node, source);
      }
      for (const batch of batches) reportUnreadFiles(batch);
      if (firstBatches === undefined) write(merge(batches));
      else {
        firstBatches.push(...batches);
        const readyCount = [...sourceByNode.values()].filter(({ state }) => state !== 'opening').length;
        if (readyCount === parts.length) printFirstBatches();
      }
    },
  });
  onOpened(sessions);
  if (!stopped.aborted) sessions.open({ session: 1, mode: 'latest', parts });
  await untilAborted(stopped);
  if (firstBatches !== undefined) printFirstBatches();
  return exitCode.ok;
};

export const command = defineCommand({
  args: { usage: '[TARGET…]', type: text('TARGET', 'targets'), many: true },
  flags,
  sections: [
    {
      title: 'Targets',
      rows: [
        ['SERVICE, STEP', 'the journal and log files of a service or step on all its nodes, ordered by time'],
        ['SERVICE@NODE', 'on one node; --node does the same'],
        ['NODE', 'all watched units of a node; with --grep, all its units and its kernel'],
        ['none', 'with --grep or --priority: all units and kernels of all nodes'],
      ],
    },
    TIME_FORMATS_HELP,
  ],
  examples: [
    ['plasmatop logs chainfire -f', 'one service on all its nodes, until stopped'],
    ['plasmatop logs chainfire@node02 -p err --since 2h', 'errors on one node'],
    [
      'plasmatop logs flaredb-cluster-join --node node02 --node node03 --json',
      'a first-boot step on two nodes',
    ],
    ['plasmatop logs iam --since 02:30 --until 02:45', 'a quarter of an hour'],
    ['plasmatop logs --grep "out of memory" --since 12h', 'search all units and kernels of all nodes'],
    ['plasmatop logs -p err --since 1h', 'the errors of the whole cluster'],
    ['plasmatop logs node02 -b -1 -n 50', 'everything on a node, from its previous boot'],
  ],
  exits: [
    ['0', 'all journals were read'],
    ['3', 'a node could not be read, or was not searched in full'],
    ['78', 'wrong configuration, or no ssh to any node'],
  ],
  run: async (context) => logs(withDefaultSearch(context)),
});
