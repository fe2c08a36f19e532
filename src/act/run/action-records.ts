/** Builds the audit records of one action: its intent before the first command, and its outcome. Pure. */

import { servicesWithFailures } from '../../diagnose/signals/requests.ts';
import type { Action, Plan } from '../../model/action.ts';
import { displayedVerb, targetName } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import { drainCommandLines } from '../../model/drain.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import { withoutLinks } from '../../model/linked-files.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { type ActionCommon, type AuditRecord, recordHeader } from '../audit/records.ts';
import type { ActionEnd } from '../outcome/goal.ts';
import { readableUnitIn } from '../outcome/unit-status.ts';
import { configTestsOf } from '../plan/config-tests.ts';
import { touchedUnits } from '../plan/conflicts.ts';
import type { RunnerOptions } from './runner-options.ts';

/** An action, with the operator's reason for it. */
export type RecordedAction = Pick<Action, 'id' | 'plan' | 'part' | 'runs'> & {
  readonly reason: string | undefined;
};

type Recorder = Pick<RunnerOptions, 'inventory' | 'clock' | 'cluster'>;
type OutcomeRecord = Extract<AuditRecord, { readonly phase: 'outcome'; readonly unit: UnitName }>;

/** Returns the InvocationIDs of the plan's units, by which maintenance recognises the units that a stop left down. */
const invocationsOf = ({ facts }: Cluster, plan: Plan): Readonly<Record<UnitName, string>> =>
  Object.fromEntries(
    [plan.unit, ...touchedUnits(plan)].flatMap((name) => {
      const unit = readableUnitIn(facts.units.get(plan.target.node), name);
      return unit === undefined ? [] : [[name, unit.invocation ?? '']];
    }),
  );

const MAX_RECORDED_PATHS = 10;

/** Returns the `changedFiles` of an intent. A reload reads no new program or unit file. */
const changedFilesOf = (cluster: Cluster, { verb, target, units }: Plan) => {
  const failingIds = servicesWithFailures(cluster).flatMap(({ failures }) =>
    failures.map(({ instance }) => instance.id),
  );
  const entries = (verb === 'reload' || verb === 'restart' ? units : []).flatMap((unit) => {
    const [instance] = instancesWithUnits(cluster, target.node, [unit]);
    if (instance === undefined || !passesChecks(instance) || failingIds.includes(instance.id)) return [];
    const { parts = [] } =
      cluster.facts.manifest.get(target.node)?.units.find((one) => one.unit === unit) ?? {};
    const paths = withoutLinks(parts).flatMap(({ path, role, isUnloaded }) =>
      isUnloaded && (verb === 'restart' || role === 'configuration') ? path : [],
    );
    return [[unit, paths.slice(0, MAX_RECORDED_PATHS)] as const];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
};

const commonFields = (
  { inventory, clock }: Recorder,
  { id, plan, part, reason }: RecordedAction,
): ActionCommon => ({
  ...recordHeader(id, inventory.cluster, clock.now(), reason),
  verb: plan.verb,
  displayedVerb: displayedVerb(plan) === plan.verb ? undefined : displayedVerb(plan),
  customCommand: plan.customCommand?.name,
  target: targetName(plan.target),
  node: plan.target.node,
  ...pick(plan, 'unit', 'units', 'commands', 'commandLines', 'quorum'),
  ...(part && { rollout: part.rollout, step: `step ${part.step} of ${part.of}` }),
});

export const intentRecord = (recorder: Recorder, action: RecordedAction): AuditRecord => {
  const { plan } = action;
  const configTests = configTestsOf(recorder.cluster(), plan.changes);
  return {
    phase: 'intent',
    ...commonFields(recorder, action),
    ...pick(plan, 'propagatesTo', 'starts', 'expectedMs'),
    previousRuns: invocationsOf(recorder.cluster(), plan),
    changedFiles: changedFilesOf(recorder.cluster(), plan),
    configTests: configTests.length > 0 ? configTests : undefined,
    drains: plan.drains?.map(({ name }) => name),
    drainCommands: plan.drains?.flatMap(drainCommandLines),
  };
};

export const outcomeRecord = (
  recorder: Recorder,
  action: RecordedAction,
  end: ActionEnd,
  durationMs: number,
): OutcomeRecord => ({
  phase: 'outcome',
  ...commonFields(recorder, action),
  outcome: end.outcome,
  message: end.message,
  notes: end.notes,
  durationMs: Math.round(durationMs),
  exitCode: end.exitCode,
  interrupted: end.isAbandoned,
  leftDrained: end.leftDrained,
  runs: action.runs && Object.fromEntries(action.runs),
});
