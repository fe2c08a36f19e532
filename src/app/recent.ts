/**
 * Lists what others did recently to the targets of a plan: first from the audit file, then from the nodes as they
 * answer.
 */

import type { AuditEntry, Writer } from '../act/audit/model.ts';
import { recentActs, recentSudoActs } from '../act/audit/recent.ts';
import { currentOperator } from '../act/audit-file/audit.ts';
import type { NodeTime, SudoAct } from '../diagnose/logs/sudo-acts.ts';
import type { Clock } from '../lib/clock.ts';
import type { Plan } from '../model/action.ts';
import type { NodeName } from '../model/inventory.ts';
import type { Link } from '../observe/ssh/types.ts';
import { askSudoActs } from '../observe/systemd/journal-query.ts';
import type { AppState } from '../state/state.ts';

/** How many nodes of a rollout are asked; only two entries are shown anyway. */
const MAX_NODES = 16;

export type RecentOptions = {
  readonly clock: Clock;
  readonly self: Writer;
  readonly entries: () => readonly AuditEntry[];
  readonly state: () => AppState;
  readonly link: (node: NodeName) => Link | undefined;
  readonly sudo: boolean;
};

export type Recent = {
  /**
   * Returns what the audit file contains. `onEvent` gets the complete list again each time a node adds something, until
   * the next call.
   */
  readonly of: (plans: readonly Plan[], onEvent: (recent: readonly string[]) => void) => readonly string[];
  readonly close: () => void;
};

/** What corrects the times of this node's journal. */
export const timeOf = ({ facts }: AppState, node: NodeName): NodeTime | undefined => {
  const boot = facts.units.get(node)?.bootId?.replaceAll('-', '');
  return boot === undefined ? undefined : { boot, readings: facts.clocks.get(node) ?? [] };
};

/** The audit file is read only now and then, so actions that were just sent from here are taken from the jobs. */
export const sentCommands = ({ actions }: AppState) =>
  actions.map(({ plan, startedAtMs }) => ({
    node: plan.target.node,
    atMs: startedAtMs,
    commands: plan.commands,
  }));

export const createRecent = (options: RecentOptions): Recent => {
  const { clock, self, state } = options;
  let asking = new AbortController();

  const linesOf = (plans: readonly Plan[], acts: readonly SudoAct[]): readonly string[] => {
    const entries = options.entries();
    const nowMs = clock.now();
    const actor = { user: currentOperator(process.env), writer: self };
    const onNodes = recentSudoActs(acts, [...entries, ...sentCommands(state())], plans, nowMs);
    return recentActs(entries, state().inventory, plans, actor, nowMs, onNodes);
  };

  return {
    of: (plans, onEvent) => {
      asking.abort();
      asking = new AbortController();
      const { signal } = asking;
      const acts: SudoAct[] = [];
      const nodes = [...new Set(plans.map(({ target }) => target.node))].slice(0, MAX_NODES);
      for (const node of nodes) {
        const link = options.link(node);
        if (link === undefined) continue;
        const ask = { sudo: options.sudo, time: timeOf(state(), node), signal };
        void askSudoActs(link, ask).then((found) => {
          if (signal.aborted || found.length === 0) return;
          acts.push(...found);
          onEvent(linesOf(plans, acts));
        });
      }
      return linesOf(plans, []);
    },
    close: () => asking.abort(),
  };
};
