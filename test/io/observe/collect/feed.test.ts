/**
 * Tests the command cycle of a feed, a long-running remote command that is reopened with backoff. Most tests use a fake
 * connection and fake timers; the last uses real ssh.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { FeedState, Observation, SshState } from '../../../../src/model/observation.ts';
import {
  createFeed,
  type Feed,
  type FeedOptions,
  type FeedSession,
  feedRetryMs,
  problemOfCommandEnd,
} from '../../../../src/observe/collect/feed.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import type { OpenCommandEnd } from '../../../../src/observe/ssh/types.ts';
import { finishCommand, startSshServer } from '../../../helpers/ssh-server.ts';
import { waitFor } from '../../../helpers/wait-for.ts';

const UP: SshState = { state: 'up', sinceMs: 0 };
const DOWN: SshState = {
  state: 'failed',
  sinceMs: 0,
  failure: { kind: 'timeout', detail: 'timed out', remedy: 'check power' },
};
const CLOSED: OpenCommandEnd = {
  kind: 'failed',
  failure: { kind: 'closed', detail: 'the connection ended under the command', remedy: 'by itself' },
};
const exited = (exitCode: number, stderr = ''): OpenCommandEnd => ({ kind: 'exited', exitCode, stderr });

/** A connection whose commands the test starts and ends. */
const fakeConnection = () => {
  let state: SshState = { state: 'none' };
  const commands: {
    readonly argv: readonly string[];
    closeCount: number;
    end: (how: OpenCommandEnd) => void;
  }[] = [];
  let openAttempts = 0;
  const connection: FeedOptions['connection'] = {
    run: () => Promise.reject(new Error('a feed only opens its command')),
    runLine: () => Promise.reject(new Error('a feed only opens its command')),
    state: () => state,
    open: async (argv) => {
      openAttempts += 1;
      if (state.state !== 'up') return { ok: false, failure: { kind: 'closed', detail: 'no', remedy: '' } };
      const { promise: ended, resolve: end } = Promise.withResolvers<OpenCommandEnd>();
      const command = { argv, closeCount: 0, end };
      commands.push(command);
      const pipe = (): PassThrough => new PassThrough();
      const close = (): void => {
        command.closeCount += 1;
      };
      return { ok: true, command: { stdin: pipe(), stdout: pipe(), stderr: pipe(), ended, close } };
    },
  };
  const setSshState = (feed: Feed, next: SshState): void => {
    state = next;
    feed.onConnectionState(next);
  };
  return { connection, commands, setSshState, openAttempts: () => openAttempts };
};

/** Creates a feed on a fake connection, and records its commands, sessions and states. */
const createTestFeed = (options: Partial<FeedOptions> = {}) => {
  const { connection, commands, setSshState, openAttempts } = fakeConnection();
  const states: FeedState[] = [];
  const sessions: FeedSession[] = [];
  let cleanupCount = 0;
  const feed = createFeed({
    node: 'node01',
    feed: 'journal',
    connection,
    command: ['tail', '-f'],
    read: (session) => {
      sessions.push(session);
      return () => {
        cleanupCount += 1;
      };
    },
    installRemedy: 'install it',
    clock: systemClock,
    observe: (observation: Observation) => {
      if (observation.kind === 'feed') states.push(observation.state);
    },
    ...options,
  });
  return {
    feed,
    commands,
    openAttempts,
    states,
    sessions,
    setSshState: (state: SshState) => setSshState(feed, state),
    cleanupCount: () => cleanupCount,
    stateNames: () => states.map(({ state }) => state),
  };
};

describe('a feed', () => {
  beforeEach(() => {
    vi.useFakeTimers();
  });
  afterEach(() => {
    vi.useRealTimers();
  });
  const advanceTime = (ms = 0): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);

  it('a feed starts its command when the connection comes up, and reports the live state once', async () => {
    const { setSshState, commands, sessions, stateNames } = createTestFeed();
    setSshState({ state: 'connecting', sinceMs: 0 });
    await advanceTime(5000);
    expect(commands).toHaveLength(0);
    setSshState(UP);
    await advanceTime();
    expect(commands.map((command) => command.argv)).toEqual([['tail', '-f']]);
    sessions[0]?.markLive();
    sessions[0]?.markLive();
    expect(stateNames()).toEqual(['opening', 'live']);
  });

  it('a feed whose command keeps failing reopens with exponential backoff, and reports repeated failures once', async () => {
    const { setSshState, commands, states, stateNames } = createTestFeed();
    setSshState(UP);
    await advanceTime();
    for (const [index, waitMs] of [1000, 2000, 4000, 8000, 16_000, 32_000, 60_000, 60_000].entries()) {
      commands[index]?.end(exited(1, 'broken'));
      await advanceTime(waitMs - 1);
      expect(commands).toHaveLength(index + 1);
      await advanceTime(1);
      expect(commands).toHaveLength(index + 2);
    }
    expect(stateNames()).toEqual(['opening', 'failed']);
    expect(states[1]).toMatchObject({ detail: 'tail ended with 1: broken' });
  });

  it('after a feed has been live for 30 s, its retry delay is reset to one second', async () => {
    const { setSshState, commands, sessions, stateNames } = createTestFeed();
    setSshState(UP);
    await advanceTime();
    for (const waitMs of [1000, 2000, 4000]) {
      commands.at(-1)?.end(exited(1));
      await advanceTime(waitMs);
    }
    sessions.at(-1)?.markLive();
    await advanceTime(30_000);
    commands.at(-1)?.end(exited(1));
    await advanceTime(1000);
    expect(commands).toHaveLength(5);
    expect(stateNames()).toEqual(['opening', 'failed', 'live', 'failed']);
  });

  it('a feed whose command is not installed waits five minutes before retrying', async () => {
    const { setSshState, commands, states } = createTestFeed();
    setSshState(UP);
    await advanceTime();
    commands[0]?.end(exited(127, 'sh: 1: tail: not found'));
    await advanceTime(299_999);
    expect(commands).toHaveLength(1);
    await advanceTime(1);
    expect(commands).toHaveLength(2);
    expect(states.at(-1)).toMatchObject({ detail: 'tail is not there', remedy: 'install it' });
  });

  it('a feed tries the fallback command at once after a refusal, and the original command at the next retry', async () => {
    const { setSshState, commands, sessions, states } = createTestFeed({
      command: ['tail'],
      fallback: (argv) => (argv.length === 1 ? ['sudo', '-n', ...argv] : undefined),
    });
    const refused = { kind: 'refused', detail: 'no \u001b[31mright', remedy: 'ask' } as const;
    setSshState(UP);
    await advanceTime();
    sessions[0]?.fail(refused);
    await advanceTime();
    expect(commands.map((command) => command.argv)).toEqual([['tail'], ['sudo', '-n', 'tail']]);
    expect(commands[0]?.closeCount).toBe(1);
    expect(states.map(({ state }) => state)).toEqual(['opening']);
    sessions[1]?.fail(refused);
    await advanceTime(299_999);
    expect(commands).toHaveLength(2);
    await advanceTime(1);
    expect(commands[2]?.argv).toEqual(['tail']);
    expect(JSON.stringify(states)).not.toContain('\\u001b');
  });

  it('a feed waits while the connection is down, and reopens as soon as the connection is up', async () => {
    const { setSshState, commands, stateNames } = createTestFeed();
    setSshState(UP);
    await advanceTime();
    commands[0]?.end(CLOSED);
    await advanceTime();
    setSshState(DOWN);
    await advanceTime(600_000);
    expect(commands).toHaveLength(1);
    setSshState(UP);
    await advanceTime();
    expect(commands).toHaveLength(2);
    expect(stateNames()).toEqual(['opening', 'failed']);
  });

  it('a feed does not retry until reconnection if the connection fails before the command ends', async () => {
    const { setSshState, commands, openAttempts } = createTestFeed();
    setSshState(UP);
    await advanceTime();
    setSshState(DOWN);
    commands[0]?.end(CLOSED);
    await advanceTime(600_000);
    expect(openAttempts()).toBe(1);
    setSshState(UP);
    await advanceTime();
    expect(openAttempts()).toBe(2);
  });

  it('a feed runs one command at a time, however often the connection is reported as up', async () => {
    const { setSshState, commands } = createTestFeed();
    setSshState(UP);
    setSshState(UP);
    await advanceTime();
    setSshState(UP);
    await advanceTime(600_000);
    expect(commands).toHaveLength(1);
  });

  it('closing a feed closes its command, runs the cleanup once, and ends all state reports', async () => {
    const { setSshState, feed, commands, sessions, cleanupCount, stateNames } = createTestFeed();
    setSshState(UP);
    await advanceTime();
    feed.close();
    commands[0]?.end(CLOSED);
    sessions[0]?.markLive();
    setSshState(UP);
    await advanceTime(600_000);
    expect([commands.length, commands[0]?.closeCount, cleanupCount()]).toEqual([1, 1, 1]);
    expect(stateNames()).toEqual(['opening']);
  });

  it('a feed closes a command that opens after the feed was closed', async () => {
    const { setSshState, feed, commands, sessions } = createTestFeed();
    setSshState(UP);
    feed.close();
    await advanceTime();
    expect(commands.map(({ closeCount }) => closeCount)).toEqual([1]);
    expect(sessions).toHaveLength(0);
  });

  it('a feed closes its command and cleans up once if its output reader fails immediately', async () => {
    let cleanupCount = 0;
    const { setSshState, commands } = createTestFeed({
      read: ({ fail }) => {
        fail({ kind: 'ended', detail: 'garbage', remedy: '' });
        return () => {
          cleanupCount += 1;
        };
      },
    });
    setSshState(UP);
    await advanceTime();
    expect([commands.length, commands[0]?.closeCount, cleanupCount]).toEqual([1, 1, 1]);
  });
});

describe('the wait before a feed is opened again', () => {
  it('the retry delay of a feed is between a second and a minute, and five minutes after a refusal', async () => {
    await fc.assert(
      fc.property(fc.nat(), (tries) => {
        const waitMs = feedRetryMs('ended', tries);
        expect(waitMs).toBeGreaterThanOrEqual(1000);
        expect(waitMs).toBeLessThanOrEqual(60_000);
        expect(feedRetryMs('ended', tries + 1)).toBeGreaterThanOrEqual(waitMs);
        expect(feedRetryMs('refused', tries)).toBe(300_000);
      }),
    );
  });
});

describe('problemOfCommandEnd', () => {
  it.each([
    [CLOSED, 'ended', 'the connection ended under the command'],
    [exited(0), 'ended', 'tail ended with 0'],
    [exited(1, 'first\nlast\n'), 'ended', 'tail ended with 1: last'],
    [exited(126), 'refused', 'tail may not be run'],
    [exited(127, 'not found'), 'refused', 'tail is not there'],
  ])('classifies the command result %o', (end, kind, detail) => {
    expect(problemOfCommandEnd(end, 'tail', 'install it')).toMatchObject({ kind, detail });
  });
});

describe('a feed over ssh', () => {
  it('a feed over ssh delivers the output of its command, and reopens after a dropped connection is restored', async () => {
    const server = await startSshServer({
      exec: (command, channel) =>
        command === 'missing' ? finishCommand(channel, 127, '', 'not found') : channel.write('hello'),
    });
    const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-run-'));
    const feeds: Feed[] = [];
    const connections = createSshPool({
      nodes: [{ name: 'node01', target: 'node01' }],
      ssh: { configFile: server.configFile, options: [], connectTimeoutMs: 3000, maxChannels: 1 },
      runtimeDir,
      clock: systemClock,
      onState: (_, state) => {
        for (const feed of feeds) feed.onConnectionState(state);
      },
    });
    const connection = connections.connection('node01');
    if (connection === undefined) throw new Error('no connection');
    const states: FeedState[] = [];
    let output = '';
    const feedFor = (command: string): Feed =>
      createFeed({
        node: 'node01',
        feed: 'journal',
        connection,
        command: [command],
        read: ({ command: { stdout }, markLive }) => {
          stdout.on('data', (chunk: Buffer) => {
            output += chunk.toString();
            markLive();
          });
          return () => stdout.removeAllListeners('data');
        },
        installRemedy: 'install it',
        clock: systemClock,
        observe: (observation) => {
          if (observation.kind === 'feed') states.push(observation.state);
        },
      });
    try {
      feeds.push(feedFor('talk'));
      await connections.preflight({ interactive: false, write: () => {} });
      await waitFor(() => expect(output).toBe('hello'));
      server.drop();
      await waitFor(() => expect(output).toBe('hellohello'));
      expect(states.map(({ state }) => state)).toEqual(['opening', 'live', 'failed', 'live']);
      feeds.push(feedFor('missing'));
      feeds.at(-1)?.onConnectionState(connection.state());
      await waitFor(() => expect(states.at(-1)).toMatchObject({ detail: 'missing is not there' }));
    } finally {
      for (const feed of feeds) feed.close();
      await connections.close();
      await server.close();
      rmSync(runtimeDir, { recursive: true, force: true });
    }
  });
});
