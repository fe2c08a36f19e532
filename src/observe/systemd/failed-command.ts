/**
 * Asks a node which other command of a unit has failed where its main process has not, such as one of `ExecStartPre=`:
 * the result alone does not tell.
 */

import type { FailedCommand, UnitFacts } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasCommandFailed } from '../../model/unit.ts';
import type { Link } from '../ssh/types.ts';
import { linesOf } from './show.ts';

const TIMEOUT_MS = 5000;
const NAME_CHARS = 40;
const SIGTERM = 15;

const PROPERTIES = 'Id,ExecStartPre,ExecStartPost,ExecStop,ExecStopPost';

/** `{ path=/bin/false ; argv[]=/bin/false ; ignore_errors=no ; … ; code=exited ; status=1 }` */
const PROGRAM = /^(Exec[A-Za-z]+)=\{ path=(\S+) /u;
/** Arguments may hold any text, so this is looked for at the end of the line. */
const END =
  / ; ignore_errors=no ; (?:[^;]{1,100} ; ){3}code=(exited|killed|dumped) ; status=(\d{1,3})(?:\/\w{0,20})? \}$/u;

const HOW = { exited: 1, killed: 2, dumped: 3 } as const;

const commandIn = (line: string): readonly FailedCommand[] => {
  const [, setting, path = ''] = PROGRAM.exec(line) ?? [];
  const [, how = '', status = '0'] = END.exec(line) ?? [];
  if (setting === undefined || Number(status) === 0) return [];
  return [
    {
      setting,
      // Its arguments may be passwords, in any form.
      program: sanitiseLine(path.slice(path.lastIndexOf('/') + 1), NAME_CHARS),
      exitHow: HOW[how as keyof typeof HOW],
      exitCode: Number(status),
    },
  ];
};

/** What systemd itself stops ends well or by SIGTERM. */
const hasOtherFault = ({ unit, result, exitHow, exitCode }: UnitFacts): boolean =>
  !isUserUnit(unit) &&
  hasCommandFailed({ result }) &&
  (exitHow === undefined || (exitHow === 1 && exitCode === 0) || (exitHow === 2 && exitCode === SIGTERM));

export type CommandQuestion = {
  /** Asks about those of these units that need it, once for each of their runs. */
  readonly ask: (units: readonly UnitFacts[], signal: AbortSignal) => Promise<void>;
  /** The unit with the command that failed, if there is one. */
  readonly complete: (facts: UnitFacts) => UnitFacts;
};

const runOf = ({ invocation, result }: UnitFacts): string => `${invocation} ${result}`;

export const createCommandQuestion = (link: Link): CommandQuestion => {
  const known = new Map<UnitName, { readonly run: string; readonly failed: FailedCommand | undefined }>();
  return {
    ask: async (units, signal) => {
      const faulty = units.filter(hasOtherFault);
      // Each job may have an instance of its own, with a new name.
      for (const unit of known.keys()) if (!faulty.some((facts) => facts.unit === unit)) known.delete(unit);
      const due = faulty.filter((facts) => known.get(facts.unit)?.run !== runOf(facts));
      if (due.length === 0) return;
      const names = due.map(({ unit }) => unit);
      const command = ['systemctl', 'show', '-p', PROPERTIES, '--', ...names];
      const ran = await link.run(command, { timeoutMs: TIMEOUT_MS, signal });
      if (!ran.ok || ran.exitCode !== 0 || ran.truncated) return;
      const blocks = linesOf(ran.stdout).join('\n').split('\n\n');
      for (const facts of due) {
        const lines = blocks
          .map((block) => block.split('\n'))
          .find((block) => block.includes(`Id=${facts.unit}`));
        known.set(facts.unit, { run: runOf(facts), failed: lines?.flatMap(commandIn)[0] });
      }
    },
    complete: (facts) => {
      const { run, failed } = known.get(facts.unit) ?? {};
      return failed === undefined || run !== runOf(facts) ? facts : { ...facts, failedCommand: failed };
    },
  };
};
