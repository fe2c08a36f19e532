/** Records an incident, and ends it by keys in a demo that is made from the recording. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { waitFor } from '../helpers/wait-for.ts';
import { sayYes } from './answer.ts';
import { startQuickCluster } from './demo-cluster.ts';
import { launch } from './driver.ts';

const LOST =
  /Chainfire has lost its quorum: 1 of 3 votes, 2 needed\.[\s\S]*cause {2}chainfire on node02, node03/u;

it('lets an operator end by keys what had happened', async () => {
  const home = mkdtempSync(join(tmpdir(), 'pt-recorded-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const open = async (...args: readonly string[]) => {
    const cluster = await startQuickCluster(...args);
    onTestFinished(() => cluster.stop());
    const session = launch({ args: ['--config', cluster.configFile], env: { XDG_STATE_HOME: home } });
    onTestFinished(() => session.dispose());
    await session.until(LOST, 60_000);
    return { cluster, session };
  };
  const then = await open('--scenario', 'quorum-loss', '--speed', '4');
  // What lasts for a moment only is no part of an incident.
  await then.session.until(/cause [\s\S]* (?:[6-9]|\d\d) s ago/u);
  then.session.press('q');
  await then.session.exited;
  await then.cluster.stop();

  const recordings = join(home, 'plasmatop', 'recordings', 'demo');
  const { cluster, session } = await open('--recording', recordings, '--speed', '4');
  session.press('right', 'down', 'down');
  await session.until(/❯.*node02 +✖ down/u);
  session.press('r');
  await session.until(/Restart chainfire on node02/u);
  await sayYes(session);
  await session.until((text) => !text.includes('Chainfire has lost its quorum'), 60_000);
  await cluster.ssh('node03', 'sudo -n systemctl restart chainfire');
  // systemd leaves stopped what had required a unit that failed.
  await waitFor(async () => {
    for (const node of ['node02', 'node03'])
      await cluster.ssh(node, 'sudo -n systemctl start --no-block multi-user.target');
    expect(session.text()).toMatch(/All 9 services on 3 nodes are\s+healthy/u);
  }, 120_000);
}, 300_000);
