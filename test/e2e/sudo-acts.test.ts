/** Tests that the dialog of an action shows what others did to the same unit with plain ssh and sudo. */
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { waitFor } from '../helpers/wait-for.ts';
import { sayYes } from './answer.ts';
import { type DemoCluster, startQuickCluster } from './demo-cluster.ts';
import { openConsole, type Session } from './driver.ts';
import { askRestart } from './select.ts';

const HEALTHY = /All 9 services on 3 nodes are healthy/;
const squeeze = (text: string): string => text.replace(/[│\s]+/gu, ' ');

let cluster: DemoCluster;
const sessions: Session[] = [];
beforeAll(async () => {
  cluster = await startQuickCluster('--speed', '20');
});
afterAll(() => cluster?.stop());
afterEach(() => {
  for (const session of sessions.splice(0)) session.dispose();
});

const open = (): Session => {
  const session = openConsole({ args: ['--config', cluster.configFile], columns: 100, rows: 30 });
  sessions.push(session);
  return session;
};

it('the restart dialog names who acted with sudo on the node, and leaves out what this console did', async () => {
  const session = open();
  await session.until(HEALTHY);
  const { exitCode } = await cluster.ssh('alice@node02', 'sudo -n systemctl restart chainfire');
  expect(exitCode).toBe(0);
  // The restart also restarted the dependants. The screen may still be the old one.
  await waitFor(async () => {
    const said = await cluster.ssh('node02', 'systemctl is-active chainfire flaredb iam');
    expect(said.output.split('\n')).toEqual(['active', 'active', 'active']);
  });
  await session.until(HEALTHY);
  await askRestart(session, 'chainfire', 'node02');
  await session.until((text) =>
    /recent alice restarted chainfire@node02 \d+ [sm] ago, with sudo on the node/u.test(squeeze(text)),
  );
  session.type('n');
  await session.until((text) => !text.includes('Restart chainfire on'));

  // The dialog for another unit of the node names neither alice nor the restart from this console.
  session.type('esc', 'esc');
  await askRestart(session, 'iam', 'node02');
  await session.until((text) => !/│ pending/u.test(text));
  await sayYes(session);
  await session.until(/restart iam@node02.*recovered in/su);
  await cluster.ssh('bob@node02', 'sudo -n systemctl reset-failed iam');
  session.type('esc');
  await session.until((seen) => !seen.includes('esc dismisses'));
  session.type('r');
  await session.until(/Restart iam on node02/);
  // The answer that shows Bob's action would also show ours.
  const text = squeeze(await session.until((seen) => /recent +bob reset iam@node02/u.test(squeeze(seen))));
  expect(text).not.toMatch(/ops restarted|alice/u);
  session.type('n');
});
