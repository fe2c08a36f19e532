/** Lists everything that could be the headline, worst first; each cause appears once. */
import type { CauseId, CauseKind, RootCause } from '../../model/cause.ts';
import type { InstanceId, Inventory } from '../../model/inventory.ts';
import type { Topology } from '../../model/topology.ts';
import { causeCandidate } from './cause-candidate.ts';
import { byCost } from './cost.ts';
import type { Found } from './find-causes.ts';
import { type HeadlineCandidate, RANK } from './headline-candidate.ts';
import { type Judged, subjectsOf } from './judgement.ts';
import { serviceCandidates } from './service-candidate.ts';

/**
 * Puts first what keeps everything else from being seen, then two leaders, which may lose data for good. The rest is
 * ordered by its cost for users.
 */
const leadOf = ({ rank }: HeadlineCandidate): number =>
  rank <= RANK.doubtful ? rank : rank === RANK.twoLeaders ? RANK.quorumLost : RANK.twoLeaders;

/** Causes of a group that none of its failing members has. */
const OF_GROUPS: ReadonlySet<CauseKind> = new Set(['split', 'no-leader', 'starting']);

/** Sorts by the time of the change, earliest first, as far as the polls can tell. */
const inOrder = (causes: readonly RootCause[]): readonly RootCause[] =>
  causes.toSorted((a, b) => a.changed.fromMs - b.changed.fromMs);

/** The highest cost for users first, then the worst rank, then what the fewest others need, then the topology's order. */
export const allCandidates = (
  topology: Topology,
  inventory: Inventory,
  state: Judged,
  { causes, because, tracer }: Found,
): readonly HeadlineCandidate[] => {
  const isCalm =
    causes.length === 0 && [...state.services.values()].every(({ verdict }) => verdict !== 'down');
  if (isCalm) return [];
  const subjects = subjectsOf(topology, state);
  const byId = new Map(causes.map((cause) => [cause.id, cause]));
  const behind = (ids: readonly InstanceId[]): readonly RootCause[] => {
    const found = new Set<CauseId>(ids.flatMap((id) => because.get(id) ?? []));
    return inOrder([...found].flatMap((id) => byId.get(id) ?? []));
  };
  const ofGroup = (service: string): readonly RootCause[] =>
    causes.filter(({ kind, services }) => OF_GROUPS.has(kind) && services.includes(service));
  const services = subjects.flatMap((subject): HeadlineCandidate[] => {
    const { name } = subject.service;
    const found = serviceCandidates(subject, behind, tracer.culprits(name));
    if (found === undefined) return [];
    return [{ ...found, service: name, causes: found.causes.length > 0 ? found.causes : ofGroup(name) }];
  });
  const alone = (cause: RootCause): boolean =>
    services.some((candidate) => candidate.causes.length === 1 && candidate.causes[0] === cause);
  const input = { topology, inventory, state, subjects, alone };
  const place = new Map(topology.services.map(({ name }, index) => [name, index]));
  const placeOf = ({ causes: [cause] }: HeadlineCandidate): number =>
    place.get(cause?.services[0] ?? '') ?? -1;
  const single = causes
    .flatMap((cause) => causeCandidate(cause, input) ?? [])
    .toSorted((a, b) => placeOf(a) - placeOf(b));
  const dearer = byCost(topology, state.capabilities);
  const levels = new Map(topology.services.map(({ name, level }) => [name, level]));
  const levelOf = ({ causes }: HeadlineCandidate): number =>
    Math.max(0, ...causes.flatMap(({ services: [name = ''] }) => levels.get(name) ?? 0));
  // Where nobody has said what users lose, the top of the tree is what they meet.
  const nearer = (a: HeadlineCandidate, b: HeadlineCandidate): number =>
    topology.capabilities.length > 0 ? 0 : levelOf(b) - levelOf(a);
  const ranked = [...services, ...single].toSorted(
    (a, b) => leadOf(a) - leadOf(b) || dearer(a, b) || a.rank - b.rank || nearer(a, b),
  );

  const shown = new Set<CauseId>();
  return ranked.filter((candidate) => {
    // A service that is down without a known cause is always listed.
    const isNew = candidate.causes.length === 0 || candidate.causes.some(({ id }) => !shown.has(id));
    for (const { id } of candidate.causes) shown.add(id);
    return isNew;
  });
};
