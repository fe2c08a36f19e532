/**
 * Tests the header, the tree and the pane of the home view on an ordinary day, and when an outage begins. The whole
 * program runs against the simulated demo cluster in virtual time.
 */

import { expect, it } from 'vitest';
import { HEALTHY } from '../helpers/screen-text.ts';
import { openSimulated, type Screen } from './harness/simulated.ts';

/** The number of rows above the bar that lists the views. */
const headerRows = (text: string): number => text.split('\n').findIndex((line) => line.includes('1 tree'));

/** Presses Tab until the lower pane shows this tab, and returns the screen. */
const openTab = async (screen: Screen, name: string): Promise<string> => {
  await screen.until(new RegExp(`^─ .*:.*\\b${name}\\b`, 'mu'));
  for (let turn = 0; turn < 8 && !screen.text().includes(`[${name}]`); turn++) await screen.press('tab');
  return screen.text();
};

it('has a header of two rows, which grows for an incident and shrinks after it', async () => {
  const { screen, onNode } = await openSimulated({ hasRoutine: true });
  const healthyScreen = await screen.until(/are healthy\. +\d+ req\/s +0 % errors +p95 \d+ ms/u);
  expect(headerRows(healthyScreen)).toBe(2);
  expect(await screen.press(':', 'blind', 'enter')).toMatch(/Healthy since [\d:]+ or earlier\./u);
  await screen.press('1');

  await onNode('node02', 'sudo systemctl stop k8shost');
  const outageScreen = await screen.until(/❯.*k8shost.*\n.*node02 +✖ down +stopped/u);
  expect(outageScreen).toContain('─ k8shost:  details [log]');
  expect(headerRows(outageScreen)).toBe(6);

  await onNode('node02', 'sudo systemctl start k8shost');
  expect(headerRows(await screen.until(HEALTHY))).toBe(2);
  expect(await screen.press(':', 'blind', 'enter')).toMatch(/Healthy since [\d:]+\./u);
});

it('the detail pane offers only tabs with content, and stays on the processes tab when the cursor moves to the next service', async () => {
  const { screen, fakeSsh } = await openSimulated({ hasRoutine: true });
  await screen.until(/─ fiberlb: {2}log {2}requests {2}checks/u);
  await openTab(screen, 'log');
  await screen.press(':', 'chainfire', 'enter');
  await screen.until(/─ chainfire: \[log\] checks {2}processes {2}graphs +─.*saved snapshot/su);
  expect(await openTab(screen, 'checks')).toMatch(/node01 +health +● ok +\d+ ms/u);
  expect(JSON.stringify(fakeSsh.sent)).not.toContain('/proc/diskstats');
  await openTab(screen, 'processes');
  await screen.press('j');
  await screen.until(/flaredb: .*\[processes\].*2479\/tcp +all addresses.*\/usr\/bin\/flaredb/su);
});

it('the pane groups failing requests by path and node, and the log errors of a service level by pattern', async () => {
  const { screen } = await openSimulated({ scenario: 'failing-requests' });
  await screen.until(/requests fail/u);
  expect(await openTab(screen, 'requests')).toMatch(
    /PATH.*\n \/api\/v1\/vms\S* +node\[01-03\].*\n +node02 +[\d.]+ +\d{2,3} % +0 % +\d+ ms\n +node0\d +[\d.]+ +0 %/u,
  );
  await openTab(screen, 'errors');
  await screen.press('h');
  await screen.until(
    /level 3: .*\[errors\].*\n COUNT.*\n +\d+ +fiberlb +node02 +[\d:]{8} +[\d:]{8} +no connection to a backend/u,
  );
});

it('the time axis of the graphs starts at one minute and grows with the data', async () => {
  const { screen, clock } = await openSimulated();
  expect(await openTab(screen, 'graphs')).toContain('The last 1 min');
  await clock.advance(190_000);
  expect(screen.text()).toContain('The last 3 min');
});

it('gives a service the same memory in the tree and in the units view', async () => {
  const { screen } = await openSimulated();
  await screen.press('3');
  await screen.until(/chainfire +running +node\[01-03\].* MiB/u);
  const memoryIn = (text: string) => /chainfire .* (\d+ MiB)/u.exec(text)?.[1];
  expect(memoryIn(await screen.press('p'))).toBe(memoryIn(await screen.press('1')));
});

it('finds a service by its port', async () => {
  const { screen } = await openSimulated();
  const text = await screen.press('/', '2479');
  expect(text).toMatch(/❯.*flaredb/u);
  expect(text).not.toContain('▸ chainfire');
});

it('shows the date on a log line from another day', async () => {
  const { screen } = await openSimulated();
  await screen.until(HEALTHY);
  await openTab(screen, 'log');
  await screen.until(/^ \d\d [A-Z][a-z]{2} \d\d:\d\d:\d\d {2}node0/mu);
});

it('shows the log of a failed step', async () => {
  const { screen } = await openSimulated({ scenario: 'join-failure', speed: 20 });
  await screen.until('already in use');
  await screen.press('1');
  await openTab(screen, 'log');
  await screen.until(
    /flaredb-cluster-join on node03: +details \[log\].*\n [\d:]+ {2}node03 {2}error join refused/su,
  );
});
