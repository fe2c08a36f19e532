/**
 * Keeps two consoles from interrupting the same service at once. Before its command is sent, an action is announced in
 * two places: as a note on the nodes, for consoles on other hosts, and as an intent record in the audit log. The plan
 * is checked once more against the announcements of others while each place is locked.
 */

import type { Plan } from '../../model/action.ts';
import { isAdHoc } from '../../model/actions/custom-command.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { AuditRecord } from '../audit/records.ts';
import type { AuditResult } from '../audit-file/audit.ts';
import type { ActionEnd } from '../outcome/goal.ts';
import type { Lease } from './leases.ts';
import type { RunnerOptions } from './runner-options.ts';

/** Another console may need this long between writing its note and sending its command. */
const NOTE_WAIT_MS = 5000;

type ClaimRequest = {
  readonly intent: AuditRecord;
  /**
   * Returns the reasons why the action may not run now. Notes of others are ignored if the operator has typed the
   * target's name, unless `override` says otherwise.
   */
  readonly objections: (override?: { readonly hasTypedName: false }) => readonly string[];
  /** Polls the cluster, and then resolves with the objections. */
  readonly checkAgain: () => Promise<readonly string[]>;
};

export type Claim =
  /** The intent record is on disk. `release` withdraws the note once the action has ended. */
  | { readonly ok: true; readonly release: (end: ActionEnd) => Promise<void> }
  /** Nothing may be sent. */
  | { readonly ok: false; readonly objections: readonly string[] };

/** Announces the action. Never rejects. */
export const claimAction = async (
  options: RunnerOptions,
  plan: Plan,
  request: ClaimRequest,
): Promise<Claim> => {
  const { audit, otherConsoles } = options;
  const { intent } = request;
  let objections: readonly string[] = [];
  /** Checks the plan again, and keeps the reasons for a refusal in `objections`. */
  const mayRun = (): boolean => {
    objections = request.objections();
    return objections.length === 0;
  };

  let lease: Lease | undefined;
  /** Removes the note of an action that will not be sent. */
  const withdrawNote = () => lease?.end(false);
  // 'busy' also stands for "not written yet": in both cases the record is written without the lock below.
  let auditResult: AuditResult | 'condition-not-met' | 'busy' = 'busy';
  const mayConflict = verbs[plan.verb].interrupts || plan.drains?.some(({ isLeftOver }) => !isLeftOver);
  // An ad hoc command has no units to announce.
  if (otherConsoles !== undefined && mayConflict && !isAdHoc(plan.customCommand)) {
    lease = await otherConsoles.take(
      intent.id,
      plan,
      () => request.objections({ hasTypedName: false }).length === 0,
    );
    if (lease === undefined && mayRun()) {
      // Only other consoles' notes object, and the typed name overrules them. The wait lets a genuine action show up.
      await new Promise<void>((resolve) => options.clock.afterActiveMs(NOTE_WAIT_MS, resolve));
      objections = await request.checkAgain();
      if (objections.length === 0) lease = await otherConsoles.take(intent.id, plan, mayRun);
    }
    if (lease === undefined) return { ok: false, objections };
    auditResult = await audit.writeIf(intent, async () => {
      // A drain that has just ended is no longer an open action, and its server is still out.
      await Promise.all([otherConsoles.readAudit(), plan.drains && options.readAuditFacts?.()]);
      return mayRun();
    });
  }
  // `writeIf` reports this if `mayRun` has found an objection while the audit log was locked.
  if (auditResult === 'condition-not-met') {
    await withdrawNote();
    return { ok: false, objections };
  }
  // If the lock of the audit log is not available, the notes on the nodes have to be enough.
  if (auditResult === 'busy' || !auditResult.ok) auditResult = await audit.write(intent);
  if (!auditResult.ok) {
    await withdrawNote();
    return { ok: false, objections: [`nothing ran: ${auditResult.problem} – ${auditResult.remedy}`] };
  }
  return {
    ok: true,
    // If the action may still be running, its note stays until it expires. So does that of a drain which no balancer
    // reports, because its command may take less time than another console needs for its checks.
    release: async ({ outcome, isAbandoned = false, leftDrained = [] }) => {
      const hasUnseenDrain = plan.drains?.some(
        ({ kind, name }) => kind === 'commands' && leftDrained.includes(name),
      );
      await lease?.end(
        isAbandoned || outcome === 'unknown' || outcome === 'timeout' || hasUnseenDrain === true,
      );
    },
  };
};
