/** Tests the projection of a boot step that systemd keeps retrying. `app` requires the step `join`; `other` does not. */

import { expect, it } from 'vitest';
import { attemptUnderWay, projectAfterAttempt } from '../../../../src/act/plan/attempts.ts';
import type { ActionRequest } from '../../../../src/model/action.ts';
import { unitOn } from '../../../../src/model/lookup.ts';
import { STOPPED, smallCluster } from './small-cluster.ts';

const RERUN: ActionRequest = { verb: 'rerun', target: { kind: 'step', step: 'join', node: 'node01' } };
const ATTEMPT = { active: 'activating', sub: 'start', job: 7 };

const duringAttempt = (restarts: number) =>
  smallCluster({
    steps: { join: {} },
    services: { app: { requires: ['join.service'] }, running: { requires: ['join.service'] }, other: {} },
    units: {
      'join@node01': { ...ATTEMPT, restarts },
      'app@node01': { ...STOPPED, job: 8 },
      'running@node01': { job: 9 },
      'other@node01': { ...STOPPED, job: 10 },
      'other@node02': { ...ATTEMPT, restarts },
    },
  });

it("finds systemd's own attempt only for the rerun of a step that has failed before", () => {
  const cluster = duringAttempt(2);
  const service = { kind: 'instance', service: 'other', node: 'node02' } as const;
  expect(attemptUnderWay(cluster, RERUN)?.unit).toBe('join.service');
  expect(attemptUnderWay(duringAttempt(0), RERUN)).toBeUndefined();
  expect(attemptUnderWay(cluster, { ...RERUN, verb: 'stop' })).toBeUndefined();
  expect(attemptUnderWay(cluster, { ...RERUN, target: service })).toBeUndefined();
});

it('expects the step to pause after its attempt, and only the starts that wait for it to be cancelled', () => {
  const projected = projectAfterAttempt(duringAttempt(2), RERUN);
  const units = ['join', 'app', 'running', 'other'].map((name) =>
    unitOn(projected, 'node01', `${name}.service`),
  );
  expect(units).toMatchObject([
    { sub: 'auto-restart', job: 0 },
    { sub: 'dead', job: 0 },
    { sub: 'running', job: 9 },
    { sub: 'dead', job: 10 },
  ]);
});

it('leaves the cluster as it is during the first attempt', () => {
  const cluster = duringAttempt(0);
  expect(projectAfterAttempt(cluster, RERUN)).toBe(cluster);
});
