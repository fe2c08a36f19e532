import { describe, expect, it } from 'vitest';
import { maintenanceIn, maintenanceObservations } from '../../../src/act/audit/maintenance-windows.ts';
import { readAudit } from '../../../src/act/audit/read.ts';
import { auditLine } from '../../../src/act/audit-file/audit.ts';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { writeMaintenance } from '../../../src/app/write-maintenance.ts';
import { NO_ALERTS, nextAlert } from '../../../src/commands/console/alerts.ts';
import { statusText } from '../../../src/commands/status/text.ts';
import type { ActionTarget } from '../../../src/model/action.ts';
import type { MaintenanceRequest } from '../../../src/model/maintenance-schema.ts';
import { maintenanceScope } from '../../../src/model/maintenance-windows.ts';
import type { UnitFacts } from '../../../src/model/observation.ts';
import type { Effect } from '../../../src/state/effects.ts';
import { mount } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { judged, later, looked, rounds, START, seen, silentOn, unit, type World, worldOf } from './world.ts';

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

const LINKS = ['node02', 'node03'].map(
  (node) => ({ kind: 'connection', node, connection: { state: 'up', sinceMs: START } }) as const,
);

type Place = Pick<World, 'topology' | 'inventory' | 'nowMs'>;

const linesOf = async (
  { inventory: { cluster }, nowMs }: Place,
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

const factsOf = (place: Place, lines: readonly string[]) =>
  maintenanceObservations(maintenanceIn(readAudit(lines).entries, place), place.nowMs);

const withWindow = async (world: World, target: ActionTarget): Promise<World> => {
  const request = { scopes: [maintenanceScope(judged(world), target)], forMs: HOUR, reason: 'kernel' };
  return seen(world, factsOf(world, ['{"damaged', ...(await linesOf(world, request))]));
};

/** These instances are silent, and their units are in this state. */
const broken = (ids: readonly string[], facts: Partial<UnitFacts> = FAILED, from = rounds(worldOf(), 3)) =>
  ids.reduce(
    (world, id) => looked(world, id.split('@')[1] ?? '', [unit(id.split('@')[0] ?? '', facts)]),
    rounds(seen(from, LINKS), 4, silentOn(...ids)),
  );

const verdictWithoutMaintenance = (world: World) => judged(world).headline.verdictWithoutMaintenance;

describe('maintenance', () => {
  it('pages nobody and has no steps, but is not green, and runs out', async () => {
    const before = broken(['fiberlb@node02']);
    expect(statusText(judged(before))).toMatch(/\n {2}1 .*\n +plasmatop restart fiberlb@node02\n/u);
    const world = await withWindow(before, NODE02);
    const cluster = judged(world);
    expect(cluster.headline).toMatchObject({ verdict: 'degraded', verdictWithoutMaintenance: 'ok' });
    expect(plannedSteps(cluster)).toEqual([]);
    const due = nextAlert(NO_ALERTS, { ...judged(before), atMs: world.nowMs - 6000 }).state;
    expect(nextAlert(due, judged(before)).alert).toBeDefined();
    expect(nextAlert(due, cluster).alert).toBeUndefined();
    expect(verdictWithoutMaintenance(broken(['fiberlb@node02'], FAILED, later(world, HOUR)))).toBeUndefined();
  });

  it('keeps the cause and its effect on users in the headline', async () => {
    const { headline } = judged(await withWindow(broken(['chainfire@node02']), NODE02));
    expect(headline.causes).toMatchObject([{ id: 'failed:chainfire@node02' }]);
    expect(headline.users).toBeDefined();
  });

  it('does not cover another member of the service that is still starting', async () => {
    const silent = rounds(broken(['fiberlb@node02']), 2, silentOn('fiberlb@node02', 'fiberlb@node03'));
    const starting = unit('fiberlb', { active: 'activating', sub: 'start', inactiveExitMs: 999_000 });
    const cluster = judged(await withWindow(looked(silent, 'node03', [starting]), FIBERLB));
    expect(cluster.instances.get('fiberlb@node03')?.verdict).toBe('starting');
    expect(cluster.headline.verdictWithoutMaintenance).toBeUndefined();
  });

  it('ranks last beside a fault of another node, which pages', async () => {
    const cluster = judged(await withWindow(broken(['chainfire@node02', 'fiberlb@node03']), NODE02));
    expect(cluster.headline.verdictWithoutMaintenance).toBeUndefined();
    expect(cluster.headline.cause).toMatch(/^fiberlb on node03/u);
    expect(cluster.causes.at(-1)).toMatchObject({ nodes: ['node02'], inMaintenance: true });
  });

  it('leaves its part of a shared cause to a person', async () => {
    const cluster = judged(await withWindow(broken(['fiberlb@node02', 'fiberlb@node03']), NODE02));
    expect(cluster.headline.verdictWithoutMaintenance).toBeUndefined();
    const steps = plannedSteps(cluster);
    expect(steps).toContainEqual(
      expect.objectContaining({ nodes: ['node02'], why: 'maintenance by mara: kernel' }),
    );
    expect(steps.flatMap(({ action }) => action?.target.node ?? [])).toEqual(['node03']);
  });

  it('never covers a lost quorum', async () => {
    const world = await withWindow(broken(['chainfire@node02', 'chainfire@node03']), NODE02);
    const { headline, causes } = judged(await withWindow(world, { kind: 'node', node: 'node03' }));
    expect([headline.verdict, headline.verdictWithoutMaintenance, causes[0]?.inMaintenance]).toEqual([
      'down',
      undefined,
      undefined,
    ]);
  });

  it('covers an old failure, but not the next one', async () => {
    const world = await withWindow(broken(['fiberlb@node02']), FIBERLB);
    expect(verdictWithoutMaintenance(world)).toBe('ok');
    expect(
      verdictWithoutMaintenance(broken(['fiberlb@node02'], { ...FAILED, invocation: 'b' }, world)),
    ).toBeUndefined();
  });

  it('follows from a stop, until the unit has run again', () => {
    const stop = JSON.stringify({
      ...{ id: '1', phase: 'intent', ts: new Date(START).toISOString(), cluster: 'test', verb: 'stop' },
      ...{ target: 'fiberlb@node02', node: 'node02', before: { 'fiberlb.service': 'a' } },
    });
    const inRun = (invocation: string) => {
      const world = broken(['fiberlb@node02'], { active: 'inactive', sub: 'dead', invocation });
      return verdictWithoutMaintenance(seen(world, factsOf(world, [stop])));
    };
    expect([inRun('a'), inRun('b')]).toEqual(['ok', undefined]);
  });

  it('follows only from a stop that has worked, and ends with a start', () => {
    const world = worldOf();
    const act = (verb: string, outcome: string) =>
      JSON.stringify({
        ...{ id: verb, phase: 'outcome', ts: new Date(START).toISOString(), cluster: 'test', verb, outcome },
        ...{ target: 'fiberlb@node02', node: 'node02', before: { 'fiberlb.service': 'a' } },
      });
    const stop = act('stop', 'succeeded');
    const audits = [
      [stop],
      [act('stop', 'failed')],
      [stop, act('start', 'failed')],
      [stop, act('start', 'succeeded')],
    ];
    expect(audits.map((lines) => factsOf(world, lines).length)).toEqual([1, 0, 1, 0]);
    const whenUnit = (facts: (monotonicMs: number) => Partial<UnitFacts>) => {
      const { monotonicMs = 0 } = judged(broken(['fiberlb@node02'])).facts.units.get('node02') ?? {};
      const down = broken(['fiberlb@node02'], { ...FAILED, inactiveExitMs: 1, ...facts(monotonicMs) });
      return verdictWithoutMaintenance(seen(down, factsOf(down, [stop])));
    };
    expect(whenUnit(() => ({ inactiveEnterMs: 2 }))).toBe('ok');
    expect(whenUnit((now) => ({ inactiveEnterMs: now }))).toBeUndefined();
    expect(whenUnit((now) => ({ active: 'inactive', sub: 'dead', inactiveExitMs: now }))).toBeUndefined();
  });

  it('covers a failing check, but not the crash after it', async () => {
    const world = await withWindow(broken(['fiberlb@node02'], {}), FIBERLB);
    expect(verdictWithoutMaintenance(world)).toBe('ok');
    expect(verdictWithoutMaintenance(broken(['fiberlb@node02'], FAILED, world))).toBeUndefined();
  });

  it('takes four keys for a node, is told in the header, and is ended by the same key', async () => {
    const store = sampleStore('healthy');
    const effects: Effect[] = [];
    store.onEffect((effect) => effects.push(effect));
    const screen = mount(store);
    expect(screen.press('2', 'j', ':', 'maintenance', '\r')).toContain('Maintenance on node02');
    screen.press('\r');
    const request = { scopes: [{ target: NODE02 }], forMs: HOUR };
    expect(effects).toEqual([{ kind: 'maintenance', request }]);
    const state = store.getState();
    expect(await linesOf(state, request, true)).toEqual([]);
    const lines = await linesOf(state, { ...request, reason: 'kernel' });
    store.dispatch({ kind: 'observed', observations: factsOf(state, lines), nowMs: state.nowMs });
    expect(screen.text()).toMatch(/node02 · maintenance until \d\d:02 by mara: kernel/u);
    expect(screen.press(':', 'maintenance', '\r')).toContain('End maintenance on node02');
    expect(factsOf(state, [...lines, ...(await linesOf(state, { scopes: request.scopes }))])).toEqual([]);
    store.dispatch({ kind: 'tick', nowMs: state.nowMs + HOUR });
    expect(store.getState().ui.notice?.text).toMatch(/has run out.*node02/u);
  });
});
