/** Tests the panes of the home view on an ordinary day, and when an outage begins. */
import { expect, it } from 'vitest';
import { openSimulated } from './harness/simulated.ts';

const rowOf = (text: string, title: string): number =>
  text.split('\n').findIndex((line) => line.includes(`╭─ ${title}`));

it('fills every pane without a key, holds still under the cursor, and turns to the cause', async () => {
  const { screen, onNode } = await openSimulated({ hasRoutine: true });
  await screen.until(/next timers[\s\S]*recent changes[\s\S]*chrony\.conf/u);
  const calm = await screen.until(
    /chainfire .* [MG]iB +[⣀-⣿]+ .* % +[⣀-⣿]+[\s\S]*fiberlb .* \d\d +[⣀-⣿]+ +0 %/u,
  );
  expect(calm).toMatch(/chainfire, last 15 min.*\n.*memory: \d+ MiB .*CPU: .*latency: 2 ms/u);
  expect(calm).toMatch(/log of chainfire[\s\S]*saved snapshot/u);
  expect(calm).toMatch(/node02 ■+·+ \d\d %/u);
  expect(calm).toMatch(/\d+–\d+ VMs\/node/u);
  await screen.press('j');
  expect(rowOf(await screen.until('log of flaredb', 200), 'log of flaredb')).toBe(
    rowOf(calm, 'log of chainfire'),
  );

  await onNode('node02', 'sudo systemctl stop k8shost');
  await screen.until('✖ stopped');
  const broken = await screen.press('n');
  expect(broken).toMatch(/│ K8sHost {2}◐ degraded[\s\S]*log of k8shost/u);
  expect(broken).not.toContain('next timers');
  expect(rowOf(broken, 'nodes')).toBe(rowOf(calm, 'nodes'));
  for (const text of [calm, broken]) expect(text).toMatch(/STATE +node01 +node02 +node03/u);
});

it('dates a log line of another day, and has no pane for changes while there are none', async () => {
  const { screen } = await openSimulated();
  expect(await screen.until(/│ \d\d [A-Z][a-z]{2} \d\d:\d\d:\d\d {2}node0/u)).not.toContain('recent changes');
});

it('shows the log of a failed step', async () => {
  const { screen } = await openSimulated({ scenario: 'join-failure', speed: 20 });
  await screen.until('already in use');
  await screen.press('1');
  await screen.until(/log of flaredb-cluster-join.*(?:\n.*)*\n│ [\d:]+ {2}node03 {2}flaredb-cluster-join/u);
});
