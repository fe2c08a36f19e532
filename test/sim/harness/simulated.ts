/**
 * Runs the whole program, from its command line to its screen, against the demo's world in virtual time. There is no
 * socket and no pty. The files are real: configuration, audit log and recordings.
 */

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Writable } from 'node:stream';
import { WriteStream } from 'node:tty';
import xterm from '@xterm/headless';
import { expect, onTestFinished, vi } from 'vitest';
import { stringify } from 'yaml';
import { runArgs } from '../../../src/commands/run-args.ts';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { Runner } from '../../../src/demo/servers/runner.ts';
import {
  buildScenario,
  type Scenario,
  type ScenarioName,
  withRoutine,
} from '../../../src/demo/sim/scenarios.ts';
import { World } from '../../../src/demo/sim/world.ts';
import type { NodeName } from '../../../src/model/inventory.ts';
import type { Network } from '../../../src/observe/network.ts';
import { KEY_BYTES } from '../../helpers/keys.ts';
import { HEALTHY } from '../../helpers/screen-text.ts';
import { newStateHome } from '../../helpers/state-home.ts';
import { type FakeSsh, simulatedSshPool } from './fake-ssh.ts';
import { simulatedProber } from './prober.ts';
import { startVirtualTime } from './virtual-time.ts';

type Settings = Readonly<Record<string, unknown>>;

export type ClusterOptions = {
  readonly nodes?: number;
  readonly scenario?: ScenarioName;
  /** Replaces parts of the scenario. */
  readonly change?: Partial<Scenario>;
  /** How much faster than the clock the world runs: a long scenario then needs fewer polls and frames. */
  readonly speed?: number;
  /** As in `plasmatop demo`: healthy services log, and files were edited earlier in the day. */
  readonly hasRoutine?: boolean;
  /** Sections of plasmatop.yaml. Each replaces the default section of its name. */
  readonly config?: Settings;
};

export type ProgramOptions = {
  readonly columns?: number;
  readonly rows?: number;
  readonly env?: Readonly<Record<string, string>>;
};

/** The same numbers in every run. */
const seededRandom = (): (() => number) => {
  let seed = 1;
  return () => {
    seed = (seed * 48_271) % 2_147_483_647;
    return seed / 2_147_483_647;
  };
};

/** Keeps what is written, and passes it on. */
const output = (onText: (text: string) => void = () => {}) => {
  let all = '';
  const stream = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      all += chunk;
      onText(String(chunk));
      done();
    },
  });
  return { stream: stream as NodeJS.WriteStream, text: () => all };
};

/** Simulates a cluster until the test ends. Any number of consoles and commands can run against it. */
export const simulate = ({
  nodes = 3,
  scenario = 'steady',
  change,
  speed = 1,
  hasRoutine,
  config = {},
}: ClusterOptions = {}) => {
  const clock = startVirtualTime();
  const random = seededRandom();
  const topology = builtinTopology();
  const names = Array.from({ length: nodes }, (_, index) => `node${String(index + 1).padStart(2, '0')}`);
  const scenarioDefinition = { ...buildScenario(scenario, topology, names), ...change };
  const world = new World({
    topology,
    nodes: names,
    random,
    scenario: hasRoutine ? withRoutine(scenarioDefinition, topology, names) : scenarioDefinition,
  });
  const runner = new Runner({ world, clock, speed });
  const fakeSsh: FakeSsh = { runner, sent: [], failures: new Map() };
  const network: Network = {
    createSshPool: (options) => simulatedSshPool(fakeSsh, options),
    createProber: (options) => simulatedProber(runner, options),
  };
  const directory = mkdtempSync(join(tmpdir(), 'pt-sim-'));
  const stateHome = newStateHome();
  const configFile = join(directory, 'plasmatop.yaml');
  const auditFile = join(directory, 'audit.jsonl');
  /** Writes plasmatop.yaml anew, with these sections in place of the default ones. */
  const configure = (settings: Settings): void => {
    const defaults = {
      cluster: 'demo',
      topology: topology.name,
      nodes: world.nodes().map(({ name, services }) => ({ name, address: '127.0.0.1', ssh: name, services })),
      ssh: { sudo: true },
      audit: { file: auditFile },
    };
    writeFileSync(configFile, stringify({ ...defaults, ...settings }, { aliasDuplicateObjects: false }), {
      mode: 0o600,
    });
  };
  configure(config);
  runner.sync();

  const programs: { readonly stop: () => Promise<number> }[] = [];
  onTestFinished(async () => {
    try {
      for (const { stop } of programs) await stop();
    } finally {
      runner.stop();
      vi.useRealTimers();
      rmSync(directory, { recursive: true, force: true });
    }
  });

  const launchProgram = (
    args: readonly string[],
    streams: Pick<NodeJS.Process, 'stdin' | 'stdout' | 'stderr'>,
    env = {},
  ) => {
    const stopping = new AbortController();
    const termination = Promise.withResolvers<void>();
    const defaultEnv = {
      PATH: process.env.PATH,
      LANG: 'C.UTF-8',
      TERM: 'xterm-256color',
      XDG_STATE_HOME: stateHome,
    };
    const environment = { env: { ...defaultEnv, ...env }, cwd: directory, home: directory, ...streams };
    const runtime = { clock, random, network, stopped: stopping.signal };
    const exited = runArgs(args.includes('--config') ? args : [...args, '--config', configFile], {
      ...environment,
      version: 'simulated',
      begin: () => ({
        ...environment,
        ...runtime,
        setCrashHandler: () => {},
        setInterruptHandler: () => {},
        finishBeforeExit: async (work) => {
          await Promise.race([work, termination.promise]);
        },
      }),
    });
    /** Ends the program as SIGHUP does. It goes on while the test lets time pass. */
    const hangUp = (): void => stopping.abort();
    /** Ends the program as SIGINT does, and resolves with its exit code. */
    const stop = (): Promise<number> => {
      hangUp();
      termination.resolve();
      return clock.resolve(exited);
    };
    programs.push({ stop });
    return { exited, stop, hangUp };
  };

  /** Starts a command without a terminal. It goes on while the test lets time pass. */
  const start = (...args: readonly string[]) => {
    const out = output();
    const err = output();
    const streams = { stdin: new PassThrough().end(), stdout: out.stream, stderr: err.stream };
    const { exited, stop, hangUp } = launchProgram(args, streams as never);
    /** Lets time pass until the command has ended. */
    const ended = async () => ({
      exitCode: await clock.resolve(exited, 3_600_000),
      stdout: out.text().trimEnd(),
      stderr: err.text().trimEnd(),
    });
    return { ended, stop, hangUp, stdout: out.text, stderr: err.text };
  };

  /** Starts the console, or the command in `args`, on an emulated terminal. */
  const open = async (
    args: readonly string[] = [],
    { columns = 120, rows = 40, env }: ProgramOptions = {},
  ) => {
    const terminal = new xterm.Terminal({
      cols: columns,
      rows,
      allowProposedApi: true,
      convertEol: true,
      logLevel: 'off',
    });
    // The public `write` would wait for a timer.
    const core: { writeSync: (text: string) => void } = Reflect.get(terminal, '_core');
    const out = output((text) => core.writeSync(text));
    // Colours take time to draw: only a test that names its terminal gets them.
    const getColorDepth = () => (env?.TERM ? WriteStream.prototype.getColorDepth(env) : 1);
    const stdout = Object.assign(out.stream, { isTTY: true, columns, rows, getColorDepth });
    const noop = () => stdin;
    const stdin: PassThrough = Object.assign(new PassThrough(), {
      isTTY: true,
      setRawMode: noop,
      ref: noop,
      unref: noop,
    });
    const program = launchProgram(args, { stdin, stdout, stderr: stdout } as never, env);
    const text = (): string => {
      const { active } = terminal.buffer;
      const line = (row: number) =>
        active
          .getLine(active.viewportY + row)
          ?.translateToString()
          .trimEnd();
      return Array.from({ length: terminal.rows }, (_, row) => line(row)).join('\n');
    };
    await clock.settle();
    return {
      ...program,
      text,
      terminal,
      resize: async (width: number, height: number): Promise<void> => {
        terminal.resize(width, height);
        Object.assign(stdout, { columns: width, rows: height }).emit('resize');
        await clock.advance(100);
      },
      /** All bytes written so far. */
      output: out.text,
      /** Presses each key once, at the pace of a person. Returns the screen after the last. */
      press: async (...keys: readonly string[]): Promise<string> => {
        for (const key of keys) {
          stdin.write(KEY_BYTES[key] ?? key);
          await clock.advance(50);
        }
        return text();
      },
      /** Lets time pass until the screen matches, and returns it. */
      until: (expected: RegExp | string, limitMs?: number): Promise<string> =>
        clock.until(() => {
          const now = text();
          if (typeof expected === 'string' ? now.includes(expected) : expected.test(now)) return now;
          throw new Error(`not on the screen: ${expected}\n${now}`);
        }, limitMs),
    };
  };

  return {
    clock,
    world,
    fakeSsh,
    network,
    directory,
    stateHome,
    configure,
    start,
    open,
    /** Runs a command to its end, without a terminal. */
    run: (...args: readonly string[]) => start(...args).ended(),
    /** Lets a service crash at every start until its failed state is reset. The fix repairs that, unlike a stop. */
    crash: (node: NodeName, service: string): void => {
      const end = { code: 3, afterMs: 0, line: 'FATAL cannot go on', kills: true };
      world.inject({
        kind: 'exits',
        node,
        unit: `${service}.service`,
        ...end,
        heals: { by: 'reset-failed' },
      });
    },
    /** Runs a shell line on a node as the operator would from another terminal. It must succeed. */
    onNode: async (node: NodeName, line: string, user?: string): Promise<string> => {
      const options = { nodes: [{ name: node, target: node }], clock, onState: () => {} };
      const connections = simulatedSshPool({ runner, user, sent: [], failures: new Map() }, options);
      const result = await clock.resolve(
        Promise.resolve(connections.connection(node)?.runLine(line, { timeoutMs: 120_000 })),
      );
      await connections.close();
      expect(result).toMatchObject({ ok: true, exitCode: 0 });
      return result?.ok ? result.stdout : '';
    },
    /** The records of the audit log. */
    audit: (): readonly Record<string, unknown>[] =>
      (existsSync(auditFile) ? readFileSync(auditFile, 'utf8') : '')
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line)),
  };
};

export type Simulation = ReturnType<typeof simulate>;
export type Screen = Awaited<ReturnType<Simulation['open']>>;

/** Simulates a cluster, and opens the console on it. A steady cluster is shown as healthy before this resolves. */
export const openSimulated = async (
  options: ClusterOptions & ProgramOptions & { readonly args?: readonly string[] } = {},
) => {
  const simulation = simulate(options);
  const screen = await simulation.open(options.args, options);
  if (options.scenario === undefined) await screen.until(HEALTHY);
  return { ...simulation, screen };
};
