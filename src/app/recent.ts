/**
 * Lists what others did recently to the targets of a plan: first from the audit file, then from the nodes as they
 * answer.
 */

import type { AuditEntry, Writer } from '../act/audit/model.ts';
import { recentActs, recentSudoActs } from '../act/audit/recent.ts';
import { currentOperator } from '../act/audit-file/audit.ts';
import type { Clock } from '../lib/clock.ts';
import type { SudoAct } from '../logs/sudo-acts.ts';
import type { Plan } from '../model/action.ts';
import { actionsOf } from '../model/actions/rollouts.ts';
import type { AppState } from '../state/state.ts';
import type { Collect } from './polling.ts';

/** How many nodes of a rollout are asked; only two entries are shown anyway. */
const MAX_NODES = 16;

export type RecentOptions = {
  readonly clock: Clock;
  readonly self: Writer;
  readonly entries: () => readonly AuditEntry[];
  readonly state: () => AppState;
  readonly collect: Collect;
};

/** The audit file is read only now and then, so actions that were just sent from here are taken from the state. */
export const sentCommands = ({ rollouts }: AppState) =>
  actionsOf(rollouts).map(({ plan, startedAtMs }) => ({
    node: plan.target.node,
    atMs: startedAtMs,
    commands: plan.commands,
  }));

export const createRecent = (options: RecentOptions) => {
  const { clock, self, state } = options;
  /** The plans whose answers are still wanted. */
  let shown: readonly Plan[] | undefined;

  const linesOf = (plans: readonly Plan[], acts: readonly SudoAct[]): readonly string[] => {
    const entries = options.entries();
    const nowMs = clock.now();
    const actor = { user: currentOperator(process.env), writer: self };
    const onNodes = recentSudoActs(acts, [...entries, ...sentCommands(state())], plans, nowMs);
    return recentActs(entries, state().inventory, plans, actor, nowMs, onNodes);
  };

  return {
    /**
     * Returns what the audit file contains. `onEvent` gets the complete list again each time a node adds something, until
     * the next call.
     */
    of: (plans: readonly Plan[], onEvent: (recent: readonly string[]) => void): readonly string[] => {
      shown = plans;
      const acts: SudoAct[] = [];
      const nodes = [...new Set(plans.map(({ target }) => target.node))].slice(0, MAX_NODES);
      for (const node of nodes) {
        void options.collect(node, 'manual-actions').then(({ sudoActs = [] }) => {
          if (shown !== plans || sudoActs.length === 0) return;
          acts.push(...sudoActs);
          onEvent(linesOf(plans, acts));
        });
      }
      return linesOf(plans, []);
    },
    close: () => {
      shown = undefined;
    },
  };
};
