/**
 * Runs the trial without a fault: the console stays open, `status` runs repeatedly, and the nodes' logs are read
 * without plasmatop.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { isErrorLine, type LogLine, type StatusRun, type Watched } from './healthy-score.ts';
import { openUntilGreen, WARM_MS } from './incident.ts';
import { type Lab, NODES, type Rig } from './rig.ts';

const STATUS_RUNS = 10;
/** A `status` that takes this long is assumed to hang, and is killed. */
const STATUS_MS = 90_000;
/** The time that the nodes get to log the closing of the console's connections. */
const CLOSING_MS = 3000;
/** How long the cluster runs without a console, to show which errors it logs by itself. */
const BASELINE_MS = 90_000;

/**
 * Prints each line of each log file as PATH:NUMBER:TEXT. `-a` is needed because a malformed request can leave binary
 * bytes in a text log.
 */
const READ_FILES = `grep -ran '' /var/log --exclude-dir=journal --exclude='[bw]tmp*' --exclude='lastlog*' --exclude=faillog --exclude='*.gz' || [ $? = 1 ]`;

type JournalEntry = {
  readonly __CURSOR: string;
  /** journalctl encodes a message that is not printable as an array of bytes. */
  readonly MESSAGE?: string | readonly number[] | null;
  readonly PRIORITY?: string;
  readonly SYSLOG_IDENTIFIER?: string;
};

/** All lines that the nodes have logged so far, each under a unique key. */
type Logs = ReadonlyMap<string, LogLine>;

const logsOf = async (lab: Lab, node: string): Promise<readonly (readonly [string, LogLine])[]> => {
  const read = async (script: string) =>
    (await lab.run(['exec', node, 'sh', '-ec', script])).stdout.split('\n');
  const journal = await read(
    'journalctl --sync; journalctl --all -o json --output-fields=MESSAGE,PRIORITY,SYSLOG_IDENTIFIER',
  );
  return [
    ...journal.map((json) => {
      const { __CURSOR, MESSAGE, PRIORITY = '6', SYSLOG_IDENTIFIER = '' } = JSON.parse(json) as JournalEntry;
      const text = Buffer.from(MESSAGE ?? '').toString();
      const line = { node, source: `journal of ${SYSLOG_IDENTIFIER}`, text, priority: Number(PRIORITY) };
      return [`${node} ${__CURSOR}`, line] as const;
    }),
    ...(await read(READ_FILES)).map((grepLine) => {
      const [source = '', , ...text] = grepLine.split(':');
      return [`${node} ${grepLine}`, { node, source, text: text.join(':') }] as const;
    }),
  ];
};

const readLogs = async (lab: Lab): Promise<Logs> =>
  new Map((await Promise.all(NODES.map((node) => logsOf(lab, node)))).flat());

/** Runs `work`, and returns the lines that were logged meanwhile. */
const loggedDuring = async (lab: Lab, work: () => Promise<void>): Promise<Watched['logged']> => {
  const before = await readLogs(lab);
  const fromMs = performance.now();
  await work();
  const forMs = performance.now() - fromMs;
  const lines = [...(await readLogs(lab))].filter(([key]) => !before.has(key)).map(([, line]) => line);
  return { forMs, lines };
};

const runStatus = async ({ operator, signal }: Rig): Promise<StatusRun> => {
  const [file, ...args] = operator.command;
  const { exitCode, all } = await execa(file, [...args, 'status'], {
    env: operator.env,
    cwd: operator.home,
    stdin: 'ignore',
    all: true,
    reject: false,
    timeout: STATUS_MS,
    cancelSignal: signal,
  });
  return { exitCode, output: all };
};

/** Keeps the console open for `forMs` after its warm-up. The runs of `status` share the console's state folder. */
export const runHealthy = async (rig: Rig, forMs: number): Promise<Watched> => {
  const { lab, signal } = rig;
  const wait = (ms: number) => sleep(Math.max(0, ms), undefined, { signal });
  await rig.startUser();
  await openUntilGreen(rig, WARM_MS);
  const statusRuns: StatusRun[] = [];
  const logged = await loggedDuring(lab, async () => {
    const fromMs = performance.now();
    while (statusRuns.length < STATUS_RUNS) {
      statusRuns.push(await runStatus(rig));
      await wait(fromMs + (forMs * statusRuns.length) / STATUS_RUNS - performance.now());
    }
    await rig.close();
    await wait(CLOSING_MS);
  });
  const course = rig.course();
  // The baseline is measured last, so that it can be skipped if there were no error lines.
  const baseline = logged.lines.some(isErrorLine)
    ? await loggedDuring(lab, () => wait(Math.min(forMs, BASELINE_MS)))
    : { forMs: 0, lines: [] };
  return { ...course, statusRuns, logged, baseline };
};
