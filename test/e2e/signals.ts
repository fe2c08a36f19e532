/** Lists how each command can run for a long time, and ends such a run with a signal. */
import { execa } from 'execa';
import { expect, onTestFinished, vi } from 'vitest';
import type { CommandName } from '../../src/commands/command-line/list.ts';
import { ARE_HEALTHY, pattern } from '../helpers/screen-text.ts';
import { newStateHome } from '../helpers/state-home.ts';
import { WAIT_TIMEOUT_MS } from '../helpers/timeouts.ts';
import { QUICK_EXIT_MS, waitFor } from '../helpers/wait-for.ts';
import { program } from './driver.ts';
import { socketDirectoriesOf } from './processes.ts';
import { createTestDirectory } from './test-resources.ts';

/** The arguments after the command's name. */
type Arguments = readonly string[];

type Runs = {
  /** Runs that go on until they are stopped, each with the output which shows that it is under way. */
  readonly endless?: readonly (readonly [Arguments, RegExp])[];
  /** A run that waits for the nodes to answer. */
  readonly connects?: Arguments;
  /** A run that waits for the nodes only if it has to search for their services. */
  readonly searches?: Arguments;
};

const HEALTHY = pattern`${ARE_HEALTHY}`;

/** The type makes the compiler ask for an entry for each new command. `{}` is a command that waits for nothing. */
export const LONG_RUNS_BY_COMMAND: Readonly<Record<CommandName, Runs>> = {
  watch: { endless: [[[], HEALTHY]], connects: [] },
  status: { connects: [] },
  logs: { endless: [[['iam', '--follow'], /node0\d/u]], connects: ['iam'] },
  // act.test.ts ends an action that has been sent.
  restart: { connects: ['iam@node01', '--yes'] },
  run: { connects: ['uptime', 'node01', '--yes'] },
  reboot: { connects: ['node01', '--yes'] },
  drain: { connects: ['node01', '--yes'] },
  undrain: { connects: ['node01', '--yes'] },
  reload: { connects: ['iam@node01', '--yes'] },
  start: { connects: ['iam@node01', '--yes'] },
  stop: { connects: ['iam@node01', '--yes'] },
  systemctl: { connects: ['daemon-reload', 'iam@node01', '--yes'] },
  maintenance: { searches: ['list'] },
  report: {},
  demo: {
    endless: [
      [['--scenario', 'steady'], HEALTHY],
      [['--headless'], /Serving/u],
    ],
  },
  discover: { connects: ['--out', '-'] },
  doctor: { connects: [] },
  replay: { endless: [[[], /\d:\d\d/u]] },
  // long-running.test.ts stops a service to make it wait.
  wait: { connects: [] },
  record: { endless: [[[], /Recording/u]], connects: [] },
  audit: {},
  metrics: { endless: [[['--listen', '127.0.0.1:0'], /Serving/u]], connects: ['--listen', '127.0.0.1:0'] },
  trust: {},
  completion: {},
};

const EXIT_CODES = { SIGINT: 130, SIGTERM: 143 } as const;

/**
 * Collects garbage just before the program's own handler gets the signal. A wait that is only weakly referenced works
 * in a short test, and is lost in a process that has run for a while.
 */
const COLLECT_GARBAGE = `data:text/javascript,for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => gc())`;

/** The command lines of the processes that have inherited this variable, even if their parent has ended. */
const processesWith = async (variable: string): Promise<readonly string[]> => {
  const { stdout } = await execa('ps', ['axeww', '-o', 'pid=,args=']);
  const pids = stdout
    .split('\n')
    .flatMap((line) => (line.includes(variable) ? Number.parseInt(line, 10) : []));
  if (pids.length === 0) return [];
  // The first list has the whole environment, which must not appear in the message of a failure.
  return (await execa('ps', ['-ww', '-o', 'args=', '-p', pids.join(',')], { reject: false, lines: true }))
    .stdout;
};

/** Each attempt runs `ps`, so it is repeated less often than in `waitFor`. */
const SLOW_POLLING = { timeout: WAIT_TIMEOUT_MS, interval: 250 };

type Progress = { readonly output: string; readonly processes: readonly string[] };

/**
 * Starts the built program once for each signal, and sends the signal when `expectUnderWay` no longer throws. Expects
 * the signal's exit code, and that no child and no socket is left. The program has no terminal, because closing one
 * would end the children in its place.
 */
export const expectCleanExitOnSignals = async (
  args: Arguments,
  expectUnderWay: (progress: Progress) => void,
  stateHome?: string,
): Promise<void> => {
  const endWith = async (signal: keyof typeof EXIT_CODES): Promise<void> => {
    const cwd = createTestDirectory();
    const child = execa(process.execPath, ['--expose-gc', '--import', COLLECT_GARBAGE, program, ...args], {
      cwd,
      env: { STARTED_IN: cwd, XDG_STATE_HOME: stateHome ?? newStateHome(), PLASMATOP_TEST_NO_STRETCH: '1' },
      stdin: 'ignore',
      all: true,
      reject: false,
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    let output = '';
    child.all.on('data', (chunk) => {
      output += chunk;
    });
    const processes = () => processesWith(`STARTED_IN=${cwd}`);
    await vi.waitFor(async () => expectUnderWay({ output, processes: await processes() }), SLOW_POLLING);
    // execa's own kill() follows a SIGTERM with a SIGKILL.
    process.kill(child.pid ?? Number.NaN, signal);
    await waitFor(
      () => expect(child.nodeChildProcess.exitCode, output).toBe(EXIT_CODES[signal]),
      QUICK_EXIT_MS,
    );
    await vi.waitFor(async () => expect(await processes(), `after ${signal}`).toEqual([]), SLOW_POLLING);
    expect(socketDirectoriesOf(child.pid ?? 0)).toEqual([]);
  };
  await Promise.all([endWith('SIGINT'), endWith('SIGTERM')]);
};
