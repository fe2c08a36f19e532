/** Explains why a systemctl command failed, from its error output, and suggests a remedy. Pure. */

import type { Plan } from '../../model/action.ts';
import { unitLabel, withRemedy } from '../../model/actions/action-name.ts';
import { isSudoRefusal, NEEDS_TTY, requirettyAdvice, sudoRuleAdvice } from '../../model/actions/sudo.ts';
import { plural } from '../../model/text/phrases.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import { touchedUnits } from '../plan/conflicts.ts';

const INHIBITOR_REMEDY = 'wait for the work that `systemd-inhibit --list` shows there, or end it';
const RIGHTS_REMEDY = 'set ssh.sudo: true, or allow it with polkit';

/**
 * Returns the remedy for "Access denied". For a reboot it mentions inhibitors, because systemd 257 denies an inhibited
 * reboot even to root, and does not say why.
 */
const denialRemedy = ({ customCommand, commands }: Plan): string => {
  if (!customCommand?.reboots) return RIGHTS_REMEDY;
  const inhibitorHint = `an inhibitor may block the shutdown: ${INHIBITOR_REMEDY}`;
  return commands[0]?.[0] === 'sudo' ? inhibitorHint : `${RIGHTS_REMEDY}; if it is allowed, ${inhibitorHint}`;
};

/** Known error messages of systemctl and sudo, each with its remedy for the unit that it mentions. */
const REMEDIES: readonly (readonly [errorPattern: RegExp, remedy: (unit: UnitName, plan: Plan) => string])[] =
  [
    [/sudo.{0,200}not found/u, () => 'install sudo there, or set ssh.sudo: false'],
    [NEEDS_TTY, () => requirettyAdvice()],
    [/Access denied|Interactive authentication required/u, (_, plan) => denialRemedy(plan)],
    [/Operation inhibited by|block inhibitor/u, () => INHIBITOR_REMEDY],
    [/Unit .{1,300} not (?:found|loaded)/u, () => 'check the unit name in the topology'],
    [/Unit .{1,300} is masked/u, (unit) => `systemctl unmask ${unit} first`],
    [/Job \d+ does not exist/u, () => 'it has ended by itself'],
    // `reset-failed` has run before, unless the account has no right to it.
    [/attempted too often/u, (unit) => `systemctl reset-failed ${unit} first, which docs/rights.md allows`],
    [
      /^(?:Job for .* failed|A dependency job for .* failed)/u,
      (unit) => `read the log of ${unitLabel(unit)}`,
    ],
  ];

/** Returns the unit that the line mentions. Only names from the plan are used, never text from the node. */
const mentionedUnit = (plan: Plan, line: string): UnitName =>
  touchedUnits(plan).find((unit) => line.split(/[\s'"]+/u).includes(unit)) ?? plan.unit;

/** systemctl ends many errors with a line such as `See "journalctl -xe" for details`. */
const ADVICE = /^See /u;

/**
 * Returns a text such as `exit 1: Job for iam.service failed. – read the log of iam`.
 * `systemctlPath` is the location of systemctl on the node, which a suggested sudo rule needs.
 */
export const failureSummary = (
  plan: Plan,
  command: readonly string[],
  exitCode: number,
  stderr: string,
  systemctlPath?: string,
): string => {
  const lines = stderr
    .split('\n')
    .map((line) => sanitiseMessage(line, 200))
    .filter((line) => line !== '' && !ADVICE.test(line));
  const [errorPattern, remedyFor] =
    REMEDIES.find(([pattern]) => lines.some((line) => pattern.test(line))) ?? [];
  // sudo comes last, because it may also warn in its own language and then run the command.
  const recognisedLine = lines.findLast((line) =>
    errorPattern ? errorPattern.test(line) : isSudoRefusal(line),
  );
  const line = recognisedLine ?? lines[0] ?? 'no error message';
  // A unit that fails to restart has already stopped the units that require it, and systemd does not start them again.
  const dependantsNote =
    plan.verb !== 'stop' && plan.propagatesTo.length > 0 && /^Job for .* failed/u.test(line)
      ? `; ${plural(plan.propagatesTo.length, 'unit')} that require it may stay stopped`
      : '';
  const systemctlArguments = command.slice(command.indexOf('systemctl') + 1);
  const remedy =
    recognisedLine &&
    (remedyFor?.(mentionedUnit(plan, line), plan) ?? sudoRuleAdvice(systemctlArguments, systemctlPath));
  return `${withRemedy(`exit ${exitCode}: ${line}`, remedy)}${dependantsNote}`;
};
