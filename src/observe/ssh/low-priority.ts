/** Lets commands that can wait take turns, so that they leave a session for the snapshot of their node. */
import PQueue from 'p-queue';
import type { Link } from './types.ts';

/** By the function that counts the channels, which all wrappers of one link share. */
const queues = new WeakMap<Link['spareChannels'], PQueue>();

/** The same link, but its commands wait for a spare channel, and their time starts then. A higher priority goes first. */
export const lowPriority = (link: Link, priority = 0): Link => {
  const queue = queues.get(link.spareChannels) ?? new PQueue();
  queues.set(link.spareChannels, queue);
  const inTurn = <T>(run: () => Promise<T>): Promise<T> => {
    queue.concurrency = link.spareChannels();
    return queue.add(run, { priority });
  };
  return {
    ...link,
    run: (...given) => inTurn(() => link.run(...given)),
    runLine: (...given) => inTurn(() => link.runLine(...given)),
  };
};
