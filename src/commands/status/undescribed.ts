/**
 * Polls nodes that nothing describes. Who needs whom takes longest to find, and matters only at a fault. So the first
 * poll uses what is at hand sooner, and counts only if all is well.
 */
import type { OnceOptions } from '../../app/poll-once.ts';
import { describe, NOTHING_YET } from '../../config/discovery/describe.ts';
import type { DiscoveryResult } from '../../config/discovery/write-files.ts';
import type { Config } from '../../config/types.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Links } from '../../observe/ssh/control.ts';
import type { CommandContext } from '../command.ts';
import { search } from '../discover/find-services.ts';
import { readConfig } from '../load-config.ts';

export const pollUndescribed = async (
  written: Config,
  links: Links | undefined,
  context: CommandContext,
  poll: (config: Config, options?: Partial<OnceOptions>) => Promise<Cluster>,
): Promise<Cluster> => {
  let well: Cluster | undefined;
  const isWell = async (found: DiscoveryResult): Promise<boolean> => {
    const trouble = new AbortController();
    const stopped = AbortSignal.any([context.stopped, trouble.signal]);
    const onTrouble = () => trouble.abort();
    const cluster = await poll(readConfig(context, describe(found)), { stopped, onTrouble });
    if (!stopped.aborted && cluster.headline.verdict === 'ok' && cluster.causes.length === 0) well = cluster;
    return well !== undefined;
  };
  const found = await search(written, links, context, isWell);
  if (found === 'builtin') return poll(written);
  return well ?? poll(readConfig(context, found === undefined ? NOTHING_YET : describe(found)));
};
