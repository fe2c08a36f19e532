/** Tests services that run with a fault: a full disk, a stop that does not end, a slow link. */
import { describe, expect, it } from 'vitest';
import { degradedOn, downOn, FIRST_STEP, LOST_QUORUM, pattern } from '../../helpers/screen-text.ts';
import {
  addDropIn,
  HEALTHY_HEADLINE,
  lab,
  onHost,
  operatorHost,
  sh,
  unitProperty,
  waitForStatusHeadline,
} from '../hosts.ts';

describe('a service', () => {
  it('when a service fails on a full disk, the disk is named as the cause and the first advice is to free space', {
    tags: 'gate',
  }, async () => {
    const folder = '/var/lib/plasmavmc';
    await sh(
      'node02',
      `mkdir -p ${folder}; mount -t tmpfs -o size=1m tmpfs ${folder}; cat /dev/zero >${folder}/fill`,
    );
    const operator = operatorHost();
    const session = await operator.open();
    // The service's health checks still pass.
    await session.until(/PlasmaVMC is degraded on node02: \/var\/lib\/plasmavmc is full/);
    await lab('fault', 'node02', 'fail', 'plasmavmc');
    await onHost('node02', 'systemctl', 'restart', '--no-block', 'plasmavmc');
    await session.until(pattern`${downOn('PlasmaVMC', 'node02', '/var/lib/plasmavmc is full')}`);
    await session.until(pattern`${FIRST_STEP}free up space in \/var\/lib\/plasmavmc: plasmavmc on node02`);
    const status = await waitForStatusHeadline(
      operator,
      pattern`${downOn('PlasmaVMC', 'node02', '/var/lib/plasmavmc is full')}`,
    );
    expect(status.nodes).toContainEqual(
      expect.objectContaining({
        name: 'node02',
        hostFaults: [{ kind: 'full', mount: folder, services: ['plasmavmc'] }],
      }),
    );
  });

  it('a service whose stop hangs is degraded, although its health checks pass', async () => {
    await addDropIn('node02', 'fiberlb', '[Service]\nExecStop=sleep infinity\nTimeoutStopSec=infinity');
    const session = await operatorHost().openHealthy();
    await onHost('node02', 'systemctl', 'stop', '--no-block', 'fiberlb');
    await session.until(pattern`${degradedOn('FiberLB', 'node02', 'stopping')}`);
    expect(await unitProperty('node02', 'fiberlb', 'ActiveState')).toBe('deactivating');
  });

  it('a service behind a slow network link is reported as slow, not as down', async () => {
    // The timeout leaves time for a new connection, which takes three round trips.
    const session = await operatorHost({ poll: '{ interval: 4s, timeout: 3900ms }' }).openHealthy();
    await lab('slow', 'node03', '390');
    const frames: string[] = [];
    await session.until((text) => {
      frames.push(text);
      return /The link to node03 is slow[\s\S]*chainfire .*◐ degraded:? slow/.test(text);
    });
    expect(frames.filter((text) => pattern`${LOST_QUORUM}|✖`.test(text))).toEqual([]);
    await lab('heal', 'node03');
    await session.until(HEALTHY_HEADLINE);
  });
});
