/**
 * Finds the blind spots of a collector in the answers to its commands. A command that is refused, missing or of another
 * make prints nothing on stdout, which each parser would read as "nothing there".
 */
import type { BlindSpot } from '../../model/blind-spot.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { Blindness, Link, RunResult } from '../ssh/types.ts';
import { marker } from '../systemd/parts.ts';

/** The exit code of a filter that refuses a command, as the one of docs/security.md does. */
const REFUSED = 126;
const WHY_CHARS = 160;
const ERRORS_READ = 20;

const clean = (text: string): string => sanitiseLine(text, WHY_CHARS);

const FILTERED: Blindness = {
  why: 'the node refuses the command',
  remedy: 'if its key has a forced command, take the filter anew from docs/security.md',
};

/** What a program tells, and the usual package of its full version. */
const PROGRAMS: ReadonlyMap<string | undefined, readonly [subject: string, from: string]> = new Map([
  ['ss', ['ports and connections', 'iproute2']],
  ['ip', ['addresses', 'iproute2']],
  ['ps', ['the processes of units', 'procps']],
  ['pgrep', ['commands that hang', 'procps']],
  ['find', ['changed files', 'findutils']],
  ['findmnt', ['whether units can be enabled', 'util-linux']],
  ['bash', ['connections between nodes', 'bash']],
  ['getent', ['the names of hosts and accounts', 'the tools of the C library']],
  ['dpkg-query', ['packages', 'dpkg']],
]);

/** As shells, zsh, `timeout` and `env` say it. */
const MISSING = [
  /(?:^|\s)([\w.-]+): (?:command )?not found$/u,
  /(?:command not found: |(?:failed to run command|can't execute|^env:) .)([\w.-]+)/u,
];
/** `df` is asked again in the way of busybox, and `journalctl` has rules of its own. */
const LACKS_OPTION = /^(?!df:|journalctl:)([\w.-]+): (?:unrecognized|invalid option|unknown|bad -o)/iu;
const DENIED = /^(?:grep|cat|ls): [^/]*(\/[^':]*)'?: Permission denied/u;

const blindnessOf = (error: string): readonly Blindness[] => {
  const file = DENIED.exec(error)?.[1];
  if (file)
    return [{ subject: file, why: 'the account may not read it', remedy: 'let the ssh account read it' }];
  const [missing] = MISSING.flatMap((pattern) => pattern.exec(error)?.[1] ?? []);
  const program = missing ?? LACKS_OPTION.exec(error)?.[1];
  if (program === undefined || program === 'sudo') return [];
  const [subject, from = program] = PROGRAMS.get(program) ?? [];
  const why = missing ? `${program} is not installed` : `its ${program} lacks an option`;
  return [{ subject, why, remedy: `install ${from} there` }];
};

/** Empty if the command could look. What ends the whole link is the link's to tell. */
const blindnessIn = (line: string, ran: RunResult): readonly Blindness[] => {
  if (!ran.ok)
    return ran.failure.kind === 'timeout' ? [{ why: ran.failure.detail, remedy: ran.failure.remedy }] : [];
  const isUnanswered = line.startsWith(`echo ${marker('')}`) && !ran.stdout.includes(marker(''));
  if (ran.exitCode === REFUSED || isUnanswered) return [FILTERED];
  return ran.stderr.split('\n', ERRORS_READ).flatMap((error) => blindnessOf(error.slice(0, 2 * WHY_CHARS)));
};

/**
 * `link`: the same link, for one collector. `settle` is called after each of its runs, and returns its blind spots. A run
 * that has asked nothing leaves those of the run before.
 */
export const watchForBlindSpots = (link: Link, about: Pick<BlindSpot, 'subject' | 'hides'>) => {
  let known: readonly BlindSpot[] = [];
  let found: BlindSpot[] | undefined;
  const note = (all: readonly Blindness[]): void => {
    found ??= [];
    for (const { why, remedy, subject = about.subject } of all)
      found.push({ ...about, subject: clean(subject), why: clean(why), remedy: clean(remedy) });
  };
  const watched = async (line: string, running: Promise<RunResult>): Promise<RunResult> => {
    const ran = await running;
    note(blindnessIn(line, ran));
    return ran;
  };
  return {
    link: {
      ...link,
      run: (command, options) => watched(remoteCommand(command), link.run(command, options)),
      runLine: (line, options) => watched(line, link.runLine(line, options)),
      cannotSee: (blindness) => note(blindness ? [blindness] : []),
    } satisfies Link,
    settle: (): readonly BlindSpot[] => {
      [known, found] = [found ?? known, undefined];
      return known;
    },
  };
};
