/** Adds what a person has to do before a start can succeed, once for all units that fail for the same reason. */
import { targetName } from '../../model/actions/action-name.ts';
import { plural } from '../../model/text/durations.ts';
import { diskObstacle, obstacleOn } from '../causes/obstacle.ts';
import type { Obstacle } from '../logs/known-errors.ts';
import { type Candidate, type NextStepsInput, unitOf } from './candidate.ts';

type Held = { readonly one: Candidate; readonly obstacle: Obstacle; readonly isTried: boolean };

const heldBy = (input: NextStepsInput, one: Candidate): Held | undefined => {
  const [node = ''] = one.nodes;
  const unit = unitOf(input, one);
  const [id] = one.brings;
  const disk = diskObstacle(id && input.cluster.instances.get(id)?.reason);
  const obstacle = disk ?? (unit === undefined ? undefined : obstacleOn(input.facts, node, unit));
  if (obstacle === undefined) return undefined;
  const seen = input.facts.units.get(node)?.units.find((other) => other.unit === unit);
  return { one, obstacle, isTried: seen?.active === 'activating' };
};

const nameOf = ({ action }: Candidate): string => (action === undefined ? '' : targetName(action.target));

/** Puts the obstacles before the reruns. Where systemd keeps restarting a unit by itself, no rerun is needed. */
export const withObstacles = (input: NextStepsInput, reruns: readonly Candidate[]): readonly Candidate[] => {
  const held = reruns.flatMap((one) => heldBy(input, one) ?? []);
  const first = [...Map.groupBy(held, ({ obstacle }) => obstacle.first)].flatMap(
    ([words, found]): Candidate[] => {
      const [{ one, obstacle } = {}] = found;
      if (one === undefined || obstacle === undefined) return [];
      const more = found.length === 1 ? '' : ` and ${plural(found.length - 1, 'other')}`;
      return [
        {
          id: `first ${one.id}`,
          cause: one.cause,
          ...(one.action && { about: one.action.target }),
          words: `${words}: ${nameOf(one)}${more}`,
          why: obstacle.why,
          lastResort: false,
          nodes: found.flatMap((each) => each.one.nodes),
          place: Math.min(...found.map((each) => each.one.place)) - 0.01,
          brings: found.flatMap((each) => (each.isTried ? each.one.brings : [])),
        },
      ];
    },
  );
  const tried = new Set(held.flatMap(({ one, isTried }) => (isTried ? [one] : [])));
  return [...first, ...reruns.filter((one) => !tried.has(one))];
};
