/** Tests the feed of systemd's D-Bus signals over a real ssh client, with demo nodes and with malicious servers. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ServerChannel } from 'ssh2';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Clock, systemClock } from '../../../../src/lib/clock.ts';
import type { FeedState, Observation, UnitFacts } from '../../../../src/model/observation.ts';
import type { UnitName } from '../../../../src/model/topology.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import { busFeed } from '../../../../src/observe/systemd/bus-feed.ts';
import { encodeMessage, MESSAGE_TYPE } from '../../../../src/observe/systemd/dbus/message.ts';
import type { SignalFeed } from '../../../../src/observe/systemd/signal-feed.ts';
import { type Exec, finishCommand, startSshServer } from '../../../helpers/ssh-server.ts';
import { waitFor } from '../../../helpers/wait-for.ts';
import { recordedBusBytes } from '../../../unit/observe/systemd/bus-recording.ts';
import { startTestDemo } from '../../demo/demos.ts';

const UNITS = ['chainfire.service', 'flaredb.service', 'iam.service'];

const runningUnit = (unit: UnitName): UnitFacts => ({
  ...{ unit, load: 'loaded', active: 'active', sub: 'running', result: 'success' },
});

/** Runs the bus feed of `node` as the console does. Returns what it observed and the newest facts. */
const startBusFeed = async (configFile: string, node: string, clock: Clock = systemClock) => {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-run-'));
  const observed: Observation[] = [];
  const units = new Map(UNITS.map((unit) => [unit, runningUnit(unit)]));
  const changedUnits: string[] = [];
  let snapshotRequests = 0;
  let signalFeed: SignalFeed | undefined;
  const connections = createSshPool({
    nodes: [{ name: node, target: node }],
    ssh: { configFile, options: [], connectTimeoutMs: 3000, maxChannels: 1 },
    runtimeDir,
    clock: systemClock,
    onState: () => {},
  });
  await connections.preflight({ interactive: false, write: () => {} });
  const connection = connections.connection(node);
  if (connection === undefined) throw new Error('no connection');
  const feed = busFeed({
    ...{ node, connection, units: UNITS, clock },
    observe: (observation) => {
      observed.push(observation);
      if (observation.kind === 'unit') units.set(observation.unit.unit, observation.unit);
    },
    latestFacts: (_, unit) => units.get(unit),
    onUnitsChanged: (_, names) => changedUnits.push(...names),
    takeSnapshot: () => {
      snapshotRequests += 1;
    },
    onSubscribed: () => {
      snapshotRequests += 1;
    },
    onReloaded: () => {},
    onSignalFeed: (current) => {
      signalFeed = current;
    },
  });
  onTestFinished(async () => {
    feed.close();
    await connections.close();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  feed.onConnectionState(connection.state());
  const states = (): FeedState[] =>
    observed.flatMap((observation) => (observation.kind === 'feed' ? [observation.state] : []));
  const waitForState = (state: FeedState['state']) =>
    waitFor(() => {
      const last = states().at(-1);
      if (last?.state !== state) throw new Error(`the feed is ${JSON.stringify(last)}`);
      return last;
    }, 60_000);
  return {
    feed,
    observed,
    units,
    changedUnits,
    waitForState,
    snapshotRequests: () => snapshotRequests,
    signalFeed: () => signalFeed,
  };
};

describe('the bus feed of a demo node', () => {
  it('when a unit is stopped, the D-Bus feed reports the changes of that unit and its dependant, and requests a new snapshot', async () => {
    const demo = await startTestDemo();
    const { waitForState, units, changedUnits, observed, snapshotRequests } = await startBusFeed(
      demo.sshConfigFile,
      'node02',
    );
    await waitForState('live');
    expect(snapshotRequests()).toBe(1);
    demo.world.request('node02', 'stop', 'flaredb.service');
    demo.advanceTo(demo.world.nowMs + 2000);
    await waitFor(() => expect(units.get('flaredb.service')?.sub).toBe('dead'));
    await waitFor(() => expect(snapshotRequests()).toBeGreaterThan(1));
    expect(new Set(changedUnits)).toEqual(new Set(['flaredb.service', 'iam.service']));
    expect(observed).toContainEqual({
      kind: 'job-end',
      node: 'node02',
      end: { atMs: expect.any(Number), id: expect.any(Number), unit: 'iam.service', result: 'done' },
    });
    expect(units.get('flaredb.service')?.job).toBeUndefined();
    expect(units.get('chainfire.service')).toEqual(runningUnit('chainfire.service'));
  });
});

const LOGIN = 'DATA\r\nOK 6d62d92bfbe3575456725c376b0484b4\r\n';

const busFeedAgainst = async (exec: Exec) => {
  const server = await startSshServer({ exec });
  onTestFinished(() => server.close());
  return startBusFeed(server.configFile, 'node01');
};

/** Everything that a real node sent, up to the answer to Subscribe. */
const greeting = (): Buffer => {
  const bytes = recordedBusBytes('dependency');
  return bytes.subarray(0, bytes.indexOf('l\u0004\u0001\u0001', bytes.indexOf(':1.0\0')));
};

const CHAINFIRE = '/org/freedesktop/systemd1/unit/chainfire_2eservice';
const stateChangeSignal = (serial: number, active: string): Buffer =>
  encodeMessage({
    ...{ type: MESSAGE_TYPE.signal, serial, sender: ':1.0', path: CHAINFIRE },
    ...{ interface: 'org.freedesktop.DBus.Properties', member: 'PropertiesChanged', signature: 'sa{sv}as' },
    body: ['org.freedesktop.systemd1.Unit', [['ActiveState', ['s', active]]], []],
  });

describe('the bus feed of a hostile node', () => {
  it.each<[string, (channel: ServerChannel) => void, RegExp, RegExp]>([
    [
      'has no systemd-stdio-bridge',
      (channel) => finishCommand(channel, 127, '', 'sh: 1: systemd-stdio-bridge: not found\n'),
      /systemd-stdio-bridge is not there/,
      /install systemd-stdio-bridge/,
    ],
    [
      'exits immediately',
      (channel) => finishCommand(channel, 1, '', 'Failed to connect\n'),
      /ended with 1: Failed to/,
      /automatically/,
    ],
    [
      'does not speak D-Bus',
      (channel) => channel.write('y\n'.repeat(100_000)),
      /not a D-Bus login/,
      /polling/,
    ],
    [
      'rejects the D-Bus login',
      (channel) => channel.write('REJECTED\r\nREJECTED\r\n'),
      /does not let this user in/,
      /polling/,
    ],
    [
      'sends an invalid message',
      (channel) => channel.write(`${LOGIN}${'?'.repeat(64)}`),
      /not a D-Bus message/,
      /polling/,
    ],
    [
      'announces a 2 GB message',
      (channel) => {
        channel.write(LOGIN);
        channel.write(Buffer.from('6c04000100000080010000000000000000000000', 'hex'));
      },
      /2147483664 bytes was announced/,
      /polling/,
    ],
    [
      'hides escape codes in its error',
      (channel) => finishCommand(channel, 1, '', '\u001b]0;owned\u0007x\n'),
      /ended with 1: /,
      /./,
    ],
  ])('the D-Bus feed fails with a remedy when the node %s', async (_, reply, detail, remedy) => {
    const { waitForState } = await busFeedAgainst((_command, channel) => reply(channel));
    const state = await waitForState('failed');
    expect(state).toMatchObject({
      detail: expect.stringMatching(detail),
      remedy: expect.stringMatching(remedy),
    });
    expect(JSON.stringify(state)).not.toMatch(/u001b|u0007/);
  });

  it('the D-Bus feed fails after a timeout when the bus never responds', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'], shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());
    const firstRequest = Promise.withResolvers<void>();
    const { observed } = await busFeedAgainst((_command, channel) =>
      channel.once('data', () => firstRequest.resolve()),
    );
    await firstRequest.promise;
    await vi.advanceTimersByTimeAsync(11_000);
    expect(observed).toContainEqual(
      expect.objectContaining({
        state: expect.objectContaining({ detail: 'the system bus does not answer' }),
      }),
    );
  });

  it('the D-Bus feed fails its liveness check when the bus stops responding', async () => {
    const { waitForState, signalFeed } = await busFeedAgainst((_command, channel) =>
      channel.write(greeting()),
    );
    await waitForState('live');
    expect(await signalFeed()?.confirm()).toBe(false);
    expect(await waitForState('failed')).toMatchObject({ detail: 'the system bus does not answer' });
    expect(signalFeed()).toBeUndefined();
  });

  it('during a flood of signals, the D-Bus feed limits the rate of observations and delivers the newest unit state', async () => {
    const count = 20_000;
    // Encoded beforehand: this process also runs the console and must not slow it down.
    const signals = Array.from({ length: count }, (_, index) =>
      stateChangeSignal(index + 1, index % 2 === 0 ? 'failed' : 'active'),
    );
    signals.push(stateChangeSignal(count + 1, 'inactive'));
    const startedAt = performance.now();
    const { waitForState, units, observed } = await busFeedAgainst((_command, channel) => {
      channel.write(greeting());
      let sent = 0;
      const writeBatch = (): void => {
        let isRoom = true;
        for (const until = sent + 100; isRoom && sent < until && sent < signals.length; sent += 1) {
          isRoom = channel.write(signals[sent]);
        }
        if (sent === signals.length) return;
        if (isRoom) setImmediate(writeBatch);
        else channel.once('drain', writeBatch);
      };
      writeBatch();
    });
    await waitForState('live');
    await waitFor(() => expect(units.get('chainfire.service')?.active).toBe('inactive'), 120_000);
    // Compared with the whole duration: on a busy machine timers may be late, but never early.
    const seconds = (performance.now() - startedAt) / 1000;
    expect(observed.length).toBeLessThan(30 * seconds + 10);
    expect(observed.length).toBeLessThan(count / 20);
  }, 200_000);
});
