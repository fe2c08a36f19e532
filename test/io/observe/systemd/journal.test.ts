import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ServerChannel } from 'ssh2';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { FeedState, JobEnd, LogLine, Observation } from '../../../../src/model/observation.ts';
import type { Feed } from '../../../../src/observe/collect/feed.ts';
import { type JournalOptions, journalFeed, refusalOf } from '../../../../src/observe/journal/journalctl.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import { answer, type Exec, type SshServer, startSshServer } from '../../../helpers/ssh-server.ts';
import { waitFor } from '../../../helpers/wait-for.ts';
import { ssh, startTestDemo } from '../../demo/demos.ts';

const HINT = readFileSync(
  fileURLToPath(new URL('../../../fixtures/systemd/perm-viewer-journal.err', import.meta.url)),
  'utf8',
);

type Heard = {
  readonly lines: LogLine[];
  readonly ends: JobEnd[];
  readonly states: FeedState[];
  readonly seen: { dropped: number };
};

/** Follows the journal of a node with the system's ssh client and the given ssh_config. */
const follow = async (
  target: string,
  configFile: string,
  units: readonly string[],
  sudo = false,
  aliases?: JournalOptions['aliases'],
): Promise<Heard> => {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-run-'));
  const heard: Heard = { lines: [], ends: [], states: [], seen: { dropped: 0 } };
  let feed: Feed | undefined;
  const connections = createSshPool({
    nodes: [{ name: target, target }],
    ssh: { configFile, options: [], connectTimeoutMs: 3000, maxChannels: 2 },
    runtimeDir,
    clock: systemClock,
    onState: (_, state) => feed?.onConnectionState(state),
  });
  const connection = connections.connection(target);
  if (connection === undefined) throw new Error('no link');
  feed = journalFeed({
    ...{ node: target, connection, units, sudo, aliases, clock: systemClock },
    observe: (observation: Observation) => {
      if (observation.kind === 'feed') heard.states.push(observation.state);
      if (observation.kind === 'job-end') heard.ends.push(observation.end);
      if (observation.kind !== 'log') return;
      heard.lines.push(...observation.lines);
      heard.seen.dropped += observation.dropped;
    },
  });
  onTestFinished(async () => {
    feed?.close();
    await connections.close();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  await connections.preflight({ interactive: false, write: () => {} });
  return heard;
};

const serve = async (exec: Exec): Promise<SshServer> => {
  const server = await startSshServer({ exec });
  onTestFinished(() => server.close());
  return server;
};

const line = (index: number, message: unknown = `line ${index}`): string =>
  `${JSON.stringify({
    __CURSOR: `i=${index}`,
    __REALTIME_TIMESTAMP: String(1_700_000_000_000_000 + index),
    _SYSTEMD_UNIT: 'a.service',
    MESSAGE: message,
  })}\n`;
const texts = ({ lines }: Heard): readonly string[] => lines.map(({ text }) => text);

describe('a refusal to show the journal', () => {
  it.each([
    [HINT, 'no permission to read the journal'],
    ['No journal files were opened due to insufficient permissions.', 'no permission to read the journal'],
    ['sudo: a password is required', 'no permission to read the journal'],
    ['ops is not in the sudoers file.', 'no permission to read the journal'],
    ['No journal files were found.', 'no journal is kept there'],
    ["journalctl: unrecognized option '--output-fields=MESSAGE'", 'its journalctl is too old'],
  ])('is recognised from: %s', (stderr, detail) => {
    expect(refusalOf(stderr)).toMatchObject({ kind: 'refused', detail });
  });

  it.each(['', 'sudo: unable to resolve host node01: Name or service not known', '-- Boot 1234 --'])(
    'is not assumed from: %s',
    (stderr) => {
      expect(refusalOf(stderr)).toBeUndefined();
    },
  );
});

describe('a journal over ssh', () => {
  it('delivers old and new lines once, even across a broken connection', async () => {
    const channels: ServerChannel[] = [];
    const server = await serve((_, channel) => {
      channels.push(channel);
      channel.write(`motd\n${line(1)}${line(2)}`);
    });
    const heard = await follow('node01', server.configFile, ['a.service']);
    await waitFor(() => expect(texts(heard)).toEqual(['line 1', 'line 2']));
    channels[0]?.write(line(3, 'ev\u001b[2Jil\nline'));
    await waitFor(() => expect(texts(heard)).toHaveLength(3));
    expect(texts(heard)[2]).toBe('ev·il line');
    server.handle((_, channel) => void channel.write(line(2) + line(3) + line(4)));
    server.drop();
    await waitFor(() => expect(texts(heard)).toHaveLength(4));
    expect(texts(heard)[3]).toBe('line 4');
    expect(heard.states.map(({ state }) => state)).toEqual(['opening', 'live', 'failed', 'live']);
    expect(heard.seen.dropped).toBe(0);
  });

  it('is asked by the real name of a unit, and its lines keep the alias', async () => {
    const server = await serve((command, channel) => {
      if (command.includes('--unit=a.service')) channel.write(line(1));
    });
    const facts = { unit: 'alias.service', id: 'a.service', load: '', active: '', sub: '', result: '' };
    const heard = await follow('node01', server.configFile, ['alias.service'], false, { units: [facts] });
    await waitFor(() => expect(heard.lines).toMatchObject([{ unit: 'alias.service', text: 'line 1' }]));
  });

  it('reports missing rights, although journalctl itself goes on', async () => {
    const server = await serve((_, channel) => void channel.stderr.write(HINT));
    const heard = await follow('node01', server.configFile, ['a.service']);
    await waitFor(() =>
      expect(heard.states.at(-1)).toMatchObject({
        state: 'failed',
        detail: 'no permission to read the journal',
        remedy: 'add the user to group systemd-journal',
      }),
    );
    expect(server.commands()).toHaveLength(1);
  });

  it('uses sudo only if the user alone may not read it', async () => {
    const server = await serve((command, channel) => {
      if (command.startsWith('sudo -n journalctl ')) channel.write(line(1));
      else answer(channel, 0, '-- No entries --\n', HINT);
    });
    const heard = await follow('node01', server.configFile, ['a.service'], true);
    await waitFor(() => expect(texts(heard)).toEqual(['line 1']));
    expect(server.commands().map((command) => command.split(' ')[0])).toEqual(['journalctl', 'sudo']);
    expect(heard.states.map(({ state }) => state)).toEqual(['opening', 'live']);
  });

  it('names the required groups even if sudo answers in another language', async () => {
    const server = await serve((command, channel) =>
      command.startsWith('sudo')
        ? answer(channel, 1, '', 'sudo : il est nécessaire de saisir un mot de passe\n')
        : answer(channel, 1, '', 'No journal files were opened due to insufficient permissions.\n'),
    );
    const heard = await follow('node01', server.configFile, ['a.service'], true);
    await waitFor(() =>
      expect(heard.states.at(-1)).toMatchObject({
        state: 'failed',
        detail: 'no permission to read the journal',
        remedy: 'add the user to group systemd-journal, or let it sudo journalctl',
      }),
    );
  });

  it('drops most lines of a flood and counts them', async () => {
    const server = await serve((_, channel) => {
      for (let from = 0; from < 20_000; from += 1000) {
        channel.write(Array.from({ length: 1000 }, (_, index) => line(from + index)).join(''));
      }
      channel.write(line(20_000, 'the last one'));
    });
    const heard = await follow('node01', server.configFile, ['a.service']);
    await waitFor(() => expect(texts(heard).at(-1)).toBe('the last one'));
    // Older lines among the first 200 may be dropped without being counted.
    expect(heard.lines.length + heard.seen.dropped).toBeGreaterThanOrEqual(20_001 - 200);
    expect(heard.seen.dropped).toBeGreaterThan(10_000);
  });
});

describe('the journal of a simulated node', () => {
  it('reports the failure of a unit as it happens', async () => {
    const demo = await startTestDemo({ clock: systemClock });
    const heard = await follow('node02', demo.sshConfigFile, ['chainfire.service', 'iam.service']);
    await waitFor(() => expect(texts(heard)).toContain('listening on :8080'));
    expect(heard.states.at(-1)).toMatchObject({ state: 'live' });
    const before = heard.lines.length;
    await ssh(demo, ['node02', 'systemctl kill -s SEGV iam; systemctl restart novanet']);
    await waitFor(() =>
      expect(texts(heard)).toContainEqual(expect.stringContaining("Failed with result 'signal'")),
    );
    const fresh = heard.lines.slice(before);
    expect(new Set(fresh.map(({ unit }) => unit))).toEqual(new Set(['iam.service']));
    expect(fresh.some(({ from, priority }) => from === 'systemd' && priority <= 4)).toBe(true);
    expect(heard.ends.some(({ unit, result }) => unit === 'iam.service' && result === 'done')).toBe(true);
  });
});
