/**
 * Collects the status that programs put into their process titles, which every account may read. PostgreSQL shows its
 * role and its lock waits there. The rules come from `known/`. A title may hold a client's address, so only the results
 * of the rules leave this file.
 */

import { instanceOfUnit } from '../../diagnose/signals/delays.ts';
import { waitStates, waitsFor } from '../../diagnose/signals/waits.ts';
import { pause } from '../../lib/pause.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import type { InnerFault, TitleReading, TitleRules } from '../../model/inside.ts';
import type { NodeName } from '../../model/inventory.ts';
import { assessmentOf } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { isUp } from '../../model/unit.ts';
import { defineCollector } from './collector.ts';
import { linesOf } from './parts.ts';

/** A rule must hold for this long, ms. Most lock waits are far shorter, and a standby reconnects every 5 s. */
const LASTING_MS = 10_000;
/** The time between two readings while no rule matches, and while one does, ms. */
const CALM_MS = 10_000;
const ALERT_MS = 2000;
const TITLE_CHARS = 300;
const QUOTED_CHARS = 40;

/** Lists the processes to which the rules apply. */
export const titlesCommand = (watched: readonly { rules: Pick<TitleRules, 'program'> }[]) => {
  const programs = new Set(watched.map(({ rules }) => rules.program));
  return ['ps', '-ww', '-o', 'pid,etimes,unit:100,args', '-C', [...programs].join(',')];
};

type Process = { readonly pid: string; readonly unit: string; readonly title: string };

/** Leaves out processes younger than a second, because a refused standby briefly has a WAL receiver at each attempt. */
const parseProcesses = (stdout: string): readonly Process[] =>
  linesOf(stdout).flatMap((line) => {
    const [start, pid = '', unit = ''] = /^ *(\d{1,9}) +[1-9]\d{0,11} (\S{1,100}) +/u.exec(line) ?? [];
    return start ? { pid, unit, title: line.slice(start.length, start.length + TITLE_CHARS).trimEnd() } : [];
  });

const matching = (processes: readonly Process[], source: string) => {
  const pattern = new RegExp(source, 'u');
  return processes.flatMap(({ pid, title }) => {
    const found = pattern.exec(title);
    return found ? { pid, quoted: sanitiseLine(found[1] ?? '', QUOTED_CHARS) } : [];
  });
};

type State = {
  /** Since when each process has matched each pattern without a break, by our clock, ms. */
  matchedSince: ReadonlyMap<string, number>;
  readings: readonly TitleReading[];
  /** The invocation ids of the units at the last reading, and when the next reading is due, monotonic ms. */
  invocations: string;
  dueMs: number;
};

type Watched = {
  readonly unit: UnitFacts;
  readonly rules: TitleRules;
  /** Slow requests are traced to the unit. */
  readonly isAwaited: boolean;
};

const segmentsIn = (processes: readonly Process[], { archive }: TitleRules) => {
  const [written, awaited] = archive
    ? [archive.written, archive.awaited].map((one) => matching(processes, one)[0])
    : [];
  return {
    ...(written && { writtenSegment: written.quoted }),
    ...(awaited && { awaitedSegment: awaited.quoted }),
  };
};

const isAwaitedOn = (cluster: ClusterHealth, node: NodeName, { unit }: UnitFacts): boolean => {
  const instance = instanceOfUnit(cluster, node, unit);
  return (
    instance !== undefined &&
    waitsFor(cluster).has(instance) &&
    waitStates(cluster).get(instance)?.delay.isHarmful === true
  );
};

/** Applies the rules to one listing. `isMatched`: a rule matches now. `isOpen`: a match is too recent to count yet. */
const applyRules = (watched: readonly Watched[], all: readonly Process[], state: State, nowMs: number) => {
  const matchedSince = new Map<string, number>();
  const results = watched.map(({ unit: { unit, id = unit, invocation }, rules, isAwaited }) => {
    const processes = all.filter((one) => one.unit === id);
    const before = state.readings.find((one) => one.unit === unit && one.invocation === invocation)?.fault;
    // A replica that moves on to the next segment makes progress, so its matches begin anew.
    const segments = segmentsIn(processes, rules);
    /** Returns the matching processes, sorted by how long they have matched, longest first. */
    const track = (pattern: string) =>
      matching(processes, pattern)
        .map((match) => {
          const key = `${invocation} ${match.pid} ${pattern} ${segments.awaitedSegment}`;
          const sinceMs = state.matchedSince.get(key) ?? nowMs;
          matchedSince.set(key, sinceMs);
          return { ...match, sinceMs };
        })
        .toSorted((a, b) => a.sinceMs - b.sinceMs);
    const matches = rules.faults.flatMap(({ has, with: companion, lacks, blocks, ...fault }) => {
      const [first, second] = lacks !== undefined && matching(processes, lacks).length > 0 ? [] : track(has);
      const [other] = first === undefined || companion === undefined ? [first] : track(companion);
      const isHarmful = blocks === undefined || isAwaited || (blocks === 'anybody' && second !== undefined);
      return first && other && isHarmful
        ? { fault, first, other, sinceMs: Math.max(first.sinceMs, other.sinceMs) }
        : [];
    });
    // A known fault continues while sessions time out and others take their place.
    const lasting = matches.find(({ fault, sinceMs }) =>
      fault.kind === before?.kind ? nowMs > sinceMs : nowMs - sinceMs >= LASTING_MS,
    );
    const fault: InnerFault | undefined = lasting && {
      ...lasting.fault,
      means: lasting.fault.means
        .replace('{match}', () => lasting.first.quoted)
        .replace('{other}', () => lasting.other.quoted)
        .replace('{pid}', lasting.other.pid),
      sinceMs: lasting.fault.kind === before?.kind ? before.sinceMs : lasting.sinceMs,
    };
    const role = rules.roles?.find(({ has }) => matching(processes, has).length > 0)?.role;
    const reading = { unit, invocation, ...segments, ...(role && { role }), ...(fault && { fault }) };
    return { reading, isMatched: matches.length > 0 };
  });
  state.matchedSince = matchedSince;
  state.readings = results.map(({ reading }) => reading);
  return {
    isMatched: results.some(({ isMatched }) => isMatched),
    isOpen: results.some(({ isMatched, reading }) => isMatched && reading.fault === undefined),
  };
};

export const titlesCollector = defineCollector({
  name: 'titles',
  sees: { subject: 'roles and lock waits', hides: 'faults' },
  // Most runs send no command.
  everyMs: ALERT_MS,
  // A match counts only after `LASTING_MS`, so slower polling would report a lock wait too late.
  maySlowDown: ({ readings }) => readings.length === 0,
  isDue: (_, before) => before === undefined,
  // The risk of an action depends on which member is the primary now.
  dueAt: ['plan', 'send'],
  maxWaitMs: 5000,
  keepsState: true,
  newState: (): State => ({ matchedSince: new Map(), readings: [], invocations: '', dueMs: 0 }),
  read: async ({ shell, clock, cluster, node, topology, snapshot, plans }, state) => {
    const watched = (snapshot?.units ?? []).filter(isUp).flatMap((unit) => {
      const rules = serviceByUnit(topology, unit.unit)?.titles;
      const isAwaited = cluster !== undefined && isAwaitedOn(assessmentOf(cluster), node.name, unit);
      return rules ? { unit, rules, isAwaited } : [];
    });
    if (watched.length === 0) return snapshot && topology.services.length > 0 ? [] : undefined;
    const invocations = watched.map(({ unit }) => unit.invocation).join();
    const isNewRun = invocations !== state.invocations;
    if (!isNewRun && !plans?.length && clock.monotonic() < state.dueMs) return state.readings;
    const isFirst = !cluster?.facts.titles.get(node.name)?.length;
    const endMs = clock.monotonic() + LASTING_MS + ALERT_MS;
    for (;;) {
      const ran = await shell.run(titlesCommand(watched), { isShared: true });
      if (!ran.ok) return undefined;
      const { isMatched, isOpen } = applyRules(watched, parseProcesses(ran.stdout), state, clock.now());
      state.invocations = invocations;
      // The processes of a new run may be too young to show its role.
      state.dueMs = isMatched || isNewRun ? 0 : clock.monotonic() + CALM_MS;
      // A title has no timestamp, so the first reading is repeated until each match ends or has lasted long enough.
      if (!isFirst || !isOpen || clock.monotonic() > endMs || shell.signal.aborted) return state.readings;
      await pause(ALERT_MS / 2, shell.signal);
    }
  },
});
