/** Tests how the TLS certificate of a peer is read, and how it is used to explain a failed check. */
import type { PeerCertificate } from 'node:tls';
import { describe, expect, it } from 'vitest';
import { readCertificate, withCertificate } from '../../../../src/observe/checks/certificate.ts';

const peerCertificate = (overrides: object = {}): PeerCertificate =>
  ({
    subject: { O: 'Plasma', CN: 'node01' },
    issuer: { CN: 'Plasma CA' },
    subjectaltname: 'DNS:node01, IP Address:10.0.0.1',
    valid_from: 'Nov  1 00:00:00 2026 GMT',
    valid_to: 'Dec  1 00:00:00 2026 GMT',
    ...overrides,
  }) as PeerCertificate;
const now = Date.parse('2026-11-23T00:00:00Z');

describe('readCertificate', () => {
  it('reads names and dates', () => {
    expect(readCertificate(peerCertificate())).toEqual({
      subject: 'CN=node01, O=Plasma',
      issuer: 'CN=Plasma CA',
      names: ['node01', '10.0.0.1'],
      notBeforeMs: Date.parse('2026-11-01T00:00:00Z'),
      notAfterMs: Date.parse('2026-12-01T00:00:00Z'),
    });
  });

  it('does not split a quoted alternative name that contains another DNS name', () => {
    const names = readCertificate(
      peerCertificate({ subjectaltname: 'DNS:"evil, DNS:node02", DNS:x' }),
    )?.names;
    expect(names).not.toContain('node02');
    expect(names).toContain('x');
  });

  it('limits the number of names and the subject length, and removes control characters', () => {
    const manyNames = Array.from({ length: 500 }, (_, index) => `DNS:n${index}`).join(', ');
    const certificate = readCertificate(
      peerCertificate({ subjectaltname: manyNames, subject: { CN: ['a\u001b[31m', 'b'.repeat(1000)] } }),
    );
    expect(certificate?.names).toHaveLength(16);
    expect(certificate?.subject.length).toBeLessThanOrEqual(200);
    expect(certificate?.subject).toMatch(/^CN=a·/);
  });

  it('reads the serial number and the fingerprint, unless they are malformed', () => {
    const fingerprintWithColons = Array.from({ length: 32 }, () => 'aB').join(':');
    expect(
      readCertificate(peerCertificate({ serialNumber: '01ab', fingerprint256: fingerprintWithColons })),
    ).toMatchObject({
      serial: '01AB',
      fingerprint: 'AB'.repeat(32),
    });
    const hostile = readCertificate(
      peerCertificate({
        serialNumber: '01\u001b]52;c;x\u0007',
        fingerprint256: `${fingerprintWithColons}:FF`,
      }),
    );
    expect(hostile?.serial).toBeUndefined();
    expect(hostile?.fingerprint).toBeUndefined();
    expect(readCertificate(peerCertificate({ serialNumber: 'A'.repeat(65) }))?.serial).toBeUndefined();
  });

  it('marks a certificate that has more names than are kept', () => {
    const names = (count: number): string =>
      Array.from({ length: count }, (_, index) => `DNS:n${index}`).join(', ');
    expect(readCertificate(peerCertificate({ subjectaltname: names(17) }))).toMatchObject({ namesCut: true });
    expect(readCertificate(peerCertificate({ subjectaltname: names(16) }))?.namesCut).toBeUndefined();
  });

  it('returns nothing without valid dates', () => {
    expect(readCertificate({} as PeerCertificate)).toBeUndefined();
    expect(readCertificate(peerCertificate({ valid_to: 'never' }))).toBeUndefined();
    expect(readCertificate(peerCertificate({ subject: undefined, subjectaltname: undefined }))).toMatchObject(
      {
        subject: '',
        names: [],
      },
    );
  });
});

describe('withCertificate', () => {
  const certificate = readCertificate(peerCertificate());

  it('an expiry error for a certificate that is within its validity dates is attributed to the issuer', () => {
    const failure = { kind: 'tls-expired', detail: 'certificate has expired' } as const;
    expect(withCertificate(failure, certificate, 'node01', now).detail).toBe(
      'certificate has expired: an authority of it, CN=Plasma CA',
    );
  });

  it('leaves a failure unchanged if it is unrelated to TLS or no certificate is available', () => {
    const refused = { kind: 'refused', detail: 'x' } as const;
    expect(withCertificate(refused, certificate, 'node01', now)).toBe(refused);
    const name = { kind: 'tls-name', detail: 'x' } as const;
    expect(withCertificate(name, undefined, 'node01', now)).toBe(name);
  });
});
