/** Tests the check with `starttls`. The servers give the answers of Postfix, Dovecot, vsftpd and PostgreSQL. */

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { withCertificateChecks } from '../../../../src/discovery/choose-certificates.ts';
import { type DraftService, draftOf } from '../../../../src/discovery/draft.ts';
import { PortProtocols } from '../../../../src/discovery/port-protocols.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { StartTlsProtocol } from '../../../../src/model/checks/kinds.ts';
import { createProber } from '../../../../src/observe/checks/prober.ts';
import {
  type CertificateEntries,
  createKnownCertificates,
} from '../../../../src/observe/poll/known-certificates.ts';
import { knownSoftwareNamed } from '../../../helpers/known-software.ts';
import { createServers } from '../../../helpers/servers.ts';
import { createTestCa, type IssuedCertificate, type TestCa } from '../../../helpers/tls.ts';
import { recordedShopNodes } from '../../../unit/discovery/shop.ts';
import { loopbackTarget } from '../../../unit/observe/checks/target.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const CA_NAME = 'Private CA';
const EXPIRED = { notBefore: new Date(0), notAfter: new Date(1000) };

/** The greeting, and then the answer to each request. */
const ANSWERS: Readonly<Record<StartTlsProtocol, readonly string[]>> = {
  smtp: [
    '220-mail ESMTP\r\n220 mail ESMTP\r\n',
    '250-mail\r\n250-STARTTLS\r\n250 CHUNKING\r\n',
    '220 2.0.0 Ready\r\n',
  ],
  imap: [
    '* OK Dovecot ready.\r\n',
    '* CAPABILITY IMAP4rev1 STARTTLS\r\na OK Listed.\r\n',
    'a OK Begin TLS.\r\n',
  ],
  pop3: ['+OK Dovecot ready.\r\n', '+OK\r\nCAPA\r\nSTLS\r\n.\r\n', '+OK Begin TLS.\r\n'],
  ftp: ['220 (vsFTPd 3.0.5)\r\n', '211-Features:\r\n PBSZ\r\n211 End\r\n', '234 Proceed.\r\n'],
  postgresql: ['', 'S'],
};
const GOODBYES = [
  ['smtp', 'QUIT\r\n'],
  ['imap', 'a LOGOUT\r\n'],
  ['pop3', 'QUIT\r\n'],
  ['ftp', 'QUIT\r\n'],
  ['postgresql', ''],
] as const;

const { signal } = new AbortController();
const servers = createServers();
let ca: TestCa;

beforeAll(async () => {
  ca = await createTestCa(CA_NAME);
});
afterEach(() => servers.closeAll());

/** Polls a server that gives these answers, and then starts TLS if it has a certificate. `rest` is what it gets then. */
const poll = async (
  starttls: StartTlsProtocol,
  answers: readonly string[],
  certificate?: IssuedCertificate,
  stop?: AbortController,
) => {
  let rest = '';
  const converse = (socket: Socket, [answer = '', ...later]: readonly string[]): void => {
    socket.write(answer);
    if (later.length > 0) {
      socket.once('data', () => {
        stop?.abort();
        converse(socket, later);
      });
      return;
    }
    const stream = certificate ? new TLSSocket(socket, { isServer: true, ...certificate }) : socket;
    stream
      .on('error', () => {})
      .on('data', (data) => {
        rest += String(data);
        stream.end();
      });
  };
  const server = await servers.tcp((socket) => converse(socket, answers));
  const spec = { kind: 'tcp', id: 'tls', port: 25, tls: true, onlyDates: true, starttls } as const;
  const target = loopbackTarget(server.port, spec);
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 30_000,
    clock: systemClock,
    random: () => 0.5,
  });
  onTestFinished(() => prober.close());
  const result = await prober.probe(target, stop?.signal ?? signal);
  await expect.poll(server.open).toBe(0);
  return { target, result, rest };
};

it.each(GOODBYES)(
  'reads the dates over %s, and says goodbye also after an expiry',
  async (protocol, goodbye) => {
    expect(await poll(protocol, ANSWERS[protocol], await ca.issue())).toMatchObject({
      result: { ok: true, certificate: { issuer: `CN=${CA_NAME}` } },
      rest: goodbye,
    });
    expect(await poll(protocol, ANSWERS[protocol], await ca.issue(EXPIRED))).toMatchObject({
      result: { failure: { kind: 'tls-expired' } },
      rest: goodbye,
    });
  },
);

it.each(GOODBYES)('passes if %s offers no TLS, and does not insist', async (protocol, goodbye) => {
  const answers = ANSWERS[protocol].slice(0, 2).map((one) => one.replace(/STARTTLS|STLS|PBSZ|^S$/u, 'N'));
  const { result, rest } = await poll(protocol, answers);
  expect([result.ok, result.certificate, rest]).toEqual([true, undefined, goodbye]);
});

it('fails if the server offers TLS and then refuses it, as Postfix does with a wrong key', async () => {
  const answers = [...ANSWERS.smtp.slice(0, 2), '454 4.7.0 TLS not available due to local problem\r\n'];
  expect(await poll('smtp', answers)).toMatchObject({
    result: { failure: { kind: 'protocol' } },
    rest: 'QUIT\r\n',
  });
});

it.each([
  ['smtp', true],
  ['postgresql', true],
  ['imap', false],
] as const)('ignores an expired self-signed certificate of %s: %s', async (protocol, isIgnored) => {
  const { result } = await poll(
    protocol,
    ANSWERS[protocol],
    await ca.issue({ commonName: CA_NAME, ...EXPIRED }),
  );
  expect([result.ok, result.certificate === undefined]).toEqual([isIgnored, isIgnored]);
});

it('says goodbye although it is stopped in the middle of the conversation', async () => {
  expect(
    await poll('smtp', ['220 mail ESMTP\r\n', '250 mail\r\n'], undefined, new AbortController()),
  ).toMatchObject({
    result: { failure: { kind: 'timeout' } },
    rest: 'QUIT\r\n',
  });
});

it('gives up on an endless greeting', async () => {
  const { result } = await poll('smtp', ['220-more\r\n'.repeat(2000)]);
  expect(result).toMatchObject({ failure: { kind: 'too-large' } });
});

describe('another run of plasmatop', () => {
  const remember = ({ target, result }: Awaited<ReturnType<typeof poll>>) => {
    let stored: CertificateEntries = [];
    const open = (minutes: number, unchangedMs: number) =>
      createKnownCertificates({
        clock: { ...systemClock, now: () => result.atMs + minutes * MINUTE_MS },
        openStore: () => ({
          value: stored,
          save: (entries) => {
            stored = entries;
          },
        }),
        serviceOf: () => undefined,
        unchangedMs: () => unchangedMs,
      });
    open(0, DAY_MS).remember(target, result);
    return (minutes: number, unchangedMs = DAY_MS): boolean =>
      open(minutes, unchangedMs).recall(target, 0) !== undefined;
  };

  it.each(['a valid certificate', 'no TLS'])('recalls %s for an hour, or until a reload', async (offer) => {
    const isRecalled = remember(
      await (offer === 'no TLS'
        ? poll('postgresql', ['', 'N'])
        : poll('smtp', ANSWERS.smtp, await ca.issue())),
    );
    expect([isRecalled(59), isRecalled(61), isRecalled(1, 5000)]).toEqual([true, false, false]);
  });

  it('recalls an expired certificate for a minute', async () => {
    const isRecalled = remember(await poll('smtp', ANSWERS.smtp, await ca.issue(EXPIRED)));
    expect([isRecalled(0.9), isRecalled(1)]).toEqual([true, false]);
  });
});

it.each([
  ['postfix', [25, 587, 10_025], ['smtp', 'smtp']],
  ['postgresql', [5433], ['postgresql']],
  ['mariadb', [25, 3306, 5432], []],
  ['mysql', [25, 3306, 5432], []],
  ['haproxy', [25, 5432], []],
])('discovery asks %s on %j for STARTTLS in %j', async (name, ports, expected) => {
  const { result } = await poll('smtp', ANSWERS.smtp, await ca.issue());
  const nodes = recordedShopNodes();
  const service = {
    ...(draftOf(nodes).services[0] as DraftService),
    software: knownSoftwareNamed(name),
    ports: new Map([['node01', ports]]),
  };
  const choices = await withCertificateChecks({
    service,
    nodes,
    members: [{ node: 'node01', host: '127.0.0.1' }],
    choices: [],
    protocols: new PortProtocols(service, nodes),
    probe: async () => result,
  });
  expect(choices.map(({ check }) => 'starttls' in check && check.starttls)).toEqual(expected);
});
