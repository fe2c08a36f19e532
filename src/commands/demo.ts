/** `plasmatop demo`: starts a simulated cluster behind real servers on loopback, and the console on it. */
import { copyFile, readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { builtinTopology } from '../config/topology/builtin.ts';
import { MAX_NODES, scenarioNamed, scenarios } from '../demo/sim/scenarios.ts';
import { defineCommand, exitCode, refusal } from './command.ts';
import { choice, consoleFlags, file, speed, wholeNumber } from './command-line/flags.ts';
import { untilAborted } from './live.ts';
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

export const command = defineCommand({
  flags: {
    nodes: { type: wholeNumber(1, MAX_NODES), help: `number of nodes, 1 to ${MAX_NODES} (default 3)` },
    scenario: { type: scenarioName, help: 'what happens in the cluster; see below' },
    speed: { type: speed, help: 'speed of time in the cluster (default 1)' },
    ...consoleFlags,
    headless: { help: 'run the cluster without the console, until stopped' },
    'config-out': { type: file, help: 'also write the configuration to FILE' },
  },
  without: ['config', 'topology'],
  sections: [{ title: 'Scenarios', rows: ALL_SCENARIOS.map(({ name, description }) => [name, description]) }],
  examples: [
    ['plasmatop demo', 'three healthy nodes'],
    ['plasmatop demo --scenario first-boot --speed 2', 'a first boot, at double speed'],
    ['plasmatop demo --headless --config-out demo.yaml', 'for use with other commands: --config demo.yaml'],
  ],
  run: async (context) => {
    const { stdout, clock, random, stopped, cwd } = context;
    const { nodes = 3, scenario = 'steady', speed = 1, ...flags } = context.flags;
    if (scenario === WEB_SITE.name) {
      const flag = SIMULATION_FLAGS.find((name) => context.flags[name]);
      if (flag !== undefined) throw refusal(`${scenario} is a recording`, `Leave out --${flag}`);
      return (await import('./replay/web-site.ts')).replayWebSite({ ...context, flags }, speed);
    }
    const minNodes = scenarioNamed(scenario)?.minNodes ?? 1;
    if (nodes < minNodes) throw refusal(`${scenario} needs ${minNodes} nodes`, `Add --nodes ${minNodes}`);
    const { startDemo } = await import('../demo/start.ts');
    const topology = builtinTopology();
    // Scripts that use a headless demo expect the same logs at any time.
    const hasRoutine = !flags.headless;
    const cluster = await startDemo({ nodes, scenario, speed, clock, random, topology, hasRoutine });
    try {
      if (flags['config-out'] !== undefined) {
        const copyPath = resolve(cwd, flags['config-out']);
        await copyConfig(cluster.configFile, copyPath);
        trustWritten(copyPath, context);
      }
      if (flags.headless) {
        const lines = [
          `config  ${cluster.configFile}`,
          `watch   plasmatop --config ${cluster.configFile}`,
          `ssh     ssh -F ${cluster.sshConfigFile} ${cluster.nodes[0]}`,
          'Serving until stopped (Ctrl-C).',
        ];
        stdout.write(`${lines.join('\n')}\n`);
        await untilAborted(stopped);
        return exitCode.ok;
      }
      const consoleContext = { ...context, flags: { ...flags, config: cluster.configFile } };
      const config = { ...readConfig(consoleContext), hint: cluster.world.scenario.hint };
      const { runConsole } = await import('./console/console.ts');
      const { loadDemoTrends } = await import('../demo/initial-trends.ts');
      // The recordings go into the demo's temporary directory, so that they are removed with it.
      const directory = join(dirname(cluster.configFile), 'recordings');
      return await runConsole(
        { ...config, record: { ...config.record, directory } },
        'demo',
        consoleContext,
        ({ store }) => {
          loadDemoTrends(store, cluster.world);
          return { stop: () => {} };
        },
      );
    } finally {
      await cluster.stop();
    }
  },
});
