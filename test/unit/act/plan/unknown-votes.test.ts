/** Tests that a vote counts only as far as the members report it, with the recorded answers of real programs. */

import { describe, expect, it } from 'vitest';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { Observation, ProbeResult } from '../../../../src/model/observation.ts';
import { stopAnswersCollector } from '../../../../src/observe/checks/before-stop.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { knownSoftwareNamed, recordedResult } from '../../../helpers/known-software.ts';
import { nodeName, passingProbe } from '../../diagnose/world.ts';
import { observedCluster } from '../exhaustive/observe.ts';
import { planOn, type Setup, smallCluster, smallWorld } from './small-cluster.ts';

/** The fixtures with which one member answers, by the id of the check. */
type Answers = Readonly<Record<string, string>>;

/** A group of known software as the service `app`, with only those checks that its members answer. */
const recordedGroup = async (
  unit: string,
  members: readonly Answers[],
  observations: readonly Observation[] = [],
) => {
  const { checks, quorum, replication } = knownSoftwareNamed(unit);
  const answered = checks.filter(({ id }) => members[0]?.[id] !== undefined);
  const setup = {
    services: { app: { unit: `${unit}.service`, checks: answered, quorum, replication } },
    nodes: members.length,
    observations,
  };
  const results = new Map<string, ProbeResult>();
  for (const { id, node, spec } of smallWorld(setup).targets) {
    const answers = members.find((_, index) => nodeName(index + 1) === node);
    results.set(id, await recordedResult(spec, answers?.[spec.id] ?? ''));
  }
  return smallCluster({
    ...setup,
    responses: ({ id }, atMs) => {
      const result = results.get(id);
      return result && { ...result, atMs };
    },
  });
};

const repeat = <T>(count: number, value: T): readonly T[] => Array.from({ length: count }, () => value);

/** Returns the reason for the restart of a member, after `yes` or `name`. */
const restartOf = (cluster: Cluster, node = 'node01'): string => {
  const { confirmationText, changes } = planOn(cluster, 'restart', `app@${node}`);
  return `${confirmationText === undefined ? 'yes' : 'name'}: ${changes[0]?.reason}`;
};

const MANAGER = { cluster: 'opensearch-replicated', roles: 'opensearch-manager' };

describe.each<[unit: string, voter: Answers, other: Answers]>([
  ['opensearch', MANAGER, { ...MANAGER, roles: 'opensearch-data-node' }],
  ['nomad', { health: 'nomad-server-health' }, { health: 'nomad-client-health' }],
])('among seven healthy instances of %s', (unit, voter, other) => {
  it('the only voter needs the name, and the others do not', async () => {
    const cluster = await recordedGroup(unit, [voter, ...repeat(6, other)]);
    expect(cluster.services.get('app')).toMatchObject({ verdict: 'ok', quorum: { expected: 1, faults: [] } });
    expect(restartOf(cluster)).toBe('name: the quorum does not hold without it');
    expect(restartOf(cluster, 'node07')).toBe('yes: it adds no vote to a quorum now');
  });

  it('one of three voters needs no name', async () => {
    const cluster = await recordedGroup(unit, [...repeat(3, voter), ...repeat(4, other)]);
    expect(restartOf(cluster)).toBe('yes: the quorum holds without it');
  });
});

const PAGE = { id: 'page', kind: 'http', port: 80 };

it('members that have never answered may have no vote, so their loss is no lost quorum', () => {
  const members = (['healthy', 'stopped', 'stopped'] as const).map((condition) => ({
    role: 'member' as const,
    condition,
  }));
  const cluster = observedCluster({ kind: 'quorum', members, soleVoter: 'reported' }, 'after');
  expect(cluster.services.get('app')).toMatchObject({ verdict: 'degraded', quorum: { status: 'unknown' } });
  expect(restartOf(cluster)).toMatch(/^name/u);
});

it.each<[description: string, service: object, reason: string]>([
  [
    'an open port',
    { quorum: { votes: 1 }, checks: [{ id: 'port', kind: 'tcp', port: 80 }] },
    'no check reports',
  ],
  ['a guessed quorum', { quorum: { guess: true }, checks: [PAGE] }, 'it is not known which members vote'],
])('%s proves no vote', (_, app, reason) => {
  expect(restartOf(smallCluster({ services: { app }, nodes: 3 }))).toContain(`name: ${reason}`);
});

describe('the group that the members report', () => {
  const reporting = (nodes: number, role: 'members' | 'cluster-size', value: string | number): Setup => ({
    nodes,
    services: {
      app: {
        quorum: {},
        checks: [
          {
            ...PAGE,
            fields: [
              { name: 'role', role: 'member-role' },
              { name: 'group', role },
            ],
          },
        ],
      },
    },
    responses: (target, atMs) =>
      passingProbe(target, atMs, { role: target.node === 'node02' ? 'leader' : 'follower', group: value }),
  });
  const addresses = (count: number): string =>
    Array.from({ length: count }, (_, index) => `10.0.0.${index + 1}:8300`).join(' ');

  it.each<[watched: number, role: 'members' | 'cluster-size', value: string | number, expected: string]>([
    [3, 'members', addresses(3), 'yes: the quorum holds without it'],
    [4, 'members', addresses(5), 'yes: the quorum holds without it'],
    [
      3,
      'members',
      addresses(5),
      'name: it lists members that are not watched, and whose votes are not known',
    ],
    [4, 'cluster-size', 3, 'yes: the quorum holds without it'],
    [3, 'cluster-size', 2, 'name: not all of its members are reported to have a vote'],
  ])('decides for %d watched members with the %s %s', (watched, role, value, expected) => {
    expect(restartOf(smallCluster(reporting(watched, role, value)))).toBe(expected);
  });
});

describe("MongoDB's arbiter", () => {
  const secondary = { state: 'mongodb-secondary' };
  const primary = { state: 'mongodb-primary' };
  const arbiter = { state: 'mongodb-arbiter' };

  it('confirms no writes in place of a secondary, and can itself be restarted', async () => {
    expect(restartOf(await recordedGroup('mongod', [secondary, primary, secondary]))).toMatch(/^yes/u);
    const cluster = await recordedGroup('mongod', [secondary, primary, arbiter]);
    expect(restartOf(cluster)).toMatch(/^name: writes to app may stop/u);
    expect(restartOf(cluster, 'node03')).toMatch(/^yes/u);
  });

  it('does not count towards the majority that a write may wait for', async () => {
    const cluster = await recordedGroup('mongod', [secondary, primary, secondary, arbiter]);
    expect(planOn(cluster, 'restart').hazards).toEqual([expect.stringMatching(/^writes to app may stop/u)]);
  });
});

describe('a program that is asked before a stop', () => {
  const MEMBERS = { minio: { cluster: 'minio' }, opensearch: MANAGER };

  /** Runs the collector for a restart, and returns the hazards with its result. */
  const hazardsAfter = async (unit: keyof typeof MEMBERS, fixture: string | undefined) => {
    const members = repeat(4, MEMBERS[unit]);
    const cluster = await recordedGroup(unit, members);
    const read = collectorOn(stopAnswersCollector, {}, { topology: cluster.topology });
    const response = await read({
      cluster,
      plans: [planOn(cluster, 'restart')],
      probe: async ({ spec }) =>
        fixture === undefined
          ? { ok: false, atMs: 0, phases: { totalMs: 1 }, failure: { kind: 'timeout', detail: '' } }
          : recordedResult(spec, fixture),
    });
    expect(response).toHaveLength(1);
    const observation = { kind: 'stopAnswers', node: 'node01', response: response ?? [] } as const;
    return planOn(await recordedGroup(unit, members, [observation]), 'restart').hazards?.join();
  };

  it.each<[unit: keyof typeof MEMBERS, fixture: string | undefined, hazard: string | undefined]>([
    ['minio', 'minio-dispensable', undefined],
    ['minio', 'minio-needed', 'too few drives may remain for writes'],
    ['minio', undefined, 'whether app can do without node01 could not be read'],
    ['opensearch', 'opensearch-replicated', undefined],
    ['opensearch', 'opensearch-yellow', 'some of its data may have no second copy'],
    ['opensearch', 'opensearch-unreplicated', 'some of its data may have no second copy'],
  ])('decides by its answer: %s, %s', async (unit, fixture, hazard) => {
    expect(await hazardsAfter(unit, fixture)).toEqual(hazard && expect.stringContaining(hazard));
  });
});

it('a service without a known port is no worker where the owners of ports are unknown', () => {
  const contents = {
    unit: 'app.service',
    programs: ['app'],
    detached: [],
    listensOnNetwork: false,
    sockets: [],
  };
  const restartWith = (fields: object): string =>
    restartOf(
      smallCluster({
        observations: [
          { kind: 'unitContents', node: 'node01', response: { units: [{ ...contents, ...fields }] } },
        ],
      }),
    );
  expect(restartWith({})).toMatch(/^yes/u);
  expect(restartWith({ mayListen: true })).toMatch(/^name: the other instances may have other clients/u);
});
