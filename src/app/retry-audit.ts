/** Ends the alarm about an audit file that could not be read only for a while, as after EMFILE or ESTALE. */

import { hasRecovered } from '../act/audit-file/read.ts';
import type { CancelTimer, Clock } from '../lib/clock.ts';
import {
  collectUnreadable,
  reportUnreadable,
  type UnreadableFile,
  type UnreadableFiles,
} from '../lib/unreadable-data.ts';

const RETRY_MS = 5000;

/** A damaged line and a record of a newer version do not go away by themselves. */
const mayPass = ({ data, fault }: UnreadableFile): boolean =>
  data === 'audit' &&
  (fault.kind === 'inaccessible' || (fault.kind === 'damaged' && fault.line === undefined));

/** Forgets the files that can be read again, but only after `reload` has loaded the facts that were missing. */
const retry = async (unreadable: UnreadableFiles, reload: () => Promise<unknown>): Promise<void> => {
  const recoveredPaths: string[] = [];
  for (const { path } of unreadable.list().filter(mayPass))
    if (await hasRecovered(path)) recoveredPaths.push(path);
  if (recoveredPaths.length === 0) return;
  using duringReload = collectUnreadable();
  await reload();
  for (const path of recoveredPaths) unreadable.forget(path);
  for (const { data, path, fault } of duringReload.list()) reportUnreadable(data, path, fault);
};

/** Tries the failed audit files again from time to time. Returns the function that stops this. */
export const retryAudit = (
  unreadable: UnreadableFiles,
  clock: Pick<Clock, 'every'>,
  reload: () => Promise<unknown>,
): CancelTimer => {
  let isRetrying = false;
  return clock.every(RETRY_MS, () => {
    // A file server may not answer.
    if (isRetrying) return;
    isRetrying = true;
    void retry(unreadable, reload).finally(() => {
      isRetrying = false;
    });
  });
};
