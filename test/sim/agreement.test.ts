/** Tests that `status` and the console, each asking the demo's nodes in its own way, know the same and say the same. */
import { expect, it } from 'vitest';
import { plannedSteps } from '../../src/act/plan/steps.ts';
import { createApp } from '../../src/app/app.ts';
import { pollOnce } from '../../src/app/poll-once.ts';
import { statusJson } from '../../src/commands/status/json.ts';
import { loadConfig } from '../../src/config/load.ts';
import { scenarios } from '../../src/demo/sim/scenarios.ts';
import type { Cluster } from '../../src/model/cluster.ts';
import { type Simulation, simulate } from './harness/simulated.ts';

/** Every start limit is reached by then, and every first boot is over. */
const SETTLED_MS = 600_000;

/** Only actions need the rights, and only the console has feeds. */
const OF_CONSOLE = ['rights', 'pushed'];

type Row = Readonly<Record<string, unknown>>;

/** What is said, without times and latencies; and which node has told which kind of fact. */
const storyOf = (cluster: Cluster) => {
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
    facts: Object.entries(cluster.facts).flatMap(([name, known]) =>
      known instanceof Map && !OF_CONSOLE.includes(name) ? [`${name}: ${[...known.keys()].toSorted()}`] : [],
    ),
  };
};

/** Creates a console without a screen, and a function that looks at the cluster once, as `status` does. */
const observersOf = ({ clock, network, directory }: Simulation) => {
  const loaded = loadConfig({ env: {}, cwd: directory, home: directory, file: 'plasmatop.yaml' });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  const { config } = loaded;
  const runtime = { clock, network, random: () => 0.5, runtimeDir: directory };
  const nodes = config.inventory.nodes.map(({ name }) => ({ name, target: name }));
  const lookOnce = async (): Promise<Cluster> => {
    const links = network.createSshPool({ ...runtime, nodes, ssh: config.ssh, onState: () => {} });
    const stopped = new AbortController().signal;
    const cluster = await clock.resolve(
      pollOnce(config, links, { ...runtime, stopped, onFault: expect.fail }),
    );
    await links.close();
    return cluster;
  };
  return { lookOnce, app: createApp({ ...runtime, config, source: 'demo' }) };
};

/** Lets the cluster settle, and returns the story on which both then agree. */
const agreedStory = async (simulation: Simulation) => {
  const { clock, wires } = simulation;
  await clock.advance(SETTLED_MS);
  // The demo's units report nothing about their memory, so only the command shows that it was asked for.
  const askedForMemory = () =>
    new Set(wires.sent.splice(0).flatMap(({ node, line }) => (line.includes('MemoryCurrent') ? [node] : [])));

  const { lookOnce, app } = observersOf(simulation);
  const story = storyOf(await lookOnce());
  const byStatus = askedForMemory();

  app.start();
  await clock.advance(10_000);
  const { cluster } = app.store.getState();
  await clock.resolve(app.stop());
  expect(storyOf(cluster)).toEqual(story);
  return { ...story, memoryAsked: [byStatus, askedForMemory()] };
};

const stepsOf = (cluster: Cluster): string =>
  plannedSteps(cluster)
    .map(({ id }) => id)
    .join(', ');

it.each(scenarios.map(({ name }) => name))(
  'status proposes the steps of a console that has watched %s from its beginning',
  async (scenario) => {
    const simulation = simulate({ scenario });
    const { clock } = simulation;
    const { lookOnce, app } = observersOf(simulation);
    const ofConsole = new Set<string>();
    const verdicts: string[] = [];
    app.store.subscribe(() => {
      const { cluster } = app.store.getState();
      ofConsole.add(stepsOf(cluster));
      if (verdicts.at(-1) !== cluster.headline.verdict) verdicts.push(cluster.headline.verdict);
    });
    app.start();
    const disagreements = [];
    for (let look = 0; look < 10; look += 1) {
      ofConsole.clear();
      await clock.advance(1300);
      const ofStatus = stepsOf(await lookOnce());
      // The console needs two polls to confirm a change.
      await clock.advance(4000);
      if (!ofConsole.has(ofStatus)) disagreements.push({ look, ofStatus, ofConsole: [...ofConsole] });
    }
    await clock.resolve(app.stop());
    expect(disagreements).toEqual([]);
    expect(verdicts.join(' '), 'healthy, and then checking again').not.toMatch(/ok unknown/u);
  },
);

it.each(scenarios.map(({ name }) => name))('status and the console agree on %s', async (scenario) => {
  const { memoryAsked } = await agreedStory(simulate({ scenario }));
  if (scenario === 'quorum-loss') for (const nodes of memoryAsked) expect(nodes).toContain('node02');
});

it('both name the condition for which systemd has skipped a start, and advise no restart', async () => {
  const simulation = simulate({ scenario: 'missing-file' });
  await simulation.onNode('node02', 'sudo -n systemctl restart --no-block -- chainfire.service');
  const { next } = await agreedStory(simulation);
  expect(next[0]).toContain('ConditionPathExists=/etc/chainfire/config.toml');
  expect(next.join('\n')).not.toMatch(/^(?:restart|start|rerun) chainfire/mu);
});
