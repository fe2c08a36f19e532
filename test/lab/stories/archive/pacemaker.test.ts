/** Tests the console beside a real Pacemaker, which decides where archive-web runs. */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { bareDesk, type Desk, type Node, nodes, onHost, shown, statusSays } from '../../hosts.ts';
import { ownLab } from '../../script.ts';

const healthy = healthyPattern({ services: 6, nodes: 3 });
const faults = fileURLToPath(new URL('../../archive/faults.sh', import.meta.url));

/** Stages an event of the archive's README. */
const stage = async (name: string): Promise<void> => {
  await execa(faults, ['stage', name], { env: ownLab() });
};

/** The nodes on which archive-web runs. */
const holders = async (): Promise<readonly Node[]> => {
  const states = await Promise.all(nodes.map((node) => shown(node, 'archive-web', 'ActiveState')));
  return nodes.filter((_, at) => states[at] === 'active');
};

/** The plan of a dry run. */
const planOf = async ({ run }: Desk, ...words: readonly string[]): Promise<unknown> =>
  (await run(...words, '--dry-run', '--json')).stdout
    .split('\n')
    .map((line) => JSON.parse(line) as { readonly kind: string })
    .find(({ kind }) => kind === 'plan');

const front = async (): Promise<{ readonly holder: Node; readonly other: Node }> => {
  const [holder = 'node01'] = await holders();
  return { holder, other: holder === 'node01' ? 'node02' : 'node01' };
};

describe('a unit that Pacemaker places', () => {
  it('moves without a fault, and is neither started nor restarted on a plain yes', async () => {
    const { holder, other } = await front();
    const at = bareDesk();
    const screen = await at.open(120);
    await screen.until(new RegExp(`on ${holder}, by Pacemaker`));

    await stage('B1');
    await screen.until((text) => healthy.test(text) && text.includes(`on ${other}, by Pacemaker`));
    await screen.press('4');
    await screen.until(new RegExp(`moved from ${holder} to ${other}`));

    const hazards = [expect.stringContaining('Pacemaker')];
    expect(await planOf(at, 'start', `archive-web@${holder}`)).toMatchObject({
      typed: 'archive-web',
      steps: [{ hazards }],
    });
    expect(await planOf(at, 'restart', `corosync@${other}`)).toMatchObject({
      typed: 'corosync',
      steps: [{ hazards }],
    });
    expect(await planOf(at, 'restart', 'archive-web', '--rolling')).toMatchObject({
      typed: 'archive-web',
      steps: [{ hazards }],
      leftOut: [{}, {}],
    });
  });

  it('is down when it runs nowhere, also for a console that opens later, and the fix leaves it so', async () => {
    const at = bareDesk();
    await statusSays(at, healthy);
    await stage('A2');
    await expect.poll(holders).toEqual([]);

    const screen = await at.open(120);
    await screen.until(/archive-web is down .*: Pacemaker runs it on no node/);
    await screen.until(/ask Pacemaker about archive-web/);
    await screen.press('F');
    await screen.until(/No automatic fix is available/);
  });

  it('is a fault when somebody starts a second copy', async () => {
    const { other } = await front();
    await onHost(other, 'systemctl', 'start', 'archive-web');
    await statusSays(bareDesk(), /archive-web runs more than once: on node01 and node02/);
  });
});
