/**
 * Tests the checks for line-based protocols (Redis), MongoDB, PostgreSQL, MySQL and LDAP. Local servers replay
 * recorded or corrupted responses.
 */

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
import { loopbackTarget } from '../../../unit/observe/checks/target.ts';

const dialler = createDialler({ tls: { insecure: false }, clock: systemClock, routeTo: () => undefined });
const servers = createServers();
afterEach(() => servers.closeAll());

const readFixture = (name: string): { readonly body: string; readonly base64: string } =>
  JSON.parse(readFileSync(new URL(`../../../fixtures/known/${name}.json`, import.meta.url), 'utf8'));

const ROLE = { name: 'role', role: 'member-role', roles: { master: 'leader', slave: 'follower' } };
const redisCheck = { id: 'state', kind: 'line', port: 6379, send: ['INFO persistence', 'INFO replication'] };
const mongoCheck = { id: 'state', kind: 'mongodb', port: 27017, fields: [{ name: 'state', role: 'info' }] };

/** Runs the check once against a TCP server with this connection handler. */
const probeAgainst = async (check: object, onConnection: (socket: Socket) => void, timeoutMs = 5000) => {
  const { port } = await servers.tcp(onConnection);
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs, clock: systemClock, random: () => 0.5 },
  });
  return prober.probe(loopbackTarget(port, checkSchema.parse(check)), new AbortController().signal);
};

it('a line check sends its commands, half-closes, and reads until the server closes', async () => {
  let received = '';
  const result = await probeAgainst({ ...redisCheck, fields: [ROLE] }, (socket) => {
    socket.on('data', (chunk) => {
      received += chunk;
    });
    socket.on('end', () => socket.end(readFixture('valkey-replica').body));
  });
  expect(received).toBe('INFO persistence\r\nINFO replication\r\n');
  expect(result).toMatchObject({ ok: true, response: { body: 'role slave', json: { role: 'slave' } } });
  expect(result.phases.firstByteMs).toBeGreaterThanOrEqual(0);
});

it("a line check quotes the server's error when the expected fields are missing", async () => {
  const refuse = (socket: Socket) => socket.resume().end('-NOAUTH Authentication required.\r\n');
  expect(await probeAgainst({ ...redisCheck, fields: [ROLE] }, refuse)).toMatchObject({
    failure: { kind: 'body', detail: 'says "-NOAUTH Authentication required."' },
  });
});

it('a line check reports an error that the server sends just before resetting the connection', async () => {
  const refuse = (socket: Socket) => {
    socket.write('-ERR max number of clients reached\r\n', () =>
      setImmediate(() => socket.resetAndDestroy()),
    );
  };
  expect(await probeAgainst({ ...redisCheck, fields: [ROLE] }, refuse)).toMatchObject({
    failure: { kind: 'body', detail: 'says "-ERR max number of clients reached"' },
  });
});

it('distinguishes an immediate close, a timeout and an oversized response', async () => {
  expect(await probeAgainst(redisCheck, (socket) => socket.resume().end())).toMatchObject({
    failure: { kind: 'protocol', detail: 'connection reset or closed without an answer' },
  });
  expect(await probeAgainst(mongoCheck, (socket) => socket.resume(), 200)).toMatchObject({
    failure: { kind: 'timeout', detail: 'no answer within 200 ms' },
  });
  expect(
    await probeAgainst(redisCheck, (socket) => socket.resume().write('x'.repeat(100_000))),
  ).toMatchObject({
    failure: { kind: 'too-large', detail: 'answer larger than 64 KiB' },
  });
});

it('gives up on a response that arrives in more than 1000 chunks', async () => {
  // Each byte follows the reply to the last one, so no two come as one piece, however fast or slow this machine is.
  const { port } = await servers.tcp((socket) => socket.setNoDelay().on('data', () => socket.write('x')));
  const prompt = Buffer.from('?');
  const handshake: Handshake = {
    request: prompt,
    replies: ({ length }) => Array.from({ length }, () => prompt),
    isComplete: ({ length }) => length === 1500,
    read: () => ({ response: { kind: 'text', body: 'whole' } }),
  };
  const options = { timeoutMs: 3_600_000, clock: systemClock, dialler, handshake };
  const { signal } = new AbortController();
  expect(await probeTcp(loopbackTarget(port, checkSchema.parse(mongoCheck)), options, signal)).toMatchObject({
    failure: { kind: 'too-large', detail: 'answer in more than 1000 pieces' },
  });
});

it.each(['isComplete', 'replies', 'read'])(
  'reports a check failure instead of crashing if handshake.%s throws',
  async (method) => {
    const { port } = await servers.tcp((socket) => socket.resume().end('x'));
    const broken = () => {
      throw new Error('out of range');
    };
    const handshake = { ...handshakeOf(checkSchema.parse(redisCheck) as HandshakeCheck), [method]: broken };
    const options = { timeoutMs: 3_600_000, clock: systemClock, dialler, handshake };
    const { signal } = new AbortController();
    expect(
      await probeTcp(loopbackTarget(port, checkSchema.parse(redisCheck)), options, signal),
    ).toMatchObject({
      failure: { kind: 'internal-error', detail: 'its answer could not be read: out of range' },
    });
  },
);

it('aborts a configured regular expression that backtracks catastrophically', async () => {
  const onConnection = (socket: Socket) => socket.resume().end(`${'a'.repeat(60)}!`);
  expect(await probeAgainst({ ...redisCheck, matches: '^(a+)+$' }, onConnection, 3_600_000)).toMatchObject({
    failure: { kind: 'internal-error', detail: expect.stringContaining('takes more than') },
  });
});

it('reads the state of MongoDB from an answer that arrives in pieces', async () => {
  const response = Buffer.from(readFixture('mongodb-no-primary').base64, 'base64');
  const result = await probeAgainst(mongoCheck, (socket) => {
    socket.setNoDelay().on('data', () => {
      socket.write(response.subarray(0, 3), () => socket.write(response.subarray(3)));
    });
  });
  expect(result).toMatchObject({ ok: true, response: { json: { state: 'secondary' } } });
});

it.each([
  ['is truncated', (original: Buffer) => original.subarray(0, 100), 'protocol'],
  ['has invalid length fields', (original: Buffer) => original.fill(0xff, 30), 'body'],
  ['claims to be of negative length', () => Buffer.alloc(40, 0xff), 'body'],
])('fails on a MongoDB response that %s', async (_, corrupt, kind) => {
  const response = corrupt(Buffer.from(readFixture('mongodb-primary').base64, 'base64'));
  expect(await probeAgainst(mongoCheck, (socket) => socket.resume().end(response))).toMatchObject({
    failure: { kind },
  });
});

it.each([
  ['in pieces', 'postgresql', { ok: true, response: { body: 'asks for a password' } }],
  ['with an error', 'postgresql-full', { failure: { detail: 'says "sorry, too many clients already"' } }],
])('a PostgreSQL check parses a login response that arrives %s', async (_, name, expected) => {
  const response = Buffer.from(readFixture(name).base64, 'base64');
  const login = { id: 'clients', kind: 'postgresql', port: 5432 };
  const result = await probeAgainst(login, (socket) => {
    socket.setNoDelay().on('data', () => {
      socket.write(response.subarray(0, 7), () => socket.write(response.subarray(7)));
    });
  });
  expect(result).toMatchObject(expected);
});

it('reports a protocol failure if PostgreSQL sends thousands of messages before its login response', async () => {
  const response = Buffer.from(readFixture('postgresql').base64, 'base64');
  const login = { id: 'clients', kind: 'postgresql', port: 5432 };
  const emptyMessages = Buffer.from('S\0\0\0\x04').toString('latin1').repeat(10_000);
  const onConnection = (socket: Socket) =>
    socket.resume().end(Buffer.concat([Buffer.from(emptyMessages, 'latin1'), response]));
  expect(await probeAgainst(login, onConnection)).toMatchObject({ failure: { kind: 'protocol' } });
});

it('logs in to MySQL without waiting for the greeting, follows an authentication switch, and quits cleanly', async () => {
  const response = Buffer.from(readFixture('mysql-other-login').base64, 'base64');
  // The offset of the 11-byte OK packet that ends the login.
  const okOffset = response.indexOf(Buffer.from([7, 0, 0, 4, 0]));
  const clientPackets: string[] = [];
  const check = { id: 'state', kind: 'mariadb', port: 3306, fields: [{ name: 'role', role: 'info' }] };
  const result = await probeAgainst(check, (socket) => {
    const steps = [response.subarray(0, okOffset), response.subarray(okOffset, okOffset + 11)];
    socket.on('data', (chunk) => {
      clientPackets.push(chunk.toString('latin1'));
      const next = steps.shift();
      if (next !== undefined) socket.write(next);
      else if (clientPackets.at(-1)?.endsWith('\x01\0\0\0\x01'))
        socket.write(response.subarray(okOffset + 11));
    });
  });
  expect(result).toMatchObject({ ok: true, response: { json: { role: 'primary' } } });
  const [login, noPassword, ...queries] = clientPackets;
  expect(login).toContain('plasmatop\0\0mysql_native_password\0');
  expect(noPassword).toBe('\0\0\0\x03');
  expect(queries.join('')).toMatch(/show global variables.*show global status/su);
});

it.each([
  ['has invalid length fields', Buffer.alloc(40, 0xff)],
  ['has thousands of empty messages', Buffer.from('\x30\0'.repeat(10_000), 'latin1')],
])('reports a protocol failure for an LDAP response that %s', async (_, response) => {
  const check = { id: 'ldap', kind: 'ldap', port: 389 };
  expect(await probeAgainst(check, (socket) => socket.resume().end(response))).toMatchObject({
    failure: { kind: 'protocol' },
  });
});
