/**
 * `node bench/busy-host.ts [MINUTES] [BURNERS]`: counts false alarms, which are bad verdicts on healthy services.
 * First, a host that runs BURNERS busy loops watches a healthy cluster, in which one service really stops halfway. The
 * demo's servers run on the same host, so they are slow too. Then an idle host watches 200 healthy nodes. The exit code
 * is 1 after any false alarm, or if the stop is not reported within 15 s. With 0 MINUTES, the first part is skipped.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { startDemoCluster } from '../test/e2e/demo-cluster.ts';
import { program } from '../test/e2e/driver.ts';
import { healthyPattern } from '../test/helpers/screen-text.ts';
import { startHealthyNodes } from './healthy-nodes.ts';
import { type Row, table } from './statistics.ts';

const [minutes = 10, burners = 4 * availableParallelism()] = process.argv.slice(2).map(Number);
const STOPPED_SERVICE = 'novanet';
const STOPPED_NODE = 'node02';
const QUIET_MS = 60_000;

type Line = { readonly atMs: number; readonly text: string };

/** Runs `plasmatop watch`, which prints one line for each change. */
const watch = (configFile: string) => {
  const child = spawn(process.execPath, [program, '--config', configFile, 'watch'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const lines: Line[] = [];
  const listeners = new Set<() => void>();
  createInterface({ input: child.stdout }).on('line', (text) => {
    lines.push({ atMs: performance.now(), text });
    for (const listener of listeners) listener();
  });
  /** Resolves with the first matching line since `fromMs`. */
  const until = (pattern: RegExp, fromMs = performance.now()): Promise<Line> =>
    new Promise((resolve) => {
      const checkLines = (): void => {
        const match = lines.find(({ atMs, text }) => atMs >= fromMs && pattern.test(text));
        if (match === undefined) return;
        listeners.delete(checkLines);
        resolve(match);
      };
      listeners.add(checkLines);
      checkLines();
    });
  return { lines, until, end: () => child.kill('SIGTERM') };
};

const ALARM = /^\S+ \S+ {2}(\S+) {2}\S+ → (?:degraded|late|down|blocked|unknown)\b/u;

/** The lines since `fromMs` with a bad verdict on a node, or on a service other than `exceptService`. */
const alarms = (lines: readonly Line[], fromMs: number, exceptService?: string): readonly string[] =>
  lines.flatMap(({ atMs, text }) => {
    const subject = ALARM.exec(text)?.[1];
    const isExpected =
      subject === undefined || subject === 'cluster' || subject.split('@')[0] === exceptService;
    return atMs < fromMs || isExpected ? [] : [text];
  });

/** Prints the first and the last false alarm of each kind, and their number. */
const printAlarms = (falseAlarms: readonly string[]): void => {
  const kinds = Map.groupBy(falseAlarms, (text) => text.split('→')[1]?.replace(/\d+/gu, 'n'));
  for (const sameKind of kinds.values()) {
    const ends = [...new Set([sameKind[0], sameKind.at(-1)])];
    process.stderr.write(`${sameKind.length} false alarms: ${ends.join(' … ')}\n`);
  }
};

const burn = (count: number, seconds: number): readonly ChildProcess[] =>
  Array.from({ length: count }, () =>
    // `timeout` ends the loops even if this process is killed. With autogroups, each needs a session of its own to count.
    spawn('timeout', [String(seconds), 'sh', '-c', 'while :; do :; done'], {
      stdio: 'ignore',
      detached: true,
    }),
  );

const measureBusy = async (): Promise<{ readonly rows: readonly Row[]; readonly isHealthy: boolean }> => {
  const cluster = await startDemoCluster();
  const console = watch(cluster.configFile);
  await console.until(healthyPattern({ nodes: 3 }), 0);
  const halfMs = minutes * 30_000;
  const busyLoops = burn(burners, Math.ceil(minutes * 60 + 120));
  const fromMs = performance.now();
  await sleep(halfMs);
  const stoppedMs = performance.now();
  await cluster.ssh(STOPPED_NODE, `sudo -n systemctl stop ${STOPPED_SERVICE}`);
  const detection = await console.until(
    new RegExp(`${STOPPED_SERVICE}@${STOPPED_NODE} .*→ down`, 'u'),
    stoppedMs,
  );
  const startedMs = performance.now();
  await cluster.ssh(STOPPED_NODE, `sudo -n systemctl start ${STOPPED_SERVICE}`);
  await console.until(new RegExp(`${STOPPED_SERVICE}@${STOPPED_NODE} .*→ ok`, 'u'), startedMs);
  await sleep(halfMs);
  for (const busyLoop of busyLoops) busyLoop.kill();
  console.end();
  await cluster.stop();

  const falseAlarms = alarms(console.lines, fromMs, STOPPED_SERVICE);
  printAlarms(falseAlarms);
  const intervals = console.lines.flatMap(({ text }) => /checked every ([\d.]+) s/u.exec(text)?.[1] ?? []);
  const detectionSeconds = (detection.atMs - stoppedMs) / 1000;
  return {
    isHealthy: falseAlarms.length === 0 && detectionSeconds <= 15,
    rows: [
      { what: `false alarms in ${minutes} min beside ${burners} busy loops`, value: `${falseAlarms.length}` },
      { what: 'time to report a stopped service', value: `${detectionSeconds.toFixed(1)} s` },
      {
        what: 'reported check interval',
        value:
          intervals.length === 0 ? 'as configured' : `every ${Math.max(...intervals.map(Number))} s at most`,
      },
    ],
  };
};

const measureIdle = async (): Promise<{ readonly rows: readonly Row[]; readonly isHealthy: boolean }> => {
  const cluster = await startHealthyNodes();
  const console = watch(cluster.configFile);
  await console.until(healthyPattern({ nodes: 200 }), 0);
  const fromMs = performance.now();
  await sleep(QUIET_MS);
  console.end();
  await cluster.stop();
  const falseAlarms = alarms(console.lines, fromMs);
  printAlarms(falseAlarms);
  return {
    isHealthy: falseAlarms.length === 0,
    rows: [
      { what: `false alarms in ${QUIET_MS / 1000} s of 200 healthy nodes`, value: `${falseAlarms.length}` },
    ],
  };
};

const busy = minutes === 0 ? undefined : await measureBusy();
if (busy) process.stdout.write(`${table('A healthy cluster from a busy host', busy.rows)}\n`);
const quiet = await measureIdle();
process.stdout.write(`${table('200 healthy nodes from an idle host', quiet.rows)}\n`);
process.exit(busy?.isHealthy !== false && quiet.isHealthy ? 0 : 1);
