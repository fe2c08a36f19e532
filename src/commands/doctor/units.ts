/** Checks whether a node has the units of the topology, and will start them at boot. Pure. */

import { type ClusterNode, sshWords, THIS_HOST } from '../../model/inventory.ts';
import { isUnanswered, READ_ONLY_UNITS } from '../../model/load-faults.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { isUserUnit, systemdName } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  hasBrokenFile,
  hasMaskedFile,
  isDisabled,
  isMasked,
  isMissing,
  isUnloaded,
  isUnreadable,
  lacksManager,
} from '../../model/unit.ts';
import { type CheckResult, failed, ok, warning } from './check-result.ts';

type Trouble = {
  readonly as: typeof failed;
  readonly words: string;
  readonly is: (facts: UnitFacts) => boolean;
  /** The verb of systemctl that fixes or shows it; undefined when there is none. */
  readonly verb?: string;
  /** The command that fixes the problem on the node, if that is not systemctl. */
  readonly command?: string;
};

/** Only the first that applies to a unit is reported. */
const TROUBLES: readonly Trouble[] = [
  { as: failed, words: 'not installed', is: isMissing },
  {
    as: failed,
    words: 'not running, because systemd does not run for their account',
    is: lacksManager,
    command: 'loginctl enable-linger',
  },
  {
    as: failed,
    words: 'masked',
    is: (unit) => isMasked(unit) || hasMaskedFile(unit),
    verb: 'unmask',
  },
  {
    as: failed,
    words: 'cannot be read',
    is: hasBrokenFile,
    verb: 'status',
  },
  {
    as: warning,
    words: 'state unknown, because systemctl --user did not answer',
    is: isUnanswered,
    verb: 'status',
  },
  {
    as: warning,
    words: 'a byte of the command line is not UTF-8, so that systemctl show fails',
    is: isUnreadable,
    verb: 'cat',
  },
  {
    as: warning,
    words: 'disabled, so they do not start at boot',
    is: (unit) => !isUnloaded(unit) && isDisabled(unit),
    verb: 'enable',
  },
  {
    as: warning,
    words: 'running only while their account is logged in, as it is now',
    is: ({ account }) => account?.lingers === false,
    command: 'loginctl enable-linger',
  },
];

/** Builds the command for these units. If there are both system and user units, it covers only the system units. */
const systemctlOf = (verb: string, names: readonly UnitName[], sudo: boolean): string => {
  const systemUnits = names.filter((name) => !isUserUnit(name));
  return systemUnits.length === 0
    ? `systemctl --user ${verb} ${names.map(systemdName).join(' ')}`
    : `${sudo ? 'sudo ' : ''}systemctl ${verb} ${systemUnits.join(' ')}`;
};

export const unitResults = (
  node: Pick<ClusterNode, 'name' | 'ssh' | 'sshOptions'>,
  sudo: boolean,
  units: readonly UnitFacts[],
): readonly CheckResult[] => {
  const found = TROUBLES.flatMap((trouble): CheckResult[] => {
    const affected = units.filter((facts) => TROUBLES.find(({ is }) => is(facts)) === trouble);
    if (affected.length === 0) return [];
    const names = affected.map(({ unit }) => unit);
    const command = trouble.command ?? (trouble.verb && systemctlOf(trouble.verb, names, sudo));
    const remedy =
      command === undefined
        ? `install them, or leave them out with "services:" of ${node.name}`
        : node.ssh === THIS_HOST
          ? command
          : `ssh ${sshWords(node)} ${command}`;
    const bootRemedy = trouble.verb === 'enable' && affected.some((one) => one.isReadOnly) && READ_ONLY_UNITS;
    return [trouble.as('units', `${trouble.words}: ${names.join(', ')}`, bootRemedy || remedy)];
  });
  return found.length > 0 ? found : [ok('units', `${units.length} of ${units.length} are installed`)];
};
