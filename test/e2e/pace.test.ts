/** Tests a check with its own schedule beside others without one, in `status` and on the screen. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type DemoCluster, runProgram, startDemoCluster } from './demo-cluster.ts';
import { variantOf } from './variant.ts';

type Instance = {
  readonly id: string;
  readonly verdict: string;
  readonly checks: readonly { readonly verdict: string; readonly reason: string }[];
};

describe('a check with its own schedule', () => {
  let cluster: DemoCluster;
  beforeAll(async () => {
    cluster = await startDemoCluster('--scenario', 'slow');
  });
  afterAll(() => cluster?.stop());

  const instancesIn = async (configFile: string): Promise<readonly Instance[]> => {
    const { stdout, stderr } = await runProgram(['status', '--json', '--config', configFile]);
    if (stdout === '') throw new Error(stderr);
    return JSON.parse(stdout).instances;
  };

  it('fails after its own timeout, while the other checks do not', async () => {
    const files = variantOf(cluster, {
      config: (text) => `${text}services: { lightningstor: { timeout: 400ms } }\n`,
    });
    const checkIn = async (configFile: string) =>
      (await instancesIn(configFile)).find(({ id }) => id === 'lightningstor@node02')?.checks[0];
    try {
      await expect
        .poll(() => checkIn(files.configFile))
        .toMatchObject({ verdict: 'failing', reason: 'timeout' });
      // The service answers late, but within the timeout of all other checks.
      expect((await checkIn(cluster.configFile))?.verdict).toMatch(/^(?:ok|degraded)$/u);
      const others = (await instancesIn(files.configFile)).filter(({ id }) => id !== 'lightningstor@node02');
      expect(others.flatMap(({ checks }) => checks.map(({ verdict }) => verdict))).not.toContain('failing');
    } finally {
      files.remove();
    }
  });

  it('does not delay an action, even when it runs only once an hour', async () => {
    const files = variantOf(cluster, {
      config: (text) => `${text}services: { fiberlb: { interval: 1h } }\n`,
    });
    try {
      await cluster.ssh('node02', 'sudo -n systemctl stop fiberlb.service');
      const end = await runProgram(['start', 'fiberlb@node02', '--yes', '--config', files.configFile]);
      expect(end).toMatchObject({ exitCode: 0, stderr: '' });
    } finally {
      files.remove();
    }
  });
});
