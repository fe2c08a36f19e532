/** `plasmatop audit --open`: asks the nodes for the outcome of actions whose end was never recorded. */
import { tmpdir } from 'node:os';
import type { AuditEntry } from '../../act/audit/model.ts';
import { createApp } from '../../app/app.ts';
import type { Config } from '../../config/types.ts';
import { afterServed } from '../../lib/served.ts';
import type { Job } from '../../model/action.ts';
import { snapshotMs } from '../act/wait-for-data.ts';
import type { CommandContext } from '../context.ts';

/**
 * True once the outcome is known, or that another console still tracks the action. A node that does not answer is
 * awaited until the deadline.
 */
const isAnswered = ({ outcome, isWatchedElsewhere }: Job): boolean =>
  outcome !== undefined || isWatchedElsewhere === true;

/**
 * Returns the recovery status of each action, by id. Outcomes that are found are also written to the audit, unless the
 * configuration is read-only.
 */
export const findUnresolved = async (
  config: Config,
  unresolved: readonly AuditEntry[],
  { clock, random, stopped }: CommandContext,
): Promise<ReadonlyMap<string, string>> => {
  const app = createApp({ config, clock, random, source: 'live', runtimeDir: tmpdir() });
  const ids = new Set(unresolved.map(({ id }) => id));
  const jobs = (): readonly Job[] => app.store.getState().jobs.filter(({ id }) => ids.has(id));
  try {
    await new Promise<void>((resolve) => {
      const end = (): void => {
        endDeadline();
        unsubscribe();
        stopped.removeEventListener('abort', end);
        resolve();
      };
      const endDeadline = afterServed(snapshotMs(config.inventory.nodes.length), end);
      const unsubscribe = app.store.subscribe(() => {
        if (jobs().filter(isAnswered).length === ids.size) end();
      });
      stopped.addEventListener('abort', end, { once: true });
      if (stopped.aborted) end();
      else {
        app.start();
        app.watchUnresolved();
      }
    });
    return new Map(jobs().map(({ id, words }) => [id, words]));
  } finally {
    await app.stop();
  }
};
