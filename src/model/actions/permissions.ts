/**
 * Tells which systemctl commands the account may run on a node, from the rights that were checked beforehand, and
 * explains refusals. Pure.
 */

import type { NodeName } from '../inventory.ts';
import type { NodeRights, Privilege } from '../observation.ts';
import { sentenceList } from '../text/durations.ts';
import { isUserUnit } from '../topology/service-units.ts';
import type { UnitName } from '../topology.ts';
import { rulesOf, ttyRule } from './sudo.ts';
import { VERBS, type Verb, verbs } from './verbs.ts';

/** A unit that no node has: an account that may act on this one may act on any unit. */
export const ANY_UNIT: UnitName = 'plasmatop-any.service';

/** The command behind `sudo -n`, exactly as an action sends it. */
export const rightsCommand = (verb: Verb, unit: UnitName): readonly string[] => [
  'systemctl',
  ...verbs[verb].systemctl,
  ...(verbs[verb].namesNothing ? [] : ['--', unit]),
];

/** The verbs about which sudo is asked in advance. */
export const ASKED_VERBS: readonly Verb[] = VERBS.filter((verb) => !verbs[verb].isUnasked);

export const rightsKey = (words: readonly string[]): string => words.join(' ');

/** None of the commands that the console uses is allowed. */
export const isPowerless = (rights: NodeRights): boolean =>
  rights.by === 'sudo'
    ? rights.may.size > 0 && [...rights.may.values()].every((allowed) => !allowed)
    : rights.by === 'account' && rights.privilege === 'none';

/** Root needs no sudo, and many hosts that it logs in to have none. */
export const isRoot = (rights: NodeRights | undefined): boolean =>
  rights?.by === 'account' && rights.privilege === 'root';

type SudoRights = Extract<NodeRights, { readonly by: 'sudo' }>;

/** Whether sudo allows `words` (without `sudo -n`). Undefined when this command was not checked: then it is tried. */
const mayRun = (rights: SudoRights, words: readonly string[]): boolean | undefined => {
  const known = rights.may.get(rightsKey(words));
  if (known !== undefined) return known;
  const any = [...words.slice(0, words.indexOf('--') + 1), ANY_UNIT];
  if (rights.may.get(rightsKey(any)) === true) return true;
  return isPowerless(rights) ? false : undefined;
};

/**
 * The units whose start limit the account may clear, in groups of one command each. An account without this right may
 * still start and restart. A sudo rule for single units does not match a command that names several.
 */
export const clearable = (
  rights: NodeRights | undefined,
  units: readonly UnitName[],
): readonly (readonly UnitName[])[] => {
  if (units.length === 0) return [];
  const may = (unit: UnitName): boolean | undefined =>
    rights?.by === 'sudo' ? mayRun(rights, rightsCommand('reset-failed', unit)) : undefined;
  if (may(ANY_UNIT) !== false) return [units];
  return units.filter((unit) => may(unit) === true).map((unit) => [unit]);
};

/** What would let the account act with sudo. */
export const sudoRemedy = (node: NodeName, rights: SudoRights): string => {
  if (rights.program === 'missing') return `sudo is not installed on ${node}: install it, or log in as root`;
  if (rights.needsTty) return ttyRule(rights.needsTty.account);
  const exact = rights.program === 'sudo-rs' ? ' with the exact rules for sudo-rs' : '';
  // An account that may run everything with a password looks like one that may run nothing.
  const asks = isPowerless(rights) ? ', or set ssh.sudoAsks: true if sudo asks for your password' : '';
  return `allow it in ${rulesOf(node, rights.systemctl)}${exact}${asks}, see docs/rights.md`;
};

const isRefused = (rights: NodeRights, [sudo, , ...words]: readonly string[]): boolean =>
  rights.by === 'sudo'
    ? sudo === 'sudo' && mayRun(rights, words) === false
    : sudo !== 'sudo' && isPowerless(rights);

/**
 * Why the node would refuse what the last of these commands does; empty when it is allowed, or when the rights are not
 * known. The others only prepare it.
 */
export const rightsRefusals = (
  node: NodeName,
  rights: NodeRights | undefined,
  commands: readonly (readonly string[])[],
): string[] => {
  const command = commands.at(-1);
  if (rights === undefined || command === undefined || !isRefused(rights, command)) return [];
  const remedy =
    rights.by === 'sudo'
      ? sudoRemedy(node, rights)
      : 'without polkit only root can do it: set ssh.sudo: true, or let ssh log in as root, see docs/rights.md';
  return [`no permission for \`${command.join(' ')}\` on ${node}: ${remedy}`];
};

/** A warning in the confirmation, for accounts whose rights only a try can show. */
export const rightsDoubt = (node: NodeName, rights: NodeRights | undefined): string | undefined =>
  rights?.by === 'account' && rights.privilege === 'untold'
    ? `polkit on ${node} may refuse it: that is known only after trying`
    : undefined;

/**
 * Whether the verb is allowed on this unit, or on any unit of the node when none is given. Undefined when not known:
 * then it is tried.
 */
const mayUse = (rights: SudoRights, verb: Verb, unit?: UnitName): boolean | undefined => {
  if (unit !== undefined) return mayRun(rights, rightsCommand(verb, unit));
  const start = rightsKey(rightsCommand(verb, ''));
  const answers = [...rights.may].flatMap(([key, allowed]) => (key.startsWith(start) ? [allowed] : []));
  return answers.length === 0 ? undefined : answers.some(Boolean);
};

/** Why a verb is not offered, short enough for the footer and the help. Undefined when nothing is known against it. */
export const verbBarred = (
  node: NodeName,
  rights: NodeRights | undefined,
  verb: Verb,
  unit?: UnitName,
): string | undefined => {
  if (unit !== undefined && isUserUnit(unit)) return undefined;
  const systemctl = `systemctl ${verbs[verb].systemctl.join(' ')}`;
  if (rights?.by !== 'sudo')
    return rights && isPowerless(rights)
      ? `only root may run ${systemctl} on ${node}, there is no polkit: see docs/rights.md`
      : undefined;
  if (mayUse(rights, verb, unit) !== false) return undefined;
  const what = isPowerless(rights) ? 'anything with sudo' : `sudo ${systemctl}`;
  return `this account may not run ${what} on ${node}: see docs/rights.md`;
};

const ACCOUNT_WORDS: Readonly<Record<Privilege, string>> = {
  root: '',
  polkit: '',
  untold: 'polkit does not allow this account to control every unit; it may allow some',
  none: 'no polkit: only root can control units, and this account is not root',
};

/** "sudo: restart allowed; start and stop denied"; empty when everything is allowed, or nothing is known. */
export const rightsText = (rights: NodeRights): string => {
  if (rights.by === 'unknown') return '';
  return rights.by === 'sudo' ? sudoText(rights) : ACCOUNT_WORDS[rights.privilege];
};

/** The answers about the verb on single units; one yes if it is allowed on any unit. */
const answersTo = (rights: SudoRights, verb: Verb): readonly boolean[] => {
  const start = rightsKey(rightsCommand(verb, ''));
  const any = `${start}${ANY_UNIT}`;
  if (rights.may.get(any) === true) return [true];
  return [...rights.may].flatMap(([key, allowed]) => (key.startsWith(start) && key !== any ? [allowed] : []));
};

const sudoText = (rights: SudoRights): string => {
  if (rights.program === 'missing') return 'sudo is not installed';
  if (isPowerless(rights)) return 'sudo runs nothing for this account without a password';
  const byWord = Map.groupBy(ASKED_VERBS, (verb) => {
    const answers = answersTo(rights, verb);
    if (answers.length === 0) return undefined;
    return answers.every(Boolean) ? 'allowed' : answers.some(Boolean) ? 'for some units' : 'denied';
  });
  const words = (['allowed', 'for some units', 'denied'] as const).filter((word) => byWord.has(word));
  if (words.every((word) => word === 'allowed')) return '';
  return `sudo: ${words.map((word) => `${sentenceList(byWord.get(word) ?? [])} ${word}`).join('; ')}`;
};
