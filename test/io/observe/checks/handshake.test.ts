/** Asks servers that speak protocols of their own, with answers that real programs have given. */
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { checkSchema } from '../../../../src/config/topology/schema.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createDialler } from '../../../../src/observe/checks/dial.ts';
import type { Handshake } from '../../../../src/observe/checks/handshake.ts';
import { createProber, type HandshakeCheck, handshakeOf } from '../../../../src/observe/checks/prober.ts';
import { probeTcp } from '../../../../src/observe/checks/tcp.ts';
import { createServers } from '../../../helpers/servers.ts';
import { target } from '../../../unit/observe/checks/target.ts';

const dialler = createDialler({ tls: { insecure: false }, clock: systemClock, routeTo: () => undefined });
const servers = createServers();
afterEach(() => servers.closeAll());

const recorded = (name: string): { readonly body: string; readonly base64: string } =>
  JSON.parse(readFileSync(new URL(`../../../fixtures/known/${name}.json`, import.meta.url), 'utf8'));

const ROLE = { name: 'role', role: 'raft', roles: { master: 'leader', slave: 'follower' } };
const info = { id: 'state', kind: 'line', port: 6379, send: ['INFO persistence', 'INFO replication'] };
const hello = { id: 'state', kind: 'mongodb', port: 27017, fields: [{ name: 'state', role: 'info' }] };

const ask = async (check: object, serve: (socket: Socket) => void, timeoutMs = 5000) => {
  const { port } = await servers.tcp(serve);
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs, clock: systemClock, random: () => 0.5 },
  });
  return prober.probe(target(port, checkSchema.parse(check)), new AbortController().signal);
};

it('sends its lines, says that no more will come, and reads until the service closes', async () => {
  let received = '';
  const result = await ask({ ...info, fields: [ROLE] }, (socket) => {
    socket.on('data', (chunk) => {
      received += chunk;
    });
    socket.on('end', () => socket.end(recorded('valkey-replica').body));
  });
  expect(received).toBe('INFO persistence\r\nINFO replication\r\n');
  expect(result).toMatchObject({ ok: true, response: { body: 'role slave', json: { role: 'slave' } } });
  expect(result.phases.firstByteMs).toBeGreaterThanOrEqual(0);
});

it('repeats what the service says instead of the values', async () => {
  const refuse = (socket: Socket) => socket.resume().end('-NOAUTH Authentication required.\r\n');
  expect(await ask({ ...info, fields: [ROLE] }, refuse)).toMatchObject({
    failure: { kind: 'body', detail: 'says "-NOAUTH Authentication required."' },
  });
});

it('hears what a service says before it cuts the connection, as Redis and Memcached do when they are full', async () => {
  const refuse = (socket: Socket) => {
    socket.write('-ERR max number of clients reached\r\n', () =>
      setImmediate(() => socket.resetAndDestroy()),
    );
  };
  expect(await ask({ ...info, fields: [ROLE] }, refuse)).toMatchObject({
    failure: { kind: 'body', detail: 'says "-ERR max number of clients reached"' },
  });
});

it('tells a service that closes at once from one that is silent, or never ends', async () => {
  expect(await ask(info, (socket) => socket.resume().end())).toMatchObject({
    failure: { kind: 'protocol', detail: 'connection reset or closed without an answer' },
  });
  expect(await ask(hello, (socket) => socket.resume(), 200)).toMatchObject({
    failure: { kind: 'timeout', detail: 'no answer within 200 ms' },
  });
  expect(await ask(info, (socket) => socket.resume().write('x'.repeat(100_000)))).toMatchObject({
    failure: { kind: 'too-large', detail: 'answer larger than 64 KiB' },
  });
});

it('does not read an answer to its end that comes byte by byte', async () => {
  // Each byte follows the reply to the last one, so no two come as one piece, however fast or slow this machine is.
  const { port } = await servers.tcp((socket) => socket.setNoDelay().on('data', () => socket.write('x')));
  const go = Buffer.from('?');
  const handshake: Handshake = {
    request: go,
    replies: ({ length }) => Array.from({ length }, () => go),
    isComplete: ({ length }) => length === 1500,
    read: () => ({ response: { kind: 'text', body: 'whole' } }),
  };
  const options = { timeoutMs: 3_600_000, clock: systemClock, dialler, handshake };
  const { signal } = new AbortController();
  expect(await probeTcp(target(port, checkSchema.parse(hello)), options, signal)).toMatchObject({
    failure: { kind: 'too-large', detail: 'answer in more than 1000 pieces' },
  });
});

it.each(['isWhole', 'replies', 'read'])('ends only this check if its own %s throws', async (part) => {
  const { port } = await servers.tcp((socket) => socket.resume().end('x'));
  const broken = () => {
    throw new Error('out of range');
  };
  const handshake = { ...handshakeOf(checkSchema.parse(info) as HandshakeCheck), [part]: broken };
  const options = { timeoutMs: 3_600_000, clock: systemClock, dialler, handshake };
  const { signal } = new AbortController();
  expect(await probeTcp(target(port, checkSchema.parse(info)), options, signal)).toMatchObject({
    failure: { kind: 'unread', detail: 'its answer could not be read: out of range' },
  });
});

it('ends a pattern of the topology that does not end by itself', async () => {
  const serve = (socket: Socket) => socket.resume().end(`${'a'.repeat(60)}!`);
  expect(await ask({ ...info, matches: '^(a+)+$' }, serve, 3_600_000)).toMatchObject({
    failure: { kind: 'unread', detail: expect.stringContaining('takes more than') },
  });
});

it('reads the state of MongoDB from an answer that arrives in pieces', async () => {
  const answer = Buffer.from(recorded('mongodb-no-primary').base64, 'base64');
  const result = await ask(hello, (socket) => {
    socket.setNoDelay().on('data', () => {
      socket.write(answer.subarray(0, 3), () => socket.write(answer.subarray(3)));
    });
  });
  expect(result).toMatchObject({ ok: true, response: { json: { state: 'secondary' } } });
});

it.each([
  ['is cut', (whole: Buffer) => whole.subarray(0, 100), 'protocol'],
  ['has lengths that cannot be', (whole: Buffer) => whole.fill(0xff, 30), 'body'],
  ['claims to be of negative length', () => Buffer.alloc(40, 0xff), 'body'],
])('is not misled by an answer of MongoDB that %s', async (_, spoil, kind) => {
  const answer = spoil(Buffer.from(recorded('mongodb-primary').base64, 'base64'));
  expect(await ask(hello, (socket) => socket.resume().end(answer))).toMatchObject({ failure: { kind } });
});

it.each([
  ['in pieces', 'postgresql', { ok: true, response: { body: 'asks for a password' } }],
  ['with an error', 'postgresql-full', { failure: { detail: 'says "sorry, too many clients already"' } }],
])('reads the answer of PostgreSQL %s', async (_, name, expected) => {
  const answer = Buffer.from(recorded(name).base64, 'base64');
  const login = { id: 'clients', kind: 'postgresql', port: 5432 };
  const result = await ask(login, (socket) => {
    socket.setNoDelay().on('data', () => {
      socket.write(answer.subarray(0, 7), () => socket.write(answer.subarray(7)));
    });
  });
  expect(result).toMatchObject(expected);
});

it('does not read thousands of messages before the answer of a PostgreSQL', async () => {
  const answer = Buffer.from(recorded('postgresql').base64, 'base64');
  const login = { id: 'clients', kind: 'postgresql', port: 5432 };
  const tiny = Buffer.from('S\0\0\0\x04').toString('latin1').repeat(10_000);
  const serve = (socket: Socket) => socket.resume().end(Buffer.concat([Buffer.from(tiny, 'latin1'), answer]));
  expect(await ask(login, serve)).toMatchObject({ failure: { kind: 'protocol' } });
});

it('logs in to MySQL before its greeting, in the way that it asks for, and says goodbye', async () => {
  const answer = Buffer.from(recorded('mysql-other-login').base64, 'base64');
  const loggedIn = answer.indexOf(Buffer.from([7, 0, 0, 4, 0]));
  const heard: string[] = [];
  const check = { id: 'state', kind: 'mariadb', port: 3306, fields: [{ name: 'role', role: 'info' }] };
  const result = await ask(check, (socket) => {
    const steps = [answer.subarray(0, loggedIn), answer.subarray(loggedIn, loggedIn + 11)];
    socket.on('data', (chunk) => {
      heard.push(chunk.toString('latin1'));
      const next = steps.shift();
      if (next !== undefined) socket.write(next);
      else if (heard.at(-1)?.endsWith('\x01\0\0\0\x01')) socket.write(answer.subarray(loggedIn + 11));
    });
  });
  expect(result).toMatchObject({ ok: true, response: { json: { role: 'primary' } } });
  const [login, noPassword, ...questions] = heard;
  expect(login).toContain('plasmatop\0\0mysql_native_password\0');
  expect(noPassword).toBe('\0\0\0\x03');
  expect(questions.join('')).toMatch(/show global variables.*show global status/su);
});

it.each([
  ['has lengths that cannot be', Buffer.alloc(40, 0xff)],
  ['has thousands of empty messages', Buffer.from('\x30\0'.repeat(10_000), 'latin1')],
])('is not misled by an answer of a directory that %s', async (_, answer) => {
  const check = { id: 'ldap', kind: 'ldap', port: 389 };
  expect(await ask(check, (socket) => socket.resume().end(answer))).toMatchObject({
    failure: { kind: 'protocol' },
  });
});
