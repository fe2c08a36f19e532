/** Parses the lines in which cron refuses to start the jobs of an account. Times are by the node's clock. Pure. */

import type { CronRefusal } from '../../model/job-schema.ts';
import { sanitiseLine, sanitiseMessage } from '../../model/text/sanitise.ts';

export type LoggedRefusal = CronRefusal & {
  /** The daemon has logged it when it loaded the crontabs, and not when a job was due. */
  readonly isAtLoad?: boolean;
  /** cronie does not ask PAM about root's jobs in /etc. */
  readonly sparesEtc?: boolean;
};

/** Debian's cron logs only the text of pam_strerror(3). script.ts appends the line of the module that has refused. */
const DEBIAN = /^(?<error>[^(].{0,200}?) \| pam_\w{1,40}\(cron:account\): (?<detail>.+)$/u;
const NAMED_ACCOUNT = /\b(?:user|account) [`'"]?(?<account>[\w.@$\\-]{1,64})/u;
const PAM_ERROR =
  /^(?:Authentication (?:failure|service|token)|Permission denied|User (?:account has expired|not known)|Module is unknown|Cannot make\/remove an entry|Failure setting user|Error in service module|System error|Critical error)[^|]{0,100}$/u;
const CRONIE =
  /^\((?<account>\S{1,64})\) FAILED to (?:authorize user with|open) PAM[a-z ]{0,20} \((?<error>.+)\)$/u;
const UNKNOWN_ACCOUNT =
  /^\((?<account>\S{1,64})\) (?:(?<orphan>ORPHAN) \(no passwd|ERROR \(getpwnam\(\) failed)/u;

/** The first match counts. */
const CAUSES: readonly (readonly [RegExp, CronRefusal['cause']])[] = [
  [/expired password|failed to change password|token (?:is no longer valid|expired)/u, 'password'],
  [/has expired/u, 'account'],
  [/^access denied for user `/u, 'access'],
  [/User not known|could not identify user/u, 'unknown'],
];

const TEXT_CHARS = 160;
const NAME_CHARS = 40;

const byPam = (account: string | undefined, text: string, atMs: number): LoggedRefusal => ({
  ...(account !== undefined && { account: sanitiseLine(account, NAME_CHARS) }),
  cause: CAUSES.find(([pattern]) => pattern.test(text))?.[1] ?? 'other',
  text: sanitiseMessage(text, TEXT_CHARS),
  atMs,
});

/** Parses a line of cron's log; an empty list if it is no refusal. */
export const parseRefusal = (text: string, atMs: number): LoggedRefusal | [] => {
  const unknown = UNKNOWN_ACCOUNT.exec(text)?.groups;
  if (unknown)
    return {
      ...byPam(unknown.account, 'no passwd entry', atMs),
      cause: 'unknown',
      isAtLoad: !!unknown.orphan,
    };
  const cronie = CRONIE.exec(text)?.groups;
  if (cronie)
    return { ...byPam(cronie.account, cronie.error ?? '', atMs), sparesEtc: cronie.account === 'root' };
  const { detail } = DEBIAN.exec(text)?.groups ?? {};
  if (detail !== undefined) return byPam(NAMED_ACCOUNT.exec(detail)?.groups?.account, detail, atMs);
  return PAM_ERROR.test(text) ? byPam(undefined, text, atMs) : [];
};

/** The newest refusal of each account, from a list that is newest first. */
export const newestRefusals = (refusals: readonly LoggedRefusal[]): readonly LoggedRefusal[] =>
  [...Map.groupBy(refusals, ({ account }) => account).values()].flatMap((group) => group.slice(0, 1));
