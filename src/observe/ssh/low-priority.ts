/** Queues low-priority commands, so that they leave a session free for the snapshot of their node. */
import PQueue from 'p-queue';
import type { Link } from './types.ts';

/** The key is the function `spareChannels`, because all wrappers of one link share it. */
const queues = new WeakMap<Link['spareChannels'], PQueue>();

/** Wraps a link so that commands wait for a spare channel before their timeout starts. Higher priority goes first. */
export const lowPriority = (link: Link, priority = 0): Link => {
  const queue = queues.get(link.spareChannels) ?? new PQueue();
  queues.set(link.spareChannels, queue);
  const inTurn = <T>(run: () => Promise<T>): Promise<T> => {
    queue.concurrency = link.spareChannels();
    return queue.add(run, { priority });
  };
  return {
    ...link,
    run: (...args) => inTurn(() => link.run(...args)),
    runLine: (...args) => inTurn(() => link.runLine(...args)),
  };
};
