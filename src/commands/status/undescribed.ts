/**
 * Polls nodes that nothing describes. Who needs whom takes longest to find, and matters only at a fault. So the first
 * poll uses what is at hand sooner, and counts only if all is well.
 */
import type { OnceOptions } from '../../app/poll-once.ts';
import { type Discovered, describe, NOTHING_YET } from '../../config/discovery/describe.ts';
import { recall } from '../../config/discovery/recall.ts';
import type { DiscoveryResult } from '../../config/discovery/write-files.ts';
import type { Config } from '../../config/types.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Links } from '../../observe/ssh/control.ts';
import type { CommandContext } from '../command.ts';
import { nodesOf, search } from '../discover/find-services.ts';
import { readConfig } from '../load-config.ts';

export const pollUndescribed = async (
  written: Config,
  links: Links | undefined,
  context: CommandContext,
  poll: (config: Config, options?: Partial<OnceOptions>) => Promise<Cluster>,
): Promise<Cluster> => {
  let well: Cluster | undefined;
  const isWell = async (discovered: Discovered, holds = Promise.resolve(true)): Promise<boolean> => {
    const trouble = new AbortController();
    const stopped = AbortSignal.any([context.stopped, trouble.signal]);
    const loggedIn = holds.then((does) => does || trouble.abort());
    const onTrouble = () => trouble.abort();
    const cluster = await poll(readConfig(context, discovered), { stopped, loggedIn, onTrouble });
    await loggedIn;
    if (!stopped.aborted && cluster.headline.verdict === 'ok' && cluster.causes.length === 0) well = cluster;
    return well !== undefined;
  };
  const { ignoredUnits, credentials } = written;
  const { discovered, holds, keep, forget } = await recall({
    nodes: nodesOf(written).map(({ name }) => name),
    link: (node) => links?.link(node),
    settings: [nodesOf(written), written.inventory.id, ignoredUnits, [...(credentials?.keys() ?? [])]],
    environment: context,
    hasSecrets: (credentials?.size ?? 0) > 0,
    nowMs: context.clock.now(),
    signal: context.stopped,
  });
  // The checks run while ssh logs in.
  if (discovered !== undefined) await isWell(discovered, holds);
  if (well !== undefined) return well;
  forget();
  const isEnough = async (found: DiscoveryResult): Promise<boolean> => {
    if ((await holds) || !(await isWell(describe(found)))) return false;
    await keep(found);
    return true;
  };
  const found = await search(written, links, context, isEnough);
  if (found === 'builtin') return poll(written);
  return well ?? poll(readConfig(context, found === undefined ? NOTHING_YET : describe(found)));
};
