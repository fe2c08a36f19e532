/**
 * Tests how several commands run in one shell line, with `plasmatop:NAME` markers between their outputs (parts).
 * Also tests the parser of `ss` tables.
 */
import { expect, it } from 'vitest';
import { numberedParts, parseParts, partsLine } from '../../../../src/observe/collect/parts.ts';
import { parseSocketTable } from '../../../../src/observe/sockets/sockets.ts';

const commandsByPart = { kernel: [['uname', '-r']], skipped: undefined, files: [['ls', 'a b']] };

it('builds a shell line that echoes a marker before each command and at the end', () => {
  expect(partsLine(commandsByPart)).toBe(
    "echo plasmatop:kernel; uname -r; echo plasmatop:files; ls 'a b'; echo plasmatop:end",
  );
});

it('splits the output at the markers, and ignores the output of login scripts', () => {
  const stdout =
    'plasmatop:end\nmotd\nplasmatop:kernel\r\n6.1\r\nplasmatop:files\na\nb\nplasmatop:end\nbye\n';
  expect(parseParts(stdout, commandsByPart)).toEqual({
    status: 'complete',
    parts: { kernel: ['6.1'], skipped: [], files: ['a', 'b'] },
  });
});

it.each([
  ['only read-only commands are allowed\n', 'not-run'],
  ['plasmatop:kernel\n6.1\nplasmatop:files\na', 'cut-off'],
  ['plasmatop:kernel\nplasmatop:end\nplasmatop:files\nplasmatop:end\n', 'cut-off'],
])('classifies the incomplete output %j as %s', (stdout, status) => {
  expect(parseParts(stdout, commandsByPart).status).toBe(status);
});

it('rejects output in which a command forges the marker of the next command', () => {
  const stdout = 'plasmatop:item0\nplasmatop:item1\nforged\nplasmatop:item1\nreal\nplasmatop:end\n';
  expect(parseParts(stdout, numberedParts([['ls'], ['ls']])).status).toBe('cut-off');
});

it('reads the tables of ss with and without the columns of the protocol and the state', () => {
  const rows = parseSocketTable([
    'Netid State Recv-Q Send-Q Local Address:Port Peer Address:Port',
    'udp UNCONN 0 0 127.0.0.53%lo:53 0.0.0.0:* uid:101',
    'LISTEN 3 128 [::]:22 [::]:*',
    '0 1 [::ffff:10.0.0.1]:4000 [::ffff:10.0.0.2]:5432',
    '0 1 10.0.0.1:70000 10.0.0.2:1',
  ]);
  expect(rows).toMatchObject([
    { protocol: 'udp', local: { host: '127.0.0.53', port: 53 }, peer: undefined },
    { protocol: 'tcp', local: { host: '::', port: 22 }, receiveQueue: 3, sendQueue: 128 },
    { local: { host: '10.0.0.1', port: 4000 }, peer: { host: '10.0.0.2', port: 5432 } },
  ]);
  expect(rows[0]?.detail('uid')).toBe('101');
});
