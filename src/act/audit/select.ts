/** Filters the entries of the audit log. Pure. */
import { partsOf } from '../../model/resource-ref.ts';
import type { AuditEntry } from './model.ts';

export type AuditFilter = {
  /** Wall clock, ms since the epoch. */
  readonly sinceMs?: number;
  /** "chainfire@node02", or the name of a service, step or node for all of its actions. */
  readonly target?: string;
  readonly node?: string;
  readonly verb?: string;
  /** The account, or the one that became it through sudo. */
  readonly user?: string;
  readonly outcome?: string;
  /** Only actions without a recorded end. */
  readonly open?: boolean;
};

const isTarget = (entry: AuditEntry, target: string): boolean =>
  entry.target === target || partsOf(entry.target).name === target || entry.units.includes(target);

export const isWanted = (entry: AuditEntry, filter: AuditFilter): boolean =>
  (filter.sinceMs === undefined || entry.atMs >= filter.sinceMs) &&
  (filter.target === undefined || isTarget(entry, filter.target)) &&
  (filter.node === undefined || entry.node === filter.node) &&
  (filter.verb === undefined || entry.verb === filter.verb) &&
  (filter.user === undefined || entry.user.name === filter.user || entry.user.sudoUser === filter.user) &&
  (filter.outcome === undefined || entry.end?.outcome === filter.outcome) &&
  (filter.open !== true || entry.end === undefined);
