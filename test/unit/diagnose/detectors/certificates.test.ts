/**
 * Tests how certificate faults are grouped into causes, and the notice about a node that presents the certificate of
 * another node. The cluster is the built-in PlasmaCloud topology, with nine services on each node.
 */

import { describe, expect, test } from 'vitest';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { Certificate, ProbeFailureKind, ProbeResult } from '../../../../src/model/observation.ts';
import { parseSubject } from '../../../helpers/subjects.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  passingProbe,
  type World,
  worldWithNodes,
} from '../world.ts';

const DAY_MS = 86_400_000;

const certificate = (overrides: Partial<Certificate> = {}): Certificate => ({
  subject: '',
  issuer: 'CN=ca',
  names: [],
  notBeforeMs: 0,
  notAfterMs: 9e15,
  ...overrides,
});

const healthyWorld = (nodes = 3): World => afterPolls(worldWithNodes(nodes), 3);
const isTls = ({ spec }: CheckTarget): boolean => spec.kind === 'https';

/** Makes the targets fail for which `certificateFor` gives a certificate. */
const failWithCertificate =
  (
    certificateFor: (target: CheckTarget) => Partial<Certificate> | undefined,
    kind: ProbeFailureKind = 'tls-expired',
  ): CheckResponder =>
  (target, atMs): ProbeResult | undefined => {
    const presented = isTls(target) ? certificateFor(target) : undefined;
    if (presented === undefined) return undefined;
    return {
      ...failingProbe(atMs, kind),
      certificate: certificate({ notAfterMs: atMs - DAY_MS, ...presented }),
    };
  };

describe('a certificate fault', () => {
  const instancesOn = (node: string, ...services: readonly string[]) =>
    services.map((service) => `${service}@${node}`);
  const onlyFor =
    (ids: readonly string[], certificateFor: (target: CheckTarget) => Partial<Certificate>) =>
    (target: CheckTarget) =>
      ids.includes(target.instance) ? certificateFor(target) : undefined;

  test('expired certificates with the same fingerprint on two nodes are reported as one cause', () => {
    const ids = [...instancesOn('node02', 'iam'), ...instancesOn('node03', 'novanet')];
    const state = evaluateWorld(
      afterPolls(
        healthyWorld(),
        3,
        failWithCertificate(onlyFor(ids, ({ node }) => ({ fingerprint: 'AA', names: [node] }))),
      ),
    );
    expect(state.causes).toMatchObject([
      {
        kind: 'certificate-invalid',
        subjects: ['node02', 'node03'].map(parseSubject),
        reason: { failure: 'tls-expired' },
        explains: ids,
      },
    ]);
    expect(state.headline.sentence).toBe(
      'The certificate of node02 and node03 has expired: 2 instances there cannot be trusted.',
    );
  });

  test('expired certificates without a fingerprint are grouped by serial number and issuer', () => {
    const ids = [...instancesOn('node02', 'iam'), ...instancesOn('node03', 'novanet')];
    const causes = (certificateFor: (target: CheckTarget) => Partial<Certificate>) =>
      evaluateWorld(
        afterPolls(healthyWorld(), 3, failWithCertificate(onlyFor(ids, certificateFor))),
      ).causes.map(({ subjects }) => subjects.map(subjectName));
    expect(causes(() => ({ serial: '01' }))).toEqual([['node02', 'node03']]);
    // Serial numbers are unique only within one issuer.
    expect(causes(({ node }) => ({ serial: '01', issuer: `CN=${node}` }))).toEqual([[ids[0]], [ids[1]]]);
    // The same names are not the same certificate.
    expect(causes(() => ({ names: ['*.cloud'], subject: 'CN=*.cloud' }))).toEqual([[ids[0]], [ids[1]]]);
    expect(causes(({ node }) => ({ fingerprint: node, serial: '01' }))).toEqual([[ids[0]], [ids[1]]]);
  });

  test('three different expired certificates on one node are reported as one cause', () => {
    const ids = instancesOn('node02', 'iam', 'novanet', 'fiberlb');
    const state = evaluateWorld(
      afterPolls(
        healthyWorld(),
        3,
        failWithCertificate(onlyFor(ids, ({ service }) => ({ fingerprint: service, names: ['node02'] }))),
      ),
    );
    expect(state.causes).toMatchObject([
      {
        subjects: [parseSubject('node02')],
        reason: { failure: 'tls-expired' },
      },
    ]);
    expect(state.headline.sentence).toBe(
      'The certificates of node02 have expired: 3 services there cannot be trusted.',
    );
  });

  test('an expiry on several nodes leads to one renewal step, which says "certificates" if the certificates differ', () => {
    const stepMessages = (
      certificateFor: (target: CheckTarget) => Partial<Certificate> | undefined,
    ): readonly string[] => {
      const world = afterPolls(healthyWorld(), 3, failWithCertificate(certificateFor));
      return nextSteps(evaluateWorld(world)).map((step) => step.message);
    };
    expect(stepMessages(() => ({ fingerprint: 'AA' }))).toEqual([
      'renew the certificate of node01, node02, node03',
    ]);
    expect(stepMessages(({ node }) => ({ fingerprint: node }))).toEqual([
      'renew the certificates of node01, node02, node03',
    ]);
    const stepsIfOnlyIamFails = (fingerprint: (target: CheckTarget) => string): readonly string[] => {
      return stepMessages((target) =>
        target.service === 'iam' ? { fingerprint: fingerprint(target) } : undefined,
      );
    };
    expect(
      nextSteps(
        evaluateWorld(
          afterPolls(
            healthyWorld(),
            3,
            failWithCertificate(() => ({})),
          ),
        ),
      )[0]?.why,
    ).toContain('reload the service');
    expect(stepsIfOnlyIamFails(() => 'AA')).toEqual([
      'renew the certificate of iam on node01, node02, node03',
    ]);
    expect(stepsIfOnlyIamFails(({ node }) => node)).toEqual([
      'renew the certificates of iam on node01, node02, node03',
    ]);
  });
});

describe('a service that presents the certificate of another node', () => {
  /** Certificates are not verified. A target shows the certificate that `certificateFor` gives for it, or none. */
  const passWithCertificate =
    (certificateFor: (target: CheckTarget) => Partial<Certificate> | undefined): CheckResponder =>
    (target, atMs) => {
      const presented = isTls(target) ? certificateFor(target) : undefined;
      if (presented === undefined) return undefined;
      return { ...passingProbe(target, atMs), insecure: true, certificate: certificate(presented) };
    };
  const noticeIn = (responder: CheckResponder): string | undefined =>
    evaluateWorld(afterPolls(healthyWorld(), 3, responder)).findings.find(
      ({ kind }) => kind === 'foreign-certificate',
    )?.summary;
  const onIam = (presented: Partial<Certificate>) => (target: CheckTarget) =>
    target.instance === 'iam@node02' ? presented : undefined;
  const NOTICE = 'iam@node02 answers with the certificate of node03';

  test.each([{ names: ['node03'] }, { names: ['10.0.0.3'] }, { subject: 'CN=node03, O=x' }])(
    'a service whose certificate names another node gets a notice: %j',
    (presented) => expect(noticeIn(passWithCertificate(onIam(presented)))).toBe(NOTICE),
  );

  test.each([
    { names: ['NODE02', 'node03'] },
    { names: ['localhost'] },
    { names: [] },
    { names: ['node03'], namesCut: true as const },
  ])('a certificate that does not clearly belong to another node causes no notice: %j', (presented) =>
    expect(noticeIn(passWithCertificate(onIam(presented)))).toBeUndefined(),
  );

  test('a certificate of another node causes a notice if name verification fails, but not if verification passes', () => {
    expect(noticeIn(failWithCertificate(onIam({ names: ['node03'] }), 'tls-name'))).toBe(NOTICE);
    const trusted: CheckResponder = (target, atMs) => ({
      ...passingProbe(target, atMs),
      certificate: certificate({ names: ['node03'] }),
    });
    expect(noticeIn(trusted)).toBeUndefined();
  });
});
