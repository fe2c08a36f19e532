/** Tests the cause, the next step and the refused actions after a `runcmd` of cloud-init 25.1.4 has failed. */

import { expect, it } from 'vitest';
import { planAction } from '../../../src/act/plan/plan.ts';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { FoundUnit } from '../../../src/discovery/found-unit.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import type { LogLine } from '../../../src/model/observation.ts';
import { FAILED_WORKER } from '../../helpers/worker-pool.ts';
import { recordedShopNodes } from '../discovery/shop.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithNodes,
  worldWithTopology,
} from './world.ts';

const node = 'node01';
const DAY_MS = 86_400_000;
const MAIN_UNIT = 'cloud-init-main.service';
const UNIT_TYPES: Readonly<Record<string, string>> = {
  [MAIN_UNIT]: 'notify',
  'cloud-final.service': 'oneshot',
};

const LOG = [
  "Cloud-init v. 25.1.4 running 'modules:final' at Tue, 29 Dec 2026 07:52:26 +0000. Up 484.64 seconds.",
  'error: token has expired',
  '2026-12-29 07:52:26,452 - cc_scripts_user.py[WARNING]: Failed to run module scripts-user (scripts in /var/lib/cloud/instance/scripts)',
];

/** Discovers a node with two failed cloud-init units, adds their log, and evaluates it. */
const clusterAfterFailedBoot = () => {
  const nodes = recordedShopNodes()
    .slice(0, 1)
    .map((one) => {
      const cloudInitUnits = Object.entries(UNIT_TYPES).map(([name, type]) => {
        const file = `/usr/lib/systemd/system/${name}`;
        return {
          ...one.units.find((found) => found.unit === 'nginx.service'),
          ...FAILED_WORKER,
          unit: name,
          type,
          file,
          program: 'sh',
          triggers: [],
        } as FoundUnit;
      });
      return { ...one, units: [...one.units, ...cloudInitUnits], running: new Set<string>() };
    });
  const { topology } = toDiscoveredTopology({ nodes, draft: draftOf(nodes), checks: new Map(), silent: [] });
  const units = topology.services.map(({ unit: name }) =>
    makeUnit(name, name in UNIT_TYPES ? { ...FAILED_WORKER, type: UNIT_TYPES[name], invocation: name } : {}),
  );
  const world = withSnapshot(worldWithTopology(topology, { nodes: 1 }), node, units);
  const lines = LOG.map(
    (text): LogLine => ({
      unit: MAIN_UNIT,
      atMs: world.nowMs,
      priority: 6,
      from: 'unit',
      text,
      invocation: MAIN_UNIT,
    }),
  );
  const connections = new Map([[node, { state: 'up', sinceMs: world.nowMs } as const]]);
  const worldWithLog = withObservations(world, [{ kind: 'log', node, lines, dropped: 0 }]);
  return evaluateWorld(afterPolls({ ...worldWithLog, facts: { ...worldWithLog.facts, connections } }, 2));
};

it('reports a failed runcmd as one cause that quotes the error, with one manual step', () => {
  const cluster = clusterAfterFailedBoot();
  expect(cluster.causes).toMatchObject([
    { services: ['cloud-init-main'], log: expect.stringContaining('token has expired') },
  ]);
  expect(plannedSteps(cluster).map(({ action, message }) => ({ action, message }))).toEqual([
    { action: undefined, message: expect.stringContaining('cloud-init status --long') },
  ]);
});

it.each(['cloud-final', 'cloud-init-main'])(
  'refuses to rerun, restart or start the failed unit %s, but allows reset-failed',
  (service) => {
    const cluster = clusterAfterFailedBoot();
    const refusals = (['rerun', 'restart', 'start', 'reset-failed'] as const).map(
      (verb) =>
        planAction({ verb, target: { kind: 'instance', service, node }, sudo: false, cluster }).refusals,
    );
    const refused = [expect.stringContaining('does not rerun the failed module')];
    expect(refusals).toEqual([refused, refused, refused, []]);
  },
);

it.each([
  [{ ignoredUserData: 'Failed loading yaml blob' }, 'user-data-ignored', 'degraded'],
  [{ ignoredUserData: 'Unhandled non-multipart', mayBeIntended: true }, 'user-data-unknown', 'ok'],
  [
    { ignoredUserData: 'Unhandled non-multipart', setUpMs: START_MS - 3_600_000 },
    'user-data-ignored',
    'degraded',
  ],
  [
    { ignoredUserData: 'Failed loading yaml blob', setUpMs: START_MS - 3 * DAY_MS },
    'user-data-unknown',
    'ok',
  ],
] as const)(
  'raises an alarm only for user data that were meant for cloud-init, on a new node: %j',
  (response, kind, verdict) => {
    const world = withObservations(afterPolls(worldWithNodes(3), 6), [{ kind: 'cloudInit', node, response }]);
    expect(evaluateWorld(world)).toMatchObject({ findings: [{ kind }], headline: { verdict } });
  },
);
