/** Describes the jobs that systemd has queued for a unit. Pure. */

import type { PendingJob } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';

/** "start of flaredb, job 812, waiting". */
export const pendingText = ({ unit, id, type, state }: PendingJob): string =>
  [`${type ?? 'job'} of ${unitLabel(unit)}`, `job ${id}`, ...(state === undefined ? [] : [state])].join(', ');
