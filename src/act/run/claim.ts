/**
 * Reserves the right to run an action, so that two consoles do not interrupt the same service at once. Announces the
 * action to other consoles, through notes on the nodes and the audit file, and then checks the plan once more against
 * what those consoles have announced.
 */

import type { Plan } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isLinkUp } from '../../model/lookup.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import type { AuditRecord } from '../audit/model.ts';
import type { AuditResult } from '../audit-file/audit.ts';
import { awaitFacts } from '../outcome/await-facts.ts';
import type { ActionEnd } from '../outcome/tracking.ts';
import { endedUnseen } from '../outcome/unresolved.ts';
import type { Lease } from './leases.ts';
import type { RunnerOptions } from './runner-options.ts';

/** Longest wait. Nodes that have not answered by then are judged by their last snapshot. */
const REFRESH_MS = 2000;
/** How long another console may need from its note to its command. */
const NOTE_WAIT_MS = 5000;

/** Asks the members of the plan's quorum groups for new snapshots, and waits at most 2 s for them. Never rejects. */
const refreshSnapshots = async (options: RunnerOptions, plan: Plan): Promise<void> => {
  const { inventory, clock } = options;
  const topology = topologyAt(options, plan.target.node);
  const services = [...plan.units, ...plan.takesAlong].flatMap((unit) => {
    const service = serviceByUnit(topology, unit);
    return service?.quorum === undefined ? [] : [service.name];
  });
  const nodes: readonly NodeName[] = inventory.nodes
    .filter(({ name }) => isLinkUp(options.cluster(), name))
    .filter((node) => node.services.some((service) => services.includes(service)))
    .map(({ name }) => name);
  const begunMs = clock.monotonic();
  const { signal } = new AbortController();
  const source = { ...options, signal, pollNow: () => nodes.forEach(options.pollNow) };
  await awaitFacts(source, clock.now(), (nowMs, sinceMs) => {
    const isSeen = nodes.every((node) => (options.cluster().facts.units.get(node)?.atMs ?? 0) >= sinceMs);
    return isSeen || nowMs - begunMs >= REFRESH_MS ? 'over' : undefined;
  });
};

export type Claim =
  /** The intent record is in the audit. `end` takes back the announcement. */
  | { readonly ok: true; readonly end: (end: ActionEnd) => Promise<void> }
  /** Nothing may be sent. */
  | { readonly ok: false; readonly words: string };

/** `objections`: why the action may not run, as of now. Notes are among them unless the name was given. Never rejects. */
export const claimTurn = async (
  options: RunnerOptions,
  plan: Plan,
  intent: AuditRecord,
  objections: (asked?: { readonly isNamed: false }) => readonly string[],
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
    lease = await others.take(intent.id, plan, () => objections({ isNamed: false }).length === 0);
    if (lease === undefined && isFree()) {
      // Only notes object, and the name overrules them. If one is real, the nodes show its action after this wait.
      await new Promise<void>((resolve) => options.clock.afterServed(NOTE_WAIT_MS, resolve));
      await refreshSnapshots(options, plan);
      lease = await others.take(intent.id, plan, isFree);
    }
    if (lease === undefined) return refused();
    // Without notes on any node, a fresh snapshot is the only way to see what others have begun.
    if (lease.nodes === 0) await refreshSnapshots(options, plan);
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
