/** Ends the console in the middle of a rolling restart, and goes on with it in the next one. */
import { expect, it, onTestFinished } from 'vitest';
import { sayYes } from './answer.ts';
import { startDemoCluster } from './demo-cluster.ts';
import { launch, openConsole } from './driver.ts';

const RESTART_MS = 120_000;
const CUT_OFF = 'restart chainfire on 3 nodes was cut off';

it.each(['SIGHUP', 'SIGKILL'])(
  'says first what %s has left of a rolling restart, and one key goes on with it',
  async (signal) => {
    const cluster = await startDemoCluster('--speed', '20');
    onTestFinished(() => cluster.stop());
    const args = ['--config', cluster.configFile];
    const first = launch({ args, columns: 100, rows: 30 });
    onTestFinished(() => first.dispose());
    await first.until(/All 9 services on 3 nodes are healthy/);
    first.type('g', 'down', 'up');
    await first.until(/❯.*chainfire/);
    first.type('r');
    await first.until(/Restart chainfire on 3 nodes/);
    await sayYes(first);
    await first.until(/restart chainfire on 3 nodes +0 of 3.*node02 now/);
    // The pause keeps the rollout where it is, however slow the machine is.
    first.type('4');
    await first.until(/P pause/);
    first.type('P');
    await first.until(/paused; node0\d next/, RESTART_MS);
    const restarted = async (): Promise<readonly unknown[]> =>
      (await cluster.audit()).filter(({ phase }) => phase === 'intent').map(({ node }) => node);
    const done = await restarted();
    const left = ['node03', 'node01'].filter((node) => !done.includes(node));
    first.kill(signal);
    await first.exited;

    const next = openConsole({ args });
    onTestFinished(() => next.dispose());
    await next.until((text) =>
      text.replace(/\s+/g, ' ').includes(`${CUT_OFF}: ${left.join(' and ')} left. C continues.`),
    );
    await next.until(/All 9 services on 3 nodes are healthy/);
    next.type('C');
    await next.until(new RegExp(`Restart chainfire on ${left.length} node`));
    await sayYes(next);
    await next.until((text) => /\d done in/.test(text) && !text.includes(CUT_OFF), RESTART_MS);
    expect((await restarted()).toSorted()).toEqual(['node01', 'node02', 'node03']);
  },
  3 * RESTART_MS,
);
