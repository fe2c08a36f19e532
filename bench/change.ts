/** Measures how soon the console draws a change on a node. It watches the demo over ssh. */
import { readFile, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { builtinTopology } from '../src/config/topology/builtin.ts';
import { type Demo, startDemo } from '../src/demo/start.ts';
import { systemClock } from '../src/lib/clock.ts';
import type { Session } from '../test/e2e/driver.ts';
import { inTurn, type Setting, SIZE, withCleanup, withConsole } from './builds.ts';
import { type Figure, percentile } from './statistics.ts';

const RUNNING = /▸ k8shost .*● ok/;
const STOPPED = /▸ k8shost .*✖/;
/** The simulated time that the unit needs to stop, and to start and become healthy. */
const STOP_MS = 1000;
const START_MS = 60_000;

const timeChanges = async (session: Session, demo: Demo, rounds: number): Promise<readonly number[]> => {
  const change = (type: 'start' | 'stop', takesMs: number): void => {
    demo.world.request('node02', type, 'k8shost.service');
    demo.advanceTo(demo.world.nowMs + takesMs);
  };
  const samples: number[] = [];
  await session.until(RUNNING);
  for (let round = 0; round <= rounds; round++) {
    const startMs = performance.now();
    change('stop', STOP_MS);
    await session.until(STOPPED);
    samples.push(performance.now() - startMs);
    change('start', START_MS);
    await session.until(RUNNING);
    // The pause varies, so that a change does not always fall at the same point between two batches.
    await sleep(150 + ((round * 37) % 100));
  }
  // The first round warms up the connection, the bus and the code paths.
  return samples.slice(1);
};

export const measureChange = async ({ builds, rounds }: Setting): Promise<readonly Figure[]> => {
  const world = { nodes: 3, scenario: 'steady', speed: 1, topology: builtinTopology() } as const;
  const demo = await startDemo({ ...world, clock: systemClock, random: Math.random });
  return withCleanup(demo.stop, async () => {
    // With only one poll an hour, any change on the screen must have come from systemd's signals.
    const config = await readFile(demo.configFile, 'utf8');
    await writeFile(demo.configFile, config.replace(/^poll:.*$/mu, 'poll: { interval: 1h, timeout: 1s }'));
    const samples = await inTurn(builds, (build) =>
      withConsole([...build, '--config', demo.configFile], SIZE, (session) =>
        timeChanges(session, demo, rounds(25)),
      ),
    );
    return [0.5, 0.95].map((share) => ({ values: samples.map((one) => percentile(one, share)) }));
  });
};
