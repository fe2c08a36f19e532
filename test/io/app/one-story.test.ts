/** Tests that `status` and the console, each asking the demo's nodes in its own way, know the same and say the same. */
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { type App, createApp } from '../../../src/app/app.ts';
import { pollOnce } from '../../../src/app/poll-once.ts';
import { statusJson } from '../../../src/commands/status/json.ts';
import type { Config } from '../../../src/config/types.ts';
import { scenarios } from '../../../src/demo/sim/scenarios.ts';
import type { Demo } from '../../../src/demo/start.ts';
import { systemClock as clock } from '../../../src/lib/clock.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import { createLinks } from '../../../src/observe/ssh/control.ts';
import { waitFor } from '../../helpers/wait-for.ts';
import { configOf, ssh, startTestDemo } from '../demo/demos.ts';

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
        .replace(/[\d.]+ m?s\b/gu, 'N s'),
    );
  return {
    headline: lines([json.headline], 'verdict', 'sentence', 'users'),
    instances: lines(json.instances, 'id', 'verdict', 'reason'),
    causes: lines(json.causes, 'where', 'why'),
    logged: cluster.headline.causes?.map(({ log }) => log),
    next: lines(json.next, 'words', 'why'),
    drift: json.drift,
    facts: Object.entries(cluster.facts).flatMap(([name, known]) =>
      known instanceof Map && !OF_CONSOLE.includes(name) ? [`${name}: ${[...known.keys()].toSorted()}`] : [],
    ),
  };
};

const askAsStatus = async (config: Config) => {
  const nodes = config.inventory.nodes.map(({ name, ssh = name }) => ({ name, target: ssh }));
  const links = createLinks({ nodes, ssh: config.ssh, runtimeDir: tmpdir(), clock, onState: () => {} });
  const stopped = new AbortController().signal;
  try {
    return await pollOnce(config, links, { clock, random: Math.random, stopped, onFault: expect.fail });
  } finally {
    await links.close();
  }
};

const openConsole = (config: Config): App => {
  const app = createApp({ config, clock, random: Math.random, source: 'demo', runtimeDir: tmpdir() });
  onTestFinished(async () => void (await app.stop()));
  app.start();
  return app;
};

/** Waits until both tell the same story, and returns it. */
const agreedStory = async (demo: Demo) => {
  const config = configOf(demo);
  const app = openConsole(config);
  // Before that, the console may not have seen what `status` overlooks.
  await waitFor(() => {
    const polls = [...app.store.getState().facts.checks.values()].map(({ history }) => history.length);
    expect(Math.min(...polls)).toBeGreaterThanOrEqual(config.poll.fall);
  });
  // `status` runs again each time: on a busy machine, one of its checks may be slow.
  return waitFor(async () => {
    const story = storyOf(await askAsStatus(config));
    expect(story).toEqual(storyOf(app.store.getState().cluster));
    return story;
  });
};

test.each(scenarios.map(({ name }) => name))('status and the console agree on %s', async (scenario) => {
  const demo = await startTestDemo({ scenario });
  demo.advanceTo(SETTLED_MS);
  await agreedStory(demo);
});

test('both name the condition for which systemd has skipped a start, and advise no restart', async () => {
  const demo = await startTestDemo({ scenario: 'missing-file' });
  demo.advanceTo(1000);
  await ssh(demo, ['node02', 'sudo -n systemctl restart --no-block -- chainfire.service']);
  demo.advanceTo(SETTLED_MS);
  const { next } = await agreedStory(demo);
  expect(next[0]).toContain('ConditionPathExists=/etc/chainfire/config.toml');
  expect(next.join('\n')).not.toMatch(/^(?:restart|start|rerun) chainfire/mu);
});

// The demo's units tell nothing of their memory, so only the question shows.
test('both ask for the memory of a unit that does not do its work', async () => {
  const asked: string[] = [];
  const demo = await startTestDemo({
    scenario: 'quorum-loss',
    onCommand: (node, command) => void (command.includes('MemoryCurrent') && asked.push(node)),
  });
  demo.advanceTo(SETTLED_MS);
  await askAsStatus(configOf(demo));
  expect(asked.splice(0)).toContain('node02');
  openConsole(configOf(demo));
  await waitFor(() => expect(asked).toContain('node02'));
});
