/** `plasmatop demo`: starts a simulated cluster behind real servers on loopback, and the console on it. */
import { copyFile, readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { builtinTopology } from '../config/topology/builtin.ts';
import { suggestName } from '../config/topology/names.ts';
import { scenarios } from '../demo/sim/scenarios.ts';
import { type DemoOptions, MAX_NODES, startDemo } from '../demo/start.ts';
import type { HelpSection } from './command-line/help-text.ts';
import { booleanFlag, type CommandContext, type CommandRun, exitCode, stringFlag } from './context.ts';
import { readConfig } from './load-config.ts';
import { incidentNotice, incidentText, type RecordedIncident } from './replay/incident-text.ts';
import { readFrom, type Wrong } from './replay/start-time.ts';
import { trustWritten } from './trust.ts';

const MAX_SPEED = 1000;

/** The part of `plasmatop demo --help` that lists the scenarios. */
export const demoHelp = (): readonly HelpSection[] => [
  { title: 'Scenarios', rows: scenarios.map(({ name, description }) => [name, description]) },
];

type Options = Pick<DemoOptions, 'nodes' | 'scenario' | 'speed'> & { readonly incident?: RecordedIncident };
/** `code`: the exit code, if it is not that of wrong usage. */
type Refused = Wrong & { readonly code?: number };

const number = (text: string | undefined, fallback: number): number =>
  text === undefined ? fallback : /^\d+(?:\.\d+)?$/u.test(text) ? Number(text) : Number.NaN;

/** The nodes and the scenario of `--recording`; undefined without it. */
const readRecorded = async (
  context: CommandContext,
): Promise<Pick<Options, 'nodes' | 'scenario' | 'incident'> | Refused | undefined> => {
  const path = stringFlag(context, 'recording');
  const from = readFrom(stringFlag(context, 'from'));
  if (path === undefined) {
    return (
      from && { problem: '--from needs a recording', remedy: 'Add --recording and its file or directory' }
    );
  }
  const other = ['scenario', 'nodes'].find((flag) => stringFlag(context, flag) !== undefined);
  if (other !== undefined) {
    return { problem: `--recording has its own ${other}`, remedy: `Leave out --${other}, or --recording` };
  }
  if (from !== undefined && 'problem' in from) return from;
  const { readIncident } = await import('./replay/incident.ts');
  const incident = await readIncident(
    resolve(context.cwd, path),
    from,
    builtinTopology(),
    context.clock.now(),
  );
  return 'problem' in incident
    ? { ...incident, code: exitCode.noInput }
    : { nodes: incident.nodes, scenario: incident.scenario, incident };
};

const readOptions = async (context: CommandContext): Promise<Options | Refused> => {
  const recorded = await readRecorded(context);
  if (recorded !== undefined && 'problem' in recorded) return recorded;
  const names = scenarios.map(({ name }) => name);
  const scenario = stringFlag(context, 'scenario') ?? 'steady';
  const entry = scenarios.find(({ name }) => name === scenario);
  if (!entry) return { problem: `there is no scenario "${scenario}"`, remedy: suggestName(scenario, names) };
  const nodes = number(stringFlag(context, 'nodes'), 3);
  if (!Number.isInteger(nodes) || nodes < 1 || nodes > MAX_NODES) {
    return { problem: '--nodes must be a whole number', remedy: `Write 1 to ${MAX_NODES}, as in --nodes 5` };
  }
  if (nodes < entry.minNodes) {
    return { problem: `${scenario} needs ${entry.minNodes} nodes`, remedy: `Add --nodes ${entry.minNodes}` };
  }
  const speed = number(stringFlag(context, 'speed'), 1);
  if (!(speed > 0 && speed <= MAX_SPEED)) {
    return {
      problem: '--speed must be a number',
      remedy: `Write a number above 0, at most ${MAX_SPEED}, as in --speed 2`,
    };
  }
  return { nodes, scenario, speed, ...recorded };
};

export const demo: CommandRun = async (context) => {
  const { stdout, stderr, clock, random, stopped, cwd } = context;
  const options = await readOptions(context);
  if ('problem' in options) {
    stderr.write(`plasmatop: ${options.problem}\n  ${options.remedy}\n`);
    return options.code ?? exitCode.usage;
  }
  const { incident } = options;
  const said = incident === undefined ? '' : incidentText(incident);
  const cluster = await startDemo({ ...options, clock, random, topology: builtinTopology() });
  try {
    const out = stringFlag(context, 'config-out');
    if (out !== undefined) {
      const problem = await copyConfig(cluster.configFile, resolve(cwd, out));
      if (problem !== undefined) {
        stderr.write(`plasmatop: --config-out ${out}: ${problem}\n`);
        return exitCode.usage;
      }
      trustWritten(resolve(cwd, out), context);
    }
    if (booleanFlag(context, 'headless')) {
      stdout.write(
        `${said}${[
          `config  ${cluster.configFile}`,
          `watch   plasmatop --config ${cluster.configFile}`,
          `ssh     ssh -F ${cluster.sshConfigFile} ${cluster.nodes[0]}`,
          'Serving until stopped (Ctrl-C).',
        ].join('\n')}\n`,
      );
      if (!stopped.aborted) {
        await new Promise<void>((done) => stopped.addEventListener('abort', () => done(), { once: true }));
      }
      return exitCode.ok;
    }
    const config = await readConfig(context, cluster.configFile);
    if (!config) return exitCode.config;
    const { runConsole } = await import('./console/console.ts');
    // A demo leaves nothing behind.
    const directory = join(dirname(cluster.configFile), 'recordings');
    stderr.write(said);
    const recorded = { ...config, record: { ...config.record, directory } };
    return await runConsole(recorded, 'demo', context, ({ store }) => {
      if (incident !== undefined) {
        store.dispatch({ kind: 'notice', text: incidentNotice(incident), tone: 'info' });
      }
      return () => {};
    });
  } finally {
    await cluster.stop();
  }
};

/**
 * Copies the demo's configuration. It overwrites only a file that an earlier demo wrote. Returns the problem and what
 * to do, or undefined.
 */
const copyConfig = async (from: string, to: string): Promise<string | undefined> => {
  const before = await readFile(to, 'utf8').catch(() => '');
  if (before !== '' && !before.startsWith('cluster: demo\n')) {
    return 'this file exists and was not written by a demo\n  It was not changed. Choose another file.';
  }
  try {
    await copyFile(from, to);
    return undefined;
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return `${why}\n  Choose a file in a directory that you can write to.`;
  }
};
