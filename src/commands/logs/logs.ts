/** `plasmatop logs`: merges the journals of services, steps and nodes, and prints them once or follows them. */
import { tmpdir } from 'node:os';
import type { Config } from '../../config/types.ts';
import type { LogBatch, LogPart, LogRow, LogSource } from '../../diagnose/logs/model.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { NodeUnits } from '../../model/observation.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import { createLinks, type Links } from '../../observe/ssh/control.ts';
import type { JournalAsk } from '../../observe/systemd/journal.ts';
import { createJournalIntake } from '../../observe/systemd/journal-intake.ts';
import { readJournal } from '../../observe/systemd/journal-read.ts';
import { createLogSessions, type LogSessions } from '../../observe/systemd/log-sessions.ts';
import { takeSnapshot } from '../../observe/systemd/systemd.ts';
import {
  booleanFlag,
  type CommandContext,
  type CommandRun,
  exitCode,
  listFlag,
  stringFlag,
} from '../context.ts';
import { loadConfigFor } from '../load-config.ts';
import { type LogsArgs, parseLogs } from './args.ts';
import { createLogMerge, logWriter } from './output.ts';

/** Time to connect to eight nodes and take a snapshot. No more than eight log in at once, so more nodes take longer. */
const SNAPSHOT_MS = 15_000;
const SNAPSHOTS_AT_ONCE = 8;
/** The first lines of all nodes are sorted together. A node that has not answered by then is not waited for. */
const FIRST_MS = 3000;
const TEXT_CHARS = 2000;
const RUN_ID = /^[0-9a-f]{32}$/u;

export const logs: CommandRun = async (context) => {
  const { stderr, clock, invocation } = context;
  const refuse = (code: number, message: string, remedy: string): number => {
    stderr.write(`plasmatop: ${message}\n  ${remedy}\n`);
    return code;
  };
  const follow = booleanFlag(context, 'follow');
  const flags = {
    nodes: listFlag(context, 'node'),
    lines: stringFlag(context, 'lines'),
    since: stringFlag(context, 'since'),
    priority: stringFlag(context, 'priority'),
    boot: stringFlag(context, 'boot'),
  };
  if (follow && flags.boot !== undefined && flags.boot !== '0') {
    return refuse(exitCode.usage, 'an earlier boot cannot be followed', 'Remove -f or -b.');
  }
  const config = await loadConfigFor(context);
  if (!config) return exitCode.config;
  const parsed = parseLogs(invocation.words, flags, config);
  if (!parsed.ok) {
    const { message, remedy } = parsed.refusal;
    return refuse(parsed.by === 'usage' ? exitCode.usage : exitCode.config, message, remedy);
  }
  const { words } = parsed;
  if (words.leftOut.length > 0)
    stderr.write(
      `plasmatop: not reading these nodes, because they have no ssh: ${words.leftOut.join(', ')}\n`,
    );

  let sessions: LogSessions | undefined;
  const links = createLinks({
    nodes: config.inventory.nodes.flatMap(({ name, ssh: target }) =>
      target === undefined || !words.parts.some(({ node }) => node === name) ? [] : [{ name, target }],
    ),
    ssh: config.ssh,
    runtimeDir: tmpdir(),
    clock,
    onState: (node, state) => sessions?.onLink(node, state),
  });
  try {
    const snapshots = await takeSnapshots(links, words.parts, context);
    const parts = booleanFlag(context, 'invocation')
      ? withRuns(words.parts, snapshots, context)
      : words.parts;
    if (context.stopped.aborted) return exitCode.unknown;
    const session = { links, config, words, parts, snapshots };
    if (!follow) return await readOnce(session, context);
    return await followUntilStopped(session, context, (opened) => {
      sessions = opened;
    });
  } finally {
    sessions?.close();
    await links.close();
  }
};

type Snapshots = ReadonlyMap<NodeName, NodeUnits>;

type Session = {
  readonly links: Links;
  readonly config: Config;
  readonly words: LogsArgs;
  readonly parts: readonly LogPart[];
  readonly snapshots: Snapshots;
};

/** Snapshots of the units and of the nodes' clocks, from the nodes that answer. */
const takeSnapshots = async (
  links: Links,
  parts: readonly LogPart[],
  { clock, stopped }: CommandContext,
): Promise<Snapshots> => {
  const timeoutMs = SNAPSHOT_MS * Math.ceil(parts.length / SNAPSHOTS_AT_ONCE);
  const snapshots = parts.map(
    async ({ node, units }): Promise<readonly (readonly [NodeName, NodeUnits])[]> => {
      const link = links.link(node);
      const seen = link && (await takeSnapshot(link, units, { clock, timeoutMs, signal: stopped }));
      return seen?.ok ? [[node, seen.snapshot]] : [];
    },
  );
  return new Map((await Promise.all(snapshots)).flat());
};

const withRuns = (
  parts: readonly LogPart[],
  snapshots: Snapshots,
  { stderr }: CommandContext,
): readonly LogPart[] =>
  parts.flatMap((part) => {
    const isOwn = unitSet(part.units);
    const runs = (snapshots.get(part.node)?.units ?? []).flatMap(({ unit, invocation }) =>
      isOwn.has(unit) && invocation !== undefined && RUN_ID.test(invocation) ? [invocation] : [],
    );
    if (runs.length > 0) return [{ ...part, runs }];
    stderr.write(`plasmatop: ${part.node}: no run of the unit is known\n`);
    return [];
  });

const askOf = ({ lines, since, priority, boot }: LogsArgs, part: LogPart, follow: boolean): JournalAsk => ({
  ...{ units: part.units, follow, lines },
  since,
  priority,
  boot,
  invocations: part.runs,
});

const complain = (
  { stderr }: CommandContext,
  node: NodeName,
  { detail, remedy }: { readonly detail: string; readonly remedy: string },
): void => {
  stderr.write(`plasmatop: ${node}: ${detail}\n${remedy === '' ? '' : `  ${remedy}\n`}`);
};

/** Prints the newest lines of all nodes; returns 3 when a node could not be read. */
const readOnce = async (
  { links, config, words, parts, snapshots }: Session,
  context: CommandContext,
): Promise<number> => {
  const { stdout, stopped } = context;
  let code: number = parts.length === words.parts.length ? exitCode.ok : exitCode.unknown;
  const read = parts.map(async (part): Promise<readonly LogBatch[]> => {
    const { node, units } = part;
    const link = links.link(node);
    if (link === undefined) return [];
    const intake = createJournalIntake(unitSet(units), {
      linesPerUnit: words.lines,
      cursorsKept: 0,
      textChars: TEXT_CHARS,
    });
    const ask = askOf(words, part, false);
    const entries: LogBatch['entries'][number][] = [];
    const report = (): void => {
      for (const entry of intake.drain().entries) entries.push(entry);
      if (entries.length > words.lines * 2) entries.splice(0, entries.length - words.lines);
    };
    const { sudo } = config.ssh;
    const trouble = await readJournal({ node, link, ask, sudo, intake, report, signal: stopped });
    if (trouble !== undefined) {
      code = exitCode.unknown;
      complain(context, node, trouble);
    }
    return [{ node, entries, shed: 0 }];
  });
  const batches = (await Promise.all(read)).flat();
  if (stopped.aborted) return exitCode.unknown;
  const write = logWriter({ json: booleanFlag(context, 'json'), ascii: config.ui.ascii });
  const rows = createLogMerge((node) => snapshots.get(node))(batches);
  stdout.write(newest(rows, words.lines).map(write).join(''));
  return code;
};

/** The last `count` lines and the marks among them. */
const newest = (rows: readonly LogRow[], count: number): readonly LogRow[] => {
  let left = count;
  const from = rows.findLastIndex((row) => {
    if (row.kind === 'line') left -= 1;
    return left < 0;
  });
  return rows.slice(from + 1);
};

/** Prints each new line until a signal comes. */
const followUntilStopped = (
  { links, config, words, parts, snapshots }: Session,
  context: CommandContext,
  opened: (sessions: LogSessions) => void,
): Promise<number> =>
  new Promise((resolve) => {
    const { clock, stdout, stderr, stopped } = context;
    const line = logWriter({ json: booleanFlag(context, 'json'), ascii: config.ui.ascii });
    const merge = createLogMerge((node) => snapshots.get(node));
    const sourceByNode = new Map<NodeName, LogSource>();
    let first: LogBatch[] | undefined = [];
    let unread = 0;

    const write = (rows: readonly LogRow[]): void => {
      // Lines are dropped while the reader does not read, so that they do not pile up in memory.
      if (stdout.writableNeedDrain) {
        unread += rows.length;
        return;
      }
      if (unread > 0)
        stderr.write(`plasmatop: ${unread} lines were dropped, because the output was read too slowly\n`);
      unread = 0;
      if (rows.length > 0) stdout.write(rows.map(line).join(''));
    };
    const begin = (): void => {
      clearTimeout(timer);
      const rows = merge(first ?? []);
      first = undefined;
      write(newest(rows, words.lines));
    };
    const timer = setTimeout(begin, FIRST_MS);

    const sessions = createLogSessions({
      link: (node) => links.link(node),
      sudo: () => config.ssh.sudo,
      clock,
      ask: (_, part) => askOf(words, part, true),
      deliver: ({ batches, sources }) => {
        for (const [node, source] of sources) {
          if (source.state === 'failed') complain(context, node, source);
          sourceByNode.set(node, source);
        }
        if (first === undefined) write(merge(batches));
        else {
          first.push(...batches);
          const ready = [...sourceByNode.values()].filter(({ state }) => state !== 'opening').length;
          if (ready === parts.length) begin();
        }
      },
    });
    opened(sessions);
    const end = (): void => {
      clearTimeout(timer);
      if (first !== undefined) begin();
      resolve(exitCode.ok);
    };
    if (stopped.aborted) end();
    else {
      stopped.addEventListener('abort', end, { once: true });
      sessions.open({ session: 1, mode: 'boot', parts });
    }
  });
