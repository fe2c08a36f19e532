/**
 * Tests maintenance windows, which suppress alerts and next steps for a node or an instance. They are stored in the
 * audit log, and a stop by the operator opens one implicitly. The cluster is the built-in PlasmaCloud topology, with
 * nine services on each node.
 */

import { describe, expect, it } from 'vitest';
import { maintenanceIn, maintenanceObservations } from '../../../src/act/audit/maintenance-windows.ts';
import { readAudit } from '../../../src/act/audit/read.ts';
import { auditLine } from '../../../src/act/audit-file/audit.ts';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { writeMaintenance } from '../../../src/app/write-maintenance.ts';
import { NO_ALERTS, nextAlert } from '../../../src/commands/console/alerts.ts';
import { statusText } from '../../../src/commands/status/text.ts';
import { maintenanceScope } from '../../../src/diagnose/maintenance-scope.ts';
import type { ActionTarget } from '../../../src/model/action.ts';
import type { MaintenanceRequest } from '../../../src/model/maintenance-schema.ts';
import type { UnitFacts } from '../../../src/model/observation.ts';
import type { Effect } from '../../../src/state/effects.ts';
import { mount } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import {
  advanceClock,
  afterPolls,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  refuseConnections,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const HOUR = 3_600_000;
const NODE02: ActionTarget = { kind: 'node', node: 'node02' };
const FIBERLB: ActionTarget = { kind: 'instance', service: 'fiberlb', node: 'node02' };
const FAILED = {
  active: 'failed',
  sub: 'failed',
  result: 'exit-code',
  exitCode: 3,
  invocation: 'a',
} as const;

const SSH_CONNECTIONS = ['node02', 'node03'].map(
  (node) => ({ kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } }) as const,
);

type ClusterContext = Pick<World, 'topology' | 'inventory' | 'nowMs'>;

/** The lines that this maintenance request writes to the audit log. */
const auditLinesFor = async (
  { inventory: { cluster }, nowMs }: ClusterContext,
  request: MaintenanceRequest,
  readOnly = false,
) => {
  const lines: string[] = [];
  await writeMaintenance(request, {
    policy: { readOnly },
    cluster,
    nowMs,
    audit: {
      write: async (record) => {
        lines.push(auditLine(record, { name: 'mara' }, { host: 'jump', pid: 1 }));
        return { ok: true };
      },
    },
  });
  return lines;
};

/** The maintenance windows that are read back from these audit lines. */
const observationsFromAudit = (context: ClusterContext, lines: readonly string[]) =>
  maintenanceObservations(maintenanceIn(readAudit(lines).entries, context), context.nowMs);

/** Puts the target into maintenance for an hour, through an audit log that also has a damaged line. */
const withWindow = async (world: World, target: ActionTarget): Promise<World> => {
  const request = { scopes: [maintenanceScope(evaluateWorld(world), target)], forMs: HOUR, reason: 'kernel' };
  return withObservations(
    world,
    observationsFromAudit(world, ['{"damaged', ...(await auditLinesFor(world, request))]),
  );
};

/** These instances are silent, and their units are in this state. */
const worldWithFailed = (
  ids: readonly string[],
  facts: Partial<UnitFacts> = FAILED,
  from = afterPolls(worldWithNodes(), 3),
) =>
  ids.reduce(
    (world, id) => withSnapshot(world, id.split('@')[1] ?? '', [makeUnit(id.split('@')[0] ?? '', facts)]),
    afterPolls(withObservations(from, SSH_CONNECTIONS), 4, refuseConnections(...ids)),
  );

const verdictWithoutMaintenance = (world: World) => evaluateWorld(world).headline.verdictWithoutMaintenance;

describe('a maintenance window', () => {
  it('a maintenance window suppresses alerts and next steps until it expires, while the verdict stays degraded', async () => {
    const before = worldWithFailed(['fiberlb@node02']);
    expect(statusText(evaluateWorld(before))).toMatch(/\n {2}1 .*\n +plasmatop restart fiberlb@node02\n/u);
    const world = await withWindow(before, NODE02);
    const cluster = evaluateWorld(world);
    expect(cluster.headline).toMatchObject({ verdict: 'degraded', verdictWithoutMaintenance: 'ok' });
    expect(plannedSteps(cluster)).toEqual([]);
    const pendingAlertState = nextAlert(NO_ALERTS, {
      ...evaluateWorld(before),
      atMs: world.nowMs - 6000,
    }).state;
    expect(nextAlert(pendingAlertState, evaluateWorld(before)).alert).toBeDefined();
    expect(nextAlert(pendingAlertState, cluster).alert).toBeUndefined();
    expect(
      verdictWithoutMaintenance(worldWithFailed(['fiberlb@node02'], FAILED, advanceClock(world, HOUR))),
    ).toBeUndefined();
  });

  it('a maintenance window keeps the cause and its effect on users in the headline', async () => {
    const { headline } = evaluateWorld(await withWindow(worldWithFailed(['chainfire@node02']), NODE02));
    expect(headline.causes).toMatchObject([{ id: 'failed:chainfire@node02' }]);
    expect(headline.users).toBeDefined();
  });

  it('a maintenance window for a failed instance does not suppress the cluster verdict while the service is starting on another node', async () => {
    const silent = afterPolls(
      worldWithFailed(['fiberlb@node02']),
      2,
      refuseConnections('fiberlb@node02', 'fiberlb@node03'),
    );
    const starting = makeUnit('fiberlb', {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - 1000,
    });
    const cluster = evaluateWorld(await withWindow(withSnapshot(silent, 'node03', [starting]), FIBERLB));
    expect(cluster.instances.get('fiberlb@node03')?.verdict).toBe('starting');
    expect(cluster.headline.verdictWithoutMaintenance).toBeUndefined();
  });

  it('a maintenance window on node02 puts the fault there last among the causes, and the headline names a fault on node03 instead', async () => {
    const cluster = evaluateWorld(
      await withWindow(worldWithFailed(['chainfire@node02', 'fiberlb@node03']), NODE02),
    );
    expect(cluster.headline.verdictWithoutMaintenance).toBeUndefined();
    expect(cluster.headline.cause).toMatch(/^fiberlb on node03/u);
    expect(cluster.causes.at(-1)).toMatchObject({ nodes: ['node02'], inMaintenance: true });
  });

  it('a maintenance window excludes its node from the automatic fix of a cause that spans two nodes', async () => {
    const cluster = evaluateWorld(
      await withWindow(worldWithFailed(['fiberlb@node02', 'fiberlb@node03']), NODE02),
    );
    expect(cluster.headline.verdictWithoutMaintenance).toBeUndefined();
    const steps = plannedSteps(cluster);
    expect(steps).toContainEqual(
      expect.objectContaining({ nodes: ['node02'], why: 'maintenance by mara: kernel' }),
    );
    expect(steps.flatMap(({ action }) => action?.target.node ?? [])).toEqual(['node03']);
  });

  it('a maintenance window never covers a lost quorum', async () => {
    const world = await withWindow(worldWithFailed(['chainfire@node02', 'chainfire@node03']), NODE02);
    const { headline, causes } = evaluateWorld(await withWindow(world, { kind: 'node', node: 'node03' }));
    expect([headline.verdict, headline.verdictWithoutMaintenance, causes[0]?.inMaintenance]).toEqual([
      'down',
      undefined,
      undefined,
    ]);
  });

  it('a maintenance window covers an existing unit failure, but not a later failure of that unit', async () => {
    const world = await withWindow(worldWithFailed(['fiberlb@node02']), FIBERLB);
    expect(verdictWithoutMaintenance(world)).toBe('ok');
    expect(
      verdictWithoutMaintenance(worldWithFailed(['fiberlb@node02'], { ...FAILED, invocation: 'b' }, world)),
    ).toBeUndefined();
  });

  it('a maintenance window is opened by an audited stop, and lasts until the unit has run again', () => {
    const stop = JSON.stringify({
      ...{ id: '1', phase: 'intent', ts: new Date(START_MS).toISOString(), cluster: 'test', verb: 'stop' },
      ...{ target: 'fiberlb@node02', node: 'node02', previousRuns: { 'fiberlb.service': 'a' } },
    });
    const verdictInInvocation = (invocation: string) => {
      const world = worldWithFailed(['fiberlb@node02'], { active: 'inactive', sub: 'dead', invocation });
      return verdictWithoutMaintenance(withObservations(world, observationsFromAudit(world, [stop])));
    };
    expect([verdictInInvocation('a'), verdictInInvocation('b')]).toEqual(['ok', undefined]);
  });

  it('a successful stop opens a maintenance window and a successful start ends the window, while failed actions change nothing', () => {
    const world = worldWithNodes();
    const auditOutcome = (verb: string, outcome: string) =>
      JSON.stringify({
        ...{
          id: verb,
          phase: 'outcome',
          ts: new Date(START_MS).toISOString(),
          cluster: 'test',
          verb,
          outcome,
        },
        ...{ target: 'fiberlb@node02', node: 'node02', previousRuns: { 'fiberlb.service': 'a' } },
      });
    const stop = auditOutcome('stop', 'succeeded');
    const audits = [
      [stop],
      [auditOutcome('stop', 'failed')],
      [stop, auditOutcome('start', 'failed')],
      [stop, auditOutcome('start', 'succeeded')],
    ];
    expect(audits.map((lines) => observationsFromAudit(world, lines).length)).toEqual([1, 0, 1, 0]);
    const verdictWithUnit = (facts: (monotonicMs: number) => Partial<UnitFacts>) => {
      const { monotonicMs = 0 } =
        evaluateWorld(worldWithFailed(['fiberlb@node02'])).facts.units.get('node02') ?? {};
      const down = worldWithFailed(['fiberlb@node02'], {
        ...FAILED,
        inactiveExitMs: 1,
        ...facts(monotonicMs),
      });
      return verdictWithoutMaintenance(withObservations(down, observationsFromAudit(down, [stop])));
    };
    expect(verdictWithUnit(() => ({ inactiveEnterMs: 2 }))).toBe('ok');
    expect(verdictWithUnit((now) => ({ inactiveEnterMs: now }))).toBeUndefined();
    expect(
      verdictWithUnit((now) => ({ active: 'inactive', sub: 'dead', inactiveExitMs: now })),
    ).toBeUndefined();
  });

  it('a maintenance window that was opened for a failing check does not cover a later crash of the unit', async () => {
    const world = await withWindow(worldWithFailed(['fiberlb@node02'], {}), FIBERLB);
    expect(verdictWithoutMaintenance(world)).toBe('ok');
    expect(verdictWithoutMaintenance(worldWithFailed(['fiberlb@node02'], FAILED, world))).toBeUndefined();
  });

  it('a maintenance window is opened and ended with :maintenance, and is shown in the header', async () => {
    const store = sampleStore('healthy');
    const effects: Effect[] = [];
    store.onEffect((effect) => effects.push(effect));
    const screen = mount(store);
    expect(screen.press('2', 'j', ':', 'maintenance', '\r')).toContain('Maintenance on node02');
    screen.press('\r');
    const request = { scopes: [{ target: NODE02 }], forMs: HOUR };
    expect(effects).toEqual([{ kind: 'maintenance', request }]);
    const state = store.getState();
    expect(await auditLinesFor(state, request, true)).toEqual([]);
    const lines = await auditLinesFor(state, { ...request, reason: 'kernel' });
    store.dispatch({
      kind: 'observed',
      observations: observationsFromAudit(state, lines),
      nowMs: state.nowMs,
    });
    expect(screen.text()).toMatch(/node02 · maintenance until \d\d:02 by mara: kernel/u);
    expect(screen.press(':', 'maintenance', '\r')).toContain('End maintenance on node02');
    expect(
      observationsFromAudit(state, [...lines, ...(await auditLinesFor(state, { scopes: request.scopes }))]),
    ).toEqual([]);
    store.dispatch({ kind: 'tick', nowMs: state.nowMs + HOUR });
    expect(store.getState().ui.notice?.text).toMatch(/has run out.*node02/u);
  });
});
