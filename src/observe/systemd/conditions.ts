/**
 * Collects the `Condition…=` and `Assert…=` settings of units that are not met now. A restart stops such a unit, skips
 * its start and reports success.
 */

import type { Plan } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { NodeUnits, UnmetConditions } from '../../model/observation.ts';
import { startedUnits } from '../../model/planned-change.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { serviceByUnit, stepByName } from '../../model/topology/graph.ts';
import { isSystemUnit } from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { isStartDone, skippedBy } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';
import { capturesIn, marker, splitAtMarkers } from '../collect/parts.ts';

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

/** The command that tests the conditions of these units, from systemd 250 on. */
export const conditionsCommand = (units: readonly UnitName[]): readonly string[] => [
  ...['sh', '-c', SCRIPT, 'sh'],
  ...units,
];

const FAILED_CONDITION = /^\S+: ((?:Condition|Assert)[A-Za-z]+=.*) failed\.$/u;
const FAILED_SUMMARY = /^(?:Conditions|Asserts) failed\.$/u;

/** These conditions are tested for the ssh account, while a unit starts as root, so their result means nothing. */
const ACCOUNT_CONDITION = /^(?:Condition|Assert)(?:User|Group|Environment|Credential)=/u;

/** The unmet conditions by unit: "ConditionPathExists=/etc/iam.yaml". Units with a hidden path are left out. */
export const parseConditions = (stdout: string, units: readonly UnitName[]): UnmetConditions => {
  const unmet = new Map<UnitName, string>();
  const [, ...sections] = splitAtMarkers(
    stdout,
    units.map((unit) => `unit ${unit}`),
  );
  for (const { name, lines } of sections) {
    const condition = capturesIn(lines, FAILED_CONDITION).findLast((text) => !ACCOUNT_CONDITION.test(text));
    const isUnmet = lines.some((line) => FAILED_SUMMARY.test(line)) && !lines.includes(HIDDEN);
    if (condition !== undefined && isUnmet)
      unmet.set(name.slice('unit '.length), sanitiseLine(condition, CONDITION_CHARS));
  }
  return unmet;
};

/**
 * The units that are down because systemd skipped their start. A first-boot step that was skipped is done, not down.
 */
const skippedUnits = (topology: Topology, snapshot: NodeUnits | undefined): readonly UnitName[] =>
  (snapshot?.units ?? [])
    .filter((facts) => skippedBy(facts) !== undefined)
    .filter((facts) => serviceByUnit(topology, facts.unit) !== undefined || !isStartDone(facts))
    .map(({ unit }) => unit);

/** Includes the steps that only a dependency or a reboot starts, because a skipped step does no harm. */
const stepsStartedBy = (topology: Topology, { changes }: Plan): readonly UnitName[] =>
  startedUnits(changes).filter((unit) => stepByName(topology, unit) !== undefined);

export const conditionsCollector = defineCollector({
  name: 'conditions',
  blindSpot: { subject: 'start conditions' },
  // No signal reports that a condition is met again, such as by a file that now exists.
  everyMs: 10_000,
  maySlowDown: () => true,
  dueAt: ['plan', 'send'],
  isNeededBy: ({ verb }) => verbs[verb].needsHealth === true,
  isDue: (current, previous, { topology }) =>
    skippedUnits(topology, current).some((unit) => !skippedUnits(topology, previous).includes(unit)),
  // The query must not delay a restart for long.
  limits: { timeoutMs: 5000 },
  read: async ({ shell, node, topology, snapshot, plans = [] }) => {
    const plannedUnits = plans
      .flatMap((plan) => [
        ...plan.units,
        ...plan.propagatesTo,
        ...plan.starts,
        ...stepsStartedBy(topology, plan),
      ])
      .filter((unit) => !unit.endsWith('.target'));
    const testedUnits = [...new Set([...plannedUnits, ...skippedUnits(topology, snapshot)])];
    if (testedUnits.length === 0) return undefined;
    // systemd-analyze cannot test user units.
    const units = testedUnits.filter(isSystemUnit);
    const lines = units.length === 0 ? [] : await shell.lines(conditionsCommand(units));
    const unmet = lines && parseConditions(lines.join('\n'), units);
    return unmet && { kind: 'conditions', node: node.name, testedUnits, unmet };
  },
});
