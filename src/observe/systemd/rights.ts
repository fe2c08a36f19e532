/** Finds out what the account may do on a node: from sudo, or from systemd and polkit where sudo is not used. */
import { ANY_UNIT, ASKED_VERBS, rightsCommand, rightsKey } from '../../model/actions/permissions.ts';
import { isSudoRefusal, NEEDS_TTY, refusesAll } from '../../model/actions/sudo.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { NodeRights, Privilege } from '../../model/observation.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { isPattern, isUserUnit } from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { askParts, type Command, marker, parseParts } from './parts.ts';

const TIMEOUT_MS = 20_000;

const MISSING = /sudo.{0,200}not found/iu;
/** A warning that does not keep sudo from working. */
const HARMLESS = /^sudo: unable to resolve host /iu;
/** sudo quotes a rule that it cannot parse, and answers by the others. */
const SKIPS_RULE = /^\/etc\/sudoers[^\s:]{0,200}:\d+:\d+: /mu;

/** The shell's `command` is called in sh, because csh has none. */
const WHERE = remoteCommand(['sh', '-c', 'command -v systemctl; sudo --version 2>&1']);
const PATH = /^(?:\/[\w.+-]{1,100}){1,10}\/systemctl$/mu;

/** What sudo allows, by `rightsKey`, and the path of systemctl that its rules must contain. */
export type SudoRights = Omit<Extract<NodeRights, { readonly by: 'sudo' }>, 'by' | 'atMs'>;

/**
 * One line for the node's shell that prints each answer on its own line; `sudo -l` does not run the command. It contains only fixed text and names from the
 * topology.
 */
export const rightsLine = (commands: readonly Command[]): string =>
  commands
    .map(
      (words, index) =>
        `${remoteCommand(['sudo', '-n', '-l', '--', ...words])} >/dev/null && echo plasmatop:may ${index} || echo plasmatop:not ${index}`,
    )
    .join('; ');

const ANSWER = /^plasmatop:(may|not) (\d{1,4})$/u;

/** Parses the output of `rightsLine(commands)`; commands without an answer are missing from the result. */
export const parseRights = (stdout: string, commands: readonly Command[]): ReadonlyMap<string, boolean> => {
  const found = new Map<string, boolean>();
  for (const line of stdout.split('\n')) {
    const [, answer, index] = ANSWER.exec(line) ?? [];
    const words = index === undefined ? undefined : commands[Number(index)];
    if (words !== undefined) found.set(rightsKey(words), answer === 'may');
  }
  return found;
};

const ask = async (
  link: Link,
  commands: readonly Command[],
  signal: AbortSignal,
): Promise<(SudoRights & { readonly nothing: boolean }) | undefined> => {
  if (commands.length === 0) return { may: new Map(), nothing: false };
  const line = `${rightsLine(commands)}; ${WHERE}`;
  const ran = await link.runLine(line, { timeoutMs: TIMEOUT_MS, signal });
  if (!ran.ok || ran.truncated) return undefined;
  const may = parseRights(ran.stdout, commands);
  const lines = ran.stderr.split('\n').filter((line) => line.trim() !== '' && !HARMLESS.test(line));
  // sudo needs a password even for `-l`, is missing, or does not know the account: then nothing is allowed.
  const nothing = lines.some((line) => refusesAll(line) || MISSING.test(line));
  // A broken sudo refuses everything and prints an error; that is not an answer.
  const isOdd = !nothing && !SKIPS_RULE.test(ran.stderr) && !lines.every(isSudoRefusal);
  const isMissing = lines.some((line) => MISSING.test(line));
  const program = isMissing ? 'missing' : /^sudo-rs \d/mu.test(ran.stdout) ? 'sudo-rs' : undefined;
  const id = NEEDS_TTY.test(ran.stderr) && (await link.run(['id', '-un'], { timeoutMs: TIMEOUT_MS, signal }));
  const tty = id && { needsTty: { account: id.ok ? /^[\w.-]{1,64}$/mu.exec(id.stdout)?.[0] : undefined } };
  return may.size < commands.length || (isOdd && [...may.values()].includes(false))
    ? undefined
    : { may, nothing, systemctl: PATH.exec(ran.stdout)?.[0], program, ...tty };
};

/**
 * Asks first about a unit name that no node has: where every unit is allowed, one
 * check for each verb is enough. Only the verbs refused there are asked for each unit. Undefined when the rights cannot be
 * determined. Never rejects.
 */
export const askRights = async (
  link: Link,
  topology: Topology,
  units: readonly UnitName[],
  signal: AbortSignal,
): Promise<SudoRights | undefined> => {
  const first = await ask(
    link,
    ASKED_VERBS.map((verb) => rightsCommand(verb, ANY_UNIT)),
    signal,
  );
  if (first === undefined) return undefined;
  const { may, nothing, ...host } = first;
  if (nothing) return { may, ...host };
  const refused = ASKED_VERBS.filter((verb) => may.get(rightsKey(rightsCommand(verb, ANY_UNIT))) !== true);
  const commands = refused.flatMap((verb) => {
    if (verbs[verb].namesJobs) return [];
    return verbs[verb].targets.every((kind) => kind === 'node')
      ? [rightsCommand(verb, topology.firstBoot.ready.unit)]
      : units
          .filter((unit) => !isPattern(unit) && !isUserUnit(unit))
          .filter(
            (unit) => serviceByUnit(topology, unit) !== undefined || verbs[verb].targets.includes('step'),
          )
          .map((unit) => rightsCommand(verb, unit));
  });
  const each = await ask(link, commands, signal);
  return each && { may: new Map([...may, ...each.may]), ...host };
};

/** The polkit action for start, stop, restart and reset-failed alike; systemd passes the unit as a detail. */
const ACTION = 'org.freedesktop.systemd1.manage-units';

/**
 * A process may ask polkit about itself without rights, but only root may pass details, so the unit cannot be named.
 * pkcheck does not prompt here.
 */
const CHECK = `exec pkcheck --action-id ${ACTION} --process "$$"`;
const NAMES = ['busctl', '--system', '--no-pager', '--no-legend', '--acquired', '--activatable', 'list'];

const echo = (name: string): string => `echo ${marker(name)}`;

/** One line for the node's shell. It contains only fixed text and changes nothing. */
export const ACCOUNT_LINE = [
  echo('uid'),
  'id -u',
  echo('polkit'),
  `${remoteCommand(['sh', '-c', CHECK])} >/dev/null 2>&1 && ${echo('may')}`,
  echo('bus'),
  `${remoteCommand(NAMES)} 2>/dev/null && ${echo('end')}`,
].join('; ');

const POLKIT_NAME = /^org\.freedesktop\.PolicyKit1(?:\s|$)/u;

/**
 * Parses the output of `ACCOUNT_LINE`; undefined when it is incomplete. Only a yes from pkcheck is certain: otherwise a
 * rule may still allow single units (`untold`). Where polkit is not installed, systemd refuses (`none`).
 */
export const parseAccount = (stdout: string): Privilege | undefined => {
  const { status, parts } = parseParts(stdout, { uid: [], polkit: [], bus: [] });
  const uid = parts.uid.find((line) => /^\d{1,10}$/u.test(line));
  if (uid === undefined) return undefined;
  if (uid === '0') return 'root';
  if (parts.polkit.includes(marker('may'))) return 'polkit';
  if (status !== 'complete') return undefined;
  return parts.bus.some((line) => POLKIT_NAME.test(line)) ? 'untold' : 'none';
};

/** Undefined when the rights cannot be determined. Never rejects. */
export const askAccount = async (link: Link, signal: AbortSignal): Promise<Privilege | undefined> => {
  const ran = await link.runLine(ACCOUNT_LINE, { timeoutMs: TIMEOUT_MS, signal });
  return ran.ok && !ran.truncated ? parseAccount(ran.stdout) : undefined;
};

type WithoutTime<T> = T extends unknown ? Omit<T, 'atMs'> : never;

/** Never rejects. */
export const askNodeRights = async (
  link: Link,
  topology: Topology,
  units: readonly UnitName[],
  sudo: boolean,
  signal: AbortSignal,
): Promise<WithoutTime<NodeRights>> => {
  if (sudo) {
    const id = await askParts(
      link,
      { uid: [['id', '-u']] },
      { timeoutMs: TIMEOUT_MS, signal, isShared: true },
    );
    if (id.status === 'no-answer') return { by: 'unknown' };
    if (id.parts.uid.includes('0')) return { by: 'account', privilege: 'root' };
    const rights = await askRights(link, topology, units, signal);
    return rights === undefined ? { by: 'unknown' } : { by: 'sudo', ...rights };
  }
  const privilege = await askAccount(link, signal);
  return privilege === undefined ? { by: 'unknown' } : { by: 'account', privilege };
};
