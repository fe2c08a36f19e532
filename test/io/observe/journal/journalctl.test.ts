/** Tests the journal feed with the real ssh client, against scripted SSH servers and a demo node. */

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
import { type Exec, finishCommand, type SshServer, startSshServer } from '../../../helpers/ssh-server.ts';
import { waitFor } from '../../../helpers/wait-for.ts';
import { runSsh, startTestDemo } from '../../demo/demos.ts';

const PERMISSION_HINT = readFileSync(
  fileURLToPath(new URL('../../../fixtures/systemd/perm-viewer-journal.err', import.meta.url)),
  'utf8',
);

type FeedOutput = {
  readonly lines: LogLine[];
  readonly ends: JobEnd[];
  readonly states: FeedState[];
  readonly counts: { dropped: number };
};

/** Follows the journal of a node with the system's ssh client and the given ssh_config. */
const followJournal = async (
  target: string,
  configFile: string,
  units: readonly string[],
  sudo = false,
  aliases?: JournalOptions['aliases'],
): Promise<FeedOutput> => {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-run-'));
  const received: FeedOutput = { lines: [], ends: [], states: [], counts: { dropped: 0 } };
  let feed: Feed | undefined;
  const connections = createSshPool({
    nodes: [{ name: target, target }],
    ssh: { configFile, options: [], connectTimeoutMs: 3000, maxChannels: 2 },
    runtimeDir,
    clock: systemClock,
    onState: (_, state) => feed?.onConnectionState(state),
  });
  const connection = connections.connection(target);
  if (connection === undefined) throw new Error('no connection');
  feed = journalFeed({
    ...{ node: target, connection, units, sudo, aliases, clock: systemClock },
    observe: (observation: Observation) => {
      if (observation.kind === 'feed') received.states.push(observation.state);
      if (observation.kind === 'job-end') received.ends.push(observation.end);
      if (observation.kind !== 'log') return;
      received.lines.push(...observation.lines);
      received.counts.dropped += observation.dropped;
    },
  });
  onTestFinished(async () => {
    feed?.close();
    await connections.close();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  await connections.preflight({ interactive: false, write: () => {} });
  return received;
};

const startServer = async (exec: Exec): Promise<SshServer> => {
  const server = await startSshServer({ exec });
  onTestFinished(() => server.close());
  return server;
};

const journalLine = (index: number, message: unknown = `line ${index}`): string =>
  `${JSON.stringify({
    __CURSOR: `i=${index}`,
    __REALTIME_TIMESTAMP: String(1_700_000_000_000_000 + index),
    _SYSTEMD_UNIT: 'a.service',
    MESSAGE: message,
  })}\n`;
const texts = ({ lines }: FeedOutput): readonly string[] => lines.map(({ text }) => text);

describe('a refusal to show the journal', () => {
  it.each([
    [PERMISSION_HINT, 'no permission to read the journal'],
    ['No journal files were opened due to insufficient permissions.', 'no permission to read the journal'],
    ['sudo: a password is required', 'no permission to read the journal'],
    ['ops is not in the sudoers file.', 'no permission to read the journal'],
    ['No journal files were found.', 'no journal is kept there'],
    ["journalctl: unrecognized option '--output-fields=MESSAGE'", 'its journalctl is too old'],
  ])(
    'an error message that means the journal cannot be read is classified as a refusal (%s)',
    (stderr, detail) => {
      expect(refusalOf(stderr)).toMatchObject({ kind: 'refused', detail });
    },
  );

  it.each(['', 'sudo: unable to resolve host node01: Name or service not known', '-- Boot 1234 --'])(
    'empty or harmless stderr output of journalctl is not classified as a refusal (%s)',
    (stderr) => {
      expect(refusalOf(stderr)).toBeUndefined();
    },
  );
});

describe('a journal over ssh', () => {
  it('the journal feed delivers old and new lines once, even across a broken connection', async () => {
    const channels: ServerChannel[] = [];
    const server = await startServer((_, channel) => {
      channels.push(channel);
      channel.write(`motd\n${journalLine(1)}${journalLine(2)}`);
    });
    const received = await followJournal('node01', server.configFile, ['a.service']);
    await waitFor(() => expect(texts(received)).toEqual(['line 1', 'line 2']));
    channels[0]?.write(journalLine(3, 'ev\u001b[2Jil\nline'));
    await waitFor(() => expect(texts(received)).toHaveLength(3));
    expect(texts(received)[2]).toBe('ev·il line');
    server.handle((_, channel) => void channel.write(journalLine(2) + journalLine(3) + journalLine(4)));
    server.drop();
    await waitFor(() => expect(texts(received)).toHaveLength(4));
    expect(texts(received)[3]).toBe('line 4');
    expect(received.states.map(({ state }) => state)).toEqual(['opening', 'live', 'failed', 'live']);
    expect(received.counts.dropped).toBe(0);
  });

  it('the journal feed queries an aliased unit by its real name, and labels the lines with the alias', async () => {
    const server = await startServer((command, channel) => {
      if (command.includes('--unit=a.service')) channel.write(journalLine(1));
    });
    const facts = { unit: 'alias.service', id: 'a.service', load: '', active: '', sub: '', result: '' };
    const received = await followJournal('node01', server.configFile, ['alias.service'], false, {
      units: [facts],
    });
    await waitFor(() => expect(received.lines).toMatchObject([{ unit: 'alias.service', text: 'line 1' }]));
  });

  it('the journal feed reports missing permissions even though journalctl keeps running', async () => {
    const server = await startServer((_, channel) => void channel.stderr.write(PERMISSION_HINT));
    const received = await followJournal('node01', server.configFile, ['a.service']);
    await waitFor(() =>
      expect(received.states.at(-1)).toMatchObject({
        state: 'failed',
        detail: 'no permission to read the journal',
        remedy: 'add the user to group systemd-journal',
      }),
    );
    expect(server.commands()).toHaveLength(1);
  });

  it('the journal feed tries journalctl without sudo first, and retries with sudo when permission is denied', async () => {
    const server = await startServer((command, channel) => {
      if (command.startsWith('sudo -n journalctl ')) channel.write(journalLine(1));
      else finishCommand(channel, 0, '-- No entries --\n', PERMISSION_HINT);
    });
    const received = await followJournal('node01', server.configFile, ['a.service'], true);
    await waitFor(() => expect(texts(received)).toEqual(['line 1']));
    expect(server.commands().map((command) => command.split(' ')[0])).toEqual(['journalctl', 'sudo']);
    expect(received.states.map(({ state }) => state)).toEqual(['opening', 'live']);
  });

  it('when sudo refuses journalctl in French, the journal feed reports missing permission and suggests the group systemd-journal', async () => {
    const server = await startServer((command, channel) =>
      command.startsWith('sudo')
        ? finishCommand(channel, 1, '', 'sudo : il est nécessaire de saisir un mot de passe\n')
        : finishCommand(channel, 1, '', 'No journal files were opened due to insufficient permissions.\n'),
    );
    const received = await followJournal('node01', server.configFile, ['a.service'], true);
    await waitFor(() =>
      expect(received.states.at(-1)).toMatchObject({
        state: 'failed',
        detail: 'no permission to read the journal',
        remedy: 'add the user to group systemd-journal, or let it sudo journalctl',
      }),
    );
  });

  it('in a flood of 20,000 lines, the journal feed drops most lines and reports how many were dropped', async () => {
    const server = await startServer((_, channel) => {
      for (let from = 0; from < 20_000; from += 1000) {
        channel.write(Array.from({ length: 1000 }, (_, index) => journalLine(from + index)).join(''));
      }
      channel.write(journalLine(20_000, 'the last one'));
    });
    const received = await followJournal('node01', server.configFile, ['a.service']);
    await waitFor(() => expect(texts(received).at(-1)).toBe('the last one'));
    // Older lines among the first 200 may be dropped without being counted.
    expect(received.lines.length + received.counts.dropped).toBeGreaterThanOrEqual(20_001 - 200);
    expect(received.counts.dropped).toBeGreaterThan(10_000);
  });
});

describe('the journal of a simulated node', () => {
  it('when a unit on a demo node is killed, the journal feed delivers the failure message of systemd', async () => {
    const demo = await startTestDemo({ clock: systemClock });
    const received = await followJournal('node02', demo.sshConfigFile, ['chainfire.service', 'iam.service']);
    await waitFor(() => expect(texts(received)).toContain('listening on :8080'));
    expect(received.states.at(-1)).toMatchObject({ state: 'live' });
    const before = received.lines.length;
    await runSsh(demo, ['node02', 'systemctl kill -s SEGV iam; systemctl restart novanet']);
    await waitFor(() =>
      expect(texts(received)).toContainEqual(expect.stringContaining("Failed with result 'signal'")),
    );
    const newLines = received.lines.slice(before);
    expect(new Set(newLines.map(({ unit }) => unit))).toEqual(new Set(['iam.service']));
    expect(newLines.some(({ from, priority }) => from === 'systemd' && priority <= 4)).toBe(true);
    expect(received.ends.some(({ unit, result }) => unit === 'iam.service' && result === 'done')).toBe(true);
  });
});
