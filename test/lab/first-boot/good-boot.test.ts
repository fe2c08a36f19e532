/** Watches the whole first boot of a cluster, from before its hosts are powered on. */
import { expect, inject, it, vi } from 'vitest';
import type { Moment } from '../../../src/history/recording/moment.ts';
import { HEALTHY } from '../../helpers/screen-text.ts';
import { lab, nodes } from '../hosts.ts';
import { BOOT, openWithNodeNames, type WatchingConsole } from './watching.ts';

/** Describes what is red at this moment: the header, or the row of a service or of an instance. */
const redAt = ({ cluster }: Moment): readonly string[] => [
  ...(['down', 'blocked'].includes(cluster.headline.verdict) ? [cluster.headline.sentence] : []),
  ...[...cluster.services.values()].flatMap(({ name, verdict }) =>
    verdict === 'down' ? `${name} is down` : [],
  ),
  ...[...cluster.instances.values()].flatMap(({ id, verdict, label }) =>
    verdict === 'down' ? `${id} is down: ${label}` : [],
  ),
];

/** Describes everything that was ever red on the console. */
const redTextsOf = async ({ moments }: WatchingConsole): Promise<readonly string[]> => {
  const recorded: Moment[] = [];
  for await (const moment of moments()) recorded.push(moment);
  expect(recorded[0]?.facts.units.size, 'the recording begins before any node answers').toBe(0);
  return [...new Set(recorded.flatMap(redAt))];
};

it('is never red, ends green, and learns the same topology as a fresh discovery', {
  timeout: 3 * BOOT.timeout,
}, async ({ skip }) => {
  skip(inject('whyNoLab') !== '', inject('whyNoLab'));
  await lab('down');
  await lab('prepare');
  const watching = await openWithNodeNames();
  await watching.session.until(/No node can be read over ssh/);

  for (const node of nodes) await lab('on', node);
  await expect.poll(() => lab('settled'), BOOT).toBe('');
  await watching.session.until(HEALTHY);
  expect.soft(await redTextsOf(watching)).toEqual([]);

  const fresh = await openWithNodeNames();
  await fresh.session.until(HEALTHY);
  // Both consoles keep sampling connections for a while.
  await vi.waitFor(async () => expect(await watching.learned()).toEqual(await fresh.learned()), BOOT);
  await watching.session.until(HEALTHY);
  expect(await redTextsOf(watching)).toEqual([]);
});
