/** Resolves command-line arguments to services, first-boot steps and nodes. Errors throw a `Refusal`. Pure. */

import { suggestName } from '../config/topology/names.ts';
import type { Config } from '../config/types.ts';
import type { ActionTarget } from '../model/action.ts';
import { targetName, targetShortName, unitLabel } from '../model/actions/action-name.ts';
import { type CustomCommand, isBuiltInReboot } from '../model/actions/custom-command.ts';
import { commandFor, commandTargets, type Verb } from '../model/actions/verbs.ts';
import {
  allTagArguments,
  type Inventory,
  type NodeName,
  nodesTagged,
  parseTagArgument,
} from '../model/inventory.ts';
import { nodeByName } from '../model/lookup.ts';
import { plural, sentenceList } from '../model/text/phrases.ts';
import { isStep, serviceByName, serviceByUnit, stepByName } from '../model/topology/graph.ts';
import { hasSeveralUnits } from '../model/topology/service-units.ts';
import { topologyAt } from '../model/topology/shared-unit-names.ts';
import { nodesRunning, targetOn } from '../model/topology/targets.ts';
import type { Service, Step, Topology } from '../model/topology.ts';
import { refusal } from './command.ts';

type ClusterConfig = Pick<Config, 'topology' | 'inventory'>;

export const serviceAndStepNames = ({ services, firstBoot }: Topology): readonly string[] =>
  [...services, ...firstBoot.steps].map(({ name }) => name);

export const hasSsh = ({ ssh, inventory }: Pick<Config, 'ssh' | 'inventory'>, name: NodeName): boolean =>
  ssh.enabled && nodeByName(inventory, name)?.ssh !== undefined;

/**
 * Parses `NAME` or `NAME@NODE`. In the result, `owner` is the service or step with this short name or unit name, or
 * undefined if there is none. If several services share the unit, the node decides.
 */
export const parseUnitArg = (arg: string, config: ClusterConfig) => {
  const { topology } = config;
  // The instance of a template has an @ in its own name.
  const namedUnit = topology.services
    .flatMap(({ unit }) => [unit, unitLabel(unit)])
    .find((unit) => `${arg}@`.startsWith(`${unit}@`) && unit.includes('@'));
  const separatorIndex = arg.indexOf('@', namedUnit?.length);
  const [name, node] =
    separatorIndex === -1 ? [arg, undefined] : [arg.slice(0, separatorIndex), arg.slice(separatorIndex + 1)];
  const { services } = node === undefined ? topology : topologyAt(config, node);
  const namedService = serviceByName(topology, name);
  // As with systemctl, the suffix .service may be left out.
  const servicesWithUnit = services.filter(({ unit }) => unit === name || unitLabel(unit) === name);
  if (namedService === undefined && node === undefined && servicesWithUnit.length > 1) {
    const names = sentenceList(servicesWithUnit.map((service) => service.name));
    throw refusal(`${name} is the unit of ${names}`, `Name one of them, or its node: ${name}@NODE.`);
  }
  return {
    name,
    node,
    owner: namedService ?? stepByName(topology, name) ?? servicesWithUnit[0],
  };
};

/** The nodes that a word names: one node, or those with a tag. */
export const resolveNodeArg = (arg: string, inventory: Inventory): readonly NodeName[] => {
  const tag = parseTagArgument(arg);
  if (tag === undefined) {
    const nodeNames = inventory.nodes.map(({ name }) => name);
    if (nodeNames.includes(arg)) return [arg];
    throw refusal(`no node is called "${arg}"`, suggestName(arg, nodeNames));
  }
  const taggedNodes = nodesTagged(inventory, tag);
  if (taggedNodes.length > 0) return taggedNodes;
  const tags = allTagArguments(inventory);
  const remedy = tags.length === 0 ? 'Add tags to the nodes in the configuration.' : suggestName(arg, tags);
  throw refusal(`no node has the tag "${tag}"`, remedy);
};

/**
 * Returns the nodes of a service or step that `nodeArgs` select, or all its nodes if there are no `nodeArgs`. A tag
 * selects only the tagged nodes that run it. Throws a `Refusal` instead of returning an empty list.
 */
export const selectNodesRunning = (
  unit: Service | Step,
  nodeArgs: readonly string[],
  inventory: Inventory,
): readonly NodeName[] => {
  const runningNodes = nodesRunning(inventory, unit);
  const notRunningError = (place: string) =>
    refusal(
      `${unit.name} does not run on ${place}`,
      runningNodes.length === 0
        ? 'Add it to the services of a node in the configuration.'
        : `It runs on ${sentenceList(runningNodes)}.`,
    );
  if (nodeArgs.length === 0 && runningNodes.length === 0) throw notRunningError('any node');
  const selectedNodes = nodeArgs.flatMap((arg) => {
    const nodes = resolveNodeArg(arg, inventory).filter((node) => runningNodes.includes(node));
    const tag = parseTagArgument(arg);
    if (nodes.length === 0) throw notRunningError(tag === undefined ? arg : `any node with the tag ${tag}`);
    return nodes;
  });
  return nodeArgs.length === 0 ? runningNodes : [...new Set(selectedNodes)];
};

/** Throws a `Refusal` if the verb does not apply to a step or a whole node. Every verb applies to a service. */
const checkKind = (
  verb: Verb,
  kind: ActionTarget['kind'],
  name: string,
  [node]: readonly NodeName[],
): void => {
  if (commandTargets(verb).includes(kind)) return;
  throw kind === 'step'
    ? refusal(`${verb} does not work on a first-boot step`, `Run it again: plasmatop restart ${name}@${node}`)
    : refusal(`${verb} does not work on a whole node`, `Name a service on it: SERVICE@${node}`);
};

/** Refuses a single unit of a multi-unit service, because the action may affect other units than the one named. */
const refuseOneOfSeveral = (topology: Topology, arg: string): void => {
  const unit = [arg, arg.slice(0, arg.lastIndexOf('@'))].find((name) => serviceByUnit(topology, name));
  const service = unit === undefined ? undefined : serviceByUnit(topology, unit);
  if (service === undefined || !hasSeveralUnits(service)) return;
  throw refusal(`${unit} is one of several units of ${service.name}`, `Name the service: ${service.name}`);
};

/** Resolves one argument: `@TAG`, `NODE`, `NAME` or `NAME@NODE`, where NAME is a service or a first-boot step. */
const readTarget = (
  verb: Verb,
  arg: string,
  nodeArgs: readonly string[],
  config: ClusterConfig,
): readonly ActionTarget[] => {
  const { topology, inventory } = config;
  const wholeNodes = (conflictText: string): readonly ActionTarget[] => {
    const nodes = resolveNodeArg(arg, inventory);
    // The name is empty because only the refusal of a first-boot step uses it.
    checkKind(verb, 'node', '', nodes);
    if (nodeArgs.length > 0) throw refusal(`${arg} ${conflictText}`, 'Remove --node.');
    return nodes.map((node) => ({ kind: 'node', node }));
  };
  if (parseTagArgument(arg) !== undefined) return wholeNodes('already names nodes');
  refuseOneOfSeveral(topology, arg);
  const nodeNames = inventory.nodes.map(({ name }) => name);
  const { name, node, owner } = parseUnitArg(arg, config);
  if (node === undefined && nodeNames.includes(name)) {
    if (owner === undefined) return wholeNodes('is already a node');
    throw refusal(`"${name}" is both a node and a service or step`, `For the service, write ${name}@NODE.`);
  }
  if (owner === undefined) {
    const takesNodes = node === undefined && commandTargets(verb).includes('node');
    throw refusal(
      `no ${takesNodes ? 'service, step or node' : 'service or step'} is called "${name}"`,
      suggestName(name, [...serviceAndStepNames(topology), ...(takesNodes ? nodeNames : [])]),
    );
  }
  if (node !== undefined && nodeArgs.length > 0)
    throw refusal(`${arg} already names its node`, 'Remove --node or @NODE.');
  const nodes = selectNodesRunning(owner, node === undefined ? nodeArgs : [node], inventory);
  checkKind(verb, isStep(owner) ? 'step' : 'instance', owner.name, nodes);
  return nodes.map((node) => targetOn(owner, node));
};

export type NamedTargets = {
  /** In the order of the arguments, without duplicates. */
  readonly targets: readonly [ActionTarget, ...ActionTarget[]];
  /** As shown in texts: "chainfire@node02", "chainfire on 3 nodes", "3 targets". */
  readonly title: string;
};

/** Resolves the targets of `verb`. `nodeArgs` holds the values of --node. Throws a `Refusal` if one is invalid. */
export const readTargets = (
  verb: Verb,
  targetArgs: readonly string[],
  nodeArgs: readonly string[],
  config: ClusterConfig,
): NamedTargets => {
  const allTargets = targetArgs.flatMap((arg) => readTarget(verb, arg, nodeArgs, config));
  const [first, ...otherTargets] = new Map(allTargets.map((target) => [targetName(target), target])).values();
  if (first === undefined) {
    throw refusal(
      `${verb} needs a target`,
      `Example: ${commandFor(verb)} chainfire@node02. See: ${commandFor(verb)} --help`,
    );
  }
  const targets = [first, ...otherTargets] as const;
  if (otherTargets.length === 0) return { targets, title: targetName(first) };
  const isOneUnit = targetArgs.length === 1 && !targetArgs[0]?.includes('@');
  const title = isOneUnit
    ? `${targetShortName(first)} on ${plural(targets.length, 'node')}`
    : plural(targets.length, 'target');
  return { targets, title };
};

/** Resolves the nodes of a reboot or a typed command. A service stands for its nodes. Throws a `Refusal` as above. */
export const readNodeTargets = (
  command: CustomCommand,
  targetArgs: readonly string[],
  nodeArgs: readonly string[],
  config: ClusterConfig,
): NamedTargets => {
  const example = isBuiltInReboot(command) ? 'reboot' : "run 'df -h'";
  if (targetArgs.length === 0) throw refusal('no node is named', `Example: plasmatop ${example} node02`);
  const named = readTargets('run', targetArgs, nodeArgs, config).targets;
  const otherNodes = new Set(named.map(({ node }) => node).filter((node) => node !== named[0].node));
  const targetOf = (node: NodeName): ActionTarget => ({ kind: 'node', node });
  return {
    targets: [targetOf(named[0].node), ...[...otherNodes].map(targetOf)],
    title: otherNodes.size === 0 ? named[0].node : plural(otherNodes.size + 1, 'node'),
  };
};
