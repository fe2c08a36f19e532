/** Tests a Docker that has been stopped while its socket still listens. */

import { expect, it } from 'vitest';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import { containerWithoutDocker } from '../../../../src/observe/containers/container-facts.ts';
import { planOn, STOPPED, smallCluster } from '../../act/plan/small-cluster.ts';

const AWAITS_CLIENT = {
  ...STOPPED,
  triggers: [{ unit: 'docker.socket', active: 'active', sub: 'listening' }],
};

it('is the cause for its containers, and its start is the next step', () => {
  const cluster = smallCluster({
    services: { docker: {}, web: { unit: 'docker/web-1', needs: [{ service: 'docker', sameNode: true }] } },
    nodes: 1,
    units: { 'docker@node01': AWAITS_CLIENT, 'web@node01': containerWithoutDocker('docker/web-1') },
  });
  expect(cluster.headline.sentence).toBe('docker is down on node01: stopped.');
  expect(plannedSteps(cluster)[0]?.action?.target).toMatchObject({ service: 'docker' });
  expect(planOn(cluster, 'start', 'docker@node01').refusals).toEqual([]);
});

it('is no fault on a node without watched containers', () => {
  const cluster = smallCluster({
    services: { docker: {} },
    nodes: 1,
    units: { 'docker@node01': AWAITS_CLIENT },
  });
  expect(cluster.verdict).toBe('ok');
});
