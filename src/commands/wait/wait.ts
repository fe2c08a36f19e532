/** `plasmatop wait`: waits until the goal is reached or can no longer be reached; writes a line per change. */

import { tmpdir } from 'node:os';
import { type App, createApp } from '../../app/app.ts';
import type { Config } from '../../config/types.ts';
import { bootProgress } from '../../diagnose/first-boot/progress.ts';
import type { WaitMemory } from '../../diagnose/wait/final.ts';
import { holderOf, remedyFor } from '../../diagnose/wait/holder.ts';
import type { FinalFailure, WaitOutcome } from '../../diagnose/wait/model.ts';
import { changesSince, isLookedAt, type Reported, waitState } from '../../diagnose/wait/state.ts';
import { utcOffsetMinutes } from '../../lib/clock.ts';
import { afterServed } from '../../lib/served.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { nodeByName } from '../../model/lookup.ts';
import { remoteSequence, shellQuote, sshCommandLine } from '../../model/text/shell-quote.ts';
import { booleanFlag, type CommandContext, type CommandRun, exitCode, stringFlag } from '../context.ts';
import { searchConfig } from '../load-config.ts';
import { parseGoal, parseTimeout, type WaitArgs } from './args.ts';
import { jsonWriter, textWriter, type WaitEnd, type WaitWriter } from './output.ts';

/**
 * Time for the first data of eight nodes, connecting included. No more than eight log in at once, so more nodes take
 * longer.
 */
const SNAPSHOT_MS = 15_000;
const SNAPSHOTS_AT_ONCE = 8;
const SNAPSHOTS_MAX_MS = 60_000;

export const wait: CommandRun = async (context) => {
  const { stderr } = context;
  const refuse = (code: number, message: string, remedy: string): number => {
    stderr.write(`plasmatop: ${message}\n  ${remedy}\n`);
    return code;
  };
  const timeoutMs = parseTimeout(stringFlag(context, 'timeout') ?? '10m');
  if (timeoutMs === undefined) {
    return refuse(
      exitCode.usage,
      '--timeout is not a duration',
      'Write it like 90s, 10m or 1h30m, at most 168h; 0 checks once.',
    );
  }
  const { clock, random, stopped } = context;
  const beganMs = clock.monotonic();
  // Nodes that nothing describes may not be powered on yet.
  const config = await searchConfig(context, AbortSignal.any([stopped, AbortSignal.timeout(timeoutMs)]));
  if (!config) return exitCode.config;
  const searchMs = config.isUndescribed ? clock.monotonic() - beganMs : 0;
  // A time limit of 0 means a single look.
  const hasSearchFailed = config.isUndescribed && config.topology.services.length === 0;
  const leftMs = hasSearchFailed ? 0 : Math.max(0, Math.round(timeoutMs - searchMs));
  const parsed = parseGoal(stringFlag(context, 'for') ?? 'ready', config);
  if (!parsed.ok) {
    const { message, remedy } = parsed.refusal;
    return refuse(parsed.by === 'usage' ? exitCode.usage : exitCode.config, message, remedy);
  }
  const { leftOut } = parsed.words;
  if (leftOut.length > 0) {
    stderr.write(`plasmatop: not waiting for these nodes, because they have no ssh: ${leftOut.join(', ')}\n`);
  }

  // The connections use ssh's batch mode: there may be no operator to answer its questions.
  const app = createApp({ config, clock, random, source: 'live', runtimeDir: tmpdir() });
  try {
    return await untilItHolds(app, config, parsed.words, leftMs, context);
  } finally {
    await app.stop();
  }
};

/** Writes each change and the end; resolves with the exit code. */
const untilItHolds = (
  app: App,
  config: Config,
  { title, goal }: WaitArgs,
  timeoutMs: number,
  context: CommandContext,
): Promise<number> =>
  new Promise((resolve) => {
    const { clock, stdout, stopped } = context;
    const { topology, inventory } = config;
    const beganMs = clock.monotonic();
    const beganAtMs = clock.now();
    const options = { title, goal, topology, inventory, utcOffsetMinutes, ascii: config.ui.ascii };
    const writer: WaitWriter = booleanFlag(context, 'json') ? jsonWriter(options) : textWriter(options);
    const write = (line: string): void => {
      // When the reader is gone, stdout takes no more output.
      if (stdout.writable) stdout.write(line);
    };

    let reported: Reported = new Map();
    let memory: WaitMemory = new Map();
    let last: WaitOutcome = waitState(app.store.getState().cluster, goal, memory).outcome;

    const finish = (outcome: WaitEnd['outcome'], code: number, cluster: Cluster): void => {
      unsubscribe();
      clearTimeout(deadline);
      endDeadline?.();
      stopped.removeEventListener('abort', onStopped);
      const missing = last.kind === 'holds' ? [] : last.missing;
      const heldBy = outcome === 'holds' ? undefined : holderOf(cluster, goal, missing);
      const slowest =
        outcome === 'holds' && goal.kind === 'ready' ? slowestSince(beganAtMs, cluster) : undefined;
      const end: WaitEnd = {
        outcome,
        afterMs: clock.monotonic() - beganMs,
        missing,
        heldBy,
        slowest,
        ...(outcome === 'failed' && last.kind === 'failed'
          ? { failed: { ...last.failure, remedy: remedyLine(last.failure, config) } }
          : {}),
      };
      write(writer.end(end, clock.now()));
      resolve(code);
    };

    const step = (cluster: Cluster): void => {
      const now = waitState(cluster, goal, memory);
      last = now.outcome;
      memory = now.memory;
      const found = changesSince(reported, now.items);
      reported = found.reported;
      for (const change of found.changes) write(writer.change(change, cluster.atMs));
      if (last.kind === 'holds') finish('holds', exitCode.ok, cluster);
      else if (last.kind === 'failed') finish('failed', exitCode.failed, cluster);
      else if (timeoutMs === 0 && isLookedAt(cluster, memory, config.ssh.enabled, reachable(cluster))) {
        finish('timeout', exitCode.timeout, cluster);
      }
    };

    const onStopped = (): void => finish('stopped', exitCode.timeout, app.store.getState().cluster);
    const unsubscribe = app.store.subscribe(({ cluster }) => step(cluster));
    const snapshotMs = Math.min(
      SNAPSHOTS_MAX_MS,
      SNAPSHOT_MS * Math.ceil(inventory.nodes.length / SNAPSHOTS_AT_ONCE),
    );
    const onTime = (): void => finish('timeout', exitCode.timeout, app.store.getState().cluster);
    // A given --timeout is kept exactly. With --timeout 0 delays of this process itself do not count.
    const deadline = timeoutMs === 0 ? undefined : setTimeout(onTime, timeoutMs);
    const endDeadline = timeoutMs === 0 ? afterServed(snapshotMs, onTime) : undefined;
    if (stopped.aborted) onStopped();
    else {
      stopped.addEventListener('abort', onStopped, { once: true });
      app.start();
    }
  });

/** The nodes that answer: for their systemd it is worth waiting, even if it is late. */
const reachable = (cluster: Cluster): readonly NodeName[] =>
  [...cluster.nodes.values()].flatMap((node) => (node.reachable ? [node.name] : []));

/** The slowest entry of a first boot that ended during this wait. */
const slowestSince = (beganAtMs: number, cluster: Cluster): WaitEnd['slowest'] => {
  const { nodes, slowest } = bootProgress(cluster);
  const isOfNow = nodes.some(({ readyAtMs }) => readyAtMs !== undefined && readyAtMs >= beganAtMs);
  return isOfNow && slowest !== undefined
    ? { name: slowest.name, node: slowest.node, tookMs: slowest.tookMs }
    : undefined;
};

/** The command that the operator can run on this host to fix it. */
const remedyLine = (failure: FinalFailure, { topology, inventory, ssh }: Config): string => {
  const commands = remedyFor(failure, topology.firstBoot.ready.unit).map((words) =>
    ssh.sudo ? ['sudo', '-n', ...words] : words,
  );
  const target = nodeByName(inventory, failure.node)?.ssh ?? failure.node;
  const [only, ...more] = commands;
  if (only !== undefined && more.length === 0) return sshCommandLine(target, only, ssh);
  return `${sshCommandLine(target, [], ssh)}${shellQuote(remoteSequence(commands))}`;
};
