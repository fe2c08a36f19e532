/** Checks whether a node has the units of the topology, and will start them at boot. Pure. */

import { type ClusterNode, sshArgumentsText, THIS_HOST } from '../../model/inventory.ts';
import { isUserManagerUnresponsive, READ_ONLY_UNITS } from '../../model/load-faults.ts';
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
  isUserManagerMissing,
} from '../../model/unit-state.ts';
import { type CheckResult, failed, ok, warning } from './check-result.ts';

type UnitProblem = {
  readonly toResult: typeof failed;
  readonly message: string;
  readonly appliesTo: (facts: UnitFacts) => boolean;
  /** The verb of systemctl that fixes or shows it; undefined when there is none. */
  readonly verb?: string;
  /** The command that fixes the problem on the node, if that is not systemctl. */
  readonly command?: string;
};

/** Only the first that applies to a unit is reported. */
const UNIT_PROBLEMS: readonly UnitProblem[] = [
  { toResult: failed, message: 'not installed', appliesTo: isMissing },
  {
    toResult: failed,
    message: 'not running, because systemd does not run for their account',
    appliesTo: isUserManagerMissing,
    command: 'loginctl enable-linger',
  },
  {
    toResult: failed,
    message: 'masked',
    appliesTo: (unit) => isMasked(unit) || hasMaskedFile(unit),
    verb: 'unmask',
  },
  {
    toResult: failed,
    message: 'cannot be read',
    appliesTo: hasBrokenFile,
    verb: 'status',
  },
  {
    toResult: warning,
    message: 'state unknown, because systemctl --user did not answer',
    appliesTo: isUserManagerUnresponsive,
    verb: 'status',
  },
  {
    toResult: warning,
    message: 'a byte of the command line is not UTF-8, so that systemctl show fails',
    appliesTo: isUnreadable,
    verb: 'cat',
  },
  {
    toResult: warning,
    message: 'disabled, so they do not start at boot',
    appliesTo: (unit) => !isUnloaded(unit) && isDisabled(unit),
    verb: 'enable',
  },
  {
    toResult: warning,
    message: 'running only while their account is logged in, as it is now',
    appliesTo: ({ account }) => account?.lingers === false,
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

type SshNode = Pick<ClusterNode, 'name' | 'ssh' | 'sshOptions'>;

const remedyFor = (
  problem: UnitProblem,
  units: readonly UnitFacts[],
  node: SshNode,
  sudo: boolean,
): string => {
  if (problem.verb === 'enable' && units.some((unit) => unit.isReadOnly)) return READ_ONLY_UNITS;
  const names = units.map(({ unit }) => unit);
  const command = problem.command ?? (problem.verb && systemctlOf(problem.verb, names, sudo));
  if (command === undefined) return `install them, or leave them out with "services:" of ${node.name}`;
  return node.ssh === THIS_HOST ? command : `ssh ${sshArgumentsText(node)} ${command}`;
};

export const unitResults = (
  node: SshNode,
  sudo: boolean,
  units: readonly UnitFacts[],
): readonly CheckResult[] => {
  const results = UNIT_PROBLEMS.flatMap((problem): CheckResult[] => {
    const affectedUnits = units.filter(
      (facts) => UNIT_PROBLEMS.find(({ appliesTo }) => appliesTo(facts)) === problem,
    );
    if (affectedUnits.length === 0) return [];
    const names = affectedUnits.map(({ unit }) => unit);
    const remedy = remedyFor(problem, affectedUnits, node, sudo);
    return [problem.toResult('units', `${problem.message}: ${names.join(', ')}`, remedy)];
  });
  return results.length > 0 ? results : [ok('units', `${units.length} of ${units.length} are installed`)];
};
