/** Tests which containers count as jobs, whose start needs the name. */

import { expect, it } from 'vitest';
import { containerFacts } from '../../../../src/observe/containers/container-facts.ts';
import { NODE_CLOCK_MS, START_MS } from '../../diagnose/world.ts';
import { containerWith, EXITED, PORT } from '../../observe/inspected-container.ts';
import { planOn, smallCluster } from './small-cluster.ts';

const CRASHED = { ...EXITED, exitCode: 1 };

// biome-ignore format: one case in a line
it.each<[situation: string, state: object, service: object, needsName: boolean]>([
  ['has failed', CRASHED, {}, true],
  ['has finished', EXITED, {}, true],
  ['has failed, and has the health check of its image', { ...CRASHED, health: 'unhealthy' }, {}, true],
  ['has finished with the policy on-failure', { ...EXITED, policy: 'on-failure' }, {}, true],
  ['has failed with the policy on-failure', { ...CRASHED, policy: 'on-failure' }, {}, false],
  ['has the policy always', { ...CRASHED, policy: 'always' }, {}, false],
  ['publishes a port', { ...CRASHED, ...PORT }, {}, false],
  ['has a port in the topology', CRASHED, { checks: [{ id: 'port', kind: 'tcp', port: 80 }] }, false],
  ['is safe to repeat', CRASHED, { safeToRepeat: true }, false],
  ['has never run', { status: 'created', pid: 0, started: '0001-01-01T00:00:00Z' }, {}, false],
])('the start of a container that %s', (_, state, service, needsName) => {
  const facts = containerFacts(containerWith(state), START_MS - NODE_CLOCK_MS, START_MS);
  const cluster = smallCluster({
    services: { web: { unit: facts.unit, ...service } },
    nodes: 1,
    units: { 'web@node01': facts },
  });
  const { refusals, confirmationText } = planOn(cluster, 'start', 'web@node01');
  expect({ refusals, confirmationText }).toEqual({ refusals: [], confirmationText: needsName ? 'web' : undefined });
});
