/**
 * The script that reads the scheduled jobs of a node. It reduces the journal on the node to a few runs of each job,
 * because a job that runs every minute logs thousands of lines a day.
 */

import { type Command, type Lines, marker, splitAtMarkers } from '../collect/parts.ts';
import { isScriptArgument, scriptCommand } from '../collect/scripts.ts';
import { asOneLine } from '../files/awk-programs.ts';

const MAX_CRON_ENTRIES = 10_000;
const MAX_TIMER_ENTRIES = 3000;

/** The line that follows the runs of timers if older entries were left unread. */
export const MORE_ENTRIES = 'more';

/** systemd's messages about the end of a run or of a start job. The ids are from `journalctl --list-catalog`. */
export const MESSAGE_IDS = {
  succeeded: '7ad2d189f7e94e70a38c781354912448',
  failed: 'd9b373ed55a64feb8242e02dbe79a49c',
  exited: '98e322203f7a4ed290d09fe03c09fe15',
  startDone: '39f53479d3a045ac8e11786248231fbf',
  startFailed: 'be02cf6855d2428ba40df7e9d022f03d',
} as const;

/** Matches the jobs of a crontab and the settings that shift them. Other settings may be secrets, and stay on the node. */
const JOB_LINE = `'^[[:space:]]*(-?[0-9*@]|CRON_TZ|RANDOM_DELAY)'`;

/**
 * Reads the list of processes, and then cron's log, the newest line first. For each command, it prints the last three
 * failures and the last three other starts, each with `alive` if its process exists. Any account may log as `crontab`.
 * Debian's cron logs a refusal without the account, so the line of the PAM module from the same process is appended.
 */
const CRON_LOG_PROGRAM = String.raw`
  NR == 1 { for (i = 1; i <= NF; i++) alive[substr($i, 7)] = 1; next }
  $1 !~ /^[0-9]+\.[0-9]+$/ || /^ / { next }
  { pid = $3; gsub(/.*\[|\].*/, "", pid); text = $0; sub(/^[^ ]+ [^ ]+ [^ ]+ /, "", text); }
  $3 ~ /^crontab\[/ { if (($5 == "REPLACE" || $5 == "DELETE") && !seen[text]++) print "edit", $1, pid, text; next }
  $3 !~ /^(\/.*\/)?(CROND?|crond?)\[/ { next }
  $4 ~ /^pam_/ {
    if (!(pid in refusal) || $4 !~ /:account/ || text ~ /will expire/) next;
    if (!seen[text]++ && refusals++ < 200) print "refusal", $1, pid, refusal[pid], "|", text;
    delete refusal[pid]; next;
  }
  $3 ~ /CRON\[/ && $4 !~ /^\(/ { if (!(pid in refusal)) { refusal[pid] = text; time[pid] = $1; } next; }
  $5 == "CMD" || $5 == "INFO" || $5 == "STARTUP" { oldest = $1 }
  $5 == "END" || $5 == "CMDEND" || $5 == "CMDOUT" || $5 == "MAIL" || $5 == "info" { next }
  $6 == "(grandchild" { failure[substr($7, 2)] = $1 " " substr($7, 2) " " text; next }
  $5 != "CMD" { if (!seen[text]++ && others++ < 200) print "other", $1, pid, text; next }
  $6 ~ /^\(\[[0-9]+\]$/ { pid = $6; gsub(/[^0-9]/, "", pid); sub(/\[[0-9]+\] /, "", text); }
  { failed = (pid in failure); }
  count[failed text]++ < 3 && starts++ < 1000 {
    print ((pid in alive) ? "alive" : "start"), $1, pid, text;
    if (failed) print "failure", failure[pid];
  }
  { delete failure[pid]; }
  END {
    for (pid in refusal) if (time[pid] > newest[refusal[pid]]) newest[refusal[pid]] = time[pid];
    for (text in newest) if (refusals++ < 200) print "refusal", newest[text], 0, text;
    if (oldest) print "oldest", oldest, 0, "";
  }`;

/** PAM's lines in the processes of Debian's cron. The two lines about the session of each run have the priority 6. */
const PAM_MATCHES = 'SYSLOG_IDENTIFIER=CRON _UID=0 PRIORITY=3 PRIORITY=4 PRIORITY=5 PRIORITY=7';

/** Reads systemd's entries, the newest first, and prints the first two of each kind for each unit. */
const TIMER_LOG_PROGRAM = `
  function field(name) { return match($0, "\\"" name "\\" ?: ?\\"[^\\"]*") ? substr($0, RSTART, RLENGTH) : ""; }
  count[field("UNIT") field("MESSAGE_ID") field("JOB_RESULT") ($0 ~ /skipped/)]++ < 2;
  END { if (NR >= ${MAX_TIMER_ENTRIES}) print "${MORE_ENTRIES}"; }`;

const TIMER_PROPERTIES = 'Id,Unit,ActiveState,UnitFileState,FragmentPath,TimersCalendar,TimersMonotonic';
const DAEMON_PROPERTIES = 'Id,LoadState,ActiveState,MainPID,InactiveExitTimestamp';
const ID_MATCHES = Object.values(MESSAGE_IDS).map((id) => `MESSAGE_ID=${id}`);

/**
 * Takes a time in seconds since the epoch, from which the journal is read, and then words for what to read: those of
 * `Subject`, and the names of units whose runs are wanted. The filter share/plasmatop-read-only knows this script by its
 * hash. The processes are listed before the log is read, so that a run which has ended also has its failure in the log.
 */
export const JOBS_SCRIPT = asOneLine(String.raw`
  since=$1; shift; units=;
  echo ${marker('now')}; date "+%s %z $LOGNAME $HOME";
  for word; do case $word in
    crontabs)
      echo ${marker('daemon')};
      TZ=UTC systemctl show -p ${DAEMON_PROPERTIES} cron.service crond.service cronie.service;
      echo ${marker('commands')}; pgrep -ax 'crond?';
      files=; for file in /etc/crontab /etc/cron.d/* /var/spool/cron/* /var/spool/cron/crontabs/*; do
        [ -f "$file" ] && case $file in *[!A-Za-z0-9_./@-]*) ;; *) files="$files $file" ;; esac;
      done;
      echo ${marker('changes')}; stat -L -c '%Z %n' /etc/cron.d /var/spool/cron /var/spool/cron/crontabs $files 2>/dev/null;
      echo ${marker('crontabs')}; grep -sHE ${JOB_LINE} /dev/null $files;;
    packages) echo ${marker('packages')}; grep -sh '^/etc/cron\.d/' /dev/null /var/lib/dpkg/info/*.conffiles;;
    own) echo ${marker('own')}; crontab -l 2>/dev/null | grep -E ${JOB_LINE};;
    cron)
      echo ${marker('cron')};
      { echo /proc/[0-9]*; journalctl -q --reverse --output=short-unix --lines=${MAX_CRON_ENTRIES} "--since=@$since"
        SYSLOG_FACILITY=9 _UID=0 + SYSLOG_IDENTIFIER=crontab + ${PAM_MATCHES}; } | LC_ALL=C awk '${CRON_LOG_PROGRAM}';;
    timers)
      echo ${marker('timers')};
      shown=$(systemctl show --all -p ${TIMER_PROPERTIES} '*.timer'); printf '%s\n' "$shown";
      set -f; for one in $shown; do case $one in Unit=?*) units="$units UNIT=${'$'}{one#Unit=}" ;; esac; done; set +f;;
    *.service) units="$units UNIT=$word";;
  esac; done;
  set -f; echo ${marker('runs')};
  [ -z "$units" ] || journalctl -q --reverse --output=json --lines=${MAX_TIMER_ENTRIES} "--since=@$since"
    --output-fields=UNIT,MESSAGE,MESSAGE_ID,JOB_RESULT,INVOCATION_ID _PID=1 ${ID_MATCHES.join(' ')} $units |
    LC_ALL=C awk '${TIMER_LOG_PROGRAM}';
  echo ${marker('end')}`);

/**
 * What the script can read. `crontabs` includes the state of the daemon, `packages` lists the crontabs that packages
 * have installed, `own` is the crontab of the account, and `cron` is the log. `timers` includes their runs.
 */
export type Subject = 'crontabs' | 'packages' | 'own' | 'cron' | 'timers';

export const jobsCommand = (sinceMs: number, words: readonly string[]): Command =>
  scriptCommand(JOBS_SCRIPT, [
    `${Math.max(0, Math.floor(sinceMs / 1000))}`,
    ...words.filter(isScriptArgument),
  ]);

const SECTIONS = [
  ...['now', 'daemon', 'commands', 'changes', 'crontabs', 'packages'],
  ...['own', 'cron', 'timers', 'runs', 'end'],
] as const;

export type JobsAnswer = {
  /** The node's wall clock, and how far its time zone is east of UTC, ms. */
  readonly nowMs: number;
  readonly zoneMs: number;
  readonly account: string;
  readonly home: string | undefined;
  /** Not sanitised. A section that was not asked for is absent. */
  readonly sections: Readonly<Partial<Record<(typeof SECTIONS)[number], Lines>>>;
};

const NOW = /^(\d{9,11}) ([+-])(\d\d)(\d\d) ?(\S{0,255})(?: (\/[\w./@+-]{0,200})$)?/u;

/** Splits the output of the script; undefined unless it is complete. */
export const parseJobsAnswer = (stdout: string): JobsAnswer | undefined => {
  const sections: JobsAnswer['sections'] = Object.fromEntries(
    splitAtMarkers(stdout, SECTIONS).map(({ name, lines }) => [name, lines]),
  );
  const [, seconds, sign, hours, minutes, account = '', home] = NOW.exec(sections.now?.[0] ?? '') ?? [];
  if (seconds === undefined || sections.end === undefined) return undefined;
  const zoneMs = (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  return { nowMs: Number(seconds) * 1000, zoneMs, account, home, sections };
};
