/** Asks the systemd of the account that logs in (`systemctl --user`) about its units. */

import type { UnitFacts } from '../../model/observation.ts';
import { shortList } from '../../model/text/durations.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { systemdName } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUnreadable } from '../../model/unit.ts';
import type { Link, RunOptions } from '../ssh/types.ts';
import { askParts, marker, splitAtMarkers } from './parts.ts';
import { UNIT_PROPERTIES, unitFactsIn } from './show.ts';

/** What the script says about the account, before the first unit. */
const MARK = { lingers: marker('lingers'), unset: marker('runtime '), none: marker('none') };

/**
 * Fixed text for the node's sh, on one line because csh allows no line feed in quotes. A login without PAM does not set
 * XDG_RUNTIME_DIR, which systemctl needs. The systemd of an account listens there while it runs.
 */
const SCRIPT = [
  `if [ -e "/var/lib/systemd/linger/$(id -un)" ]; then echo ${MARK.lingers}; fi`,
  `if [ -z "$XDG_RUNTIME_DIR" ]; then export XDG_RUNTIME_DIR="/run/user/$(id -u)"; echo "${MARK.unset}$XDG_RUNTIME_DIR"; fi`,
  `if [ -S "$XDG_RUNTIME_DIR/systemd/private" ]; then :; else echo ${MARK.none}; fi`,
  `for unit; do echo ${marker('unit')}; systemctl --user show -p ${UNIT_PROPERTIES.join(',')} -- "$unit"; done`,
  `echo ${marker('end')}`,
].join('; ');

/** Needs no rights. */
const userUnitsCommand = (units: readonly UnitName[]): readonly string[] => [
  ...['sh', '-c', SCRIPT, 'sh'],
  ...units.map(systemdName),
];

const RUNTIME_DIR = /^\/run\/user\/\d{1,10}$/u;

/** What is known of a unit that was not shown. */
const withoutFacts = (unit: UnitName, load: 'unreadable' | 'no-manager'): UnitFacts => ({
  unit,
  load,
  result: '',
  ...(isUnreadable({ load }) ? { active: 'unknown', sub: 'unknown' } : { active: 'inactive', sub: 'dead' }),
});

/** Parses the answer to `userUnitsCommand(units)`. */
export const parseUserUnits = (stdout: string, units: readonly UnitName[]): readonly UnitFacts[] => {
  const [head, ...sections] = splitAtMarkers(stdout, ['unit', 'end']);
  const lines = head?.lines ?? [];
  if (sections.at(-1)?.name !== 'end') return units.map((unit) => withoutFacts(unit, 'unreadable'));
  const runtimeDir = lines.find((line) => line.startsWith(MARK.unset))?.slice(MARK.unset.length) ?? '';
  const account = {
    lingers: lines.includes(MARK.lingers),
    ...(RUNTIME_DIR.test(runtimeDir) ? { runtimeDir } : {}),
  };
  if (lines.includes(MARK.none))
    return units.map((unit) => ({ ...withoutFacts(unit, 'no-manager'), account }));
  return units.map((unit, index) => {
    const [facts] = unitFactsIn(sections[index]?.lines ?? []);
    return { ...(facts ?? withoutFacts(unit, 'unreadable')), unit, account };
  });
};

/**
 * The facts of these units of the account. Never rejects: without an answer nothing is known of them, and the node's own
 * units do not suffer from it.
 */
export const askUserUnits = async (
  link: Link,
  units: readonly UnitName[],
  options: RunOptions,
): Promise<readonly UnitFacts[]> => {
  const ran = await link.runLine(remoteCommand(userUnitsCommand(units)), options);
  return parseUserUnits(ran.ok ? ran.stdout : '', units);
};

/** Everybody may read which accounts linger: their systemd runs without a login, to keep services running. */
export const ACCOUNTS_PARTS = { own: [['id', '-un']], lingering: [['ls', '/var/lib/systemd/linger']] };

/** Reports the accounts whose systemd only they and root may ask. False if the node did not answer. */
export const askOtherAccounts = async (link: Link, signal: AbortSignal): Promise<boolean> => {
  const { status, parts } = await askParts(link, ACCOUNTS_PARTS, { timeoutMs: 5000, signal, isShared: true });
  const others = parts.lingering.filter(
    (name) => /^\w[\w.@-]{0,63}$/u.test(name) && !parts.own.includes(name),
  );
  if (others.length > 0)
    link.cannotSee?.({
      subject: `the user units of ${shortList(others, 3)}`,
      why: 'each account has its own systemd',
      remedy: `to watch them, run another console with ${others[0]} as its ssh user`,
    });
  return status === 'complete';
};
