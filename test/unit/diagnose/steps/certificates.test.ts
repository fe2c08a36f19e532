/** Tests the choice between a reload and a renewal, and what a certificate means for a quorum. */

import { describe, expect, it } from 'vitest';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { saferActionText } from '../../../../src/diagnose/steps/alternatives.ts';
import type { CertificateFile } from '../../../../src/model/certificate-files.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import {
  activeFor,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const DATES = { notBeforeMs: 0, notAfterMs: 1000 };
const SAME: CertificateFile = { presented: 'AA', fingerprint: 'AA', path: '/etc/iam/tls.crt', ...DATES };
const RENEWED: CertificateFile = { ...SAME, fingerprint: 'BB', notAfterMs: 2 * START_MS };
const RENEW = 'renew the certificate of iam on node02';

const withExpiredIam = (files: readonly CertificateFile[], canReload = true, isEarly?: true): Cluster => {
  const certificate = { subject: 'CN=iam', issuer: 'CN=ca', names: [], fingerprint: 'AA', ...DATES };
  const failure = { kind: 'tls-expired', detail: '', isEarly } as const;
  const world = afterPolls(afterPolls(worldWithNodes(3), 3), 3, ({ instance }, atMs) =>
    instance === 'iam@node02'
      ? { ...failingProbe(atMs, failure.kind), ok: false, failure, certificate }
      : undefined,
  );
  const unit = makeUnit('iam.service', { ...activeFor(600_000), canReload });
  return evaluateWorld(
    withObservations(withSnapshot(world, 'node02', [unit]), [
      { kind: 'certificateFiles', node: 'node02', response: files },
    ]),
  );
};

const stepsOf = (cluster: Cluster): readonly string[] => nextSteps(cluster).map(({ message }) => message);
const saferThanRestart = (cluster: Cluster): string | undefined =>
  saferActionText(planRestart({ cluster, instance: 'iam@node02', sudo: true }), cluster);

describe('an expired certificate', () => {
  it('needs a renewal if its file has expired, too', () => {
    const cluster = withExpiredIam([SAME]);
    expect(stepsOf(cluster)).toEqual([RENEW]);
    expect(saferThanRestart(cluster)).toContain('put a new certificate on node02 first');
  });

  it.each([
    [true, 'reload iam on node02'],
    [false, 'restart iam on node02'],
  ])('is only loaded if its file is renewed (can reload: %s)', (canReload, message) => {
    const oldCopy = { ...SAME, path: '/etc/letsencrypt/archive/iam/cert1.pem' };
    const cluster = withExpiredIam([oldCopy, RENEWED], canReload);
    expect(nextSteps(cluster)[0]).toMatchObject({ message, why: expect.stringContaining(RENEWED.path) });
    expect(stepsOf(cluster)).not.toContain(RENEW);
  });

  it('gets a reload before the renewal if its file cannot be read, but no restart', () => {
    expect(stepsOf(withExpiredIam([]))).toEqual(['reload iam on node02', RENEW]);
    expect(saferThanRestart(withExpiredIam([]))).toMatch(/^reload iam on node02/u);
    expect(stepsOf(withExpiredIam([], false))).toEqual([RENEW]);
  });
});

it('a certificate that is not valid yet is not called expired, and gets no reload', () => {
  const cluster = withExpiredIam([], true, true);
  expect(cluster.headline.sentence).toContain('certificate not yet valid');
  expect(stepsOf(cluster)).toEqual(['reissue the certificate of iam on node02']);
});

it('an unknown CA is a fault of this host and no lost quorum, also while only the first service is up', () => {
  const cluster = evaluateWorld(
    afterPolls(worldWithNodes(3), 3, ({ service }, atMs) =>
      failingProbe(atMs, service === 'chainfire' ? 'tls-untrusted' : 'refused'),
    ),
  );
  expect(cluster.instances.get('chainfire@node01')).toMatchObject({
    verdict: 'unknown',
    reason: { kind: 'local-fault', fault: 'authority' },
  });
  expect(cluster.services.get('chainfire')?.quorum?.status).toBe('unknown');
});
