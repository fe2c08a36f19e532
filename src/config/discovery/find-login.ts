/**
 * Finds the check of MariaDB or MySQL. They refuse everything from a host that connects often without a login, so that
 * nothing but logins is tried on their port.
 */
import { valuesOf } from '../../model/checks/kinds.ts';
import type { ProbeResult } from '../../model/observation.ts';
import type { KnownSoftware } from '../topology/known.ts';

type Check = KnownSoftware['checks'][number];

export const asksLogin = ({ checks }: KnownSoftware): boolean =>
  checks.some(({ kind }) => kind === 'mariadb' || kind === 'mysql');

/**
 * The first of the checks that is answered as expected, or the last one while the server refuses everybody.
 * `isRefused`: it does not let the console log in. Each refusal is a line in its log.
 */
export const findLogin = async (
  checks: readonly Check[],
  ask: (check: Check) => Promise<ProbeResult>,
): Promise<{ readonly check: Check; readonly isRefused: boolean } | undefined> => {
  for (const check of checks) {
    const result = await ask(check);
    if (result.ok) return { check, isRefused: false };
    if (result.answer === undefined) return undefined;
    // It has logged in, but the server has no such variables.
    if (valuesOf(result.answer) !== undefined) continue;
    return { check: checks.at(-1) ?? check, isRefused: result.failure.kind !== 'status' };
  }
  return undefined;
};
