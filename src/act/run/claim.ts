/**
 * Reserves the right to run an action, so that two consoles do not interrupt the same service at once. Announces the
 * action to other consoles, through notes on the nodes and the audit file, and then checks the plan once more against
 * what those consoles have announced.
 */

import type { Plan } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { AuditRecord } from '../audit/model.ts';
import type { AuditResult } from '../audit-file/audit.ts';
import type { ActionEnd } from '../outcome/tracking.ts';
import { endedUnseen } from '../outcome/unresolved.ts';
import type { Lease } from './leases.ts';
import type { RunnerOptions } from './runner-options.ts';

/** How long another console may need from its note to its command. */
const NOTE_WAIT_MS = 5000;

export type Claim =
  /** The intent record is in the audit. `end` takes back the announcement. */
  | { readonly ok: true; readonly end: (end: ActionEnd) => Promise<void> }
  /** Nothing may be sent. */
  | { readonly ok: false; readonly words: string };

/**
 * `objections`: why the action may not run, as of now. Notes are among them unless the name was given. `checkAgain`:
 * the same after the members have answered anew. Never rejects.
 */
export const claimTurn = async (
  options: RunnerOptions,
  plan: Plan,
  intent: AuditRecord,
  objections: (asked?: { readonly hasTypedName: false }) => readonly string[],
  checkAgain: () => Promise<readonly string[]>,
): Promise<Claim> => {
  const { audit, others } = options;
  let against: readonly string[] = [];
  const isFree = (): boolean => {
    against = objections();
    return against.length === 0;
  };
  const refused = (): Claim => ({ ok: false, words: against.join('; ') });

  let lease: Lease | undefined;
  let written: AuditResult | 'done-already' | 'busy' = 'busy';
  // An action that interrupts nothing needs no announcement.
  if (others !== undefined && verbs[plan.verb].interrupts) {
    lease = await others.take(intent.id, plan, () => objections({ hasTypedName: false }).length === 0);
    if (lease === undefined && isFree()) {
      // Only notes object, and the name overrules them. If one is real, the nodes show its action after this wait.
      await new Promise<void>((resolve) => options.clock.afterServed(NOTE_WAIT_MS, resolve));
      against = await checkAgain();
      if (against.length === 0) lease = await others.take(intent.id, plan, isFree);
    }
    if (lease === undefined) return refused();
    written = await audit.writeOnce(intent, async () => {
      await others.readAudit();
      return isFree();
    });
  }
  if (written === 'done-already') {
    await lease?.end(false);
    return refused();
  }
  // If the audit lock is not available, the notes on the nodes have to be enough.
  if (written === 'busy' || !written.ok) written = await audit.write(intent);
  if (!written.ok) {
    await lease?.end(false);
    return { ok: false, words: `nothing ran: ${written.problem} – ${written.remedy}` };
  }
  return {
    ok: true,
    end: async (end) => lease?.end(endedUnseen(end) || end.outcome === 'timeout'),
  };
};
