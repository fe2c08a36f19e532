/** Reads user units from the systemd of the ssh account (`systemctl --user`), and detects those of other accounts. */

import type { UnitFacts } from '../../model/observation.ts';
import { shortList } from '../../model/text/phrases.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { systemdName } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { defineCollector } from '../collect/collector.ts';
import { marker, splitAtMarkers } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { propertyList } from './properties.ts';
import { parseShow, UNIT_PROPERTIES, unreadableUnit } from './unit-facts.ts';

/** The lines that the script may print about the account, before the first unit. */
const MARK = { lingers: marker('lingers'), runtimeDir: marker('runtime '), noManager: marker('none') };

/**
 * Fixed text for the node's sh, on one line because csh allows no line feed in quotes. A login without PAM does not set
 * XDG_RUNTIME_DIR, which systemctl needs. The systemd of an account has a socket there while it runs.
 */
const SCRIPT = [
  `if [ -e "/var/lib/systemd/linger/$(id -un)" ]; then echo ${MARK.lingers}; fi`,
  `if [ -z "$XDG_RUNTIME_DIR" ]; then export XDG_RUNTIME_DIR="/run/user/$(id -u)"; echo "${MARK.runtimeDir}$XDG_RUNTIME_DIR"; fi`,
  `if [ -S "$XDG_RUNTIME_DIR/systemd/private" ]; then :; else echo ${MARK.noManager}; fi`,
  `for unit; do echo ${marker('unit')}; systemctl --user show -p ${propertyList(UNIT_PROPERTIES)} -- "$unit"; done`,
  `echo ${marker('end')}`,
].join('; ');

const ACCOUNT_NAME = /^\w[\w.@-]{0,63}$/u;
const RUNTIME_DIR = /^\/run\/user\/\d{1,10}$/u;
const NO_MANAGER = { load: 'no-manager', active: 'inactive', sub: 'dead', result: '' };

/** Parses the output of the script for these units. A unit without an answer is `unreadable`. */
export const parseUserUnits = (stdout: string, units: readonly UnitName[]): readonly UnitFacts[] => {
  const [head, ...sections] = splitAtMarkers(stdout, ['unit', 'end']);
  const lines = head?.lines ?? [];
  if (sections.at(-1)?.name !== 'end') return units.map(unreadableUnit);
  const runtimeDir = lines.find((line) => line.startsWith(MARK.runtimeDir))?.slice(MARK.runtimeDir.length);
  const account = {
    lingers: lines.includes(MARK.lingers),
    ...(RUNTIME_DIR.test(runtimeDir ?? '') && { runtimeDir }),
  };
  return units.map((unit, index) => {
    const [facts = unreadableUnit(unit)] = parseShow(`${sections[index]?.lines.join('\n')}\n`);
    return { ...(lines.includes(MARK.noManager) ? NO_MANAGER : facts), unit, account };
  });
};

/** Reads the facts of user units. A failure makes them `unreadable`, and does not affect the rest of the snapshot. */
export const readUserUnits = async (shell: NodeShell, units: readonly UnitName[]) => {
  const stdout = await shell.stdout(remoteCommand(['sh', '-c', SCRIPT, 'sh', ...units.map(systemdName)]));
  return parseUserUnits(stdout, units);
};

/** Every account may list the lingering accounts, whose systemd runs without a login; see loginctl(1). */
export const LINGERING_PARTS = { lingering: [['ls', '/var/lib/systemd/linger']] };

export const ACCOUNT_COMMAND = ['id', '-un'];

/** Asks the node for the name of the ssh account, because ssh_config may choose it. */
const readAccount = async (shell: NodeShell): Promise<string | undefined> =>
  (await shell.lines(ACCOUNT_COMMAND))?.findLast((line) => ACCOUNT_NAME.test(line));

/**
 * Finds other accounts whose systemd runs without a login. The only result is a blind spot: the systemd of another
 * account answers only that account and root.
 */
export const accountsCollector = defineCollector({
  name: 'accounts',
  blindSpot: { subject: 'the units of other accounts', hides: 'faults' },
  everyMs: 300_000,
  dueAt: ['login'],
  limits: { timeoutMs: 5000, isShared: true },
  read: async ({ shell }) => {
    const { status, parts } = await shell.parts(LINGERING_PARTS);
    const accounts = parts.lingering.filter((name) => ACCOUNT_NAME.test(name));
    const ownAccount = accounts.length > 0 ? await readAccount(shell) : undefined;
    const otherAccounts = accounts.filter((name) => name !== ownAccount);
    if (otherAccounts.length > 0)
      shell.reportBlindSpot({
        subject: `the user units of ${shortList(otherAccounts, 3)}`,
        why: 'each account has its own systemd',
        remedy: `to watch them, run another console with ${otherAccounts[0]} as its ssh user`,
      });
    return status === 'complete' ? { kind: 'view', data: {} } : undefined;
  },
});
