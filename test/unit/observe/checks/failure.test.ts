/** Tests how network errors, TLS errors and timeouts become check failures with a kind and a printable detail. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { failureOf, overdueFailure, probeFailure } from '../../../../src/observe/checks/failure.ts';

const errorWithCode = (code: string, message = `it failed: ${code}`): Error =>
  Object.assign(new Error(message), { code });

describe('failureOf', () => {
  it.each([
    ['ECONNREFUSED', 'refused'],
    ['ETIMEDOUT', 'timeout'],
    ['UND_ERR_CONNECT_TIMEOUT', 'timeout'],
    ['EHOSTUNREACH', 'unreachable'],
    ['ENETUNREACH', 'unreachable'],
    ['ENOTFOUND', 'dns'],
    ['EAI_AGAIN', 'dns'],
    ['CERT_HAS_EXPIRED', 'tls-expired'],
    ['CERT_NOT_YET_VALID', 'tls-expired'],
    ['ERR_TLS_CERT_ALTNAME_INVALID', 'tls-name'],
    ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', 'tls-untrusted'],
    ['SELF_SIGNED_CERT_IN_CHAIN', 'tls-untrusted'],
    ['DEPTH_ZERO_SELF_SIGNED_CERT', 'tls-untrusted'],
    ['ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED', 'tls-untrusted'],
    ['ERR_SSL_SSL/TLS_ALERT_BAD_CERTIFICATE', 'tls-untrusted'],
    ['ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE', 'tls-untrusted'],
    ['ECONNRESET', 'protocol'],
    ['UND_ERR_SOCKET', 'protocol'],
    ['UND_ERR_HEADERS_OVERFLOW', 'too-large'],
    ['SOMETHING_NEW', 'protocol'],
    ['toString', 'protocol'],
  ])('classifies %s as %s', (code, kind) => {
    expect(failureOf(errorWithCode(code)).kind).toBe(kind);
  });

  it('blames the local host, not the node, if file descriptors run out', () => {
    expect(failureOf(errorWithCode('EMFILE'))).toEqual({
      kind: 'unreachable',
      detail: 'not sent: this host has no file descriptors left (EMFILE), raise ulimit -n',
    });
  });

  it('reports the error of the first of several addresses', () => {
    const aggregate = new AggregateError([
      errorWithCode('ECONNREFUSED', 'connect ECONNREFUSED ::1:1'),
      errorWithCode('EHOSTUNREACH'),
    ]);
    expect(failureOf(aggregate)).toEqual({ kind: 'refused', detail: 'connect ECONNREFUSED ::1:1' });
  });

  it("keeps OpenSSL's reason and drops its addresses and file names", () => {
    const raw = Object.assign(
      errorWithCode('ERR_SSL_TLSV1_ALERT_INTERNAL_ERROR', '409DE7:error:0A00:ssl/record.c:9'),
      {
        reason: 'tlsv1 alert internal error',
      },
    );
    expect(failureOf(raw)).toEqual({ kind: 'protocol', detail: 'broken TLS: tlsv1 alert internal error' });
  });

  it('returns one short line without control characters for anything thrown', async () => {
    const thrown = fc.oneof(
      fc.anything(),
      fc.string({ unit: 'binary' }).map((message) => new Error(message)),
      fc.string().map((code) => errorWithCode(code)),
    );
    await fc.assert(
      fc.property(thrown, (value) => {
        const { detail } = failureOf(value);
        expect(detail.length).toBeLessThanOrEqual(200);
        expect(detail).not.toMatch(/[\u0000-\u001f\u007f-\u009f]/u);
      }),
    );
  });
});

describe('overdueFailure', () => {
  it('names the step that took too long', () => {
    const details = (['name', 'connect', 'tls', 'response', 'body'] as const).map(
      (stage) => overdueFailure('timeout', stage, 2000).detail,
    );
    expect(new Set(details).size).toBe(5);
    for (const detail of details) expect(detail).toContain('2000 ms');
    expect(overdueFailure('timeout', 'name', 2000).kind).toBe('dns');
    expect(overdueFailure('aborted', 'name', 2000).kind).toBe('timeout');
  });
});

describe('probeFailure', () => {
  it('removes control characters from its detail', () => {
    expect(probeFailure('body', 'a\u001b[31mb\nc').detail).toBe('a·b c');
  });
});
