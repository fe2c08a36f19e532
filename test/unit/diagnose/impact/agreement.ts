/**
 * Asserts that the headline, the capabilities and the request path of a PlasmaCloud cluster agree about the user
 * impact.
 */

import { expect } from 'vitest';
import { requestPath } from '../../../../src/diagnose/impact/request-path.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { notAffected } from '../../../helpers/screen-text.ts';

export const expectConsistentUserImpact = (cluster: Cluster): void => {
  const path = requestPath(cluster);
  const { users = '', sentence } = cluster.headline;
  const state = cluster.capabilities.find(({ id }) => id === 'create-vms')?.state;
  const context = `${sentence} | ${users} | New VMs: ${state} | ${path.sentence}`;
  expect(state === 'lost', context).toBe(path.state === 'dead');
  if (state === 'works') expect(path.sentence, context).toContain('would succeed');
  if (path.state === 'passes') expect(['works', 'at-risk'], context).toContain(state);
  const headlineReportsFailure =
    /New VMs[^.]* (?:fail|blocked|cannot start)\.|Cannot create\/delete VMs/u.test(users);
  if (headlineReportsFailure) expect(state, context).toBe('lost');
  if (state === 'lost' && cluster.verdict === 'down') expect(headlineReportsFailure, context).toBe(true);
  for (const capability of cluster.capabilities) {
    if (capability.state !== 'works') expect(users, context).not.toContain(notAffected(capability.title));
    if (capability.state === 'lost' || capability.state === 'degraded')
      expect(users, context).not.toMatch(/no user impact/iu);
  }
};
