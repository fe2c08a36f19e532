/** Scores traces on all cores. */
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import PQueue from 'p-queue';
import type { Outcome, Request } from './score-worker.ts';

/** A replay allocates many short-lived objects. */
const YOUNG_GENERATION_MB = 192;

const startWorker = (): Worker =>
  new Worker(new URL('score-worker.ts', import.meta.url), {
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
  });

/** Yields the name and the outcome of each trace, in the order of the requests. Rejects if a replay throws. */
export async function* scoreInParallel(requests: readonly Request[]): AsyncGenerator<[string, Outcome]> {
  const queue = new PQueue({ concurrency: availableParallelism() });
  const idleWorkers: Worker[] = [];
  const score = async (request: Request): Promise<[string, Outcome]> => {
    const worker = idleWorkers.pop() ?? startWorker();
    worker.postMessage(request);
    const [outcome] = await once(worker, 'message');
    idleWorkers.push(worker);
    return [request.name, outcome];
  };
  yield* requests.map((request) => queue.add(() => score(request)));
  for (const worker of idleWorkers) await worker.terminate();
}
