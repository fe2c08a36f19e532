/** Follows a failed `runcmd` of cloud-init 25.1.4 from the units that are found to the cause and its next step. */
import { expect, it } from 'vitest';
import { planAction } from '../../../src/act/plan/plan.ts';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { FoundUnit } from '../../../src/discovery/found-unit.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import type { LogLine } from '../../../src/model/observation.ts';
import { failed } from '../../helpers/worker-pool.ts';
import { shop } from '../discovery/shop.ts';
import { judged, looked, rounds, seen, unit, worldOf } from './world.ts';

const node = 'node01';
const MAIN = 'cloud-init-main.service';
const TYPES: Readonly<Record<string, string>> = { [MAIN]: 'notify', 'cloud-final.service': 'oneshot' };

const LOG = [
  "Cloud-init v. 25.1.4 running 'modules:final' at Tue, 29 Dec 2026 07:52:26 +0000. Up 484.64 seconds.",
  'error: token has expired',
  '2026-12-29 07:52:26,452 - cc_scripts_user.py[WARNING]: Failed to run module scripts-user (scripts in /var/lib/cloud/instance/scripts)',
];

const failedBoot = () => {
  const nodes = shop()
    .slice(0, 1)
    .map((one) => {
      const added = Object.entries(TYPES).map(([name, type]) => {
        const file = `/usr/lib/systemd/system/${name}`;
        return {
          ...one.units.find((found) => found.unit === 'nginx.service'),
          ...failed,
          unit: name,
          type,
          file,
          program: 'sh',
          triggers: [],
        } as FoundUnit;
      });
      return { ...one, units: [...one.units, ...added], running: new Set<string>() };
    });
  const { topology } = toDiscoveredTopology({ nodes, draft: draftOf(nodes), checks: new Map(), silent: [] });
  const units = topology.services.map(({ unit: name }) =>
    unit(name, name in TYPES ? { ...failed, type: TYPES[name], invocation: name } : {}),
  );
  const world = looked(worldOf(1, undefined, topology), node, units);
  const lines = LOG.map(
    (text): LogLine => ({ unit: MAIN, atMs: world.nowMs, priority: 6, from: 'unit', text, invocation: MAIN }),
  );
  const connections = new Map([[node, { state: 'up', sinceMs: world.nowMs } as const]]);
  const logged = seen(world, [{ kind: 'log', node, lines, dropped: 0 }]);
  return judged(rounds({ ...logged, facts: { ...logged.facts, connections } }, 2));
};

it('has one cause that quotes the error, and one step that is left to the operator', () => {
  const cluster = failedBoot();
  expect(cluster.causes).toMatchObject([
    { services: ['cloud-init-main'], log: expect.stringContaining('token has expired') },
  ]);
  expect(plannedSteps(cluster).map(({ action, message }) => ({ action, message }))).toEqual([
    { action: undefined, message: expect.stringContaining('cloud-init status --long') },
  ]);
});

it.each(['cloud-final', 'cloud-init-main'])('refuses to start %s again', (service) => {
  const cluster = failedBoot();
  const refusals = (['rerun', 'restart', 'start', 'reset-failed'] as const).map(
    (verb) =>
      planAction({ verb, target: { kind: 'instance', service, node }, sudo: false, cluster }).refusals,
  );
  const refused = [expect.stringContaining('does not rerun the failed module')];
  expect(refusals).toEqual([refused, refused, refused, []]);
});
