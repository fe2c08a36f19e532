/**
 * Runs `status` against malicious endpoints and ssh servers. Each must get the correct verdict, and none of its
 * control characters may be printed. Timeouts are tested in test/io/observe.
 */

import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { decode, encode } from 'dns-packet';
import type { ServerChannel } from 'ssh2';
import { expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../e2e/in-process.ts';
import { createTestDirectory } from '../../e2e/test-resources.ts';
import { createServers } from '../../helpers/servers.ts';
import { finishCommand, startSshServer } from '../../helpers/ssh-server.ts';
import { HOSTILE_ESCAPES, unprintable } from '../../helpers/terminal-bytes.ts';
import { createTestCa } from '../../helpers/tls.ts';

type Reply = (socket: Socket) => void;

/** Runs `status` as text and as JSON on these files, and returns the JSON. JSON is YAML. */
const statusOf = async (services: readonly object[], config: object, files: Record<string, string>) => {
  const cwd = createTestDirectory();
  const common = { title: 'Hostile', level: 1, purpose: 'attacks', type: 'simple', start: '1s' };
  const topology = {
    name: 'hostile',
    title: 'Hostile',
    levels: [{ number: 1, title: 'All', description: 'hostile' }],
    services: services.map((service) => ({ ...common, ...service })),
  };
  const poll = { interval: '60s', timeout: '30s' };
  for (const [name, text] of Object.entries({
    ...files,
    'topology.yaml': JSON.stringify(topology),
    'plasmatop.yaml': JSON.stringify({ topology: 'topology.yaml', poll, ...config }),
  }))
    writeFileSync(join(cwd, name), text, { mode: 0o600 });
  const status = (...flags: string[]) =>
    runInProcess(['status', '--config', 'plasmatop.yaml', ...flags], { cwd });
  const [text, json] = await Promise.all([status(), status('--json')]);
  expect(json.stderr).toBe('');
  expect(unprintable(`${text.stdout}${text.stderr}${json.stdout}`)).toEqual([]);
  expect(json.stdout).not.toContain('\\u001b');
  return JSON.parse(json.stdout);
};

/** Writes `begin`, and then `more` without end, as fast as the client reads. */
const flood =
  (begin: string | Buffer, more: string | Buffer): Reply =>
  (socket) => {
    const block = Buffer.concat(Array(Math.ceil(16_000 / more.length)).fill(Buffer.from(more)));
    const writeNextBlock = (): void =>
      void socket.write(block, (error) => error || setImmediate(writeNextBlock));
    socket.write(begin, writeNextBlock);
  };
const send =
  (bytes: string | Buffer): Reply =>
  (socket) =>
    socket.end(bytes);
const httpResponse = (body: string, head = '200 OK'): string =>
  `HTTP/1.1 ${head}\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;

const CHUNKED = 'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n';
const TOO_LARGE = /^down answer too large/u;

/** Replies sent after the TLS handshake, each with the expected verdict and reason. */
const HTTP_ATTACKS: Record<string, [Reply, RegExp]> = {
  body: [send(httpResponse(HOSTILE_ESCAPES)), /^degraded not JSON/u],
  fields: [
    send(
      httpResponse(
        JSON.stringify({ status: HOSTILE_ESCAPES, error: HOSTILE_ESCAPES, [HOSTILE_ESCAPES]: 1 }),
        '503 No',
      ),
    ),
    / 503/u,
  ],
  reason: [send(httpResponse('ok', `599 ${HOSTILE_ESCAPES}`)), / 599/u],
  location: [send(httpResponse('', `302 Found\r\nlocation: /${HOSTILE_ESCAPES}`)), /^down not HTTP/u],
  // Header values may contain bytes from 0x80 on, and the C1 control characters are among them.
  encoding: [
    send(httpResponse('{}', '200 OK\r\ncontent-encoding: \u202e\u009b5m')),
    /^degraded compressed with/u,
  ],
  chunks: [flood(CHUNKED, `1000\r\n${'x'.repeat(0x1000)}\r\n`), TOO_LARGE],
  extension: [flood(`${CHUNKED}2;`, 'x'), TOO_LARGE],
  headers: [flood('HTTP/1.1 200 OK\r\n', 'x: y\r\n'), TOO_LARGE],
  hints: [flood('', 'HTTP/1.1 103 Early Hints\r\nlink: </x>\r\n\r\n'), TOO_LARGE],
  message: [flood('HTTP/1.1 200 ', 'O'), TOO_LARGE],
  // The second answer was not requested, and must never count.
  eager: [
    send(httpResponse('{"status":"broken"}') + httpResponse('{"status":"healthy"}')),
    /^degraded status broken/u,
  ],
  upgrade: [send('HTTP/1.1 101 On\r\nupgrade: x\r\nconnection: upgrade\r\n\r\n'), /^down answers with 100/u],
  prototype: [
    send(httpResponse('{"__proto__":{"status":"healthy"},"status":"broken"}')),
    /^degraded status broken/u,
  ],
  deep: [send(httpResponse(`{"status":"healthy","a":${'['.repeat(30_000)}${']'.repeat(30_000)}}`)), /^ok/u],
};

const tlsRecord = (type: number, bytes: readonly number[]): Buffer =>
  Buffer.from([type, 3, 3, bytes.length >> 8, bytes.length & 0xff, ...bytes]);
const CHANGE_CIPHER = 20;
const ALERT = 21;
const HANDSHAKE = 22;
const SSL3_HELLO = [2, 0, 0, 38, 3, 0, ...Array(32).fill(7), 0, 0xc0, 0x2f, 0];

/** Replies to the TLS ClientHello, each with the expected verdict and reason. */
const TLS_ATTACKS: Record<string, [Reply, RegExp]> = {
  garbage: [send(HOSTILE_ESCAPES.repeat(100)), /^down answers, but not with TLS/u],
  ssl3: [send(tlsRecord(HANDSHAKE, SSL3_HELLO)), /^down offers no version of/u],
  alert: [send(tlsRecord(ALERT, [2, 0x50])), /^down broken TLS/u],
  warnings: [flood('', tlsRecord(ALERT, [1, 0x5a])), /^down broken TLS/u],
  ciphers: [flood('', tlsRecord(CHANGE_CIPHER, [1])), /^down broken TLS/u],
};

it('status reports the expected verdict and reason for each malicious HTTP, TLS or DNS endpoint', async () => {
  const servers = createServers();
  onTestFinished(servers.closeAll);
  const ca = await createTestCa();
  const certificate = await ca.issue();
  const services: object[] = [];
  const expected: Record<string, unknown> = {};
  const fields = [{ name: 'status', role: 'status', equals: 'healthy' }];
  const health = { kind: 'https', json: true, path: '/health', fields };
  const addService = (
    name: string,
    { port }: { port: number },
    expectedPattern: RegExp,
    check: object = health,
  ): void => {
    services.push({ name, unit: `${name}.service`, checks: [{ id: 'check', port, ...check }] });
    expected[name] = expect.stringMatching(expectedPattern);
  };
  const onData = (reply: Reply) => (socket: Socket) =>
    socket.on('error', () => {}).once('data', () => reply(socket));
  for (const [name, [reply, expectedPattern]] of Object.entries(HTTP_ATTACKS))
    addService(name, await servers.tls(certificate, onData(reply)), expectedPattern);
  for (const [name, [reply, expectedPattern]] of Object.entries(TLS_ATTACKS))
    addService(name, await servers.tcp(onData(reply)), expectedPattern);
  const forged = await ca.issue({ commonName: HOSTILE_ESCAPES, names: ['other.example'] });
  addService('subject', await servers.tls(forged, () => {}), /^down certificate has the wrong/u);
  const alias = { type: 'CNAME', name: 'health.local', data: '\u202e\u009b31m\u001b[2J.example' } as const;
  addService(
    'alias',
    await servers.udp((query, reply) =>
      reply(encode({ ...decode(query), type: 'response', answers: [alias] })),
    ),
    /^degraded health.local is an alias/u,
    { kind: 'dns', query: 'health.local', address: '127.0.0.1' },
  );

  const nodes = [{ name: 'node01', address: '127.0.0.1', ssh: false }];
  const tls = { ca: 'ca.pem', serverName: 'localhost' };
  const { instances } = await statusOf(services, { nodes, tls }, { 'ca.pem': ca.cert });
  const verdicts = instances.map(({ service, verdict, reason }: Record<string, string>) => [
    service,
    `${verdict} ${reason}`,
  ]);
  expect(Object.fromEntries(verdicts)).toEqual(expected);
});

/** An honest snapshot of systemd, with an attack in every text that others can set. */
const SNAPSHOT = `plasmatop:begin
100.00 300.00
plasmatop:manager
Version=252
SystemState=running
plasmatop:units
Id=web.service
LoadState=loaded
ActiveState=active
SubState=running
StatusText=${HOSTILE_ESCAPES.replace('\u2028', '')}

plasmatop:jobs
No jobs running.
plasmatop:end
`;
const MEGABYTES = `${HOSTILE_ESCAPES}\r\n`.repeat(25_000);

/** Replies to every ssh command, each with the expected connection state or failure. */
const COMMAND_ATTACKS: Record<string, [(channel: ServerChannel) => void, RegExp]> = {
  motd: [
    (channel) =>
      finishCommand(
        channel,
        0,
        `Welcome ${HOSTILE_ESCAPES}\r\n${SNAPSHOT}bye ${HOSTILE_ESCAPES}`,
        HOSTILE_ESCAPES,
      ),
    /^up$/u,
  ],
  errors: [(channel) => channel.stderr.write(MEGABYTES, () => finishCommand(channel, 0, SNAPSHOT)), /^up$/u],
  chatty: [
    (channel) => channel.write(MEGABYTES, () => finishCommand(channel, 0, SNAPSHOT)),
    /the answer is too large/u,
  ],
  drop: [
    (channel) => channel.write(SNAPSHOT.slice(0, 150), () => channel.close()),
    /the answer was cut short/u,
  ],
  refusal: [
    (channel) => finishCommand(channel, 1, '', `Failed to connect to bus: ${HOSTILE_ESCAPES}\n`),
    /connect to bus: ·LIVE/u,
  ],
};

const uint32 = (value: number): Buffer => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
/** SSH_MSG_DISCONNECT with this text, unencrypted, as it is sent before the key exchange. */
const disconnect = (text: Buffer): Buffer => {
  const payload = Buffer.concat([Buffer.from([1]), uint32(2), uint32(text.length), text, uint32(0)]);
  const padding = 16 - ((payload.length + 5) % 8);
  const head = Buffer.concat([uint32(payload.length + padding + 1), Buffer.from([padding])]);
  return Buffer.concat([Buffer.from('SSH-2.0-EVIL\r\n'), head, payload, randomBytes(padding)]);
};

/** Invalid SSH greetings, each with the expected failure. */
const GREETING_ATTACKS: Record<string, [string | Buffer, RegExp]> = {
  noise: [`${HOSTILE_ESCAPES}\r\n`.repeat(3000), /No SSH version received/u],
  version: [`SSH-1.5-${HOSTILE_ESCAPES}\r\n`, /Protocol major versions differ/u],
  goodbye: [disconnect(Buffer.from(HOSTILE_ESCAPES)), /Received disconnect/u],
};

it('status reports the connection state or failure of each malicious ssh server', async () => {
  const servers = createServers();
  onTestFinished(servers.closeAll);
  const hosts: string[] = [];
  for (const [name, [reply]] of Object.entries(COMMAND_ATTACKS)) {
    const server = await startSshServer({
      banner: HOSTILE_ESCAPES,
      exec: (_command, channel) => reply(channel),
    });
    onTestFinished(server.close);
    hosts.push(readFileSync(server.configFile, 'utf8').replace('Host node01', `Host ${name}`));
  }
  for (const [name, [greeting]] of Object.entries(GREETING_ATTACKS)) {
    const { port } = await servers.tcp((socket) => socket.write(greeting));
    hosts.push(`Host ${name}\n  HostName 127.0.0.1\n  Port ${port}\n`);
  }
  const attacks = Object.entries({ ...COMMAND_ATTACKS, ...GREETING_ATTACKS });
  const config = {
    nodes: attacks.map(([name]) => ({ name, address: '127.0.0.1', ssh: name })),
    ssh: { config: 'ssh_config', options: ['ConnectTimeout=30'] },
  };
  const { nodes } = await statusOf([{ name: 'web', unit: 'web.service' }], config, {
    ssh_config: hosts.join('\n'),
  });
  type Node = { name: string; connection: { state: string; failure?: { detail: string } } };
  expect(
    nodes.map(({ name, connection }: Node) => [name, connection.failure?.detail ?? connection.state]),
  ).toEqual(attacks.map(([name, [, expectedPattern]]) => [name, expect.stringMatching(expectedPattern)]));
});
