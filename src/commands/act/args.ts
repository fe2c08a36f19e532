/** Parses the targets of an action command, and decides whether its flags already confirm the action. Pure. */

import { suggestName } from '../../config/topology/names.ts';
import type { Config } from '../../config/types.ts';
import type { ActionTarget, Verb } from '../../model/action.ts';
import { targetName, targetWord } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import { nodesTagged, tagInWord, tagText } from '../../model/inventory.ts';
import { plural, sentenceList } from '../../model/text/durations.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { hasSeveral } from '../../model/topology/service-units.ts';
import type { Service, Step } from '../../model/topology.ts';
import { severalWithUnit, unitNamed } from '../named-unit.ts';

export type Refusal = { readonly message: string; readonly remedy: string };

export type ParsedTargets =
  | {
      readonly ok: true;
      /** In the order of the arguments, without duplicates. */
      readonly targets: readonly [ActionTarget, ...ActionTarget[]];
      /** As shown in texts: "chainfire@node02", "chainfire on 3 nodes", "3 targets". */
      readonly title: string;
    }
  | { readonly ok: false; readonly refusal: Refusal };

type ActConfig = Pick<Config, 'topology' | 'inventory'>;

const refused = (message: string, remedy: string): { readonly ok: false; readonly refusal: Refusal } => ({
  ok: false,
  refusal: { message, remedy },
});

/** Of a service with several units, an action is on those that need it, which may be others than the one in `word`. */
const refuseOneOfSeveral = ({ topology }: ActConfig, word: string) => {
  const unit = [word, word.slice(0, word.lastIndexOf('@'))].find((name) => serviceByUnit(topology, name));
  const service = unit === undefined ? undefined : serviceByUnit(topology, unit);
  return unit === undefined || service === undefined || !hasSeveral(service)
    ? undefined
    : refused(`${unit} is one of several units of ${service.name}`, `Name the service: ${service.name}`);
};

const printable = (word: string): string => sanitiseLine(word, 80);

const isStep = (of: Service | Step): of is Step => 'remainAfterExit' in of;

/** The remedy for a target that the verb does not take: it names the command that was probably meant. */
const OTHER_VERB: Readonly<Record<ActionTarget['kind'], (name: string, node: string) => string>> = {
  instance: (name, node) =>
    `Name a node, as in ${node}. To restart ${name}: plasmatop restart ${name}@${node}`,
  step: (name, node) => `Run the step again: plasmatop rerun ${name}@${node}`,
  node: (_, node) =>
    `Name a service on it: SERVICE@${node}. Or start all its services: plasmatop bring-up ${node}`,
};

const kindLabel: Readonly<Record<ActionTarget['kind'], string>> = {
  instance: 'a service',
  step: 'a first-boot step',
  node: 'a whole node',
};

type Found =
  | { readonly ok: true; readonly targets: readonly ActionTarget[] }
  | { readonly ok: false; readonly refusal: Refusal };

const onNodes = (
  verb: Verb,
  of: Service | Step,
  wanted: readonly NodeName[],
  { inventory }: ActConfig,
): Found => {
  const service = isStep(of) ? of.service : of.name;
  const placed = inventory.nodes
    .filter((node) => service === undefined || node.services.includes(service))
    .map(({ name }) => name);
  const misplaced = wanted.find((node) => !placed.includes(node));
  const [first] = wanted.length === 0 ? placed : wanted;
  if (misplaced !== undefined || first === undefined) {
    return refused(
      `${of.name} does not run on ${misplaced ?? 'any node'}`,
      placed.length === 0
        ? 'Add it to the services of a node in the configuration.'
        : `It runs on ${sentenceList(placed)}.`,
    );
  }
  const kind = isStep(of) ? 'step' : 'instance';
  if (!verbs[verb].targets.includes(kind)) {
    return refused(`${verb} does not work on ${kindLabel[kind]}`, OTHER_VERB[kind](of.name, first));
  }
  const nodes = wanted.length === 0 ? placed : wanted;
  return {
    ok: true,
    targets: nodes.map(
      (node): ActionTarget =>
        isStep(of) ? { kind: 'step', step: of.name, node } : { kind: 'instance', service: of.name, node },
    ),
  };
};

/** The nodes that `words` name. A tag selects only those of its nodes that have the service or step. */
const expand = (
  words: readonly string[],
  of: Service | Step,
  inventory: Inventory,
): { readonly wanted: readonly NodeName[] } | Extract<Found, { readonly ok: false }> => {
  const service = isStep(of) ? of.service : of.name;
  const wanted = new Set<NodeName>();
  for (const word of words) {
    const tag = tagInWord(word);
    const tagged = tag === undefined ? [word] : nodesTagged(inventory, tag);
    if (tagged.length === 0) return unknownTag(word, inventory);
    const placed = inventory.nodes.filter(
      (node) => tagged.includes(node.name) && (service === undefined || node.services.includes(service)),
    );
    if (tag !== undefined && placed.length === 0) {
      return refused(`${of.name} runs on no node with the tag ${printable(tag)}`, 'Name the nodes instead.');
    }
    for (const name of tag === undefined ? [word] : placed.map((node) => node.name)) wanted.add(name);
  }
  return { wanted: [...wanted] };
};

const unknownTag = (word: string, inventory: Inventory) =>
  refused(
    `no node has the tag "${printable(word.slice(1))}"`,
    tagText(inventory).length === 0
      ? 'Add tags or groups in the configuration.'
      : suggestName(word, tagText(inventory)),
  );

/** Parses `@storage`: every node with that tag, each as a whole. */
const parseTagged = (
  verb: Verb,
  word: string,
  nodes: readonly NodeName[],
  { inventory }: ActConfig,
): Found => {
  const tagged = nodesTagged(inventory, word.slice(1));
  const [first] = tagged;
  if (first === undefined) return unknownTag(word, inventory);
  if (!verbs[verb].targets.includes('node')) {
    return refused(`${verb} does not work on ${kindLabel.node}`, OTHER_VERB.node('', first));
  }
  if (nodes.length > 0) return refused(`${printable(word)} already names nodes`, 'Remove --node.');
  return { ok: true, targets: tagged.map((node): ActionTarget => ({ kind: 'node', node })) };
};

const parseTarget = (verb: Verb, word: string, nodes: readonly NodeName[], config: ActConfig): Found => {
  const { topology, inventory } = config;
  if (tagInWord(word) !== undefined) return parseTagged(verb, word, nodes, config);
  const oneOfSeveral = refuseOneOfSeveral(config, word);
  if (oneOfSeveral !== undefined) return oneOfSeveral;
  const known = inventory.nodes.map(({ name }) => name);
  const at = word.indexOf('@');
  const name = at === -1 ? word : word.slice(0, at);
  const node = at === -1 ? undefined : word.slice(at + 1);
  const several = node === undefined ? severalWithUnit(topology, name) : undefined;
  if (several !== undefined) return { ok: false, refusal: several };
  const of = unitNamed(config, name, node);
  const isNode = node === undefined && known.includes(name);

  if (of !== undefined && isNode) {
    return refused(`"${name}" is both a node and a service or step`, `For the service, write ${name}@NODE.`);
  }
  if (isNode) {
    if (!verbs[verb].targets.includes('node')) {
      return refused(`${verb} does not work on ${kindLabel.node}`, OTHER_VERB.node('', name));
    }
    if (nodes.length > 0) return refused(`${name} is already a node`, 'Remove --node.');
    return { ok: true, targets: [{ kind: 'node', node: name }] };
  }
  if (of === undefined) {
    const takesNodes = node === undefined && verbs[verb].targets.includes('node');
    const takesUnits = verbs[verb].targets.some((kind) => kind !== 'node');
    const units = [...topology.services, ...topology.firstBoot.steps].map((one) => one.name);
    const what = [...(takesUnits ? ['service', 'step'] : []), ...(takesNodes ? ['node'] : [])];
    return refused(
      `no ${what.length === 0 ? 'service or step' : sentenceList(what, 'or')} is called "${printable(name)}"`,
      suggestName(name, [...(takesUnits ? units : []), ...(takesNodes ? known : [])]),
    );
  }
  if (node !== undefined && nodes.length > 0) {
    return refused(`${printable(word)} already names its node`, 'Remove --node or @NODE.');
  }
  const expanded = expand(node === undefined ? nodes : [node], of, inventory);
  if ('ok' in expanded) return expanded;
  const { wanted } = expanded;
  const unknown = wanted.find((one) => !known.includes(one));
  if (unknown !== undefined) {
    return refused(`no node is called "${printable(unknown)}"`, suggestName(unknown, known));
  }
  return onNodes(verb, of, wanted, config);
};

const titleOf = (words: readonly string[], targets: readonly ActionTarget[]): string => {
  const [first] = targets;
  if (first !== undefined && targets.length === 1) return targetName(first);
  const [word] = words;
  if (word !== undefined && words.length === 1 && !word.includes('@')) {
    const name = first === undefined ? word : targetWord(first);
    return `${name} on ${plural(targets.length, 'node')}`;
  }
  return plural(targets.length, 'target');
};

/** Reads the targets of `verb`; `nodes` are those of --node. */
export const parseTargets = (
  verb: Verb,
  words: readonly string[],
  nodes: readonly NodeName[],
  config: ActConfig,
): ParsedTargets => {
  const targets = new Map<string, ActionTarget>();
  for (const word of words) {
    const found = parseTarget(verb, word, nodes, config);
    if (!found.ok) return found;
    for (const target of found.targets) targets.set(targetName(target), target);
  }
  const [first, ...others] = targets.values();
  if (first === undefined) {
    return refused(
      `${verb} needs a target`,
      verbs[verb].targets.includes('instance')
        ? `As in plasmatop ${verb} chainfire@node02. See: plasmatop ${verb} --help`
        : `As in plasmatop ${verb} node02. See: plasmatop ${verb} --help`,
    );
  }
  return { ok: true, targets: [first, ...others], title: titleOf(words, [first, ...others]) };
};

export type Answers = {
  /** --yes. */
  readonly yes: boolean;
  /** --confirm NAME. */
  readonly confirm: string | undefined;
  /** There is a terminal on which to ask. */
  readonly canAsk: boolean;
};

export type Consent =
  | { readonly kind: 'given' }
  | { readonly kind: 'ask' }
  | { readonly kind: 'missing'; readonly refusal: Refusal };

/**
 * Whether the flags already confirm the action. `typed`: the word that a risky plan wants typed; --yes does not replace
 * it. `names`: the words that --confirm accepts when the plan wants no such word.
 */
export const consentFor = (
  typed: string | undefined,
  names: readonly string[],
  { yes, confirm, canAsk }: Answers,
): Consent => {
  if (confirm !== undefined) {
    const wanted = typed === undefined ? names : [typed];
    if (wanted.includes(confirm)) return { kind: 'given' };
    const message = `--confirm names "${printable(confirm)}", but the action is on ${sentenceList(wanted)}`;
    return { kind: 'missing', refusal: { message, remedy: 'Nothing was sent.' } };
  }
  if (typed === undefined && yes) return { kind: 'given' };
  if (canAsk) return { kind: 'ask' };
  return {
    kind: 'missing',
    refusal:
      typed === undefined
        ? {
            message: 'this action needs a confirmation, and there is no terminal to ask on',
            remedy: 'Nothing was sent. Add --yes to run it without a question.',
          }
        : {
            message: `${yes ? '--yes is not enough for this dangerous action' : 'this action needs a confirmation, and there is no terminal to ask on'}`,
            remedy: `Nothing was sent. Read the plan above, then add --confirm ${typed}.`,
          },
  };
};

/** The words that --confirm accepts for these targets. */
export const confirmNames = (targets: readonly ActionTarget[]): readonly string[] => [
  ...new Set(targets.map(targetWord)),
];
