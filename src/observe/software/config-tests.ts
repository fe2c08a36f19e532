/**
 * Lets programs test their configuration before an action reloads or restarts them. Only tests that `known/` describes
 * are run, because some others do harm. They run as root, because a failure without root proves nothing. Unless a test only
 * reads, the collector merely prepares its command, which `act/run/config-tests.ts` sends after the confirmation.
 */

import type { Plan } from '../../model/action.ts';
import { isBuiltInReboot } from '../../model/actions/custom-command.ts';
import type { ConfigTest, ConfigTestResult } from '../../model/config-test.ts';
import { changedUnits, changesOfKind } from '../../model/planned-change.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { isSystemUnit } from '../../model/topology/service-units.ts';
import type { Service, UnitName } from '../../model/topology.ts';
import { isRunning, unitIn } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';
import { type Command, linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { readChangedAccount } from '../servers/nginx-account.ts';
import { asRoot, type RootAccess } from '../sudo/as-root.ts';
import { usesVariables } from './configuration-variables.ts';

const TIMEOUT_MS = 20_000;
const MAX_OUTPUT_BYTES = 64 * 1024;
const MAX_COMMAND_CHARS = 4096;
const ERROR_CHARS = 300;

/** Words of a unit's command are sent back to the node, and shown on the screen. */
const PLAIN_WORD = /^[\w./@=+-]{1,300}$/u;
const RELATIVE_PATH = /^(?:--[\w-]+=)?[\w.][\w-]*[./]/u;
const EXEC_START = /^ExecStart=\{ path=(\/\S+) ; argv\[\]=(.*) ; ignore_errors=/u;

/** How a unit starts its program. `line` may be the title of its process, and then has other words too. */
export type UnitCommand = {
  readonly unit: UnitName;
  readonly path: string;
  readonly line: string;
  readonly mainPid?: string | undefined;
};

/** Returns the `options` among the words, each with its value. */
const selectedOptions = (words: readonly string[], options: readonly string[]): readonly string[] =>
  words.flatMap((word, index) => {
    if (options.includes(word)) return [word, words[index + 1] ?? ''];
    const hasAttachedValue = options.some((option) =>
      word.startsWith(option.startsWith('--') ? `${option}=` : option),
    );
    return hasAttachedValue ? word : [];
  });

/** Returns the command that tests the files which the unit would read; undefined if that is not certain. */
export const testCommand = (test: ConfigTest, { unit, path, line }: UnitCommand): Command | undefined => {
  const isKnownProgram = new RegExp(`/(?:${test.program})$`, 'u').test(path);
  if (!isKnownProgram || (test.unless !== undefined && new RegExp(test.unless, 'u').test(line)))
    return undefined;
  const options = selectedOptions(line.split(' '), test.options);
  // An instance of a template that has no such option gets its files from its environment.
  if (unit.includes('@') && options.length === 0) return undefined;
  // The test does not run in the unit's working directory.
  if (options.some((word) => RELATIVE_PATH.test(word))) return undefined;
  const command = [path, ...test.args, ...options];
  return command.every((word) => PLAIN_WORD.test(word)) ? command : undefined;
};

/** nginx praises the syntax before it reports a file that it cannot open. */
const NO_ERROR = /^.{0,60}\b(?:warn|warning|notice)\b|^AH00558| syntax is ok$/iu;
const LOCATION = /\/[^\s:]{1,300}:\d|\bline \d/u;
/** The time, the level and the process id with which nginx, HAProxy and PHP-FPM begin an error. */
const PREFIX =
  /^(?:.{0,40}\[emerg\] (?:\d+#\d+: )?|\[ALERT\] +\(\d+\) : (?:config : )?|\[[^\]]{1,30}\] ERROR: )/u;

/** Picks the error from a test's output: preferably the first one that names a file and a line. */
export const configurationError = (output: string): string | undefined => {
  const lines = linesOf(output)
    .map((line) => line.slice(0, 2 * ERROR_CHARS).trim())
    .filter((line) => line !== '' && !NO_ERROR.test(line));
  const index = Math.max(
    0,
    lines.findIndex((line) => LOCATION.test(line)),
  );
  // Apache names the place in one line, and the mistake in the next.
  const error = lines.slice(index, index + (lines[index]?.endsWith(':') ? 2 : 1)).join(' ');
  return sanitiseMessage(error.replace(PREFIX, ''), ERROR_CHARS) || undefined;
};

/** Resolves with the command of a running unit, or with why its test cannot use that. */
const readUnitCommand = async (shell: NodeShell, unit: UnitName): Promise<UnitCommand | string> => {
  const lines = await shell.lines([
    'systemctl',
    'show',
    '-p',
    'ExecStart,User,RootDirectory,MainPID',
    '--',
    unit,
  ]);
  const [, path, line = ''] =
    lines?.map((one) => EXEC_START.exec(one.slice(0, MAX_COMMAND_CHARS))).find(Boolean) ?? [];
  if (lines === undefined || path === undefined) return "the unit's command could not be read";
  // A test as root would create files that such a unit cannot open, or would read other files than the unit.
  if (lines.some((one) => /^(?:User=(?!root$)|RootDirectory=)./u.test(one)))
    return 'the unit has its own account or root directory';
  const mainPid = lines.find((one) => /^MainPID=[1-9]\d*$/u.test(one))?.slice('MainPID='.length);
  if (!line.includes('$')) return { unit, path, line, mainPid };
  const title =
    mainPid &&
    (await shell.lines(['ps', '-ww', '-o', 'args=', '-p', mainPid]))?.find((one) => one.includes(path));
  return title
    ? { unit, path, line: title.slice(0, MAX_COMMAND_CHARS), mainPid }
    : "the unit's arguments are not known";
};

type Outcome = Pick<ConfigTestResult, 'state' | 'detail' | 'argv' | 'mayHaveError' | 'changedAccount'>;

const notRun = (detail: string): Outcome => ({ state: 'not-run', detail });

/** A shell reports these codes for a program that it cannot run, or that a signal has ended. sshd's own code is 255. */
const isShellExitCode = (code: number): boolean => code >= 126 && code < 255;

/** Sends a test that sudo permits. `input` is its password. A pass has no `detail`. Never rejects. */
export const runTestCommand = async (
  shell: NodeShell,
  { argv, input }: { readonly argv: Command; readonly input?: string | undefined },
): Promise<Outcome> => {
  const result = await shell.run(argv, { timeoutMs: TIMEOUT_MS, maxBytes: MAX_OUTPUT_BYTES, input });
  if (!result.ok) return notRun(result.failure.detail);
  if (result.exitCode === 0) return { state: 'passed', detail: '' };
  const output = `${result.stderr}\n${result.stdout}`.replace(/^sudo: unable to resolve host .*/mu, '');
  const detail = configurationError(output) ?? `exit ${result.exitCode}`;
  const hasRun = !isShellExitCode(result.exitCode) && !/^sudo(?:-rs)?: /u.test(detail);
  return hasRun ? { state: 'failed', detail } : notRun(detail);
};

const LACKS_VARIABLES = "the test lacks the unit's environment variables";

/** A failure proves nothing if the files use variables, but it may also hide a real error. */
const withoutEnvironment = (failure: Outcome): Outcome => ({
  ...notRun(`${LACKS_VARIABLES}, and reports: ${failure.detail.replace(/\.$/u, '')}`),
  mayHaveError: true,
});

const prepareOrRunTest = async (
  shell: NodeShell,
  unit: UnitName,
  test: ConfigTest,
  command: Command,
  access: RootAccess,
): Promise<Outcome> => {
  const permitted = await asRoot(shell, command, access);
  if ('problem' in permitted) return notRun(permitted.problem);
  const detail = command.join(' ');
  if (!test.onlyReads) {
    // After the confirmation, nobody could be asked whether an error is a real one.
    const hasVariables = await usesVariables(shell, unit, test, command);
    return hasVariables ? notRun(LACKS_VARIABLES) : { state: 'pending', detail, argv: permitted.argv };
  }
  const outcome = await runTestCommand(shell, permitted);
  if (outcome.state === 'failed' && (await usesVariables(shell, unit, test, command)) !== false)
    return withoutEnvironment(outcome);
  return outcome.state === 'passed' ? { ...outcome, detail } : outcome;
};

const testUnit = async (
  shell: NodeShell,
  unit: UnitName,
  test: ConfigTest,
  syntax: Service['proxySyntax'],
  access: RootAccess,
): Promise<Outcome> => {
  const unitCommand = await readUnitCommand(shell, unit);
  if (typeof unitCommand === 'string') return notRun(unitCommand);
  const command = testCommand(test, unitCommand);
  if (command === undefined) return notRun('the unit starts its program in an unusual way');
  const { mainPid } = unitCommand;
  // A reload changes the folders as the test does, so the accounts matter even if sudo refuses the test.
  const [outcome, changedAccount] = await Promise.all([
    prepareOrRunTest(shell, unit, test, command, access),
    syntax === 'nginx' && mainPid !== undefined ? readChangedAccount(shell, unit, mainPid) : undefined,
  ]);
  return { ...outcome, ...(changedAccount && { changedAccount }) };
};

/** A custom command is not tested for, because it may be the one that corrects the files. */
const unitsToTest = ({ changes, customCommand }: Plan): readonly UnitName[] =>
  customCommand === undefined || isBuiltInReboot(customCommand)
    ? changedUnits(changesOfKind(changes, 'restart', 'reload')).filter(isSystemUnit)
    : [];

export const configTestsCollector = defineCollector({
  name: 'configTests',
  dueAt: ['plan', 'send'],
  isNeededBy: (plan) => unitsToTest(plan).length > 0,
  read: async ({ shell, topology, snapshot, cluster, node, plans = [], rootAccess }) => {
    const results: ConfigTestResult[] = [];
    for (const unit of new Set(plans.flatMap(unitsToTest))) {
      const { configTest: test, proxySyntax } = serviceByUnit(topology, unit) ?? {};
      const facts = unitIn(snapshot, unit);
      // A unit that is down has nothing to lose.
      if (test === undefined || !isRunning(facts)) continue;
      const outcome = rootAccess
        ? await testUnit(shell, unit, test, proxySyntax, rootAccess)
        : notRun('the console is read-only');
      // The command is that of the old unit file, so a pass may be about other files than the next start reads.
      const isOutdated = outcome.state === 'passed' && facts?.needsReload;
      const result = isOutdated ? notRun('only the files that its old unit file names have passed') : outcome;
      const usesOldUnitFile = result.state === 'pending' && facts?.needsReload === true;
      results.push({
        unit,
        invocation: facts?.invocation,
        ...result,
        ...(usesOldUnitFile && { usesOldUnitFile }),
      });
    }
    const isReplaced = ({ unit }: ConfigTestResult): boolean => results.some((one) => one.unit === unit);
    const previous = cluster?.facts.configTests.get(node.name) ?? [];
    return results.length === 0 ? undefined : [...previous.filter((one) => !isReplaced(one)), ...results];
  },
});
