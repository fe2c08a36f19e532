/** Reduces the forecast of an interruption to the one worst thing that users lose, and ranks such losses. Pure. */

import { capabilitySentence, forUsers } from '../../diagnose/impact/user-impact.ts';
import type { CapabilityChange, Consequences } from '../../diagnose/what-if/forecast-types.ts';
import { isWorsened } from '../../diagnose/what-if/sentence.ts';
import type { UserLoss } from '../../model/action.ts';
import { membersOf } from '../../model/lookup.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { replicatesAsynchronously } from '../../model/topology/replication.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';

const MILDEST_FIRST: readonly UserLoss['kind'][] = ['service', 'degraded', 'outage'];

/** Returns 0 without a loss, and a higher number for a worse one. */
export const lossRank = (loss: UserLoss | undefined): number =>
  loss === undefined ? 0 : MILDEST_FIRST.indexOf(loss.kind) + 1;

/** Of equally bad losses, the one that is nearest to the users says most. */
export const worstLoss = (losses: readonly (UserLoss | undefined)[]): UserLoss | undefined =>
  sortByScores(losses, (loss) => [lossRank(loss), loss?.weight ?? 0])[0];

const highestLevel = (topology: Topology, names: readonly ServiceName[]): number =>
  Math.max(0, ...names.map((name) => serviceByName(topology, name)?.level ?? 0));

/** Names the lost services that are stopped themselves: first those that lose a primary, then the nearest to the users. */
const stoppedTitles = ({ lostServiceNames, during }: Consequences): readonly string[] => {
  const services = lostServiceNames
    .flatMap((name) => serviceByName(during.topology, name) ?? [])
    .filter((service) => !isSystemOrJob(service));
  const losses = services.flatMap((service) => {
    const runs = membersOf(during, service.name).map(({ unit }) => unit === undefined || isUp(unit));
    return runs.includes(false)
      ? { ...service, isPrimary: runs.includes(true) && replicatesAsynchronously(service) }
      : [];
  });
  return sortByScores(losses, ({ isPrimary, level }) => [isPrimary, level]).map(({ title, isPrimary }) =>
    isPrimary ? `the ${title} primary` : title,
  );
};

/** A capability is what users themselves do, so it outweighs the level of any service. */
const CAPABILITY_WEIGHT = 1000;

type DescribedLoss = Omit<UserLoss, 'services'>;

/** The losses that the topology describes: one for all capabilities in this `status`, and one for each effect. */
const describedLosses = (
  consequences: Consequences,
  status: 'lost' | 'degraded',
): readonly DescribedLoss[] => {
  const { topology } = consequences.during;
  const kind = status === 'lost' ? 'outage' : 'degraded';
  const isNew = (change: CapabilityChange): boolean => isWorsened(change) && change.during === status;
  const capabilities = forUsers(topology, consequences.capabilities.filter(isNew));
  if (capabilities.length > 0) {
    const text = capabilitySentence(capabilities, status === 'lost' ? 'fail' : 'are degraded');
    return [{ kind, text, weight: CAPABILITY_WEIGHT + capabilities.length }];
  }
  // A partial loss gets a title such as "PHP is degraded", which says less than the name of the lost service.
  return consequences.effects
    .filter(
      (effect) => isNew(effect) && (effect.title === effect.id || stoppedTitles(consequences).length === 0),
    )
    .map(({ title, because, isGuess }) => ({
      kind,
      text: title,
      weight: highestLevel(topology, because),
      ...(isGuess && { isGuess }),
    }));
};

/** Returns the worst loss; undefined if every service keeps working, and the topology predicts no effect. */
export const userLossOf = (consequences: Consequences): UserLoss | undefined => {
  const services = stoppedTitles(consequences);
  const weight = highestLevel(consequences.during.topology, consequences.lostServiceNames);
  const losses: readonly DescribedLoss[] = [
    ...describedLosses(consequences, 'lost'),
    ...describedLosses(consequences, 'degraded'),
    ...(services.length > 0 && !consequences.isHarmless ? [{ kind: 'service', weight } as const] : []),
  ];
  return worstLoss(losses.map((loss) => ({ ...loss, services })));
};
