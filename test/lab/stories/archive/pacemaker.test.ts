/** Tests the console on a lab cluster in which a real Pacemaker decides where archive-web runs. */

import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import {
  type Node,
  nodes,
  type OperatorHost,
  onHost,
  operatorWithoutConfig,
  unitProperty,
  waitForStatusHeadline,
} from '../../hosts.ts';
import { workerLabEnv } from '../../script.ts';

/** The ids of two events in test/lab/archive/README.md. */
const MOVE_TO_OTHER_NODE = 'B1';
const RUN_ON_NO_NODE = 'A2';

const healthyHeadline = healthyPattern({ services: 6, nodes: 3 });
const faultsScript = fileURLToPath(new URL('../../archive/faults.sh', import.meta.url));

/** Stages an event of the archive's README. */
const stage = async (name: string): Promise<void> => {
  await execa(faultsScript, ['stage', name], { env: workerLabEnv() });
};

/** The nodes on which archive-web runs. */
const activeNodes = async (): Promise<readonly Node[]> => {
  const states = await Promise.all(nodes.map((node) => unitProperty(node, 'archive-web', 'ActiveState')));
  return nodes.filter((_, index) => states[index] === 'active');
};

/** The plan of a dry run. */
const dryRunPlan = async ({ run }: OperatorHost, ...args: readonly string[]): Promise<unknown> =>
  (await run(...args, '--dry-run', '--json')).stdout
    .split('\n')
    .map((line) => JSON.parse(line) as { readonly kind: string })
    .find(({ kind }) => kind === 'plan');

/** Returns the node that runs archive-web, and the node that could take over. */
const webNodes = async (): Promise<{ readonly activeNode: Node; readonly standbyNode: Node }> => {
  const [activeNode = 'node01'] = await activeNodes();
  return { activeNode, standbyNode: activeNode === 'node01' ? 'node02' : 'node01' };
};

describe('a unit that Pacemaker places', () => {
  it('a service stays healthy when Pacemaker moves it, and a manual start or restart requires typing the service name', async () => {
    const { activeNode, standbyNode } = await webNodes();
    const operator = operatorWithoutConfig();
    const screen = await operator.open(120);
    await screen.until(new RegExp(`on ${activeNode}, by Pacemaker`));

    await stage(MOVE_TO_OTHER_NODE);
    await screen.until(
      (text) => healthyHeadline.test(text) && text.includes(`on ${standbyNode}, by Pacemaker`),
    );
    await screen.press('4');
    await screen.until(new RegExp(`moved from ${activeNode} to ${standbyNode}`));

    const hazards = [expect.stringContaining('Pacemaker')];
    expect(await dryRunPlan(operator, 'start', `archive-web@${activeNode}`)).toMatchObject({
      confirmationText: 'archive-web',
      steps: [{ hazards }],
    });
    const portHazard = expect.stringContaining('accepts connections from other hosts');
    expect(await dryRunPlan(operator, 'restart', `corosync@${standbyNode}`)).toMatchObject({
      confirmationText: 'corosync',
      // Once Pacemaker has started nginx inside its own unit, that port is a further hazard.
      steps: [{ hazards: expect.toBeOneOf([hazards, [...hazards, portHazard], [portHazard, ...hazards]]) }],
    });
    expect(await dryRunPlan(operator, 'restart', 'archive-web', '--rolling')).toMatchObject({
      confirmationText: 'archive-web',
      steps: [{ hazards }],
      skippedTargets: [{}, {}],
    });
  });

  it('a service that Pacemaker runs on no node is down, and no automatic fix is offered', async () => {
    const operator = operatorWithoutConfig();
    await waitForStatusHeadline(operator, healthyHeadline);
    await stage(RUN_ON_NO_NODE);
    await expect.poll(activeNodes).toEqual([]);

    const screen = await operator.open(120);
    await screen.until(/archive-web is down .*: Pacemaker runs it on no node/);
    await screen.until(/ask Pacemaker about archive-web/);
    await screen.press('F');
    await screen.until(/No automatic fix is available/);
  });

  it('when a second copy of a Pacemaker service is started manually, status reports that the service runs more than once', async () => {
    const { standbyNode } = await webNodes();
    await onHost(standbyNode, 'systemctl', 'start', 'archive-web');
    await waitForStatusHeadline(
      operatorWithoutConfig(),
      /archive-web runs more than once: on node01 and node02/,
    );
  });
});
