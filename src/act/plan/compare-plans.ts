/**
 * Compares the plan that the operator confirmed with a new plan for the same action, made just before its command is
 * sent. The action is refused if it has become more dangerous in between. Pure.
 */

import { skippedText } from '../../diagnose/steps/start-warnings.ts';
import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { changedUnits, interruptedUnits } from '../../model/planned-change.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import type { UnitName } from '../../model/topology.ts';
import { unprovedTexts } from './change-text.ts';
import { acceptsInterruption } from './drains.ts';
import { concurrentActionsSentence, isHigherRisk, riskTexts } from './risk.ts';
import { isPassive } from './unit-names.ts';

/** Reports a higher risk, and concurrent actions that the operator was not shown. */
const riskObjections = (current: Plan, confirmed: Plan, nowMs: number): readonly string[] => {
  const confirmedIds = new Set(confirmed.concurrentActions?.map(({ id }) => id));
  const newActions = (current.concurrentActions ?? []).filter(({ id }) => !confirmedIds.has(id));
  const raisedRisk = isHigherRisk(current.risk, confirmed.risk) ? current.risk : undefined;
  const conflictingActions =
    raisedRisk === undefined
      ? newActions.filter(({ target }) => target.node === current.target.node)
      : newActions;
  const wait = conflictingActions.every(({ hasTimedOut }) => hasTimedOut)
    ? 'wait up to 60 s'
    : 'wait until it ends';
  if (conflictingActions.length > 0)
    return [
      `${concurrentActionsSentence(conflictingActions, raisedRisk, nowMs)}: ${wait}, or check the plan again`,
    ];
  if (raisedRisk === undefined) return [];
  if (raisedRisk.kind === 'unproved')
    return unprovedTexts([current]).map((text) => `${text}: check the plan again`);
  const restartingNodes = current.quorum.find(({ breaks }) => breaks)?.away ?? [];
  const isOrAre = restartingNodes.length === 1 ? 'is' : 'are';
  const restartNote =
    restartingNodes.length === 0 ? '' : `${sentenceList(restartingNodes)} ${isOrAre} restarting, and `;
  return [`${restartNote}it would ${riskTexts(raisedRisk).would} now: check the plan again`];
};

/** Reports units that the action would now stop or start in addition. `effect` is "stop" or "start". */
const additionalUnits = (
  effect: string,
  current: readonly UnitName[],
  confirmed: readonly UnitName[],
): readonly string[] => {
  const addedUnits = current.filter((unit) => !confirmed.includes(unit));
  return addedUnits.length === 0
    ? []
    : [`it would ${effect} ${sentenceList(addedUnits.map(unitLabel))} as well now: check the plan again`];
};

/** Reports units that systemd would no longer start, because one of their conditions has failed since. */
const newlySkipped = (current: Plan, confirmed: Plan): readonly string[] =>
  (current.skips ?? [])
    .filter(({ unit }) => !confirmed.skips?.some((confirmedSkip) => confirmedSkip.unit === unit))
    .map((skipped) => `${skippedText(current, skipped)}: check the plan again`);

/**
 * Reports changes that are no longer safe, if the operator has accepted only a risk that has nothing to do with them.
 */
const newlyUnproved = (current: Plan, confirmed: Plan): readonly string[] => {
  const acceptedRisk = confirmed.risk?.kind;
  if ((acceptedRisk !== 'hazard' && acceptedRisk !== 'system') || isHigherRisk(current.risk, confirmed.risk))
    return [];
  const acceptedUnits = changedUnits(confirmed.changes.filter(({ isSafe }) => !isSafe));
  const changes = current.changes.filter(
    (change) => 'unit' in change && !acceptedUnits.includes(change.unit),
  );
  return unprovedTexts([{ ...current, changes }]).map((text) => `${text}: check the plan again`);
};

/** Reports that requests would fail, unless the operator has been told so, or has accepted an interruption. */
const newlyUndrained = (current: Plan, confirmed: Plan): readonly string[] => {
  if (confirmed.undrained !== undefined || acceptsInterruption(confirmed)) return [];
  // Only the confirmed drains are performed.
  const unconfirmed = (current.drains ?? [])
    .filter(({ name, isLeftOver }) => !isLeftOver && !confirmed.drains?.some((one) => one.name === name))
    .map(({ name }) => `${name} would have to be drained first`);
  const obstacles = confirmed.drains === undefined ? [] : (current.undrained ?? []);
  return [...unconfirmed, ...obstacles].map((reason) => `${reason}: check the plan again`);
};

/** Reports a configuration test that had passed or was promised when the plan was confirmed, and cannot run now. */
const newlyUntested = (current: Plan, confirmed: Plan): readonly string[] =>
  (current.configTests ?? [])
    .filter(({ state }) => state === 'not-run')
    .filter(({ unit }) =>
      confirmed.configTests?.some((one) => one.unit === unit && ['passed', 'pending'].includes(one.state)),
    )
    .map(({ unit, detail }) => `the configuration of ${unit} could not be tested again: ${detail}`);

/** Returns one sentence for each objection; empty if the confirmation still holds. */
export const objectionsSinceConfirmation = (
  confirmed: Plan,
  current: Plan,
  nowMs: number,
): readonly string[] => {
  const stoppedUnits = interruptedUnits(current.changes).filter((unit) => !isPassive(unit));
  const hazards = (current.hazards ?? []).filter((hazard) => !confirmed.hazards?.includes(hazard));
  const newWarnings = [
    ...newlySkipped(current, confirmed),
    ...hazards.map((hazard) => `${hazard}: check the plan again`),
  ];
  return [
    // A new warning also raises the risk, which need not be reported twice.
    ...(newWarnings.length > 0 ? newWarnings : riskObjections(current, confirmed, nowMs)),
    ...(confirmed.endsStop && !current.endsStop ? [`${unitLabel(confirmed.unit)} has stopped by now`] : []),
    ...newlyUnproved(current, confirmed),
    ...newlyUndrained(current, confirmed),
    ...newlyUntested(current, confirmed),
    ...additionalUnits('stop', stoppedUnits, [
      ...interruptedUnits(confirmed.changes),
      ...confirmed.propagatesTo,
    ]),
    // The commands that run are those that were shown, so a start does not name units that have gone down since.
    ...additionalUnits('start', current.starts, [...confirmed.units, ...confirmed.starts]),
  ];
};
