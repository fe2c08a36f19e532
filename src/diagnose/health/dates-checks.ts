/** Decides how the checks that only read the dates of a certificate count for the verdict of their instance. Pure. */

import { isAuxiliaryCheck } from '../../model/checks/certificates.ts';
import type { EvaluatedCheck } from './check-verdict.ts';
import type { InstanceInput } from './evaluation-input.ts';

const mayShowInvalidCertificate = ({ status, state: { reason } }: EvaluatedCheck): boolean =>
  status === 'unseen' || (reason?.kind === 'failing' ? reason.because : reason)?.kind === 'certificate';

/**
 * Returns the checks that decide the verdict. An auxiliary check counts only while its certificate is invalid: its open
 * port must not make a service look alive whose health check hangs, and it cannot show that the whole service is down.
 */
export const decidingChecks = (
  { service, checks }: InstanceInput,
  results: readonly EvaluatedCheck[],
): readonly EvaluatedCheck[] => {
  if (!service.checks.some((check) => isAuxiliaryCheck(check, service))) return results;
  const isAuxiliary = ({ state }: EvaluatedCheck): boolean => {
    const spec = checks.get(state.id)?.target.spec;
    return spec !== undefined && isAuxiliaryCheck(spec, service);
  };
  const { dates = [], others = [] } = Object.groupBy(results, (one) =>
    isAuxiliary(one) ? 'dates' : 'others',
  );
  const counted = dates.filter(mayShowInvalidCertificate);
  const asDegraded = (check: EvaluatedCheck): EvaluatedCheck =>
    check.status === 'silent' ? { ...check, status: 'degraded' } : check;
  return others.length === 0 ? counted.map(asDegraded) : [...others, ...counted];
};
