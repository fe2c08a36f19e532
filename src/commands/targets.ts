/** Resolves command-line arguments to services, first-boot steps and nodes. Errors throw a `Refusal`. Pure. */

import { suggestName } from '../config/topology/names.ts';
import type { Config } from '../config/types.ts';
import type { ActionTarget } from '../model/action.ts';
import { targetName, targetWord } from '../model/actions/action-name.ts';
import { commandFor, commandTargets, type Verb } from '../model/actions/verbs.ts';
import { type Inventory, type NodeName, nodesTagged, tagInWord, tagText } from '../model/inventory.ts';
import { nodeByName } from '../model/lookup.ts';
import { plural, sentenceList } from '../model/text/durations.ts';
import { isStep, serviceByName, serviceByUnit, stepByName } from '../model/topology/graph.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import { hasSeveralUnits } from '../model/topology/service-units.ts';
import { nodesRunning, targetOn } from '../model/topology/targets.ts';
import type { Service, Step, Topology } from '../model/topology.ts';
import { refusal } from './command.ts';

type Described = Pick<Config, 'topology' | 'inventory'>;

export const unitWords = ({ services, firstBoot }: Topology): readonly string[] =>
  [...services, ...firstBoot.steps].map(({ name }) => name);

export const hasSsh = ({ ssh, inventory }: Pick<Config, 'ssh' | 'inventory'>, name: NodeName): boolean =>
  ssh.enabled && nodeByName(inventory, name)?.ssh !== undefined;

/**
 * Parses `NAME` or `NAME@NODE`. In the result, `of` is the service or step with this short name or unit name, or
 * undefined if there is none. If several services share the unit, the node decides.
 */
export const readUnitWord = (word: string, config: Described) => {
  const { topology } = config;
  const at = word.indexOf('@');
  const [name, node] = at === -1 ? [word, undefined] : [word.slice(0, at), word.slice(at + 1)];
  const { services } = node === undefined ? topology : topologyAt(config, node);
  const withUnit = services.filter(({ unit }) => unit === name);
  if (node === undefined && withUnit.length > 1) {
    const names = sentenceList(withUnit.map((service) => service.name));
    throw refusal(`${name} is the unit of ${names}`, `Name one of them, or its node: ${name}@NODE.`);
  }
  return { name, node, of: serviceByName(topology, name) ?? withUnit[0] ?? stepByName(topology, name) };
};

/** The nodes that a word names: one node, or those with a tag. */
export const readNodeWord = (word: string, inventory: Inventory): readonly NodeName[] => {
  const tag = tagInWord(word);
  if (tag === undefined) {
    const known = inventory.nodes.map(({ name }) => name);
    if (known.includes(word)) return [word];
    throw refusal(`no node is called "${word}"`, suggestName(word, known));
  }
  const tagged = nodesTagged(inventory, tag);
  if (tagged.length > 0) return tagged;
  const tags = tagText(inventory);
  const remedy = tags.length === 0 ? 'Add tags to the nodes in the configuration.' : suggestName(word, tags);
  throw refusal(`no node has the tag "${tag}"`, remedy);
};

/**
 * Returns the nodes of a service or step that `nodeArgs` select, or all its nodes if there are no `nodeArgs`. A tag
 * selects only the tagged nodes that run it. Throws a `Refusal` instead of returning an empty list.
 */
export const placeUnit = (
  unit: Service | Step,
  nodeArgs: readonly string[],
  inventory: Inventory,
): readonly NodeName[] => {
  const placed = nodesRunning(inventory, unit);
  const notOn = (where: string) =>
    refusal(
      `${unit.name} does not run on ${where}`,
      placed.length === 0
        ? 'Add it to the services of a node in the configuration.'
        : `It runs on ${sentenceList(placed)}.`,
    );
  if (nodeArgs.length === 0 && placed.length === 0) throw notOn('any node');
  const named = nodeArgs.flatMap((word) => {
    const nodes = readNodeWord(word, inventory).filter((node) => placed.includes(node));
    const tag = tagInWord(word);
    if (nodes.length === 0) throw notOn(tag === undefined ? word : `any node with the tag ${tag}`);
    return nodes;
  });
  return nodeArgs.length === 0 ? placed : [...new Set(named)];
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
const refuseOneOfSeveral = (topology: Topology, word: string): void => {
  const unit = [word, word.slice(0, word.lastIndexOf('@'))].find((name) => serviceByUnit(topology, name));
  const service = unit === undefined ? undefined : serviceByUnit(topology, unit);
  if (service === undefined || !hasSeveralUnits(service)) return;
  throw refusal(`${unit} is one of several units of ${service.name}`, `Name the service: ${service.name}`);
};

const readTarget = (
  verb: Verb,
  word: string,
  only: readonly string[],
  config: Described,
): readonly ActionTarget[] => {
  const { topology, inventory } = config;
  const wholeNodes = (already: string): readonly ActionTarget[] => {
    const nodes = readNodeWord(word, inventory);
    checkKind(verb, 'node', '', nodes);
    if (only.length > 0) throw refusal(`${word} ${already}`, 'Remove --node.');
    return nodes.map((node) => ({ kind: 'node', node }));
  };
  if (tagInWord(word) !== undefined) return wholeNodes('already names nodes');
  refuseOneOfSeveral(topology, word);
  const known = inventory.nodes.map(({ name }) => name);
  const { name, node, of } = readUnitWord(word, config);
  if (node === undefined && known.includes(name)) {
    if (of === undefined) return wholeNodes('is already a node');
    throw refusal(`"${name}" is both a node and a service or step`, `For the service, write ${name}@NODE.`);
  }
  if (of === undefined) {
    const takesNodes = node === undefined && commandTargets(verb).includes('node');
    throw refusal(
      `no ${takesNodes ? 'service, step or node' : 'service or step'} is called "${name}"`,
      suggestName(name, [...unitWords(topology), ...(takesNodes ? known : [])]),
    );
  }
  if (node !== undefined && only.length > 0)
    throw refusal(`${word} already names its node`, 'Remove --node or @NODE.');
  const nodes = placeUnit(of, node === undefined ? only : [node], inventory);
  checkKind(verb, isStep(of) ? 'step' : 'instance', of.name, nodes);
  return nodes.map((node) => targetOn(of, node));
};

export type NamedTargets = {
  /** In the order of the arguments, without duplicates. */
  readonly targets: readonly [ActionTarget, ...ActionTarget[]];
  /** As shown in texts: "chainfire@node02", "chainfire on 3 nodes", "3 targets". */
  readonly title: string;
};

/** Resolves the targets of `verb`. `only` holds the values of --node. Throws a `Refusal` if one is invalid. */
export const readTargets = (
  verb: Verb,
  targetArgs: readonly string[],
  only: readonly string[],
  config: Described,
): NamedTargets => {
  const named = targetArgs.flatMap((word) => readTarget(verb, word, only, config));
  const [first, ...others] = new Map(named.map((target) => [targetName(target), target])).values();
  if (first === undefined) {
    throw refusal(
      `${verb} needs a target`,
      `Example: ${commandFor(verb)} chainfire@node02. See: ${commandFor(verb)} --help`,
    );
  }
  const targets = [first, ...others] as const;
  if (others.length === 0) return { targets, title: targetName(first) };
  const isOneUnit = targetArgs.length === 1 && !targetArgs[0]?.includes('@');
  const title = isOneUnit
    ? `${targetWord(first)} on ${plural(targets.length, 'node')}`
    : plural(targets.length, 'target');
  return { targets, title };
};
