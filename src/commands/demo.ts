/** `plasmatop demo`: starts a simulated cluster behind real servers on loopback, and the console on it. */
import { copyFile, readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { builtinTopology } from '../config/topology/builtin.ts';
import { MAX_NODES, scenarioNamed, scenarios } from '../demo/sim/scenarios.ts';
import type { Demo } from '../demo/start.ts';
import { untilAborted } from '../lib/pause.ts';
import { type CommandContext, defineCommand, exitCode, refusal } from './command.ts';
import { choice, consoleFlags, file, speed, wholeNumber } from './command-line/flags.ts';
import { readConfig } from './load-config.ts';
import { trustWritten } from './trust.ts';

const WEB_SITE = {
  name: 'web-site',
  description: 'a recording of real hosts, on which a database lock makes requests fail',
} as const;
const ALL_SCENARIOS = [...scenarios, WEB_SITE];
/** A recording has no cluster to which these flags could apply. */
const SIMULATION_FLAGS = ['nodes', 'headless', 'config-out'] as const;

const scenarioName = choice(
  'NAME',
  'a scenario',
  ALL_SCENARIOS.map(({ name }) => name),
);

/** Copies the demo's configuration. It overwrites only a file that an earlier demo wrote. */
const copyConfig = async (from: string, to: string): Promise<void> => {
  const existingText = await readFile(to, 'utf8').catch(() => '');
  if (existingText !== '' && !existingText.startsWith('cluster: demo\n')) {
    const remedy = 'The file was not changed. Choose another file.';
    throw refusal(`--config-out ${to}: this file exists and was not written by a demo`, remedy);
  }
  await copyFile(from, to).catch((error: Error) => {
    throw refusal(
      `--config-out ${to}: ${error.message}`,
      'Choose a file in a directory that you can write to.',
    );
  });
};

/** What a bare `plasmatop demo` plays: three nodes boot, a join fails, and one key repairs it, in about a minute. */
const STORY = 'join-failure';

const FLAGS = {
  nodes: { type: wholeNumber(1, MAX_NODES), help: `number of nodes, 1 to ${MAX_NODES} (default 3)` },
  scenario: { type: scenarioName, help: 'what happens in the cluster; see below' },
  speed: { type: speed, help: 'speed of time in the cluster (default 1)' },
  ...consoleFlags,
  headless: { help: 'run the cluster without the console, until stopped' },
  'config-out': { type: file, help: 'also write the configuration to FILE' },
} as const;

type Context = CommandContext<typeof FLAGS>;
type Name = (typeof ALL_SCENARIOS)[number]['name'];

const DEFAULT_NODES = 3;
const minNodesOf = (scenario: string): number => scenarioNamed(scenario)?.minNodes ?? 1;

/** The scenarios that the palette offers. */
const playableScenarios = ({ flags: { nodes = DEFAULT_NODES } }: Context) =>
  ALL_SCENARIOS.flatMap(({ name }) => (nodes >= minNodesOf(name) ? name : []));

/** The scenario with which the demo opens. Throws a `Refusal` if the flags do not suit it. */
const firstScenario = ({ flags }: Context): Name => {
  const { nodes = DEFAULT_NODES, headless } = flags;
  const { scenario = headless || nodes < minNodesOf(STORY) ? 'steady' : STORY } = flags;
  const flag = scenario === WEB_SITE.name && SIMULATION_FLAGS.find((name) => flags[name]);
  if (flag) throw refusal(`${scenario} is a recording`, `Leave out --${flag}`);
  const minNodes = minNodesOf(scenario);
  if (nodes < minNodes) throw refusal(`${scenario} needs ${minNodes} nodes`, `Add --nodes ${minNodes}`);
  return scenario;
};

/** The context for a console, in which --nodes would name hosts. */
const withConsoleFlags = (context: Context, config?: string): CommandContext => {
  const { nodes: _nodes, scenario: _scenario, speed: _speed, ...flags } = context.flags;
  return { ...context, flags: { ...flags, config } };
};

const serveHeadless = async (cluster: Demo, { stdout, stopped }: Context): Promise<number> => {
  const lines = [
    `config  ${cluster.configFile}`,
    `watch   plasmatop --config ${cluster.configFile}`,
    `ssh     ssh -F ${cluster.sshConfigFile} ${cluster.nodes[0]}`,
    'Serving until stopped (Ctrl-C).',
  ];
  stdout.write(`${lines.join('\n')}\n`);
  await untilAborted(stopped);
  return exitCode.ok;
};

const openConsole = async (cluster: Demo, context: Context): Promise<number> => {
  // The demo's state goes into its temporary directory, so that it is removed with it and never meets the operator's.
  const env = { ...context.env, XDG_STATE_HOME: dirname(cluster.configFile) };
  const consoleContext = withConsoleFlags({ ...context, env }, cluster.configFile);
  const config = readConfig(consoleContext);
  const { runConsole } = await import('./console/console.ts');
  const { loadDemoTrends } = await import('../demo/initial-trends.ts');
  const demoConfig = {
    ...config,
    hint: cluster.world.scenario.hint,
    scenarios: playableScenarios(context),
  };
  return runConsole(demoConfig, 'demo', consoleContext, ({ store }) => {
    loadDemoTrends(store, cluster.world);
    return { stop: () => {} };
  });
};

/** Plays one scenario until its console closes, and resolves with the exit code. */
const play = async (scenario: Name, context: Context): Promise<number> => {
  const { clock, random, cwd, flags } = context;
  const { nodes = DEFAULT_NODES, speed = 1 } = flags;
  if (scenario === WEB_SITE.name) {
    const { replayWebSite } = await import('./replay/web-site.ts');
    return replayWebSite(withConsoleFlags(context), speed, playableScenarios(context));
  }
  const { startDemo } = await import('../demo/start.ts');
  // Scripts that use a headless demo expect the same logs at any time.
  const hasRoutine = !flags.headless;
  const topology = builtinTopology();
  const cluster = await startDemo({ nodes, scenario, speed, clock, random, topology, hasRoutine });
  try {
    if (flags['config-out'] !== undefined) {
      const copyPath = resolve(cwd, flags['config-out']);
      await copyConfig(cluster.configFile, copyPath);
      trustWritten(copyPath, context);
    }
    return await (flags.headless ? serveHeadless : openConsole)(cluster, context);
  } finally {
    await cluster.stop();
  }
};

/** Plays a scenario, and then each one that the operator chooses in the palette. */
const playFrom = async (scenario: Name, context: Context): Promise<number> => {
  let chosenName: string | undefined;
  const onScenario = (name: string): void => {
    chosenName = name;
  };
  const code = await play(scenario, { ...context, onScenario });
  const next = ALL_SCENARIOS.find(({ name }) => name === chosenName);
  if (next === undefined || context.stopped.aborted) return code;
  return playFrom(next.name, context);
};

export const command = defineCommand({
  flags: FLAGS,
  without: ['config', 'topology'],
  sections: [{ title: 'Scenarios', rows: ALL_SCENARIOS.map(({ name, description }) => [name, description]) }],
  examples: [
    ['plasmatop demo', 'three nodes boot, and a join fails; the palette starts other scenarios'],
    ['plasmatop demo --scenario steady', 'three healthy nodes'],
    [
      'plasmatop demo --headless --config-out demo.yaml',
      'healthy nodes for other commands: --config demo.yaml',
    ],
  ],
  run: async (context) => playFrom(firstScenario(context), context),
});
