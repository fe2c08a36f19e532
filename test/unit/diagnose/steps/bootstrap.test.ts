/** Tests the advice for MariaDB that is down on all nodes, with the logs of real servers. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { recommendedActions } from '../../../../src/act/plan/fix-steps.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import { withCondition } from '../../../../src/diagnose/health/with-condition.ts';
import { startSafety } from '../../../../src/diagnose/steps/promotion.ts';
import { membersOf } from '../../../../src/model/lookup.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { knownSoftwareNamed } from '../../../helpers/known-software.ts';
import { restartStep } from '../../../helpers/screen-text.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  activeFor,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  nodeName,
  type World,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const BOOTSTRAP_PROCEDURE = knownSoftwareNamed('mariadb').bootstrap?.steps.map((step) => step.do) ?? [];

type Member = Partial<UnitFacts> | undefined;
const STOPPED = { active: 'inactive', sub: 'dead', inactiveEnterMs: NODE_CLOCK_MS - 100_000 };
const FAILED = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1, execMainCode: 1 };
const startingFor = (ms: number) => ({
  active: 'activating',
  sub: 'start',
  inactiveExitMs: NODE_CLOCK_MS - ms,
});
const RUNNING = activeFor(60_000);

/** The keys that discovery writes for a running Galera cluster, and for servers that it has never seen running. */
const SEEN_AS_GALERA = { quorum: { votes: 1 }, checks: knownSoftwareNamed('mariadb').checks.slice(0, 1) };
const NEVER_SEEN = { replication: 'async' };
const SEEN_BY_PORT = { ...NEVER_SEEN, ports: [{ port: 4567, name: 'peers' }] };

/** A cluster whose checks are refused, except on members that run. An undefined member is one whose systemd has not answered. */
const outage = (serviceKeys: object, members: readonly Member[]): World => {
  const services = [{ name: 'mariadb', unit: 'mariadb.service', start: '5s', ...serviceKeys }];
  const empty = worldWithTopology(topologyFromYaml(JSON.stringify({ name: 'x', services })), {
    nodes: members.length,
  });
  const connections = empty.inventory.nodes.map(
    ({ name }) =>
      ({ kind: 'connection', node: name, connection: { state: 'up', sinceMs: empty.nowMs } }) as const,
  );
  const isRunning = (node: string) =>
    members.some((one, index) => one === RUNNING && nodeName(index + 1) === node);
  return members.reduce<World>(
    (world, facts, index) =>
      facts ? withSnapshot(world, nodeName(index + 1), [makeUnit('mariadb', facts)]) : world,
    afterPolls(withObservations(empty, connections), 8, ({ node }, atMs) =>
      isRunning(node) ? undefined : failingProbe(atMs, 'refused'),
    ),
  );
};

/** Adds a recorded log to the journal of node03, as that of one run. */
const withLog = (world: World, name: string, invocation = 'a'): World => {
  const file = new URL(`../../../fixtures/logs/mariadb-10.11.19-${name}.txt`, import.meta.url);
  const common = {
    unit: 'mariadb.service',
    atMs: world.nowMs,
    priority: 6,
    from: 'unit',
    invocation,
  } as const;
  const lines = readFileSync(file, 'utf8')
    .split('\n')
    .filter(Boolean)
    .map((text) => ({ ...common, text }));
  return withObservations(world, [{ kind: 'log', node: 'node03', lines, dropped: 0 }]);
};

const stepsOf = (world: World): readonly string[] =>
  plannedSteps(evaluateWorld(world)).map(({ message }) => message);
const nodesStartedByFix = (world: World): readonly string[] =>
  recommendedActions(evaluateWorld(world)).map(({ target }) => target.node);
const ALL_STOPPED = [STOPPED, STOPPED, STOPPED];

describe('a Galera cluster that is down on all members', () => {
  it.each<[string, readonly Member[]]>([
    ['are stopped', ALL_STOPPED],
    ['have failed', [FAILED, FAILED, FAILED]],
    ['hang in their start', [startingFor(90_000), startingFor(90_000), startingFor(90_000)]],
    ['are in different states', [startingFor(2000), FAILED, STOPPED]],
  ])(
    'a Galera cluster with no running member gets the manual bootstrap procedure and no automatic fix: the members %s',
    (_, members) => {
      const world = outage(SEEN_AS_GALERA, members);
      expect(stepsOf(world)).toEqual(BOOTSTRAP_PROCEDURE);
      expect(stepsOf(world).join()).toContain('galera_new_cluster');
      expect(nodesStartedByFix(world)).toEqual([]);
    },
  );

  it.each(['galera-stopped', 'galera-found-no-cluster'])(
    'stopped MariaDB servers get the bootstrap procedure if a log identifies a Galera cluster: %s',
    (name) => {
      expect(stepsOf(withLog(outage(NEVER_SEEN, ALL_STOPPED), name))).toEqual(BOOTSTRAP_PROCEDURE);
    },
  );

  it('stopped MariaDB servers get the bootstrap procedure if the topology lists the Galera peer port', () => {
    expect(stepsOf(outage(SEEN_BY_PORT, ALL_STOPPED))).toEqual(BOOTSTRAP_PROCEDURE);
  });

  it('the automatic fix does not start MariaDB members on the evidence of a log alone, because clients can write to the log', () => {
    const world = withLog(outage(NEVER_SEEN, [STOPPED, RUNNING, STOPPED]), 'galera-stopped');
    expect(nodesStartedByFix(world)).toEqual([]);
  });

  it('starting a member of a fully stopped Galera cluster is a hazard that requires the typed name', () => {
    const cluster = evaluateWorld(outage(SEEN_AS_GALERA, ALL_STOPPED));
    const target = { kind: 'instance', service: 'mariadb', node: 'node01' } as const;
    expect(planAction({ cluster, sudo: false, verb: 'start', target })).toMatchObject({
      confirmationText: 'mariadb',
      hazards: [expect.stringContaining('must be bootstrapped first')],
    });
  });
});

describe('MariaDB outages without bootstrap advice', () => {
  it('once one Galera member runs, the automatic fix starts the other members without a bootstrap', () => {
    const world = outage(SEEN_BY_PORT, [STOPPED, RUNNING, STOPPED]);
    expect(stepsOf(world)).toEqual([restartStep('mariadb', 'node01'), restartStep('mariadb', 'node03')]);
    expect(nodesStartedByFix(world)).toEqual(['node01', 'node03']);
  });

  it.each([
    ['warning', true],
    ['work', false],
  ] as const)(
    'it is safe to join the one running Galera member if that has the condition %s: %s',
    (aspect, isSafe) => {
      const cluster = evaluateWorld(outage(SEEN_BY_PORT, [STOPPED, RUNNING, STOPPED]));
      const [stopped, running] = membersOf(cluster, 'mariadb');
      if (!stopped || !running) throw new Error('mariadb lacks members');
      const degraded = withCondition(running, aspect, { verdict: 'degraded', reason: undefined });
      const instances = new Map(cluster.instances).set(running.id, degraded);
      expect(startSafety({ ...cluster, instances }, stopped).isSafe).toBe(isSafe);
    },
  );

  it.each<[string, () => World]>([
    ['for standalone servers', () => withLog(outage(NEVER_SEEN, ALL_STOPPED), 'standalone-stopped')],
    [
      'for servers that have left Galera',
      () => withLog(withLog(outage(NEVER_SEEN, ALL_STOPPED), 'galera-stopped'), 'standalone-stopped', 'b'),
    ],
    ['for a single watched member', () => outage(SEEN_AS_GALERA, [STOPPED])],
    ['while the state of a member is not known', () => outage(SEEN_AS_GALERA, [STOPPED, STOPPED, undefined])],
    [
      'while all members have just begun to start',
      () => outage(SEEN_AS_GALERA, [2000, 2000, 2000].map(startingFor)),
    ],
  ])(
    'the bootstrap procedure is omitted unless a whole Galera cluster is known to be down (omitted %s)',
    (_, build) => {
      expect(stepsOf(build())).not.toContain(BOOTSTRAP_PROCEDURE[0]);
    },
  );
});
