/** Tests the doctor's findings about units, ssh logins and endpoints, and its text output. */
import { describe, expect, it } from 'vitest';
import {
  failed,
  ok,
  type Section,
  skipped,
  warning,
  worstOf,
} from '../../../../src/commands/doctor/check-result.ts';
import { endpointResult } from '../../../../src/commands/doctor/endpoint.ts';
import { sectionText, summaryText } from '../../../../src/commands/doctor/format.ts';
import { unitResults } from '../../../../src/commands/doctor/installed-units.ts';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import type { ProbeResult, UnitFacts } from '../../../../src/model/observation.ts';
import { expectedTargets } from '../../../../src/model/topology/graph.ts';
import { parseLogin } from '../../../../src/observe/ssh/login-test.ts';
import { sampleInventory } from '../../../helpers/sample-cluster.ts';

const unit = (name: string, overrides: Partial<UnitFacts> = {}): UnitFacts => ({
  unit: name,
  load: 'loaded',
  active: 'active',
  sub: 'running',
  result: 'success',
  unitFile: 'enabled',
  ...overrides,
});

describe('the units of a node', () => {
  const node = { name: 'node02', ssh: 'ops@node02' };

  it('the doctor groups units by problem, such as masked or disabled, and gives a remedy for each group', () => {
    const reported = unitResults(node, true, [
      unit('a.service'),
      unit('b.service', { load: 'not-found', unitFile: '' }),
      unit('c.service', { load: 'masked', unitFile: 'masked' }),
      unit('d.service', { unitFile: 'disabled' }),
      unit('e.service', { unitFile: 'masked-runtime' }),
      unit('f.service', { unitFile: 'static' }),
      unit('g.service', { load: 'unreadable', unitFile: undefined }),
      unit('user/h.service', { load: 'unreadable', unitFile: undefined }),
    ]);
    expect(reported.map(({ state, message, remedy }) => [state, message, remedy])).toEqual([
      ['failed', 'not installed: b.service', 'install them, or leave them out with "services:" of node02'],
      ['failed', 'masked: c.service, e.service', 'ssh ops@node02 sudo systemctl unmask c.service e.service'],
      [
        'warning',
        'state unknown, because systemctl --user did not answer: user/h.service',
        'ssh ops@node02 systemctl --user status h.service',
      ],
      [
        'warning',
        'a byte of the command line is not UTF-8, so that systemctl show fails: g.service',
        'ssh ops@node02 sudo systemctl cat g.service',
      ],
      [
        'warning',
        'disabled, so they do not start at boot: d.service',
        'ssh ops@node02 sudo systemctl enable d.service',
      ],
    ]);
  });

  it('the doctor reports one ok finding when all units of a node are installed and enabled', () => {
    expect(unitResults(node, true, [unit('a.service'), unit('b.service')])).toEqual([
      { check: 'units', state: 'ok', message: '2 of 2 are installed' },
    ]);
  });
});

describe('an ssh login', () => {
  const sshDebugLines = [
    'debug1: Server host key: ssh-ed25519 SHA256:HOST',
    "debug1: Host 'node01' is known and matches the ED25519 host key.",
    'debug1: Found key in /home/ops/.ssh/known_hosts:7',
    'debug1: Server accepts key: /home/ops/.ssh/a key ED25519 SHA256:KEY agent',
    'Authenticated to 10.0.0.1 ([10.0.0.1]:22) using "publickey".',
  ];

  it('parseLogin reads the authentication result, host key and known_hosts line from the debug output of ssh', () => {
    expect(parseLogin(sshDebugLines.join('\n'))).toEqual({
      isAuthenticated: true,
      hostKey: 'ssh-ed25519 SHA256:HOST',
      knownFrom: '/home/ops/.ssh/known_hosts:7',
    });
  });

  it('for a host with a certificate, parseLogin reports the type and fingerprint of the certificate as the host key', () => {
    const certificate =
      'debug1: Server host certificate: ssh-ed25519-cert-v01@openssh.com SHA256:HOST, serial 7 ID "node01" CA ssh-ed25519 SHA256:CA';
    expect(parseLogin([certificate, ...sshDebugLines.slice(1)].join('\n')).hostKey).toBe(
      'ssh-ed25519-cert-v01@openssh.com SHA256:HOST',
    );
  });

  it('parseLogin ignores debug lines that a banner or a command imitates', () => {
    const withForgedLines = [
      ...sshDebugLines,
      'debug1: Server accepts key: /evil RSA SHA256:EVIL',
      'debug1: Server host key: x SHA256:Y',
    ];
    expect(parseLogin(withForgedLines.join('\n'))).toEqual(parseLogin(sshDebugLines.join('\n')));
    const banner = [
      ...sshDebugLines.slice(0, 3),
      'debug1: Server host key: x SHA256:Y',
      ...sshDebugLines.slice(3),
    ];
    expect(parseLogin(banner.join('\n'))).toEqual(parseLogin(sshDebugLines.join('\n')));
  });

  it('an ssh login is not authenticated if ssh tries more methods after the "Authenticated to" line', () => {
    const refused = [...sshDebugLines, 'debug1: No more authentication methods to try.'];
    expect(parseLogin(refused.join('\n')).isAuthenticated).toBe(false);
  });

  it('an ssh login is not authenticated if the "Authenticated to" line is missing', () => {
    expect(parseLogin(sshDebugLines.slice(0, 4).join('\n'))).toMatchObject({ isAuthenticated: false });
  });
});

describe('the finding about an endpoint', () => {
  const target = expectedTargets(builtinTopology(), sampleInventory(1)).find(
    ({ spec }) => spec.kind === 'https' && spec.json,
  );
  if (target === undefined) throw new Error('no such check');
  const now = 1_000_000_000_000;
  const dayMs = 86_400_000;
  /** Builds a successful HTTPS result whose certificate expires at `notAfterMs`. */
  const httpsResult = (
    notAfterMs: number,
    json: Record<string, string> = { status: 'healthy', raft: 'leader' },
  ): ProbeResult => ({
    ok: true,
    atMs: now,
    phases: { totalMs: 12 },
    response: { kind: 'http', status: 200, body: '', json },
    certificate: { subject: '', issuer: '', names: [], notBeforeMs: 0, notAfterMs },
  });
  const findingFor = (result: ProbeResult) => endpointResult(target, result, now, 14 * dayMs);

  it('the doctor reports a healthy HTTPS endpoint as ok, with the days until its certificate expires', () => {
    expect(findingFor(httpsResult(now + 30.5 * dayMs))).toMatchObject({
      state: 'ok',
      message: expect.stringContaining('certificate valid for 30 more days') as unknown,
      ms: 12,
    });
  });

  it('the doctor warns about an endpoint whose certificate authority is not verified', () => {
    const unverifiedTarget = { ...target, spec: { ...target.spec, allowUnknownCa: true } };
    expect(endpointResult(unverifiedTarget, httpsResult(now + 30 * dayMs), now, 14 * dayMs)).toMatchObject({
      state: 'warning',
      remedy: expect.stringContaining('tls.ca'),
    });
  });

  it('the doctor warns about an endpoint whose certificate expires soon, or whose response reports a problem', () => {
    expect(findingFor(httpsResult(now + 13.9 * dayMs))).toMatchObject({
      state: 'warning',
      remedy: 'renew the certificate before it expires',
    });
    expect(findingFor(httpsResult(now + 30 * dayMs, { status: 'sick', raft: 'leader' }))).toMatchObject({
      state: 'warning',
      message: expect.stringContaining('status sick') as unknown,
    });
  });

  it.each([
    ['refused', 'nothing listens there'],
    ['tls-untrusted', 'tls.ca'],
    ['tls-name', 'tls.serverName'],
    ['dns', '"address:"'],
    ['status', 'plasmatop logs'],
  ] as const)(
    'the doctor suggests a remedy for an endpoint whose check fails (failure: %s)',
    (kind, remedy) => {
      const reported = findingFor({
        ok: false,
        atMs: now,
        phases: { totalMs: 1 },
        failure: { kind, detail: 'why' },
      });
      expect(reported).toMatchObject({
        state: 'failed',
        message: expect.stringMatching(/: why$/) as unknown,
      });
      expect(reported.remedy).toContain(remedy);
    },
  );
});

describe('the text output', () => {
  const section: Section = {
    title: 'node01',
    findings: [
      ok('ssh', 'ops@10.0.0.1:22', 1234),
      failed(
        'host key',
        `SHA256:${'x'.repeat(90)} is not known`,
        'compare its fingerprint and say yes once: ssh node01',
      ),
      warning('clock', '5 s behind', 'let both follow NTP', 3),
      skipped('the rest', 'cannot be asked'),
    ],
  };

  it.each([40, 60, 80, 120])(
    "the doctor's output fits %i columns, with a mark for each finding and its remedy below",
    (columns) => {
      for (const ascii of [false, true]) {
        const text = sectionText(section, { ascii, columns });
        expect(text.split('\n').filter((line) => line.length > columns)).toEqual([]);
        const marks = ascii ? ['+', 'X', '!', '-'] : ['✓', '✗', '!', '-'];
        const reported = [...text.matchAll(/^ {2}(\S) (?:ssh|host key|clock|the rest) /gmu)].map(
          ([, mark]) => mark,
        );
        expect(reported).toEqual(marks);
        expect(text.replace(/\s+/gu, ' ')).toContain(`${ascii ? '->' : '→'} let both follow NTP`);
      }
    },
  );

  it("the doctor's summary counts the findings in each state, and the worst state is the overall result", () => {
    expect(summaryText([section])).toBe('1 ok, 1 warning, 1 failed, 1 could not be checked\n');
    expect(worstOf([section])).toBe('failed');
    expect(worstOf([{ title: '', findings: [section.findings[2] ?? skipped('', '')] }])).toBe('warning');
    expect(worstOf([{ title: '', findings: [skipped('', '')] }])).toBe('ok');
  });
});
