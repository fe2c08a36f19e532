/**
 * Tests that `status`, which polls once, and the console, which polls continuously, collect the same facts and reach
 * the same diagnosis on the simulated demo cluster.
 */
import { expect, it } from 'vitest';
import { plannedSteps } from '../../src/act/plan/steps.ts';
import { createApp } from '../../src/app/app.ts';
import { pollUntilSettled } from '../../src/app/settle.ts';
import { statusJson } from '../../src/commands/status/json.ts';
import { loadConfig } from '../../src/config/load.ts';
import { scenarios } from '../../src/demo/sim/scenarios.ts';
import type { Cluster } from '../../src/model/cluster.ts';
import { type Simulation, simulate } from './harness/simulated.ts';

/** Every start limit is reached by then, and every first boot is over. */
const SETTLED_MS = 600_000;

/** Only actions need the rights, and only the console has feeds. */
const CONSOLE_ONLY_FACTS = ['rights', 'pushed'];

type Row = Readonly<Record<string, unknown>>;

/** The diagnosis without times and latencies, and the nodes that have supplied each kind of fact. */
const diagnosisOf = (cluster: Cluster) => {
  const json = JSON.parse(statusJson(cluster));
  const lines = (rows: readonly Row[], ...fields: readonly string[]): readonly string[] =>
    rows.map((row) =>
      fields
        .map((field) => row[field] ?? '')
        .join(' | ')
        .replace(/[\d.]+ m?s\b/gu, 'N s')
        // The share of failing requests is measured, and differs a little from one moment to the next.
        .replace(/\d+ % (of|errors|slow)/u, '# % $1'),
    );
  return {
    headline: lines([json.headline], 'verdict', 'sentence', 'users'),
    instances: lines(json.instances, 'id', 'verdict', 'reason'),
    causes: lines(json.causes, 'where', 'why'),
    logged: cluster.headline.causes?.map(({ log }) => log),
    next: lines(json.next, 'message', 'why'),
    facts: Object.entries(cluster.facts).flatMap(([name, byNode]) =>
      byNode instanceof Map && !CONSOLE_ONLY_FACTS.includes(name)
        ? [`${name}: ${[...byNode.keys()].toSorted()}`]
        : [],
    ),
  };
};

/** Creates a console without a screen, and a function that polls the cluster once, as `status` does. */
const createObservers = ({ clock, network, directory }: Simulation) => {
  const loaded = loadConfig({ env: {}, cwd: directory, home: directory, file: 'plasmatop.yaml' });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  const { config } = loaded;
  const runtime = { clock, network, random: () => 0.5, runtimeDir: directory };
  const nodes = config.inventory.nodes.map(({ name }) => ({ name, target: name }));
  const pollLikeStatus = async (): Promise<Cluster> => {
    const pool = network.createSshPool({ ...runtime, nodes, ssh: config.ssh, onState: () => {} });
    const stopped = new AbortController().signal;
    const cluster = await clock.resolve(
      pollUntilSettled(config, pool, { ...runtime, stopped, onFault: expect.fail }),
    );
    await pool.close();
    return cluster;
  };
  return { pollLikeStatus, app: createApp({ ...runtime, config, source: 'demo' }) };
};

/** Lets the cluster settle, expects the same diagnosis from `status` and the console, and returns it. */
const expectSameDiagnosis = async (simulation: Simulation) => {
  const { clock, fakeSsh } = simulation;
  await clock.advance(SETTLED_MS);
  // The demo's units report nothing about their memory, so only the command shows that it was asked for.
  const takeNodesQueriedForMemory = () =>
    new Set(
      fakeSsh.sent.splice(0).flatMap(({ node, line }) => (line.includes('MemoryCurrent') ? [node] : [])),
    );

  const { pollLikeStatus, app } = createObservers(simulation);
  const diagnosis = diagnosisOf(await pollLikeStatus());
  const queriedByStatus = takeNodesQueriedForMemory();

  app.start();
  await clock.advance(10_000);
  const { cluster } = app.store.getState();
  await clock.resolve(app.stop());
  expect(diagnosisOf(cluster)).toEqual(diagnosis);
  return { ...diagnosis, nodesQueriedForMemory: [queriedByStatus, takeNodesQueriedForMemory()] };
};

const stepsOf = (cluster: Cluster): string =>
  plannedSteps(cluster)
    .map(({ id }) => id)
    .join(', ');

it.each(scenarios.map(({ name }) => name))(
  'status proposes the same next steps as a running console throughout the scenario %s',
  async (scenario) => {
    const simulation = simulate({ scenario });
    const { clock } = simulation;
    const { pollLikeStatus, app } = createObservers(simulation);
    const consoleSteps = new Set<string>();
    const verdicts: string[] = [];
    app.store.subscribe(() => {
      const { cluster } = app.store.getState();
      consoleSteps.add(stepsOf(cluster));
      if (verdicts.at(-1) !== cluster.headline.verdict) verdicts.push(cluster.headline.verdict);
    });
    app.start();
    const disagreements = [];
    for (let poll = 0; poll < 10; poll += 1) {
      consoleSteps.clear();
      await clock.advance(1300);
      const statusSteps = stepsOf(await pollLikeStatus());
      // The console needs two polls to confirm a change.
      await clock.advance(4000);
      if (!consoleSteps.has(statusSteps))
        disagreements.push({ poll, statusSteps, consoleSteps: [...consoleSteps] });
    }
    await clock.resolve(app.stop());
    expect(disagreements).toEqual([]);
    expect(verdicts.join(' '), 'healthy, and then checking again').not.toMatch(/ok unknown/u);
  },
);

it.each(scenarios.map(({ name }) => name))(
  'status and the console reach the same diagnosis in the scenario %s',
  async (scenario) => {
    const { nodesQueriedForMemory } = await expectSameDiagnosis(simulate({ scenario }));
    if (scenario === 'quorum-loss')
      for (const nodes of nodesQueriedForMemory) expect(nodes).toContain('node02');
  },
);

it('status and the console both name the condition for which systemd has skipped a start, and advise no restart', async () => {
  const simulation = simulate({ scenario: 'missing-file' });
  await simulation.onNode('node02', 'sudo -n systemctl restart --no-block -- chainfire.service');
  const { next } = await expectSameDiagnosis(simulation);
  expect(next[0]).toContain('ConditionPathExists=/etc/chainfire/config.toml');
  expect(next.join('\n')).not.toMatch(/^(?:restart|start|rerun) chainfire/mu);
});
