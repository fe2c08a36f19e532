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
import type { Collect } from './collector-tasks.ts';

/** The maximum number of a rollout's nodes that are asked. The confirmation shows only two entries anyway. */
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
  let currentPlans: readonly Plan[] | undefined;

  const linesOf = (plans: readonly Plan[], sudoCommands: readonly SudoAct[]): readonly string[] => {
    const entries = options.entries();
    const nowMs = clock.now();
    const actor = { user: currentOperator(process.env), writer: self };
    const manualActions = recentSudoActs(sudoCommands, [...entries, ...sentCommands(state())], plans, nowMs);
    return recentActs(entries, state().inventory, plans, actor, nowMs, manualActions);
  };

  return {
    /**
     * Returns the lines from the audit file. Until the next call, `onUpdate` receives the complete list each time a
     * node's sudo log adds to it.
     */
    of: (plans: readonly Plan[], onUpdate: (recent: readonly string[]) => void): readonly string[] => {
      currentPlans = plans;
      const sudoCommands: SudoAct[] = [];
      const nodes = [...new Set(plans.map(({ target }) => target.node))].slice(0, MAX_NODES);
      for (const node of nodes) {
        void options.collect(node, 'manual-actions').then(({ sudoActs = [] }) => {
          if (currentPlans !== plans || sudoActs.length === 0) return;
          sudoCommands.push(...sudoActs);
          onUpdate(linesOf(plans, sudoCommands));
        });
      }
      return linesOf(plans, []);
    },
    close: () => {
      currentPlans = undefined;
    },
  };
};
