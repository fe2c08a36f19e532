/**
 * Gives one form to everything that operators did, for the events view and the report. The sources are the audit log,
 * the actions and rollouts of a console or a recording, and the sudo logs of the nodes. Pure.
 */

import { type AuditEntry, displayedVerbOf, personOf } from '../../act/audit/records.ts';
import { displayedRolloutVerb } from '../../act/plan/rollout-text.ts';
import type { LoggedSudoCommand } from '../../logs/sudo-commands.ts';
import type { Action } from '../../model/action.ts';
import {
  displayedVerb,
  targetName,
  unitLabel,
  verbPhrase,
  withoutRemedy,
} from '../../model/actions/action-name.ts';
import { singlePlanOf } from '../../model/actions/rollouts.ts';
import { isVerb } from '../../model/actions/verbs.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Change } from '../../model/node-changes.ts';
import { splitInstanceId } from '../../model/resource-ref.ts';
import type { Rollout } from '../../model/rollout.ts';
import { stepByName } from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Topology } from '../../model/topology.ts';
import type { NodeEvent } from '../node-events.ts';

/** An action, a rollout, or a command that somebody ran on a node. */
export type OperatorAction = {
  readonly id: string;
  /** When it began, on the clock of this host. */
  readonly atMs: number;
  /** The operator; empty if unknown. */
  readonly operator: string;
  /** The verb and its object: "restart chainfire@node02", "fix the cluster". */
  readonly description: string;
  readonly verb: string;
  /** "chainfire@node02" or "node02". A rollout has several. */
  readonly targets: readonly string[];
  /** The reason that the operator gave. */
  readonly reason?: string;
  /** The id of the rollout that this action is a step of. */
  readonly partOf?: string;
  /** The action comes from a sudo log, which does not record how a command ended. */
  readonly isManual?: true;
  /** Absent if no end was recorded. `outcome` is short ("failed"), and `detail` explains or repeats it. */
  readonly end?: { readonly atMs: number; readonly outcome: string; readonly detail: string };
};

const OUTCOME_TEXTS: Readonly<Record<string, string>> = {
  succeeded: 'done',
  done: 'done',
  unverified: 'sent, but not verified',
  failed: 'failed',
  'not-healthy': 'done, but not healthy afterwards',
  timeout: 'not done in time',
  refused: 'refused',
  cancelled: 'cancelled',
  stopped: 'not completed',
  ended: 'ended',
};

/** Builds the end of an action; undefined without a time. Advice in `text` is outdated by now, and is removed. */
const endOf = (atMs: number | undefined, recordedOutcome = '', text = ''): OperatorAction['end'] => {
  const outcome = OUTCOME_TEXTS[recordedOutcome] ?? 'result unknown';
  return atMs === undefined ? undefined : { atMs, outcome, detail: withoutRemedy(text) || outcome };
};

/** Returns the fields that name an action. `command` is a verb, or the name of a command from the configuration. */
const describe = (command: string, object: string, targets: readonly string[] = [object]) => {
  const verb = isVerb(command) ? verbPhrase(command) : command;
  // The name of a reboot begins with its verb.
  return { description: object.startsWith(`${verb} `) ? object : `${verb} ${object}`, verb, targets };
};

const fromAudit = (entry: AuditEntry): OperatorAction => ({
  id: entry.id,
  atMs: entry.atMs,
  operator: personOf(entry.user),
  ...describe(entry.customCommand ?? displayedVerbOf(entry), entry.target, entry.targets),
  reason: entry.reason,
  partOf: entry.rollout,
  end: endOf(entry.end?.atMs, entry.end?.outcome, entry.end?.message),
});

const fromAction = ({ plan, ...action }: Action): OperatorAction => ({
  id: action.id,
  atMs: action.startedAtMs,
  operator: action.from ?? '',
  ...describe(plan.customCommand?.name ?? displayedVerb(plan), targetName(plan.target)),
  partOf: action.part?.rollout,
  end: endOf(action.endedAtMs, action.outcome, action.message),
});

const fromRollout = ({ plan, ...rollout }: Rollout): OperatorAction => ({
  id: rollout.id,
  atMs: rollout.startedAtMs,
  operator: '',
  ...describe(
    plan.customCommand?.name ?? displayedRolloutVerb(plan),
    plan.name,
    plan.steps.map((step) => targetName(step.plan.target)),
  ),
  end: endOf(rollout.endedAtMs, rollout.state, rollout.message),
});

/** Keeps the last action with each id, and sorts them oldest first. */
export const uniqueOperatorActions = (actions: readonly OperatorAction[]): readonly OperatorAction[] =>
  [...new Map(actions.map((action) => [action.id, action])).values()].toSorted((a, b) => a.atMs - b.atMs);

/**
 * Returns each action once, oldest first. The audit log takes precedence, because it has the operator and the reason.
 */
export const operatorActionsOf = (
  audit: readonly AuditEntry[],
  actions: readonly Action[],
  rollouts: readonly Rollout[],
): readonly OperatorAction[] =>
  uniqueOperatorActions([
    ...rollouts.filter(({ plan }) => !singlePlanOf(plan)).map(fromRollout),
    ...actions.filter(({ isUnsent }) => !isUnsent).map(fromAction),
    ...audit.map(fromAudit),
  ]);

/** The verbs of systemctl that neither start nor stop anything. */
const PASSIVE_VERBS = ['reload', 'reset-failed', 'freeze', 'thaw', 'suspend', 'hibernate'];

/** The name of the service or step that the unit belongs to, or else the name of the unit. */
const ownerName = (unit: string, topology: Topology): string =>
  (topology.services.find((service) => hasUnit(service, unit)) ?? stepByName(topology, unit))?.name ??
  unitLabel(unit);

/**
 * Converts the commands of a sudo log that start or stop something. A command with several units gives several actions.
 */
export const sudoCommandsAsActions = (
  commands: readonly LoggedSudoCommand[],
  topologyOn: (node: NodeName) => Topology,
): readonly OperatorAction[] =>
  commands
    .filter(({ verb }) => !PASSIVE_VERBS.includes(verb))
    .flatMap(({ node, atMs, user, verb, units }) => {
      const targets = units.map((unit) => `${ownerName(unit, topologyOn(node))}@${node}`);
      return (targets.length === 0 ? [node] : targets).map((target) => ({
        id: `${atMs} ${user} ${verb} ${target}`,
        atMs,
        operator: `${user} with sudo on the node`,
        ...describe(verb, target),
        isManual: true,
      }));
    });

/** The clock of a node may differ from ours by this much unnoticed. */
const CLOCK_ERROR_MS = 2000;

/** True if the action was running on the node at some time of the period. */
export const wasRunningOn = (
  { targets, atMs, end }: OperatorAction,
  node: NodeName,
  fromMs: number,
  toMs = fromMs,
): boolean =>
  targets.some((target) => (splitInstanceId(target).node || target) === node) &&
  atMs <= toMs + CLOCK_ERROR_MS &&
  (end?.atMs ?? atMs) >= fromMs - CLOCK_ERROR_MS;

/** True if the change is a call of systemctl that the action itself made. */
export const isCommandOf = (action: OperatorAction, change: Change & { readonly node: NodeName }): boolean =>
  change.kind === 'sudo' &&
  change.command.startsWith('systemctl ') &&
  wasRunningOn(action, change.node, change.atMs);

/** True if the event is a command that starts or stops units, and one of plasmatop's actions sent it to each node. */
export const isSentByActions = ({ atMs, report }: NodeEvent, actions: readonly OperatorAction[]): boolean =>
  report.controlsUnits === true &&
  report.nodes.every((node) =>
    actions.some((action) => !action.isManual && wasRunningOn(action, node, atMs)),
  );
