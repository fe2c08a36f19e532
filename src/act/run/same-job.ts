/** Checks, right before a job is cancelled, that its id still names the job that was shown: systemd uses ids again. */
import type { Plan } from '../../model/action.ts';
import { isUserUnit, systemdName } from '../../model/topology/user-units.ts';
import type { Link } from '../../observe/ssh/types.ts';

const TIMEOUT_MS = 10_000;

/** Why nothing may be sent; undefined if the unit still has the job. Never rejects. */
export const jobChanged = async (
  { unit, target, pending, commands }: Plan,
  link: Link,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const id = pending.find((job) => job.unit === unit)?.id;
  // What comes before `cancel` reaches the account's own systemd, too.
  const systemctl = isUserUnit(unit) ? (commands.at(-1) ?? []).slice(0, -3) : ['systemctl'];
  const ran = await link.run([...systemctl, 'show', '-p', 'Job', '--', systemdName(unit)], {
    timeoutMs: TIMEOUT_MS,
    signal,
  });
  if (!ran.ok || ran.exitCode !== 0)
    return `nothing was sent: ${target.node} did not say which job ${unit} has`;
  // systemd leaves the line out if there is no job.
  const now = /^Job=(\d{1,10})$/mu.exec(ran.stdout)?.[1];
  if (now !== undefined && Number(now) === id) return undefined;
  const instead = now === undefined ? '' : `; ${unit} has job ${now} now`;
  return `nothing was sent: job ${id} has ended${instead}`;
};
