/**
 * Asks a node for which units a `Condition…=` or `Assert…=` is not met now. A restart stops such a unit, skips its start
 * and reports success.
 */

import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { marker, splitAtMarkers } from './parts.ts';

/** The answer must not delay a restart for long. Without one, nothing is known about the conditions. */
const TIMEOUT_MS = 5000;
const CONDITION_CHARS = 160;

const HIDDEN = marker('hidden');

/**
 * Fixed text for the node's sh, on one line because csh allows no line feed in quotes. `systemd-analyze` needs no
 * rights, but checks with those of this account: a path in a directory that the account may not read looks missing.
 * Such a path is marked as hidden.
 */
const SCRIPT = [
  `for unit; do echo "${marker('unit')} $unit"`,
  'LC_ALL=C systemd-analyze condition --unit="$unit" 2>&1 | while IFS= read -r line',
  `do case $line in *=/*" failed."|*"=|/"*" failed.") path=/\${line#*=*/}`,
  `path=\${path% failed.}`,
  `while [ -n "$path" ] && ! [ -e "$path" ]; do path=\${path%/*}; done`,
  `if [ -d "\${path:=/}" ] && ! { [ -r "$path" ] && [ -x "$path" ]; }; then line=${HIDDEN}; fi;; esac`,
  'printf "%s\\n" "$line"; done; done',
].join('; ');

/** Needs systemd 250. */
export const conditionsCommand = (units: readonly UnitName[]): readonly string[] => [
  ...['sh', '-c', SCRIPT, 'sh'],
  ...units,
];

const FAILED = /^\S+: ((?:Condition|Assert)[A-Za-z]+=.*) failed\.$/u;
const VERDICT = /^(?:Conditions|Asserts) failed\.$/u;

/** These are met or not for the account that asks, and a unit starts as root. */
const OF_ACCOUNT = /^(?:Condition|Assert)(?:User|Group|Environment|Credential)=/u;

/** The unmet conditions by unit: "ConditionPathExists=/etc/iam.yaml". Units with a hidden path are left out. */
export const parseConditions = (
  stdout: string,
  units: readonly UnitName[],
): ReadonlyMap<UnitName, string> => {
  const unmet = new Map<UnitName, string>();
  const [, ...sections] = splitAtMarkers(
    stdout,
    units.map((unit) => `unit ${unit}`),
  );
  for (const { name, lines } of sections) {
    const condition = lines
      .map((line) => FAILED.exec(line)?.[1])
      .findLast((text) => text !== undefined && !OF_ACCOUNT.test(text));
    const isUnmet = lines.some((line) => VERDICT.test(line)) && !lines.includes(HIDDEN);
    if (condition !== undefined && isUnmet)
      unmet.set(name.slice('unit '.length), sanitiseLine(condition, CONDITION_CHARS));
  }
  return unmet;
};

/** Undefined when the node did not answer. Never rejects. */
export const askConditions = async (
  link: Link,
  asked: readonly UnitName[],
  signal?: AbortSignal,
): Promise<ReadonlyMap<UnitName, string> | undefined> => {
  // systemd-analyze has no answer for those of the account.
  const units = asked.filter((unit) => !isUserUnit(unit));
  if (units.length === 0) return new Map();
  const ran = await link.run(conditionsCommand(units), { timeoutMs: TIMEOUT_MS, signal });
  return ran.ok && ran.exitCode === 0 && !ran.truncated ? parseConditions(ran.stdout, units) : undefined;
};
