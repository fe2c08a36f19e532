/**
 * The test rig of every trial: a freshly booted cluster, a simulated user, and a console whose header is read every
 * second.
 */

import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa, type Options } from 'execa';
import { launch, type ProcessSession } from '../../test/e2e/driver.ts';
import { labHome, labScript } from '../../test/lab/script.ts';
import type { Operator } from './actions.ts';
import { BARE_HOSTS, SINGLE_HOST } from './course.ts';
import { type Attempt, type Course, type Header, headerLines, type Notification } from './score.ts';

export const NODES = ['node01', 'node02', 'node03'];

const SETTLE_MS = 180_000;
const USE_MS = 10_000;

type Command = readonly [file: string, ...args: string[]];

const LAB_USER: Command = [labScript, 'use'];

const TRACE_FLAGS = ['--import', join(import.meta.dirname, '../traces/preload.ts')];

export type Setting = {
  readonly cluster: string;
  /** The ssh account on the single host. The default may use Docker, but not sudo. */
  readonly account?: string | undefined;
  /** Trials that run at the same time need labs of different names. */
  readonly lab: string;
  /** The path of the built program's entry point. */
  readonly program: string;
  readonly signal: AbortSignal;
  /** The folder that receives the console's recording and audit log at the end. Without it, they are deleted. */
  readonly keep?: string;
  /** The console writes the entries of a trace to this file. */
  readonly traceFile?: string;
  /** The trial begins with hosts that have never been powered on. */
  readonly isFirstBoot?: boolean;
  /** The number of those hosts, if it is not the usual one of the cluster. */
  readonly hosts?: number | undefined;
  /** The lab is already running, and the trial continues its cluster. */
  readonly isRunning?: boolean;
};

const nodesOf = ({ cluster, account = 'viewer', hosts }: Setting): readonly string[] =>
  cluster === SINGLE_HOST ? [`${account}@node01`] : NODES.slice(0, hosts);

const openLab = ({ cluster, lab, signal }: Setting) => {
  const env = {
    LAB_CLUSTER: cluster,
    LAB_NAME: lab,
    ...([SINGLE_HOST, BARE_HOSTS].includes(cluster) && { LAB_SUITE: 'trixie' }),
  };
  let damage = 0;
  const run = (labArgs: readonly string[], options: Pick<Options, 'reject' | 'inputFile'> = {}) =>
    execa(labScript, labArgs, { env, cancelSignal: signal, ...options });
  return {
    env,
    run,
    tryRun: (...labArgs: readonly string[]) => run(labArgs, { reject: false }),
    // An attempt that times out has failed. It gets no pipes, because its child processes would keep them open.
    use: ([file, ...args]: Command) =>
      execa(file, args, { env, reject: false, timeout: USE_MS, stdio: 'ignore' }),
    /** The number of lost writes and duplicate services. If they cannot be counted now, the last count is returned. */
    damage: async (): Promise<number> => {
      const { failed, stdout } = await run(['damage'], { reject: false });
      if (!failed) damage = Number(stdout);
      return damage;
    },
    down: () => execa(labScript, ['down'], { env }),
    breakUnit: (phase: 'prepare' | 'break' | 'lasts' | 'repair', node: string, kind: string, unit: string) =>
      run(['exec', node, 'bash', '-s', phase, kind, unit], {
        inputFile: join(import.meta.dirname, 'break.sh'),
        reject: false,
      }),
  };
};

export type Lab = ReturnType<typeof openLab>;

const SHOW_PENDING_UNITS = `systemctl list-units --plain --no-legend --state=activating,failed |
  while read -r unit _; do echo "$unit:"; journalctl -q -n 5 -u "$unit"; done`;

/** Returns the state of the hosts, and the last log lines of each unit that is still starting or has failed. */
const describeUnsettled = async (lab: Lab): Promise<string> => {
  const results = await Promise.all([
    lab.tryRun('status'),
    ...NODES.map((node) => lab.tryRun('exec', node, 'sh', '-c', SHOW_PENDING_UNITS)),
  ]);
  return results.map(({ stdout }) => stdout).join('\n');
};

/** Waits until the cluster is healthy and has served the user `times` times in a row. Rejects after `SETTLE_MS`. */
const settle = async (lab: Lab, user: Command, times: number, signal: AbortSignal): Promise<void> => {
  const untilMs = performance.now() + SETTLE_MS;
  for (let successes = 0; ; await sleep(1000, undefined, { signal })) {
    if (performance.now() > untilMs)
      throw new Error(`the cluster does not settle:\n${await describeUnsettled(lab)}`);
    successes = (await lab.tryRun('settled')).failed || (await lab.use(user)).failed ? 0 : successes + 1;
    if (successes === times) return;
  }
};

/** The operator knows only the names of the nodes. plasmatop runs on the jump host, and trusts the cluster's CA. */
const operatorOf = (
  lab: Lab,
  { program, traceFile }: Setting,
  nodes: readonly string[],
  home: string,
): Operator => ({
  command: [
    labScript,
    'jump',
    process.execPath,
    ...(traceFile ? TRACE_FLAGS : []),
    program,
    '--nodes',
    nodes.join(','),
  ],
  home,
  env: {
    ...lab.env,
    ...(traceFile && { TRACE_FILE: traceFile }),
    LAB_DIR: labHome,
    XDG_CONFIG_HOME: home,
    XDG_STATE_HOME: home,
    NODE_EXTRA_CA_CERTS: join(labHome, 'labs', lab.env.LAB_NAME, 'pki', 'ca.crt'),
  },
});

/** Configures a `notify.command` that appends to a file, and returns a function that reads the notifications so far. */
const recordNotifications = (nodes: readonly string[], home: string): (() => readonly Notification[]) => {
  const file = join(home, 'notifications');
  const append = String.raw`printf '%s\t%s\t%s\n' "$(date +%s%3N)" "$PLASMATOP_VERDICT" "$PLASMATOP_SUMMARY $PLASMATOP_USER_IMPACT" >>"$0"`;
  // The account is given on the command line.
  const names = nodes.map((node) => node.replace(/^\w+@/u, ''));
  const config = { nodes: names, notify: { command: ['/bin/sh', '-c', append, file] } };
  writeFileSync(file, '');
  mkdirSync(join(home, 'plasmatop'), { mode: 0o700 });
  writeFileSync(join(home, 'plasmatop', 'plasmatop.yaml'), JSON.stringify(config), { mode: 0o600 });
  return () =>
    readFileSync(file, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => {
        const [epochMs, verdict = '', text = ''] = line.split('\t');
        return { atMs: Number(epochMs) - performance.timeOrigin, verdict, text: text.trim() };
      });
};

export type Rig = {
  readonly lab: Lab;
  readonly operator: Operator;
  readonly signal: AbortSignal;
  /** `attempts` and `headers` grow while the trial runs. */
  readonly attempts: readonly Attempt[];
  readonly headers: readonly Header[];
  /** Resolves when the cluster is healthy and serves this user. The user then makes one attempt every second. */
  readonly startUser: (user?: Command) => Promise<void>;
  /** Starts the console. */
  readonly open: () => void;
  /** Ends the console, and resolves when it has exited. */
  readonly close: () => Promise<void>;
  /** The console's terminal session. Throws if the console has not been opened. */
  readonly session: () => ProcessSession;
  /** Returns a snapshot of the timeline so far. */
  readonly course: () => Course;
};

/**
 * Boots the cluster, waits until it is healthy, and runs `trial`. Rejects if the lab fails. The lab is always shut down
 * afterwards.
 */
export const withRig = async <T>(setting: Setting, trial: (rig: Rig) => Promise<T>): Promise<T> => {
  const { cluster, signal, isFirstBoot } = setting;
  const lab = openLab(setting);
  const home = mkdtempSync(join(tmpdir(), 'plasmatop-faults-'));
  const operator = operatorOf(lab, setting, nodesOf(setting), home);
  const notifications = recordNotifications(nodesOf(setting), home);
  const attempts: Attempt[] = [];
  const headers: Header[] = [];
  let session: ProcessSession | undefined;
  let openedAtMs = 0;
  let isOver = false;
  const headerTimer = setInterval(
    () => session && headers.push({ atMs: performance.now(), lines: headerLines(session.screen()) }),
    1000,
  );
  const use = async (user: Command): Promise<void> => {
    while (!isOver) {
      const fromMs = performance.now();
      const { failed } = await lab.use(user);
      attempts.push({ fromMs, toMs: performance.now(), hasWorked: !failed });
      await sleep(Math.max(0, fromMs + 1000 - performance.now()));
    }
  };
  try {
    if (!setting.isRunning) {
      await lab.down();
      await lab.run([isFirstBoot ? 'prepare' : 'up', ...(setting.hosts ? [`${setting.hosts}`] : [])]);
    }
    // One successful attempt is enough to prepare a fault. `startUser` waits for three before anything is measured.
    if (!isFirstBoot) await settle(lab, LAB_USER, 1, signal);
    return await trial({
      lab,
      operator,
      signal,
      attempts,
      headers,
      startUser: async (user = LAB_USER) => {
        await settle(lab, user, 3, signal);
        void use(user);
      },
      open: () => {
        const { command, env } = operator;
        openedAtMs = performance.now();
        session = launch({ args: [], command, env, columns: 160, rows: 40, cwd: home });
      },
      close: async () => {
        clearInterval(headerTimer);
        session?.kill();
        await session?.exited;
      },
      session: () => {
        if (session === undefined) throw new Error('the console is not open');
        return session;
      },
      course: () => ({
        cluster,
        openedAtMs,
        attempts: [...attempts],
        headers: [...headers],
        notifications: notifications(),
      }),
    });
  } finally {
    isOver = true;
    clearInterval(headerTimer);
    session?.dispose();
    await lab.down();
    if (setting.keep !== undefined) cpSync(join(home, 'plasmatop'), setting.keep, { recursive: true });
    rmSync(home, { recursive: true, force: true });
  }
};
