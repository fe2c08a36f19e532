/** Receives systemd's signals from a node's system bus, over ssh through `systemd-stdio-bridge`. Needs no rights. */

import { unreadText } from '../../facts/unreadable-observations.ts';
import { createInactivityTimer } from '../../lib/active-time.ts';
import type { Clock } from '../../lib/clock.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  createFeed,
  type Feed,
  type FeedOptions,
  type FeedProblem,
  type FeedSession,
} from '../collect/feed.ts';
import { BusClient, BusRefusal } from './bus-client.ts';
import { DbusError } from './dbus/message.ts';
import type { SignalFeed } from './signal-feed.ts';
import { isReloaded, reportsFailedUnit, UnitSignals } from './unit-signals.ts';

/** systemd sends the properties of a unit in two signals in a row; this delay combines them. */
const COLLECT_MS = 10;
/** After the first change, further ones are reported at most this often, ms. A stop is two changes in a row. */
const REPORT_MS = 40;
/** The bytes read per `WINDOW_MS`; the rest waits on the node. Stopping a whole node sends about half of this. */
const BYTES_PER_WINDOW = 128 * 1024;
const WINDOW_MS = 100;
/** Timeout from the start of the bridge until the subscription is confirmed. */
const HANDSHAKE_MS = 10_000;
/** A bridge that has died may keep its pipes open, so it is pinged this often, and must answer within PONG_MS. */
const PING_MS = 15_000;
const PONG_MS = 8000;
/** Changes come in bursts; one snapshot covers all of them. */
const SNAPSHOT_AFTER_MS = 400;

const POLLING_REMEDY = 'changes are seen by polling meanwhile';

/** The callbacks that the bus feeds of all nodes share. */
export type BusListener = Pick<FeedOptions, 'clock' | 'observe'> & {
  /** Takes the observations that need not be drawn at once. */
  readonly observeRoutine?: FeedOptions['observe'];
  /** Returns the newest facts of a unit, including those that are not delivered yet. */
  readonly latestFacts: (node: NodeName, unit: UnitName) => UnitFacts | undefined;
  /** Called with the units that have started, stopped or changed their state. */
  readonly onUnitsChanged: (node: NodeName, units: ReadonlySet<UnitName>) => void;
  /** Requests a new snapshot, because something has changed. */
  readonly takeSnapshot: (node: NodeName) => void;
  /** Called when signals begin to arrive. The caller must take a snapshot then, too. */
  readonly onSubscribed: (node: NodeName) => void;
  /** Called when systemd has reloaded its unit files. */
  readonly onReloaded: (node: NodeName) => void;
};

type BusOptions = BusListener &
  Pick<FeedOptions, 'node' | 'connection'> & {
    readonly units: readonly UnitName[];
    /** Called when the feed becomes live, and with undefined when it has ended. */
    readonly onSignalFeed?: (signalFeed: SignalFeed | undefined) => void;
  };

const problemOfError = (error: unknown): FeedProblem => {
  // An unexpected error in parsing a node's data must end only that node's feed, not the console.
  if (!(error instanceof DbusError))
    return { kind: 'refused', detail: `system bus not understood: ${String(error)}`, remedy: POLLING_REMEDY };
  const kind = error instanceof BusRefusal ? 'refused' : 'ended';
  return { kind, detail: `system bus: ${error.message}`, remedy: POLLING_REMEDY };
};

/** Pings the bus regularly and on request, and calls `onTimeout` if nothing arrives after a ping. */
const createHeartbeat = (clock: Clock, sendPing: () => void, onTimeout: () => void) => {
  let pingTimer: NodeJS.Timeout | undefined;
  let pendingPong: PromiseWithResolvers<boolean> | undefined;
  let cancelTimeout: (() => void) | undefined;

  /**
   * Restarts the timeout of a pending ping. During a flood of signals the reply may be late, so any data proves a live
   * bridge.
   */
  const restartTimeout = (): void => {
    cancelTimeout?.();
    cancelTimeout = pendingPong && clock.afterActiveMs(PONG_MS, onTimeout);
  };
  /** Resolves with true if systemd confirms the subscription. */
  const ping = (): Promise<boolean> => {
    // `refresh()` would do the same, but it breaks the order of Vitest's fake timers, whose time then runs backwards.
    clearInterval(pingTimer);
    pingTimer &&= setInterval(ping, PING_MS);
    // The reply to an earlier ping may have left the node long ago.
    if (pendingPong !== undefined) return Promise.resolve(false);
    pendingPong = Promise.withResolvers();
    restartTimeout();
    sendPing();
    return pendingPong.promise;
  };
  return {
    ping,
    restartTimeout,
    start: (): void => {
      pingTimer ??= setInterval(ping, PING_MS);
    },
    onPong: (isSubscribed: boolean): void => {
      pendingPong?.resolve(isSubscribed);
      pendingPong = undefined;
    },
    stop: (): void => {
      clearTimeout(pingTimer);
      pingTimer = undefined;
      cancelTimeout?.();
      pendingPong?.resolve(false);
    },
  };
};

/** Pauses the stream for the rest of each `WINDOW_MS` in which `BYTES_PER_WINDOW` have been counted. */
const createThrottle = (clock: Clock, stream: FeedSession['command']['stdout']) => {
  let window = { untilMs: 0, bytes: 0 };
  let resumeTimer: NodeJS.Timeout | undefined;
  return {
    count: (bytes: number): void => {
      const nowMs = clock.monotonic();
      if (nowMs >= window.untilMs) window = { untilMs: nowMs + WINDOW_MS, bytes: 0 };
      window.bytes += bytes;
      if (window.bytes < BYTES_PER_WINDOW) return;
      stream.pause();
      clearTimeout(resumeTimer);
      resumeTimer = setTimeout(() => stream.resume(), Math.ceil(window.untilMs - nowMs));
    },
    stop: (): void => clearTimeout(resumeTimer),
  };
};

/** Reads one run of the bridge until the returned function is called. */
const readBus = ({ command, markLive, fail }: FeedSession, options: BusOptions): (() => void) => {
  const { node, clock, latestFacts, observe, observeRoutine = observe } = options;
  const signals = new UnitSignals(node, options.units);
  let drainTimer: NodeJS.Timeout | undefined;
  let snapshotTimer: NodeJS.Timeout | undefined;
  let drainedMs = Number.NEGATIVE_INFINITY;
  let signalledMs = Number.POSITIVE_INFINITY;

  const giveUp = (): void =>
    fail({ kind: 'ended', detail: 'the system bus does not answer', remedy: POLLING_REMEDY });
  const heartbeat = createHeartbeat(clock, () => client.ping(), giveUp);
  const throttle = createThrottle(clock, command.stdout);
  // Data that arrived while this process slept is read before the timeout counts.
  const handshakeTimer = createInactivityTimer();
  const drain = (): void => {
    drainTimer = undefined;
    drainedMs = clock.monotonic();
    const result = tryRead(() => signals.drain(clock.now(), (unit) => latestFacts(node, unit)));
    if (!result.ok) {
      fail({ kind: 'ended', detail: unreadText(result.why), remedy: POLLING_REMEDY });
      return;
    }
    const { observations, changedUnits, isRoutine } = result.value;
    for (const observation of observations) (isRoutine ? observeRoutine : observe)(observation);
    if (!isRoutine) requestSnapshot();
    if (changedUnits.size > 0) options.onUnitsChanged(node, changedUnits);
  };
  const requestSnapshot = (): void => {
    snapshotTimer ??= setTimeout(() => {
      snapshotTimer = undefined;
      options.takeSnapshot(node);
    }, SNAPSHOT_AFTER_MS);
  };

  const client: BusClient = new BusClient({
    write: (bytes) => command.stdin.write(bytes),
    onLive: () => {
      handshakeTimer.stop();
      signalledMs = clock.monotonic();
      heartbeat.start();
      options.onSignalFeed?.({ sinceMs: () => signalledMs, confirm: heartbeat.ping });
      markLive();
      // Changes between the last snapshot and the subscription were not signalled.
      options.onSubscribed(node);
    },
    onPong: heartbeat.onPong,
    onSignal: (message) => {
      signalledMs = clock.monotonic();
      if (isReloaded(message)) options.onReloaded(node);
      if (reportsFailedUnit(message)) requestSnapshot();
      if (!signals.take(message)) return;
      drainTimer ??= setTimeout(drain, Math.max(COLLECT_MS, drainedMs + REPORT_MS - clock.monotonic()));
    },
  });
  const onData = (chunk: Buffer): void => {
    try {
      client.feed(chunk);
    } catch (error) {
      fail(problemOfError(error));
      return;
    }
    heartbeat.restartTimeout();
    throttle.count(chunk.length);
  };
  handshakeTimer.start(HANDSHAKE_MS, giveUp);
  command.stdout.on('data', onData);

  return () => {
    command.stdout.off('data', onData);
    // Drains further output, so that the process can end.
    command.stdout.resume();
    for (const timer of [drainTimer, snapshotTimer]) clearTimeout(timer);
    handshakeTimer.stop();
    throttle.stop();
    heartbeat.stop();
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
    installRemedy:
      'install systemd-stdio-bridge (it comes with systemd); changes are seen by polling meanwhile',
  });
