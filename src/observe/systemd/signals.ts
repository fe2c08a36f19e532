/** Receives systemd's signals from a node's system bus, over ssh through `systemd-stdio-bridge`. Needs no rights. */
import { unreadText } from '../../facts/readable.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { BusClient, BusRefusal } from './bus-client.ts';
import { DbusError } from './dbus/message.ts';
import { createFeed, type Feed, type FeedOptions, type FeedSession, type FeedTrouble } from './feed.ts';
import type { SignalFeed } from './signal-feed.ts';
import { isFailure, isReloaded, UnitSignals } from './unit-signals.ts';

/** systemd sends the properties of a unit in two signals in a row; this delay combines them. */
const COLLECT_MS = 10;
/** After the first change, further ones are reported at most this often, ms. A stop is two changes in a row. */
const REPORT_MS = 40;
/** The bytes read per `PACE_MS`; the rest waits on the node. Stopping a whole node sends about half of this. */
const BYTES_PER_PACE = 128 * 1024;
const PACE_MS = 100;
/** Timeout from the start of the bridge until the subscription is confirmed. */
const HANDSHAKE_MS = 10_000;
/** A bridge that has died may keep its pipes open, so it is pinged this often, and must answer within PONG_MS. */
const PING_MS = 15_000;
const PONG_MS = 8000;
/** Changes come in bursts; one snapshot covers all of them. */
const SNAPSHOT_AFTER_MS = 400;

const POLLED = 'changes are seen by polling meanwhile';

/** The callbacks that the bus feeds of all nodes share. */
export type BusListener = Pick<FeedOptions, 'clock' | 'observe'> & {
  /** Returns the newest facts of a unit, including those that are not delivered yet. */
  readonly known: (node: NodeName, unit: UnitName) => UnitFacts | undefined;
  /** Called with the units that have started, stopped or changed their state. */
  readonly onMoved: (node: NodeName, units: ReadonlySet<UnitName>) => void;
  /** Requests a new snapshot, because something has changed. */
  readonly takeSnapshot: (node: NodeName) => void;
  /** Called when signals begin to arrive. The caller must take a snapshot then, too. */
  readonly onSubscribed: (node: NodeName) => void;
  /** Called when systemd has reloaded its unit files. */
  readonly onReloaded: (node: NodeName) => void;
};

type BusOptions = BusListener &
  Pick<FeedOptions, 'node' | 'link'> & {
    readonly units: readonly UnitName[];
    /** Called when the feed becomes live, and with undefined when it has ended. */
    readonly onSignalFeed?: (signalFeed: SignalFeed | undefined) => void;
  };

const troubleOf = (error: unknown): FeedTrouble => {
  // An unexpected error in parsing a node's data must end only that node's feed, not the console.
  if (!(error instanceof DbusError))
    return { kind: 'refused', detail: `system bus not understood: ${String(error)}`, remedy: POLLED };
  const kind = error instanceof BusRefusal ? 'refused' : 'ended';
  return { kind, detail: `system bus: ${error.message}`, remedy: POLLED };
};

/** Reads one run of the bridge until the returned function is called. */
const readBus = ({ command, live, fail }: FeedSession, options: BusOptions): (() => void) => {
  const { node, clock, known, observe } = options;
  const signals = new UnitSignals(node, options.units);
  let handshake: NodeJS.Timeout | undefined;
  let drainTimer: NodeJS.Timeout | undefined;
  let snapshotTimer: NodeJS.Timeout | undefined;
  let paceTimer: NodeJS.Timeout | undefined;
  let drainedMs = Number.NEGATIVE_INFINITY;
  let pace = { untilMs: 0, bytes: 0 };
  let isLive = false;
  let signalledMs = Number.POSITIVE_INFINITY;
  let pingTimer: NodeJS.Timeout | undefined;
  let pong: PromiseWithResolvers<boolean> | undefined;
  let cancelPongTimeout: (() => void) | undefined;

  const giveUp = (): void =>
    fail({ kind: 'ended', detail: 'the system bus does not answer', remedy: POLLED });
  /** Restarts the ping timeout. During a flood of signals the answer may be late, so any data proves a live bridge. */
  const awaitData = (): void => {
    cancelPongTimeout?.();
    cancelPongTimeout = pong && clock.afterServed(PONG_MS, giveUp);
  };
  const ping = (): Promise<boolean> => {
    // `refresh()` would do the same, but it breaks the order of Vitest's fake timers, whose time then runs backwards.
    clearInterval(pingTimer);
    pingTimer &&= setInterval(ping, PING_MS);
    // The answer to an earlier ping may have left the node long ago.
    if (pong !== undefined) return Promise.resolve(false);
    pong = Promise.withResolvers();
    awaitData();
    client.ping();
    return pong.promise;
  };
  const drain = (): void => {
    drainTimer = undefined;
    drainedMs = clock.monotonic();
    const read = tryRead(() => signals.drain(clock.now(), (unit) => known(node, unit)));
    if (!read.ok) {
      fail({ kind: 'ended', detail: unreadText(read.why), remedy: POLLED });
      return;
    }
    const { observations, moved } = read.value;
    for (const observation of observations) observe(observation);
    if (moved.size > 0) options.onMoved(node, moved);
  };
  const requestSnapshot = (): void => {
    snapshotTimer ??= setTimeout(() => {
      snapshotTimer = undefined;
      options.takeSnapshot(node);
    }, SNAPSHOT_AFTER_MS);
  };

  const client = new BusClient({
    write: (bytes) => command.stdin.write(bytes),
    onLive: () => {
      isLive = true;
      signalledMs = clock.monotonic();
      pingTimer ??= setInterval(ping, PING_MS);
      options.onSignalFeed?.({ sinceMs: () => signalledMs, confirm: ping });
      live();
      // Changes between the last snapshot and the subscription were not signalled.
      options.onSubscribed(node);
    },
    onPong: (isSubscribed) => {
      pong?.resolve(isSubscribed);
      pong = undefined;
    },
    onSignal: (message) => {
      signalledMs = clock.monotonic();
      if (isReloaded(message)) options.onReloaded(node);
      if (isFailure(message)) requestSnapshot();
      if (!signals.take(message)) return;
      drainTimer ??= setTimeout(drain, Math.max(COLLECT_MS, drainedMs + REPORT_MS - clock.monotonic()));
      requestSnapshot();
    },
  });
  const onData = (chunk: Buffer): void => {
    try {
      client.feed(chunk);
    } catch (error) {
      fail(troubleOf(error));
      return;
    }
    awaitData();
    const nowMs = clock.monotonic();
    if (nowMs >= pace.untilMs) pace = { untilMs: nowMs + PACE_MS, bytes: 0 };
    pace.bytes += chunk.length;
    if (pace.bytes < BYTES_PER_PACE) return;
    command.stdout.pause();
    clearTimeout(paceTimer);
    paceTimer = setTimeout(() => command.stdout.resume(), Math.ceil(pace.untilMs - nowMs));
  };
  // Data that arrived while this process slept is read before the timeout counts.
  handshake = setTimeout(() => setImmediate(() => isLive || giveUp()), HANDSHAKE_MS);
  command.stdout.on('data', onData);

  return () => {
    command.stdout.off('data', onData);
    // Drains further output, so that the process can end.
    command.stdout.resume();
    for (const timer of [handshake, drainTimer, snapshotTimer, paceTimer, pingTimer]) clearTimeout(timer);
    pingTimer = undefined;
    cancelPongTimeout?.();
    pong?.resolve(false);
    options.onSignalFeed?.(undefined);
  };
};

/** The `bus` feed of one node; idle until its connection is up. */
export const busFeed = (options: BusOptions): Feed =>
  createFeed({
    ...options,
    feed: 'bus',
    command: ['systemd-stdio-bridge'],
    read: (session) => readBus(session, options),
    missing: 'install systemd-stdio-bridge (it comes with systemd); changes are seen by polling meanwhile',
  });
