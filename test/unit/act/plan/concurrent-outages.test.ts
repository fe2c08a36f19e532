/** Tests which interruptions of running actions count towards the risk of a further action. */

import { expect, it } from 'vitest';
import { reportingRoles, runningAction, WITH_ROLES } from './situations.ts';
import { planOn, type Setup, STOPPED, smallCluster } from './small-cluster.ts';

const APP = { interchangeable: true, needs: ['pool'] };
const ONE_POOL = { 'pool@node01': STOPPED, 'pool@node02': STOPPED };

/** Returns the kind of risk of a restart of app on node01, while the `others` are being restarted. */
const riskDuring = (setup: Setup, ...others: readonly string[]) => {
  const cluster = smallCluster({ nodes: 3, units: ONE_POOL, ...setup });
  const running = others.map((target) => runningAction(planOn(cluster, 'restart', target)));
  return planOn(cluster, 'restart', 'app@node01', { running }).risk?.kind;
};

it("the restart of another service's last instance is not charged to an action", () => {
  const services = { pool: {}, app: APP };
  expect(
    planOn(smallCluster({ services, nodes: 3, units: ONE_POOL }), 'restart', 'pool@node03').risk,
  ).toBeDefined();
  expect(riskDuring({ services }, 'pool@node03')).toBeUndefined();
});

it('that outage does not hide the restarts of the peers', () => {
  const services = { pool: {}, app: APP };
  expect(riskDuring({ services }, 'pool@node03', 'app@node02', 'app@node03')).toBeDefined();
});

it('the restart of a service that the only peer needs on its own node is charged', () => {
  const services = {
    pool: { interchangeable: true },
    app: { ...APP, needs: [{ service: 'pool', sameNode: true }] },
  };
  const units = { 'pool@node01': STOPPED, 'pool@node03': STOPPED, 'app@node03': STOPPED };
  expect([riskDuring({ services, units }), riskDuring({ services, units }, 'pool@node02')]).toEqual([
    undefined,
    expect.any(String),
  ]);
});

it('the outage of a service that a quorum group needs is charged to the restart of a member', () => {
  const services = { pool: {}, app: { ...WITH_ROLES, quorum: {}, needs: ['pool'] } };
  const setup = { services, responses: reportingRoles('follower', 'leader', 'follower') };
  expect([riskDuring(setup), riskDuring(setup, 'pool@node03')]).toEqual([undefined, expect.any(String)]);
});
