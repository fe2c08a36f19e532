/** Watches the whole first boot of a cluster, from before its hosts are powered on, and then its first healthy minutes. */
import { expect, inject, it, vi } from 'vitest';
import { runHealthy } from '../../../bench/faults/healthy.ts';
import { failsHealthy, healthyText, scoreHealthy } from '../../../bench/faults/healthy-score.ts';
import { withRig } from '../../../bench/faults/rig.ts';
import type { Moment } from '../../../src/history/recording/moment.ts';
import { program } from '../../e2e/driver.ts';
import { HEALTHY } from '../../helpers/screen-text.ts';
import { lab, nodes } from '../hosts.ts';
import { cluster as clusterName, workerLabEnv } from '../script.ts';
import { BOOT_WAIT, openWithNodeNames, type WatchingConsole } from './watching.ts';

const HEALTHY_MS = 600_000;

/** Lists the outages at one moment: in the headline, of services and of instances. */
const outagesAt = ({ cluster }: Moment): readonly string[] => [
  ...(['down', 'blocked'].includes(cluster.headline.verdict) ? [cluster.headline.sentence] : []),
  ...[...cluster.services.values()].flatMap(({ name, verdict }) =>
    verdict === 'down' ? `${name} is down` : [],
  ),
  ...[...cluster.instances.values()].flatMap(({ id, verdict, label }) =>
    verdict === 'down' ? `${id} is down: ${label}` : [],
  ),
];

/** Lists all outages that the console has ever displayed. */
const displayedOutages = async ({ moments }: WatchingConsole): Promise<readonly string[]> => {
  const recorded: Moment[] = [];
  for await (const moment of moments()) recorded.push(moment);
  expect(recorded[0]?.facts.units.size, 'the recording begins before any node answers').toBe(0);
  return [...new Set(recorded.flatMap(outagesAt))];
};

it('a console that watches a first boot reports no outage, and discovers the same topology as one opened afterwards', {
  timeout: 3 * BOOT_WAIT.timeout,
}, async ({ skip }) => {
  skip(inject('whyNoLab') !== '', inject('whyNoLab'));
  await lab('down');
  await lab('prepare');
  const earlyConsole = await openWithNodeNames();
  await earlyConsole.session.until(/No node can be read over ssh/);

  for (const node of nodes) await lab('on', node);
  await expect.poll(() => lab('settled'), BOOT_WAIT).toBe('');
  await earlyConsole.session.until(HEALTHY);
  expect.soft(await displayedOutages(earlyConsole)).toEqual([]);

  const lateConsole = await openWithNodeNames();
  await lateConsole.session.until(HEALTHY);
  // Both consoles keep sampling connections for a while.
  await vi.waitFor(
    async () =>
      expect(await earlyConsole.discoveredTopology()).toEqual(await lateConsole.discoveredTopology()),
    BOOT_WAIT,
  );
  await earlyConsole.session.until(HEALTHY);
  expect(await displayedOutages(earlyConsole)).toEqual([]);
});

// This story continues the cluster that the one above has booted. The gate replays healthy minutes from their traces,
// but a replay cannot test the collectors.
it('in ten healthy minutes after the first boot, a new console raises no alarm, and causes no errors on the nodes', {
  timeout: HEALTHY_MS + 3 * BOOT_WAIT.timeout,
}, async ({ skip, signal }) => {
  skip(inject('whyNoLab') !== '', inject('whyNoLab'));
  const setting = { cluster: clusterName, lab: workerLabEnv().LAB_NAME, isRunning: true, program, signal };
  const watched = await withRig(setting, (rig) => runHealthy(rig, HEALTHY_MS));
  const score = scoreHealthy(watched);
  console.log(healthyText(score, watched));
  expect(failsHealthy(score), 'the score above').toBe(false);
});
