/** Names actions and their targets. Every view, notice and outcome uses these texts. */

import type { ActionRequest, ActionTarget, PendingJob, Plan, Verb } from '../action.ts';
import { containerName, isContainer } from '../containers.ts';
import { plural, sentenceList } from '../text/phrases.ts';
import { shellQuote, withClusterFlags } from '../text/shell-quote.ts';
import { serviceByUnit } from '../topology/graph.ts';
import type { Topology, UnitName } from '../topology.ts';
import { isBuiltInReboot, isPatch } from './custom-command.ts';
import { commandFor, verbs } from './verbs.ts';

/** "chainfire@node02", "flaredb-cluster-join@node03", "node02". */
export const targetName = (target: ActionTarget): string =>
  target.kind === 'node' ? target.node : `${targetShortName(target)}@${target.node}`;

/** The service, step or node name alone, which the operator types to confirm a risky action. */
export const targetShortName = (target: ActionTarget): string => {
  if (target.kind === 'instance') return target.service;
  return target.kind === 'step' ? target.step : target.node;
};

/** "chainfire on node02", "node02". */
export const targetPhrase = (target: ActionTarget): string =>
  target.kind === 'node' ? target.node : `${targetShortName(target)} on ${target.node}`;

/** "restart", "reset failed", "bring up". */
export const verbPhrase = (verb: Verb | 'fix'): string =>
  verb === 'daemon-reload' ? verb : verb.replace('-', ' ');

/**
 * The verb that the operator reads. Only a one-shot unit is rerun: for a failed service, the same command is a restart.
 */
export const displayedVerb = ({ verb, target, isJob }: ActionRequest & Pick<Plan, 'isJob'>): Verb =>
  verb === 'rerun' && target.kind === 'instance' && !isJob ? 'restart' : verb;

/** "restart chainfire@node02". */
export const actionName = (action: ActionRequest): string =>
  `${action.customCommand?.name ?? displayedVerb(action)} ${targetName(action.target)}`;

/** The action as the operator can paste it: "plasmatop start node02". */
export const actionCommand = ({ verb, target }: ActionRequest, clusterFlags?: string): string =>
  `${withClusterFlags(commandFor(verb), clusterFlags)} ${shellQuote(targetName(target))}`;

/** The prefix of a node's name in a title. The node itself is not started or stopped, but the services on it are. */
const NODE_PREFIXES = { services: 'all services on ', units: 'all on ', 'boot-target': '' } as const;

/** "Restart chainfire on node02", "Stop all services on node02", "Bring up node02". */
export const actionTitle = (action: ActionRequest & Pick<Plan, 'isJob'>): string => {
  const { target, customCommand, isJob } = action;
  if (isPatch(customCommand)) return `Patch ${target.node} with ${customCommand?.name}`;
  if (customCommand !== undefined)
    return `${isBuiltInReboot(customCommand) ? 'Reboot' : `Run ${customCommand.name} on`} ${target.node}`;
  if (isJob) return `Run ${targetPhrase(target)} now`;
  const { title, onNode, takesNoUnits, actsOnBalancer } = verbs[displayedVerb(action)];
  return `${title} ${target.kind === 'node' && !takesNoUnits && !actsOnBalancer ? NODE_PREFIXES[onNode] : ''}${targetPhrase(target)}`;
};

/** A unit's name without the suffix `.service`. */
export const unitLabel = (unit: string): string =>
  isContainer(unit) ? containerName(unit) : unit.replace(/\.service$/u, '');

/** Names the services among the units and counts the first-boot steps: "flaredb, iam and 3 steps". */
export const unitsSummary = (topology: Topology, units: readonly UnitName[]): string => {
  const services = units.filter((unit) => serviceByUnit(topology, unit) !== undefined);
  const steps = units.length - services.length;
  if (services.length === 0 && steps === 1) return sentenceList(units.map(unitLabel));
  return sentenceList([...services.map(unitLabel), ...(steps === 0 ? [] : [plural(steps, 'step')])]);
};

/** "start of flaredb, job 812, waiting". */
export const pendingJobText = ({ unit, id, type, state }: PendingJob): string =>
  [`${type ?? 'job'} of ${unitLabel(unit)}`, `job ${id}`, ...(state === undefined ? [] : [state])].join(', ');

/** "exit 1: Job for iam.service failed. – read the log of iam" */
export const withRemedy = (fault: string, remedy = ''): string =>
  remedy === '' ? fault : `${fault} – ${remedy}`;

/** Removes each remedy that `withRemedy` has added. A remedy ends at the next semicolon. */
export const withoutRemedy = (text: string): string => text.replace(/ – [^;]*/gu, '');
