/**
 * Sets up an action runner on the given connections. The test sets the poll results, and the real code evaluates them.
 */

import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { openAudit } from '../../src/act/audit-file/audit.ts';
import { planAction } from '../../src/act/plan/plan.ts';
import { createRunner, type Runner } from '../../src/act/run/run.ts';
import type { RunnerOptions } from '../../src/act/run/runner-options.ts';
import { systemClock } from '../../src/lib/clock.ts';
import type { Action, ActionRequest, Plan } from '../../src/model/action.ts';
import type { InstanceId } from '../../src/model/inventory.ts';
import type { UnitFacts } from '../../src/model/observation.ts';
import { inspectionOf, type RawInspection } from '../../src/observe/processes/inspect.ts';
import { healthyWorld, inventoryOf, topology, type World } from '../unit/act/world.ts';
import { planRestart } from './plan-restart.ts';

type Poller = {
  down: readonly InstanceId[];
  invocation: string;
  active: string;
  on: boolean;
  /** Facts of other units on node02. */
  units: Readonly<Record<string, Partial<UnitFacts>>>;
  /** Makes a change once the runner has watched the present state for some polls. Changes keep their order. */
  readonly later: (change: () => void) => void;
};

const POLLS_PER_STATE = 6;

export type RunnerFixture = {
  readonly world: World;
  readonly runner: Runner;
  readonly auditFile: string;
  readonly actions: Action[];
  readonly planOf: (request: ActionRequest) => Plan;
  readonly plan: (instance?: InstanceId) => Plan;
  /** Polls every 20 ms while `on` is set. Instances in `down` refuse the connection. */
  readonly poller: Poller;
  readonly auditRecords: () => Record<string, unknown>[];
};

export type RunnerFixtureOptions = Partial<RunnerOptions> & {
  readonly auditFile?: string;
  /** False: the polls bring no data from systemd. */
  readonly hasSnapshots?: boolean;
  /** Answers each inspection of units. Without it, ports and logs are not compared. */
  readonly readUnits?: () => RawInspection;
  /** The plans are for a sudo that asks for a password. */
  readonly sudoNeedsPassword?: boolean;
  readonly units?: Poller['units'];
  /** Evaluated at each check, in addition to `readOnly`. */
  readonly isReadOnly?: () => boolean;
};

export const createRunnerFixture = async (
  connections: RunnerOptions['connections'],
  changes: RunnerFixtureOptions,
): Promise<RunnerFixture> => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-run-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const inventory = inventoryOf(3);
  const {
    auditFile = join(directory, 'audit.jsonl'),
    hasSnapshots = true,
    sudoNeedsPassword = false,
    units = {},
    isReadOnly = () => false,
    readUnits,
    ...rest
  } = changes;
  const world = healthyWorld(inventory, Date.now());
  const actions: Action[] = [];
  const pendingChanges: (() => void)[] = [];
  const later: Poller['later'] = (change) => void pendingChanges.push(change);
  const poller: Poller = { down: [], invocation: 'before', active: 'active', on: true, units, later };
  let watchedPolls = 0;
  const poll = (): void => {
    if (!poller.on) return;
    watchedPolls = pendingChanges.length > 0 && actions.at(-1)?.phase === 'watching' ? watchedPolls + 1 : 0;
    if (watchedPolls > 0 && watchedPolls % POLLS_PER_STATE === 0) pendingChanges.shift()?.();
    world.poll(Date.now(), poller.down);
    if (!hasSnapshots) return;
    world.snapshotUnits(Date.now(), 'node02', {
      'fiberlb.service': { invocation: poller.invocation, active: poller.active },
      ...poller.units,
    });
  };
  poll();
  const timer = setInterval(poll, 20);
  onTestFinished(() => clearInterval(timer));

  const settings: RunnerOptions = {
    topology,
    inventory,
    connections,
    audit: openAudit(auditFile, { name: 'tester' }),
    clock: systemClock,
    readOnly: false,
    cluster: world.cluster,
    subscribe: world.subscribe,
    pollNow: () => {},
    onAction: (action) => actions.push(action),
    stableMs: () => 60,
    minWatchMs: 20_000,
    minCommandMs: 20_000,
    inspect:
      readUnits &&
      (async (node, request) => {
        const response = [inspectionOf(request, Date.now(), readUnits())];
        world.observe([{ kind: 'inspections', node, response }], Date.now());
      }),
    ...rest,
  };
  const { readOnly } = settings;
  const runner = createRunner(
    Object.defineProperty(settings, 'readOnly', { get: () => readOnly || isReadOnly() }),
  );
  return {
    world,
    runner,
    auditFile,
    actions,
    poller,
    // With the expected start times, a test that waits for a timeout would take too long.
    planOf: (request) => ({
      ...planAction({
        ...request,
        cluster: world.cluster(),
        sudo: true,
        sudoNeedsPassword,
      }),
      expectedMs: 0,
    }),
    plan: (instance = 'fiberlb@node02') => ({
      ...planRestart({
        cluster: world.cluster(),
        instance,
        sudo: true,
      }),
      expectedMs: 0,
    }),
    auditRecords: () =>
      existsSync(auditFile)
        ? readFileSync(auditFile, 'utf8')
            .split('\n')
            .slice(0, -1)
            .map((line) => JSON.parse(line) as Record<string, unknown>)
        : [],
  };
};
