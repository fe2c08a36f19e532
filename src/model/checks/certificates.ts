/** Says when a certificate is valid, and what the checks that only read its dates mean for their service. Pure. */

import type { Certificate } from '../probe-result.ts';
import { type CheckSpec, PEER_PORT, type Service } from '../topology.ts';

type Dates = Pick<Certificate, 'notBeforeMs' | 'notAfterMs' | 'issuerNotAfterMs'>;

/** The time from which clients refuse the certificate, because it or its intermediate CA has expired, ms. */
export const expiryMsOf = ({ notAfterMs, issuerNotAfterMs }: Dates): number => issuerNotAfterMs ?? notAfterMs;

export const isCurrentAt = (certificate: Dates, nowMs: number): boolean =>
  certificate.notBeforeMs <= nowMs && nowMs < expiryMsOf(certificate);

export const isSelfSigned = ({ subject, issuer }: Certificate): boolean => subject === issuer;

/** Whether the check only completes a TLS handshake, and accepts any certificate whose dates are valid. */
export const isDatesCheck = (check: Pick<CheckSpec, 'kind'> & { readonly onlyDates?: boolean }): boolean =>
  check.kind === 'tcp' && check.onlyDates === true;

/** Whether the check asks for TLS in the protocol of its port, and then reads the dates of the certificate. */
export const isStartTlsCheck = (check: Pick<CheckSpec, 'kind'> & { readonly starttls?: string }): boolean =>
  check.kind === 'tcp' && check.starttls !== undefined;

/**
 * Whether the service's checks of dates are only there for the certificates. Otherwise they are its checks of open
 * ports, too: it has no health check, and they are not merely on some of its ports for clients.
 */
const areDatesChecksAuxiliary = ({
  checks: allChecks,
  ports = [],
}: Pick<Service, 'checks' | 'ports'>): boolean => {
  const checks = allChecks.filter((check) => !isStartTlsCheck(check));
  if (checks.some(({ kind }) => kind !== 'tcp')) return true;
  const isCovered = ({ port, name }: (typeof ports)[number]): boolean =>
    name === PEER_PORT || checks.some((check) => check.port === port);
  return checks.every(isDatesCheck) && !ports.every(isCovered);
};

/** Whether the check is only there for its certificate. One with STARTTLS is too rare to stand for an open port. */
export const isAuxiliaryCheck = (check: CheckSpec, service: Pick<Service, 'checks' | 'ports'>): boolean =>
  isStartTlsCheck(check) || (isDatesCheck(check) && areDatesChecksAuxiliary(service));
