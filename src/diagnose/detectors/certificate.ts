/**
 * Detects endpoints that answer, but whose TLS certificate has expired, is not trusted or names another host. A
 * certificate that several services use is blamed on their nodes, and any other on its service.
 */

import { certificateKey } from '../../facts/health-response.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { type Group, groupsOf, unanimous } from '../../model/collections.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { explainedBy, instancesAmong, suspectInstances } from '../../model/lookup.ts';
import type { TlsFailure } from '../../model/reason.ts';
import { plural } from '../../model/text/phrases.ts';
import { certificateFileState, type FileState, loadSteps, loadVerbOf } from '../steps/certificates.ts';
import type { Detection, Detector } from './detector.ts';

/** The texts of each failure: a short reason, and the predicates for one certificate and for several. */
const TEXTS: Readonly<Record<TlsFailure, Readonly<Record<'label' | 'singular' | 'plural', string>>>> = {
  'tls-expired': { label: 'expired', singular: 'has expired', plural: 'have expired' },
  'tls-untrusted': { label: 'not trusted', singular: 'is not trusted', plural: 'are not trusted' },
  'tls-name': { label: 'wrong name', singular: 'names another host', plural: 'name other hosts' },
};

const EARLY_TEXTS = { label: 'not yet valid', singular: 'is not yet valid', plural: 'are not yet valid' };

/** The key of the one group for all certificates that affect several services. No service has this name. */
const SHARED_BY_SERVICES = '';

type BadCertificate = {
  readonly instance: InstanceState;
  readonly failure: TlsFailure;
  /** Identifies the certificate. If that is not known, each node counts as having one of its own. */
  readonly key: string;
  /** The certificate is not valid yet. */
  readonly isEarly: boolean;
  readonly file: FileState | undefined;
  /** The port or site that has the certificate, if the rest of the instance works. */
  readonly part: string | undefined;
};

const isTlsFailure = (kind: string | undefined): kind is TlsFailure => kind !== undefined && kind in TEXTS;

/** Returns the instance's bad certificate, or nothing unless all of its failing checks have TLS failures. */
const badCertificateOf = (instance: InstanceState, cluster: ClusterHealth): readonly BadCertificate[] => {
  const { facts } = cluster;
  const failingChecks = instance.checks
    .filter(({ verdict }) => verdict === 'failing' || verdict === 'degraded')
    .map(({ id }) => facts.checks.get(id));
  const results = failingChecks.map((check) => check?.last);
  const [failure, ...otherFailures] = results.map((result) =>
    result?.ok === false ? result.failure.kind : undefined,
  );
  if (!isTlsFailure(failure) || !otherFailures.every(isTlsFailure)) return [];
  const [first] = results;
  const key = (first?.certificate && certificateKey(first.certificate)) ?? instance.node;
  const isEarly = first?.ok === false && first.failure.isEarly === true;
  const parts = failingChecks.map(
    (check) => check && (check.target.spec.site ?? `port ${check.target.port}`),
  );
  const part = instance.verdict === 'degraded' ? unanimous(parts) : undefined;
  return [{ instance, failure, key, isEarly, part, file: certificateFileState(instance, cluster) }];
};

/** What a person has to do about these certificates, and why. `loadSteps` proposes what plasmatop can do before. */
const remedyFor = (badCertificates: Group<BadCertificate>): { verb: string; why?: string } => {
  const { instance, failure, isEarly, file } =
    badCertificates.find((one) => one.file?.kind !== 'renewed') ?? badCertificates[0];
  if (failure !== 'tls-expired') return { verb: 'replace' };
  if (isEarly) return { verb: 'reissue', why: 'not valid yet: check the clocks of its CA and of this host' };
  const load = loadVerbOf(instance);
  if (file?.kind === 'renewed')
    return { verb: 'replace', why: `if a ${load} does not help, the service uses another file` };
  if (file?.kind === 'expired')
    return { verb: 'renew', why: `${file.file.path} has expired; then ${load} the service` };
  if (badCertificates.every((one) => loadVerbOf(one.instance) === 'reload'))
    return { verb: 'renew', why: 'if a reload does not help; then reload again' };
  const anyLoad = badCertificates.some(({ instance: { unit } }) => unit === undefined || unit.canReload)
    ? 'reload'
    : 'restart';
  return { verb: 'renew', why: `expired; if its file was already renewed, ${anyLoad} the service` };
};

/** Builds one detection. Its subjects are the instances if they share a service, and else their nodes. */
const describeCertificates = (badCertificates: Group<BadCertificate>, failure: TlsFailure): Detection => {
  const instances = badCertificates.map(({ instance }) => instance);
  const nodes = [...new Set(instances.map(({ node }) => node))];
  const service = unanimous(instances.map((instance) => instance.service));
  const isSingleCertificate = new Set(badCertificates.map(({ key }) => key)).size === 1;
  const noun = isSingleCertificate ? 'certificate' : 'certificates';
  const isEarly = badCertificates.every((one) => one.isEarly);
  const isExpired = failure === 'tls-expired' && !isEarly;
  const expiries = instances.flatMap(
    ({ certificateNotAfterMs }) => (isExpired && certificateNotAfterMs) || [],
  );
  const { verb, why } = remedyFor(badCertificates);
  const part = unanimous(badCertificates.map((one) => one.part));
  const baseDetection: Detection = {
    subjects: instances.map(instanceSubject),
    coversUnexplained: instances,
    reason: { kind: 'certificate', failure, ...(isEarly && { isEarly }), ...(part && { part }) },
    brokeAtMs: expiries.length === 0 ? undefined : Math.min(...expiries),
    advice: (names) => `${verb} the ${noun} of ${service ? `${service} on ` : ''}${names.nodes}`,
    ...(why !== undefined && { adviceReason: why }),
  };
  if (service !== undefined) return baseDetection;
  const texts = isEarly ? EARLY_TEXTS : TEXTS[failure];
  const count = plural(instances.length, nodes.length === 1 ? 'service' : 'instance');
  return {
    ...baseDetection,
    subjects: nodes.map(nodeSubject),
    services: instances.map((instance) => instance.service),
    subjectLabel: noun,
    why: texts.label,
    priority: 'instance-down',
    mayBeLocal: true,
    summary: ({ place }) =>
      `The ${noun} of ${place} ${isSingleCertificate ? texts.singular : texts.plural}: ${count} there cannot be trusted.`,
  };
};

export const certificate: Detector = {
  kind: 'certificate-invalid',
  title: 'Certificate not valid',
  condition:
    'A check meets a certificate that has expired, is not yet valid, is not trusted or has the wrong name.',
  isCandidate: true,
  steps: (cause, cluster) => {
    const instances = [...instancesAmong(cluster, cause.subjects), ...explainedBy(cause, cluster)];
    return loadSteps(cause, cluster, [...new Set(instances)]);
  },
  detect: (cluster) => {
    const badCertificates = suspectInstances(cluster).flatMap((instance) =>
      badCertificateOf(instance, cluster),
    );
    return [...Map.groupBy(badCertificates, ({ failure }) => failure)].flatMap(
      ([failure, withThisFailure]) => {
        const byNode = Map.groupBy(withThisFailure, ({ instance }) => instance.node);
        const byKey = Map.groupBy(withThisFailure, ({ key }) => key);
        const affectsSeveralServices = ({ instance, key }: BadCertificate): boolean =>
          [byNode.get(instance.node), byKey.get(key)].some((group) =>
            group?.some((other) => other.instance.service !== instance.service),
          );
        const groups = groupsOf(withThisFailure, (one) =>
          affectsSeveralServices(one) ? SHARED_BY_SERVICES : one.instance.service,
        );
        return groups.map((group) => describeCertificates(group, failure));
      },
    );
  },
};
