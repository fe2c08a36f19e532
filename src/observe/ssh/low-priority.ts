/** Queues low-priority commands, so that they leave a session free for the snapshot of their node. */
import PQueue from 'p-queue';
import type { SshConnection } from './types.ts';

/** The key is the function `spareChannels`, because all wrappers of one connection share it. */
const queues = new WeakMap<SshConnection['spareChannels'], PQueue>();

/** Makes commands wait for a spare channel before their timeout starts. Higher priority goes first. */
export const lowPriority = (connection: SshConnection, priority = 0): SshConnection => {
  const queue = queues.getOrInsertComputed(connection.spareChannels, () => new PQueue());
  const enqueue = <T>(run: () => Promise<T>): Promise<T> => {
    queue.concurrency = connection.spareChannels();
    return queue.add(run, { priority });
  };
  return {
    ...connection,
    run: (...args) => enqueue(() => connection.run(...args)),
    runLine: (...args) => enqueue(() => connection.runLine(...args)),
  };
};
