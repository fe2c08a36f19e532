/**
 * Detects blind spots, which are subjects that a collector could not read, in the result of a command. A command that
 * is refused, missing or of another implementation prints nothing on stdout, which every parser would read as "nothing
 * there".
 */

import type { BlindSpot } from '../../model/blind-spot.ts';
import { forkFailure } from '../ssh/classify-failure.ts';
import type { RunResult } from '../ssh/types.ts';
import { marker } from './parts.ts';

/** The reason for a blind spot; not sanitised. With `subject`, only that part of the collector's answer is missing. */
export type BlindSpotReason = Pick<BlindSpot, 'why' | 'remedy'> & { readonly subject?: string };

/** The exit code of a forced command that refuses a line, as share/plasmatop-read-only does. */
export const EXIT_REFUSED = 126;
const ERROR_LINES = 20;
const ERROR_CHARS = 320;

const COMMAND_REFUSED: BlindSpotReason = {
  why: 'the node refuses the command',
  remedy: 'if its key has a forced command, update plasmatop-read-only there (docs/security.md)',
};

/** For each program: what is unknown without it, and the package that usually has its full version. */
const PROGRAMS: ReadonlyMap<string, readonly [subject: string, packageName: string]> = new Map([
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

/** The messages of POSIX shells, zsh, `timeout` and `env` for a program that is not installed. */
const NOT_INSTALLED = [
  /(?:^|\s)([\w.-]+): (?:command )?not found$/u,
  /(?:command not found: |(?:failed to run command|can't execute|^env:) .)([\w.-]+)/u,
];
/** `df` and `journalctl` are excluded, because their callers retry with other options. */
const UNKNOWN_OPTION = /^(?!df:|journalctl:)([\w.-]+): (?:unrecognized|invalid option|unknown|bad -o)/iu;
const DENIED = /^(?:grep|cat|ls): [^/]*(\/[^':]*)'?: Permission denied/u;

const blindSpotOfError = (error: string): BlindSpotReason | [] => {
  const file = DENIED.exec(error)?.[1];
  if (file)
    return { subject: file, why: 'the account may not read it', remedy: 'let the ssh account read it' };
  const [missingProgram] = NOT_INSTALLED.flatMap((pattern) => pattern.exec(error)?.[1] ?? []);
  const program = missingProgram ?? UNKNOWN_OPTION.exec(error)?.[1];
  if (program === undefined || program === 'sudo') return [];
  const [subject, packageName = program] = PROGRAMS.get(program) ?? [];
  const why = missingProgram ? `${program} is not installed` : `its ${program} lacks an option`;
  return { subject, why, remedy: `install ${packageName} there` };
};

/** Finds the blind spots in the result of a shell line. A lost connection is reported elsewhere. */
export const blindSpotsInResult = (line: string, result: RunResult): readonly BlindSpotReason[] => {
  if (!result.ok)
    return result.failure.kind === 'timeout'
      ? [{ why: result.failure.detail, remedy: result.failure.remedy }]
      : [];
  const noFork = forkFailure(result.stderr);
  if (noFork) return [{ why: noFork.detail, remedy: noFork.remedy }];
  const areMarkersMissing = line.startsWith(`echo ${marker('')}`) && !result.stdout.includes(marker(''));
  if (result.exitCode === EXIT_REFUSED || areMarkersMissing) return [COMMAND_REFUSED];
  return result.stderr
    .split('\n', ERROR_LINES)
    .flatMap((error) => blindSpotOfError(error.slice(0, ERROR_CHARS)));
};
