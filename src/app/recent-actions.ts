/**
 * Lists what others did recently to the targets of a plan: first from the audit file, then from the nodes as they
 * answer.
 */

import { recentActionTexts, recentSudoActions } from '../act/audit/recent-actions.ts';
import type { AuditEntry, Writer } from '../act/audit/records.ts';
import { currentOperator } from '../act/audit-file/audit.ts';
import type { Clock } from '../lib/clock.ts';
import type { LoggedSudoCommand } from '../logs/sudo-commands.ts';
import type { Plan } from '../model/action.ts';
import { actionsOf } from '../model/actions/rollouts.ts';
import type { AppState } from '../state/state.ts';
import type { Collect } from './collector-tasks.ts';

/** The maximum number of a rollout's nodes that are asked. The confirmation shows only two entries anyway. */
const MAX_NODES = 16;

export type RecentActionsOptions = {
  readonly clock: Clock;
  readonly self: Writer;
  readonly entries: () => readonly AuditEntry[];
  readonly state: () => AppState;
  readonly collect: Collect;
};

/** Returns the commands of the actions in the state. The last read of the audit file may not include them yet. */
export const sentCommands = ({ rollouts }: AppState) =>
  actionsOf(rollouts).map(({ plan, startedAtMs }) => ({
    node: plan.target.node,
    atMs: startedAtMs,
    commands: plan.commands,
  }));

export const createRecentActions = (options: RecentActionsOptions) => {
  const { clock, self, state } = options;
  /** The plans whose answers are still wanted. */
  let currentPlans: readonly Plan[] | undefined;

  const linesOf = (plans: readonly Plan[], sudoCommands: readonly LoggedSudoCommand[]): readonly string[] => {
    const entries = options.entries();
    const nowMs = clock.now();
    const actor = { user: currentOperator(process.env), writer: self };
    const manualActions = recentSudoActions(
      sudoCommands,
      [...entries, ...sentCommands(state())],
      plans,
      nowMs,
    );
    return recentActionTexts(entries, state().inventory, plans, actor, nowMs, manualActions);
  };

  return {
    /**
     * Returns the lines from the audit file. Until the next call, `onUpdate` receives the complete list each time a
     * node's sudo log adds to it.
     */
    of: (plans: readonly Plan[], onUpdate: (recent: readonly string[]) => void): readonly string[] => {
      currentPlans = plans;
      const sudoCommands: LoggedSudoCommand[] = [];
      const nodes = [...new Set(plans.map(({ target }) => target.node))].slice(0, MAX_NODES);
      for (const node of nodes) {
        void options.collect(node, 'manual-actions').then(({ sudoActions = [] }) => {
          if (currentPlans !== plans || sudoActions.length === 0) return;
          sudoCommands.push(...sudoActions);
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
