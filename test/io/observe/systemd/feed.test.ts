import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import fc from 'fast-check';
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
import { answer, startSshServer } from '../../../helpers/ssh-server.ts';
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
const gone = (exitCode: number, stderr = ''): OpenCommandEnd => ({ kind: 'exited', exitCode, stderr });

/** A connection whose commands the test starts and ends. */
const puppet = () => {
  let state: SshState = { state: 'none' };
  const opened: {
    readonly message: readonly string[];
    closes: number;
    end: (how: OpenCommandEnd) => void;
  }[] = [];
  let asked = 0;
  const connection: FeedOptions['connection'] = {
    run: () => Promise.reject(new Error('a feed only opens its command')),
    runLine: () => Promise.reject(new Error('a feed only opens its command')),
    state: () => state,
    open: async (message) => {
      asked += 1;
      if (state.state !== 'up') return { ok: false, failure: { kind: 'closed', detail: 'no', remedy: '' } };
      const { promise: ended, resolve: end } = Promise.withResolvers<OpenCommandEnd>();
      const life = { message, closes: 0, end };
      opened.push(life);
      const pipe = (): PassThrough => new PassThrough();
      const close = (): void => {
        life.closes += 1;
      };
      return { ok: true, command: { stdin: pipe(), stdout: pipe(), stderr: pipe(), ended, close } };
    },
  };
  const enter = (feed: Feed, next: SshState): void => {
    state = next;
    feed.onConnectionState(next);
  };
  return { connection, opened, enter, asked: () => asked };
};

const watched = (options: Partial<FeedOptions> = {}) => {
  const { connection, opened, enter, asked } = puppet();
  const states: FeedState[] = [];
  const sessions: FeedSession[] = [];
  let cleaned = 0;
  const feed = createFeed({
    node: 'node01',
    feed: 'journal',
    connection,
    command: ['tail', '-f'],
    read: (session) => {
      sessions.push(session);
      return () => {
        cleaned += 1;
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
    opened,
    asked,
    states,
    sessions,
    enter: (state: SshState) => enter(feed, state),
    cleaned: () => cleaned,
    message: () => states.map(({ state }) => state),
  };
};

describe('a feed', () => {
  beforeEach(() => {
    vi.useFakeTimers();
  });
  afterEach(() => {
    vi.useRealTimers();
  });
  const settle = (ms = 0): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);

  it('opens when the connection is up, and reports when it is live', async () => {
    const { enter, opened, sessions, message } = watched();
    enter({ state: 'connecting', sinceMs: 0 });
    await settle(5000);
    expect(opened).toHaveLength(0);
    enter(UP);
    await settle();
    expect(opened.map((life) => life.message)).toEqual([['tail', '-f']]);
    sessions[0]?.markLive();
    sessions[0]?.markLive();
    expect(message()).toEqual(['opening', 'live']);
  });

  it('opens again after an end, later each time, and reports repeated failures once', async () => {
    const { enter, opened, states, message } = watched();
    enter(UP);
    await settle();
    for (const [index, waitMs] of [1000, 2000, 4000, 8000, 16_000, 32_000, 60_000, 60_000].entries()) {
      opened[index]?.end(gone(1, 'broken'));
      await settle(waitMs - 1);
      expect(opened).toHaveLength(index + 1);
      await settle(1);
      expect(opened).toHaveLength(index + 2);
    }
    expect(message()).toEqual(['opening', 'failed']);
    expect(states[1]).toMatchObject({ detail: 'tail ended with 1: broken' });
  });

  it('opens again soon if it had been live for a while', async () => {
    const { enter, opened, sessions, message } = watched();
    enter(UP);
    await settle();
    for (const waitMs of [1000, 2000, 4000]) {
      opened.at(-1)?.end(gone(1));
      await settle(waitMs);
    }
    sessions.at(-1)?.markLive();
    await settle(30_000);
    opened.at(-1)?.end(gone(1));
    await settle(1000);
    expect(opened).toHaveLength(5);
    expect(message()).toEqual(['opening', 'failed', 'live', 'failed']);
  });

  it('tries a missing command only every five minutes', async () => {
    const { enter, opened, states } = watched();
    enter(UP);
    await settle();
    opened[0]?.end(gone(127, 'sh: 1: tail: not found'));
    await settle(299_999);
    expect(opened).toHaveLength(1);
    await settle(1);
    expect(opened).toHaveLength(2);
    expect(states.at(-1)).toMatchObject({ detail: 'tail is not there', remedy: 'install it' });
  });

  it('tries its next command at once if one is refused, and begins with the first one next time', async () => {
    const { enter, opened, sessions, states } = watched({
      command: ['tail'],
      fallback: (message) => (message.length === 1 ? ['sudo', '-n', ...message] : undefined),
    });
    const refused = { kind: 'refused', detail: 'no \u001b[31mright', remedy: 'ask' } as const;
    enter(UP);
    await settle();
    sessions[0]?.fail(refused);
    await settle();
    expect(opened.map((life) => life.message)).toEqual([['tail'], ['sudo', '-n', 'tail']]);
    expect(opened[0]?.closes).toBe(1);
    expect(states.map(({ state }) => state)).toEqual(['opening']);
    sessions[1]?.fail(refused);
    await settle(299_999);
    expect(opened).toHaveLength(2);
    await settle(1);
    expect(opened[2]?.message).toEqual(['tail']);
    expect(JSON.stringify(states)).not.toContain('\\u001b');
  });

  it('waits while the connection is down, and opens as soon as it is up', async () => {
    const { enter, opened, message } = watched();
    enter(UP);
    await settle();
    opened[0]?.end(CLOSED);
    await settle();
    enter(DOWN);
    await settle(600_000);
    expect(opened).toHaveLength(1);
    enter(UP);
    await settle();
    expect(opened).toHaveLength(2);
    expect(message()).toEqual(['opening', 'failed']);
  });

  it('waits for the connection if that ended before the command', async () => {
    const { enter, opened, asked } = watched();
    enter(UP);
    await settle();
    enter(DOWN);
    opened[0]?.end(CLOSED);
    await settle(600_000);
    expect(asked()).toBe(1);
    enter(UP);
    await settle();
    expect(asked()).toBe(2);
  });

  it('runs one command at a time, however often the connection is reported as up', async () => {
    const { enter, opened } = watched();
    enter(UP);
    enter(UP);
    await settle();
    enter(UP);
    await settle(600_000);
    expect(opened).toHaveLength(1);
  });

  it('closes its command, cleans up once and reports nothing more after it was closed', async () => {
    const { enter, feed, opened, sessions, cleaned, message } = watched();
    enter(UP);
    await settle();
    feed.close();
    opened[0]?.end(CLOSED);
    sessions[0]?.markLive();
    enter(UP);
    await settle(600_000);
    expect([opened.length, opened[0]?.closes, cleaned()]).toEqual([1, 1, 1]);
    expect(message()).toEqual(['opening']);
  });

  it('closes a command that opens after the feed was closed', async () => {
    const { enter, feed, opened, sessions } = watched();
    enter(UP);
    feed.close();
    await settle();
    expect(opened.map(({ closes }) => closes)).toEqual([1]);
    expect(sessions).toHaveLength(0);
  });

  it('cleans up after a reader that gives up at once', async () => {
    let cleaned = 0;
    const { enter, opened } = watched({
      read: ({ fail }) => {
        fail({ kind: 'ended', detail: 'garbage', remedy: '' });
        return () => {
          cleaned += 1;
        };
      },
    });
    enter(UP);
    await settle();
    expect([opened.length, opened[0]?.closes, cleaned]).toEqual([1, 1, 1]);
  });
});

describe('the wait before a feed is opened again', () => {
  it('is between a second and a minute, and five minutes after a refusal', () => {
    fc.assert(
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

describe('why a feed ended', () => {
  it.each([
    [CLOSED, 'ended', 'the connection ended under the command'],
    [gone(0), 'ended', 'tail ended with 0'],
    [gone(1, 'first\nlast\n'), 'ended', 'tail ended with 1: last'],
    [gone(126), 'refused', 'tail may not be run'],
    [gone(127, 'not found'), 'refused', 'tail is not there'],
  ])('depends on the end of its command: %o', (end, kind, detail) => {
    expect(problemOfCommandEnd(end, 'tail', 'install it')).toMatchObject({ kind, detail });
  });
});

describe('a feed over ssh', () => {
  it('delivers the output of its command, and opens again with the connection', async () => {
    const server = await startSshServer({
      exec: (command, channel) =>
        command === 'missing' ? answer(channel, 127, '', 'not found') : channel.write('hello'),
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
    if (connection === undefined) throw new Error('no link');
    const states: FeedState[] = [];
    let heard = '';
    const make = (command: string): Feed =>
      createFeed({
        node: 'node01',
        feed: 'journal',
        connection,
        command: [command],
        read: ({ command: { stdout }, markLive }) => {
          stdout.on('data', (chunk: Buffer) => {
            heard += chunk.toString();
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
      feeds.push(make('talk'));
      await connections.preflight({ interactive: false, write: () => {} });
      await waitFor(() => expect(heard).toBe('hello'));
      server.drop();
      await waitFor(() => expect(heard).toBe('hellohello'));
      expect(states.map(({ state }) => state)).toEqual(['opening', 'live', 'failed', 'live']);
      feeds.push(make('missing'));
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
