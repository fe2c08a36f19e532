/**
 * Detects endpoints that answer, but whose TLS certificate has expired, is not trusted or names another host. A
 * certificate that several services use is blamed on their nodes, and any other on its service.
 */

import { certificateKey } from '../../facts/answer.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { suspectInstances } from '../../model/lookup.ts';
import { groupsOf, unanimous } from '../../model/pick.ts';
import type { TlsFailure } from '../../model/reason.ts';
import { plural } from '../../model/text/durations.ts';
import type { Detection, Detector } from './detector.ts';

/** The texts of each failure: a short reason, and the predicates for one certificate and for several. */
const TEXTS: Readonly<Record<TlsFailure, readonly [why: string, one: string, many: string]>> = {
  'tls-expired': ['expired', 'has expired', 'have expired'],
  'tls-untrusted': ['not trusted', 'is not trusted', 'are not trusted'],
  'tls-name': ['wrong name', 'names another host', 'name other hosts'],
};

type BadCertificate = {
  readonly instance: InstanceState;
  readonly failure: TlsFailure;
  /** Identifies the certificate. If that is not known, each node counts as having one of its own. */
  readonly key: string;
};

const isTlsFailure = (kind: string | undefined): kind is TlsFailure => kind !== undefined && kind in TEXTS;

/** Returns the instance's bad certificate, or nothing unless all of its failing checks have TLS failures. */
const badCertificateOf = (instance: InstanceState, { facts }: ClusterHealth): readonly BadCertificate[] => {
  const results = instance.checks
    .filter(({ verdict }) => verdict === 'failing' || verdict === 'degraded')
    .map(({ id }) => facts.checks.get(id)?.last);
  const [failure, ...others] = results.map((result) =>
    result?.ok === false ? result.failure.kind : undefined,
  );
  if (!isTlsFailure(failure) || !others.every(isTlsFailure)) return [];
  const certificate = results[0]?.certificate;
  return [{ instance, failure, key: (certificate && certificateKey(certificate)) ?? instance.node }];
};

const describe = (all: readonly BadCertificate[], failure: TlsFailure): Detection => {
  const instances = all.map(({ instance }) => instance);
  const nodes = [...new Set(instances.map(({ node }) => node))];
  const service = unanimous(instances.map((instance) => instance.service));
  const isSingleCertificate = new Set(all.map(({ key }) => key)).size === 1;
  const what = isSingleCertificate ? 'certificate' : 'certificates';
  const isExpired = failure === 'tls-expired';
  const expiries = instances.flatMap(
    ({ certificateNotAfterMs }) => (isExpired && certificateNotAfterMs) || [],
  );
  const common: Detection = {
    subjects: instances.map(instanceSubject),
    coversUnexplained: instances,
    reason: { kind: 'certificate', failure },
    brokeAtMs: expiries.length === 0 ? undefined : Math.min(...expiries),
    advice: (names) =>
      `${isExpired ? 'renew' : 'replace'} the ${what} of ${service ? `${service} on ` : ''}${names.nodes}`,
    ...(isExpired && { adviceReason: 'expired; if its file was already renewed, reload the service' }),
  };
  if (service !== undefined) return common;
  const [why, one, many] = TEXTS[failure];
  const count = plural(instances.length, nodes.length === 1 ? 'service' : 'instance');
  return {
    ...common,
    subjects: nodes.map(nodeSubject),
    services: instances.map((instance) => instance.service),
    what,
    why,
    priority: 'instance-down',
    mayBeLocal: true,
    summary: ({ place }) =>
      `The ${what} of ${place} ${isSingleCertificate ? one : many}: ${count} there cannot be trusted.`,
  };
};

export const certificate: Detector = {
  kind: 'certificate',
  title: 'Certificate not valid',
  condition: 'A check meets a certificate that has expired, is not trusted or has the wrong name.',
  isCandidate: true,
  detect: (cluster) => {
    const all = suspectInstances(cluster).flatMap((instance) => badCertificateOf(instance, cluster));
    return [...Map.groupBy(all, ({ failure }) => failure)].flatMap(([failure, bad]) => {
      const byNode = Map.groupBy(bad, ({ instance }) => instance.node);
      const byKey = Map.groupBy(bad, ({ key }) => key);
      const affectsSeveralServices = ({ instance, key }: BadCertificate): boolean =>
        [byNode.get(instance.node), byKey.get(key)].some((same) =>
          same?.some((other) => other.instance.service !== instance.service),
        );
      const groups = groupsOf(bad, (one) => (affectsSeveralServices(one) ? '' : one.instance.service));
      return groups.map((group) => describe(group, failure));
    });
  },
};
