/** Decides which levels and services of the tree are unfolded. */
import type { Verdict } from '../model/cluster.ts';
import { isFolded } from '../model/topology/graph.ts';
import { type ServiceName, SYSTEM_LEVEL } from '../model/topology.ts';
import { type AppState, displayedData, type ResourceId } from './state.ts';

const FAULT_VERDICTS: readonly Verdict[] = ['down', 'late', 'degraded'];

const foldedId = (id: ResourceId): ResourceId => `shut:${id}`;

/** Records that the operator has unfolded or folded a row. A folded row is stored as `shut:<id>`. */
export const withFold = (
  choices: ReadonlySet<ResourceId>,
  id: ResourceId,
  isOpen: boolean,
): ReadonlySet<ResourceId> => {
  const next = new Set(choices);
  next.delete(isOpen ? foldedId(id) : id);
  next.add(isOpen ? id : foldedId(id));
  return next;
};

/** True unless a unit of the operating system has failed recently, or the operator has unfolded that level. */
const isSystemLevelFolded = (state: AppState): boolean => {
  const systemServices = state.topology.services.filter(isFolded);
  if (systemServices.length === 0 || state.ui.unfolded.has(`level:${SYSTEM_LEVEL}`)) return false;
  const broken = brokenServices(state);
  return !systemServices.some(({ name }) => broken.has(name));
};

export const foldedLevelsOf = (state: AppState): ReadonlySet<number> =>
  new Set([
    ...state.topology.levels.flatMap(({ number }) =>
      state.ui.unfolded.has(foldedId(`level:${number}`)) ? [number] : [],
    ),
    ...(isSystemLevelFolded(state) ? [SYSTEM_LEVEL] : []),
  ]);

/** The operating system stays unfolded after a recovery, so that a unit that keeps failing does not move the rows. */
const STAYS_UNFOLDED_MS = 120_000;

/** Returns the services with an instance that fails or failed recently. An unreachable node does not count. */
const brokenServices = (state: AppState): ReadonlySet<ServiceName> => {
  const { cluster, events, nowMs } = displayedData(state);
  const broken = new Set<ServiceName>();
  for (const { service, node, verdict } of cluster.instances.values()) {
    const host = cluster.nodes.get(node);
    if (FAULT_VERDICTS.includes(verdict) && host?.reachable && host.overdue === undefined)
      broken.add(service);
  }
  for (const { atMs, subject, from } of events) {
    if (nowMs - atMs > STAYS_UNFOLDED_MS) break;
    if (subject.kind === 'instance' && from !== undefined && FAULT_VERDICTS.includes(from))
      broken.add(subject.service);
  }
  return broken;
};
