/**
 * Plans and runs an action on a unit that is not watched. The plan is made on a preview: a copy of the state to which
 * the unit was added. The unit becomes watched only after the confirmation.
 */

import { isDeepStrictEqual } from 'node:util';
import { readingLimit } from '../act/run/fresh-results.ts';
import { type ExtraWatchedUnit, withWatchedUnit } from '../config/extra-units.ts';
import { focusOn } from '../diagnose/focus.ts';
import type { Clock } from '../lib/clock.ts';
import { unitOn } from '../model/lookup.ts';
import type { Observation } from '../model/observation.ts';
import type { PlanRequest, RolloutPlan } from '../model/rollout.ts';
import { type NodeCollector, nodeCollectors } from '../observe/poll/node-collector.ts';
import { waitAtMost } from '../observe/ssh/wait.ts';
import { localRunningRollouts } from '../state/actions.ts';
import type { EffectHandlers, EffectOf } from '../state/effects.ts';
import { availability, liveBindings } from '../state/keys/bindings.ts';
import { outcomeOf } from '../state/outcome.ts';
import { selectedUnit } from '../state/rows.ts';
import type { AppState, UnitPreview } from '../state/state.ts';
import { previewState } from '../state/unit-preview.ts';
import type { App } from './app.ts';

/** A key press is dropped after waiting this long for its unit, because a later action would surprise the operator. */
const WAIT_MS = 15_000;

const readSnapshot = async (
  { node, snapshot }: NodeCollector,
  signal: AbortSignal,
): Promise<Observation[]> => {
  const result = await snapshot({ signal });
  return result.ok ? [{ kind: 'units', node: node.name, snapshot: result.snapshot }] : [];
};

/** Runs the collectors that the plan needs on one node. */
const readForPlan = async (
  { node, collectors }: NodeCollector,
  { steps }: RolloutPlan,
  signal: AbortSignal,
): Promise<Observation[]> => {
  const plans = steps.flatMap(({ plan }) => (plan.target.node === node.name ? plan : []));
  const dueCollectors = collectors.filter(
    ({ dueAt, isNeededBy = () => true }) => dueAt?.includes('plan') && plans.some((plan) => isNeededBy(plan)),
  );
  const results = await Promise.all(dueCollectors.map(({ collect }) => collect(signal, { plans })));
  return results.flatMap((result) => (result === undefined || result.kind === 'view' ? [] : result));
};

const hasUnitFacts = (state: AppState, { unit, nodes }: ExtraWatchedUnit): boolean =>
  nodes.every((node) => unitOn(state, node, unit) !== undefined);

/** Whether the cursor is still on the row of the key press, and no input or dialog has opened since. */
const isStillWanted = (state: AppState, { unit, nodes, command }: EffectOf<'preview-unit'>): boolean => {
  const row = selectedUnit(state);
  return (
    row !== undefined &&
    [row.listed.unit, row.listed.job].includes(unit) &&
    isDeepStrictEqual(new Set(row.nodes), new Set(nodes)) &&
    liveBindings(state).some((binding) => binding.command === command)
  );
};

/** Returns the plan that the command requests in this state, or why it requests none. */
const requestOf = (state: AppState, command: string): PlanRequest | string => {
  const binding = liveBindings(state).find((one) => one.command === command);
  const availableOrReason = binding && availability(state, binding);
  if (typeof availableOrReason === 'string') return availableOrReason;
  const [effect] = binding ? outcomeOf(binding.run(state)).effects : [];
  return effect?.kind === 'plan' ? effect.request : 'this command does not apply to the selected unit';
};

const noDataText = ({ unit }: ExtraWatchedUnit): string =>
  `Nothing was run, because ${unit} could not be read.`;
const busyText = ({ unit }: ExtraWatchedUnit): string =>
  `Nothing was run: ${unit} is not watched, and another action still runs.`;

/** Reads the preview into the store. Resolves with the request, with a refusal, or with undefined if it is outdated. */
const readPreview = async (app: App, clock: Clock, effect: EffectOf<'preview-unit'>, signal: AbortSignal) => {
  const { store } = app;
  const { unit, nodes, command } = effect;
  const config = withWatchedUnit(app.config(), effect);
  const connectionTo = (node: string) =>
    nodes.includes(node) ? app.connections?.connection(node) : undefined;
  const cluster = () => previewState(store.getState()).cluster;
  const collectors = nodeCollectors(config, connectionTo, { clock, focusOn, optInCollectors: [], cluster });
  let unitPreview: UnitPreview = {
    unit,
    nodes,
    topology: config.topology,
    inventory: config.inventory,
    observations: [],
  };
  /** Adds what `read` observes on each node. Resolves with false if the preview is no longer needed. */
  const extendPreview = async (read: (node: NodeCollector) => Promise<Observation[]>): Promise<boolean> => {
    const observations = await Promise.all(collectors.map(read));
    if (signal.aborted || !isStillWanted(store.getState(), effect)) return false;
    unitPreview = { ...unitPreview, observations: [...unitPreview.observations, ...observations.flat()] };
    store.dispatch({ kind: 'loaded', data: { unitPreview } });
    return true;
  };
  if (!(await extendPreview((node) => readSnapshot(node, signal)))) return undefined;
  const state = previewState(store.getState());
  if (!hasUnitFacts(state, effect) || !isStillWanted(state, effect)) return noDataText(effect);
  const request = requestOf(state, command);
  if (typeof request === 'string') return request;
  const plan = app.plan(request);
  return (await extendPreview((node) => readForPlan(node, plan, signal))) ? request : undefined;
};

/** Resolves with whether the live facts have received the unit in time. */
const untilUnitFacts = async (
  { store }: App,
  clock: Clock,
  unit: ExtraWatchedUnit,
  signal: AbortSignal,
): Promise<boolean> => {
  const { promise, resolve } = Promise.withResolvers<void>();
  const unsubscribe = store.subscribe((state) => {
    if (hasUnitFacts(state, unit)) resolve();
  });
  const { kind } = await waitAtMost(promise, WAIT_MS, signal, clock);
  unsubscribe();
  return kind === 'value';
};

/** Returns the handlers that preview and run such an action. After `close`, nothing more is planned or sent. */
export const unwatchedUnitEffects = (app: App, clock: Clock) => {
  const closeController = new AbortController();
  const refuse = (reason: string): void => app.store.dispatch({ kind: 'refused', reason });
  const handlers: EffectHandlers<'preview-unit' | 'watch-and-run'> = {
    'preview-unit': async (effect) => {
      // Watching a unit changes the configuration, which would have to wait for the running action.
      if (localRunningRollouts(app.store.getState()).length > 0) return refuse(busyText(effect));
      const readController = new AbortController();
      const read = readPreview(app, clock, effect, readController.signal).catch(() => noDataText(effect));
      const result = await waitAtMost(read, WAIT_MS, closeController.signal, clock);
      readController.abort();
      const request = result.kind === 'value' ? result.value : noDataText(effect);
      if (typeof request === 'string') refuse(request);
      else if (request !== undefined) await app.showPlan(request);
    },
    'watch-and-run': async (effect) => {
      const { unit, nodes, plan, reason } = effect;
      if (app.watchUnit({ unit, nodes }) === 'deferred') return refuse(busyText(effect));
      if (!(await untilUnitFacts(app, clock, effect, closeController.signal)))
        return refuse(noDataText(effect));
      // The runner plans again on the live facts, which must know as much as the preview did.
      const limitWait = readingLimit(clock, plan.uncheckedNodes);
      await limitWait(app.refreshPlanInputs(plan.steps.map((step) => step.plan)));
      if (!closeController.signal.aborted)
        await app.rollouts?.execute(plan, { reason, hasTypedName: !!plan.confirmationText });
    },
  };
  return { handlers, close: () => closeController.abort() };
};
