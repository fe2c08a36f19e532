/** Says how much memory a unit has and may have. */

import type { UnitMemory } from '../../model/observation.ts';
import { formatSize } from '../../model/text/sizes.ts';
import { isThrottled, reachedLimit } from '../facts/memory-limit.ts';

/** "killed at its memory limit of 64 MiB", "killed for lack of memory, it used 40 MiB, limit 64 MiB" */
export const killedText = (memory: UnitMemory | undefined): string => {
  const reached = reachedLimit(memory);
  if (reached !== undefined) {
    const whose = reached.slice === undefined ? 'its' : `${reached.slice}'s`;
    return `killed at ${whose} memory limit of ${formatSize(reached.bytes)}`;
  }
  const { peak, limit } = memory ?? {};
  return [
    'killed for lack of memory',
    ...(peak === undefined ? [] : [`it used ${formatSize(peak)}`]),
    ...(limit === undefined ? [] : [`limit ${formatSize(limit)}`]),
  ].join(', ');
};

/** "498 MiB used", "limit 512 MiB", "limit of shop.slice 1 GiB, 900 MiB used" */
export const memoryItems = (memory: UnitMemory): readonly string[] => {
  const { used, peak, limit, slice } = memory;
  const most = used ?? peak;
  return [
    ...(most === undefined ? [] : [`${formatSize(most)} used`]),
    ...(limit === undefined ? [] : [`limit ${formatSize(limit)}`]),
    ...(isThrottled(memory) ? ['slowed down by MemoryHigh='] : []),
    ...(slice?.limit === undefined
      ? []
      : [
          `limit of ${slice.name} ${formatSize(slice.limit)}${slice.used === undefined ? '' : `, ${formatSize(slice.used)} used`}`,
        ]),
  ];
};
