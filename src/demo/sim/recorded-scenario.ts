/**
 * Makes a scenario of a recorded incident: the same faults in the same order, at the same distances in time. What follows
 * from them is simulated. Pure.
 */
import { mayExplain } from '../../diagnose/logs/error-line.ts';
import { createIncident } from '../../history/incident/incident.ts';
import { isFault, type Judged, type SeenCause } from '../../history/incident/seen-causes.ts';
import type { Span } from '../../history/incident/tracker.ts';
import type { Job } from '../../model/action.ts';
import type { RootCause } from '../../model/cause.ts';
import type { Inventory } from '../../model/inventory.ts';
import { partsOf } from '../../model/resource-ref.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { type Fault, type Scenario, slowestFits } from './scenarios.ts';

/** A moment of a recording, as far as it is needed. */
type SeenMoment = Judged & { readonly inventory: Inventory; readonly jobs: readonly Job[] };

export type RecordedScenario = {
  readonly scenario: Scenario;
  /** "chainfire on node02: failed, exit 3". */
  readonly simulated: readonly string[];
  /** What the demo cannot simulate, in the same words. */
  readonly leftOut: readonly string[];
};

/** The console shows the healthy cluster first. */
const LEAD_MS = 5000;
/** What systemd has mended by then needs nobody. */
const BRIEF_MS = 30_000;

/** Exit codes of killed processes as shells report them. */
const exitCodeOf = ({ exitHow, exitCode = 0 }: { exitHow?: number; exitCode?: number }): number =>
  (exitHow === undefined || exitHow === 1 ? exitCode : 128 + exitCode) || 1;

const faultOf = ({ kind, subjects }: RootCause, subject: string, moment: SeenMoment): Fault | undefined => {
  const { cluster, facts, topology } = moment;
  const { name, node } = partsOf(subject);
  if (kind === 'unreachable') return { kind: 'vanish', node: subject };
  const service = serviceByName(topology, name);
  if (service === undefined) return undefined;
  const { unit } = service;
  if (kind === 'split') {
    if (subject !== subjects[0]) return undefined;
    const fault = cluster.services.get(name)?.quorum?.faults.find((one) => one.kind === 'two-leaders');
    return fault && { kind: 'split', service: name, apart: fault.nodes.slice(0, 1) };
  }
  const instance = cluster.instances.get(`${name}@${node}`);
  if (instance === undefined) return undefined;
  if (kind === 'slow') {
    const delayMs = Math.max(slowestFits(topology, name), Math.min(instance.latencyMs ?? 0, 1300));
    return { kind: 'slow', node, service: name, delayMs, heals: true };
  }
  if (kind === 'stopped') return { kind: 'stop', node, unit };
  if (kind !== 'failed') return undefined;
  const end = instance.reason?.kind === 'failed' ? instance.reason.end : {};
  const logged = facts.pushed.get(node)?.logs.get(unit) ?? [];
  const line = logged.findLast((one) => one.from === 'unit' && mayExplain(one))?.text;
  return {
    ...{ kind: 'exits', node, unit, code: exitCodeOf(end), afterMs: 300, kills: true },
    ...(line !== undefined && { line }),
    heals: { by: 'restart', times: 1 },
  };
};

/** The state and the log of a unit arrive one after the other. */
const detailsIn = (fault: Fault): number =>
  fault.kind === 'exits' ? Number(fault.line !== undefined) + Number(fault.code !== 1) : 0;

type Seen = { readonly atMs: number; readonly fault: Fault };

/** Takes the moments of one incident, oldest first; `scenario` is what they make together. */
export const createRecordedScenario = () => {
  const { add, incident } = createIncident();
  const seen = new Map<string, readonly Seen[]>();
  /** A restart had left them stopped; the simulated one does so, too. */
  const leftBehind = new Set<string>();
  const jobs = new Map<string, Job>();
  let inventory: Inventory | undefined;

  /** How many restarts it took; none if systemd's own was enough. What was never mended, one restart mends. */
  const restartsFor = (cause: SeenCause, subject: string, fromMs: number, unit: string): number => {
    const end = cause.endings.find((one) => one.subject === subject);
    if (end?.how === 'restarted' && end.atMs - fromMs < BRIEF_MS) return 0;
    const { node } = partsOf(subject);
    const helping = [...jobs.values()].filter(
      ({ plan, startedAtMs, isUnsent }) =>
        plan.target.node === node &&
        plan.verb !== 'stop' &&
        [...plan.units, ...plan.starts, ...plan.takesAlong].includes(unit) &&
        isUnsent === undefined &&
        startedAtMs >= fromMs &&
        startedAtMs <= (end?.atMs ?? 0),
    );
    return Math.max(1, helping.length);
  };

  const faultsIn = (cause: SeenCause): readonly Seen[] =>
    cause.subjects.flatMap((subject): readonly Seen[] => {
      const { fromMs, toMs = Number.POSITIVE_INFINITY, stops, began } = cause;
      const found = (seen.get(subject) ?? []).filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
      const [best] = found.toSorted((one, other) => detailsIn(other.fault) - detailsIn(one.fault));
      if (best === undefined) return [];
      const { fault } = best;
      const atMs = stops.find((stop) => stop.subject === subject)?.atMs ?? began?.toMs ?? fromMs;
      if (fault.kind !== 'exits') return [{ atMs, fault }];
      const times = restartsFor(cause, subject, atMs, fault.unit);
      return [{ atMs, fault: { ...fault, heals: { by: 'restart', times } } }];
    });

  return {
    add: (moment: SeenMoment): void => {
      add(moment);
      inventory = moment.inventory;
      for (const job of moment.jobs) jobs.set(job.id, job);
      for (const cause of moment.cluster.causes.filter(isFault)) {
        for (const subject of cause.subjects) {
          if (cause.kind === 'left-behind') leftBehind.add(subject);
          const known = seen.get(subject) ?? [];
          const fault = faultOf(cause, subject, moment);
          if (fault === undefined || JSON.stringify(known.at(-1)?.fault) === JSON.stringify(fault)) continue;
          seen.set(subject, [...known, { atMs: moment.nowMs, fault }]);
        }
      }
    },
    /** Undefined if nothing was wrong. */
    scenario: (within?: Span): RecordedScenario | undefined => {
      const causes = incident(within)?.causes;
      if (causes === undefined || inventory === undefined) return undefined;
      const all = causes
        .map((cause) => ({ ...cause, words: `${cause.where}: ${cause.why}`, faults: faultsIn(cause) }))
        .filter((one) => one.faults.length > 0 || !one.subjects.every((subject) => leftBehind.has(subject)));
      const faults = all.flatMap((one) => one.faults);
      const startMs = Math.min(...faults.map(({ atMs }) => atMs)) - LEAD_MS;
      const wordsOf = (isSimulated: boolean): readonly string[] =>
        all.filter((one) => one.faults.length > 0 === isSimulated).map(({ words }) => words);
      return {
        scenario: {
          ...{ name: 'recorded', begins: 'settled', certificates: new Map() },
          timeline: faults.map(({ atMs, fault }) => ({ atMs: atMs - startMs, fault })),
          services: new Map(inventory.nodes.map(({ name, services }) => [name, services])),
        },
        simulated: wordsOf(true),
        leftOut: wordsOf(false),
      };
    },
  };
};
