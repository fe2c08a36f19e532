/**
 * Decides between a renewal and a reload for a service that presents an expired certificate. A renewal that nothing has
 * loaded is as common as a missing one, and only the certificate's file tells them apart. Pure.
 */

import type { CertificateFile } from '../../model/certificate-files.ts';
import { isCurrentAt } from '../../model/checks/certificates.ts';
import type { Cluster, ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { type Finding, instanceSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Certificate } from '../../model/observation.ts';
import { formatDate } from '../../model/text/durations.ts';
import { actionStep, type Proposal, positionBefore } from './proposal.ts';

/**
 * The state of the file of an expired certificate. It is `unknown` if the ssh account cannot read it, as is usual for a
 * file that lies beside a private key.
 */
export type FileState =
  { readonly kind: 'renewed' | 'expired'; readonly file: CertificateFile } | { readonly kind: 'unknown' };

/** Folders and names under which a renewal keeps the certificate that it has replaced. */
const OLD_COPY = /\/(?:archive|backups?|old)\/|[._-](?:old|bak|backup|orig)\b/u;

const stateOf = (
  { fingerprint }: Certificate,
  node: NodeName,
  { facts, atMs }: Pick<ClusterHealth, 'facts' | 'atMs'>,
): FileState => {
  const files = (facts.certificateFiles.get(node) ?? []).filter(
    ({ presented, path }) => presented === fingerprint && !OLD_COPY.test(path),
  );
  /** A certificate that the node presents on another port is no renewal of one that still has its file. */
  const isInUse = (file: CertificateFile): boolean =>
    facts.checks
      .values()
      .some(
        ({ target, last }) => target.node === node && last?.certificate?.fingerprint === file.fingerprint,
      );
  const same = files.find((file) => file.fingerprint === fingerprint);
  const renewed = files.find((file) => isCurrentAt(file, atMs) && !(same && isInUse(file)));
  // With both, one is a leftover copy or belongs to another port, and it is not known which.
  if (same && !renewed) return { kind: 'expired', file: same };
  return renewed && !same ? { kind: 'renewed', file: renewed } : { kind: 'unknown' };
};

/** The state of the files of the instance's expired certificates, the least favourable first; undefined without any. */
export const certificateFileState = (
  { node, checks }: Pick<InstanceState, 'node' | 'checks'>,
  { facts, atMs }: Pick<ClusterHealth, 'facts' | 'atMs'>,
): FileState | undefined => {
  const states = checks.flatMap(({ id }): FileState | [] => {
    const last = facts.checks.get(id)?.last;
    if (last?.ok !== false || last.failure.kind !== 'tls-expired' || last.failure.isEarly) return [];
    // A renewed chain may keep its first certificate, so that says nothing about an expired intermediate CA.
    return last.certificate && last.certificate.notAfterMs <= atMs
      ? stateOf(last.certificate, node, { facts, atMs })
      : { kind: 'unknown' };
  });
  return (
    states.find(({ kind }) => kind === 'expired') ??
    states.find(({ kind }) => kind === 'unknown') ??
    states[0]
  );
};

/** How the service gets a new certificate from its file. */
export const loadVerbOf = ({ unit }: InstanceState): 'reload' | 'restart' =>
  unit?.canReload ? 'reload' : 'restart';

/**
 * The steps that load a renewed file. Where the files are unknown, a reload comes before the renewal, because it does
 * no harm. A restart does, so it needs the evidence. Reloading only some of the services would repair too little.
 */
export const loadSteps = (
  cause: Finding,
  cluster: Cluster,
  instances: readonly InstanceState[],
): readonly Proposal[] => {
  const affected = instances.flatMap((instance) => {
    const state = certificateFileState(instance, cluster);
    return state === undefined ? [] : { instance, state };
  });
  const canAllReload = affected.every(({ instance }) => loadVerbOf(instance) === 'reload');
  const steps = affected.flatMap(({ instance, state }): Proposal | [] => {
    if (state.kind === 'expired' || (state.kind === 'unknown' && !canAllReload)) return [];
    const step = actionStep(cause, cluster, loadVerbOf(instance), instanceSubject(instance));
    const why =
      state.kind === 'renewed'
        ? `${state.file.path} is valid until ${formatDate(state.file.notAfterMs)}, but not loaded`
        : 'harmless, and enough if the file is already renewed';
    return step === undefined ? [] : { ...step, why };
  });
  const position = { ...positionBefore(steps), depth: 0 };
  return steps.map((step) => ({ ...step, position }));
};
