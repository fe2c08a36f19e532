/** Tests that a console records an incident, and that the report made of it names the cause, the action and its result. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { toHtml } from '../../src/views/report/document.ts';
import { toolOrSkip } from '../helpers/tool.ts';
import { waitFor } from '../helpers/wait-for.ts';
import { openInBrowser, type Seen } from './browser.ts';
import { runProgram, startQuickCluster } from './demo-cluster.ts';
import { openConsole } from './driver.ts';

const directory = mkdtempSync(join(tmpdir(), 'plasmatop-report-'));
const file = join(directory, 'incident.html');
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Harmless, but a page that took it for markup would have these elements. */
const [NAME, REASON] = ['<b>demo</b>', 'ticket <i>4711</i>'];

it('is made of what a console saw and of what was done', async () => {
  const cluster = await startQuickCluster('--scenario', 'quorum-loss', '--speed', '4');
  onTestFinished(() => cluster.stop());
  const config = readFileSync(cluster.configFile, 'utf8');
  writeFileSync(cluster.configFile, config.replace('cluster: demo', `cluster: ${JSON.stringify(NAME)}`));
  const home = mkdtempSync(join(directory, 'home-'));
  rmSync(file, { force: true });
  const report = (...args: readonly string[]) =>
    runProgram(['report', '--config', cluster.configFile, ...args], {
      env: { ...process.env, XDG_STATE_HOME: home } as Record<string, string>,
    });
  const session = openConsole({ args: ['--config', cluster.configFile], env: { XDG_STATE_HOME: home } });
  try {
    // What lasts for a moment only is no part of a report.
    await session.until(/Chainfire has lost its quorum[\s\S]*cause [\s\S]* (?:[6-9]|\d\d) s ago/u);
    for (const node of ['node02', 'node03']) {
      const restarted = await cluster.run('restart', `chainfire@${node}`, '--yes', '--reason', REASON);
      expect(restarted.stdout).toMatch(/succeeded|recovered/u);
    }
    // It is refused while the action before it is still watched, and where nothing is left to do.
    await waitFor(async () => {
      for (const node of ['node02', 'node03']) await cluster.run('start', node, '--yes');
      expect(session.text()).toContain('All 9 services on 3 nodes are healthy');
    }, 120_000);
    session.type('q');
    await session.exited;
  } finally {
    session.dispose();
  }
  const { exitCode, stdout, stderr } = await report('--since', '1h');
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  // FlareDB may lack its quorum for longer, but that is a consequence. How far the members are depends on this host.
  expect(stdout).toMatch(/^## Chainfire has (?:lost its quorum|no leader)/mu);
  expect(stdout).toMatch(/^chainfire on node0[23](?:, node03)?: /mu);
  expect(stdout).toMatch(/^\| until the cluster was well \| (?:\d+ min )?\d+ s \|$/mu);
  expect(stdout).toMatch(/\| restart chainfire@node02 \| ticket \\<i\\>4711\\<\/i\\> \| .*recovered in/u);

  expect(await report('--out', file)).toMatchObject({ exitCode: 0 });
  expect(await report('--out', file)).toMatchObject({
    exitCode: 73,
    stderr: expect.stringContaining('exists already') as unknown,
  });
});

it('names who stopped and started a service by hand, from the sudo log of its node', async () => {
  const cluster = await startQuickCluster();
  onTestFinished(() => cluster.stop());
  const env = { XDG_STATE_HOME: mkdtempSync(join(directory, 'home-')) };
  const session = openConsole({ args: ['--config', cluster.configFile], env });
  const byHand = (verb: string) => cluster.ssh('alice@node02', `sudo -n systemctl ${verb} iam`);
  try {
    await session.until(/All 9 services on 3 nodes are healthy/u);
    await byHand('stop');
    // What lasts for a moment only is no part of a report.
    await session.until(/cause .*iam on node02[\s\S]* (?:[6-9]|\d\d) s ago/u);
    await byHand('start');
    await session.until(/iam-initial-setup on node02 was not restarted/u);
    session.type('q');
    await session.exited;
  } finally {
    session.dispose();
  }
  const { stdout } = await runProgram(['report', '--config', cluster.configFile], {
    env: { ...process.env, ...env } as Record<string, string>,
  });
  expect(stdout).toMatch(
    /^An action stopped iam@node02: stop iam@node02, by alice with sudo on the node, /mu,
  );
  expect(stdout).toMatch(
    /^\| [\d:]+ \| iam on node02 \| start iam@node02, by alice with sudo on the node \|$/mu,
  );
});

describe.skipIf(toolOrSkip('chromium'))('the page', () => {
  const open = (width: number): Promise<Seen> =>
    openInBrowser(readFileSync(file, 'utf8'), width, 'no quorum 1/3');

  it.each([
    ['a phone', 360],
    ['a desk', 1000],
  ])('shows pictures that can be read and searched on %s', async (_, width) => {
    const { beyond, isFound, pictures, text } = await open(width);
    expect(text).toContain('Why did it happen?');
    expect({ beyond, isFound }).toEqual({ beyond: 0, isFound: true });
    expect(pictures.length).toBeGreaterThanOrEqual(2);
    for (const picture of pictures) {
      expect(picture.font).toBeGreaterThan(11);
      expect(picture.width).toBeGreaterThan(0.8 * width);
    }
    expect(pictures.map(({ label }) => label)).toContainEqual(
      expect.stringContaining('Chainfire has lost its quorum: 1 of 3 votes, 2 needed.'),
    );
  });

  it('stays as wide as a phone, however long a name in a table is', async () => {
    const rows = [['03:09:58', 'longname'.repeat(8)]];
    const page = toHtml('incident', [{ kind: 'table', head: ['when', 'where'], rows }]);
    expect(await openInBrowser(page, 360, '03:09:58')).toMatchObject({ beyond: 0, isFound: true });
  });

  it('has nothing from elsewhere, and shows the markup in names and reasons as text', async () => {
    const { pictures, tags, text } = await open(1000);
    expect(text).toContain(NAME);
    expect(text).toContain(REASON);
    const [timeline, ...screens] = pictures;
    expect(timeline?.text).toContain('chainfire');
    for (const screen of screens) expect(screen.text).toContain(NAME);
    for (const tag of ['b', 'i', 'script', 'link', 'img', 'a']) expect(tags).not.toContain(tag);
    expect(readFileSync(file, 'utf8')).not.toMatch(/<script|src=|href=|url\(/u);
  });
});
