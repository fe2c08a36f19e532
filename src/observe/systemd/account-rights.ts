/**
 * Finds out whether the ssh account may manage units on a node without sudo: because it is root, or because polkit
 * allows it.
 */
import type { Privilege } from '../../model/observation.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { Link } from '../ssh/types.ts';

const TIMEOUT_MS = 20_000;

/** The polkit action for start, stop, restart and reset-failed alike; systemd passes the unit as a detail. */
const ACTION = 'org.freedesktop.systemd1.manage-units';

const MARK = {
  begin: 'plasmatop:uid',
  polkit: 'plasmatop:polkit',
  may: 'plasmatop:may',
  bus: 'plasmatop:bus',
  end: 'plasmatop:end',
} as const;

/**
 * A process may ask polkit about itself without rights, but only root may pass details, so the unit cannot be named.
 * pkcheck does not prompt here.
 */
const CHECK = `exec pkcheck --action-id ${ACTION} --process "$$"`;
const NAMES = ['busctl', '--system', '--no-pager', '--no-legend', '--acquired', '--activatable', 'list'];

const echo = (mark: string): string => remoteCommand(['echo', mark]);

/** One line for the node's shell. It contains only fixed text and changes nothing. */
export const ACCOUNT_LINE = [
  echo(MARK.begin),
  'id -u',
  echo(MARK.polkit),
  `${remoteCommand(['sh', '-c', CHECK])} >/dev/null 2>&1 && ${echo(MARK.may)}`,
  echo(MARK.bus),
  `${remoteCommand(NAMES)} 2>/dev/null && ${echo(MARK.end)}`,
].join('; ');

const POLKIT_NAME = /^org\.freedesktop\.PolicyKit1(?:\s|$)/u;

/**
 * Parses the output of `ACCOUNT_LINE`; undefined when it is incomplete. Only a yes from pkcheck is certain: otherwise a
 * rule may still allow single units (`untold`). Where polkit is not installed, systemd refuses (`none`).
 */
export const parseAccount = (stdout: string): Privilege | undefined => {
  const lines = stdout.split('\n').map((line) => line.trimEnd());
  const begin = lines.indexOf(MARK.begin);
  const polkit = lines.indexOf(MARK.polkit, begin);
  const bus = lines.indexOf(MARK.bus, polkit);
  if (begin === -1 || polkit === -1 || bus === -1) return undefined;
  const uid = lines.slice(begin + 1, polkit).find((line) => /^\d{1,10}$/u.test(line));
  if (uid === undefined) return undefined;
  if (uid === '0') return 'root';
  if (lines.slice(polkit, bus).includes(MARK.may)) return 'polkit';
  const end = lines.indexOf(MARK.end, bus);
  if (end === -1) return undefined;
  return lines.slice(bus, end).some((line) => POLKIT_NAME.test(line)) ? 'untold' : 'none';
};

/** Undefined when the rights cannot be determined. Never rejects. */
export const askAccount = async (link: Link, signal: AbortSignal): Promise<Privilege | undefined> => {
  const ran = await link.runLine(ACCOUNT_LINE, { timeoutMs: TIMEOUT_MS, signal });
  return ran.ok && !ran.truncated ? parseAccount(ran.stdout) : undefined;
};
