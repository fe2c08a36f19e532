/** Tests the wording of confirmations: forecasts, roles, titles, and what is said about an unknown impact. */

import { expect, it } from 'vitest';
import { riskSentence } from '../../../src/act/plan/risk.ts';
import { rolloutTitle } from '../../../src/act/plan/rollout-text.ts';
import { planRequest } from '../../../src/act/rollout/fix.ts';
import { rolloutOfOne } from '../../../src/model/actions/rollouts.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { RolloutPlan } from '../../../src/model/rollout.ts';
import { forecastEntry, planEntries } from '../../../src/views/confirm/confirm-entries.ts';
import type { Detail } from '../../../src/views/confirm/entry.ts';
import { asSentences } from '../../../src/views/confirm/sentences.ts';
import { instanceTarget } from '../../helpers/plan-restart.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { reportingRoles, WITH_ROLES } from '../act/plan/situations.ts';
import { FAILED, planOn, smallCluster } from '../act/plan/small-cluster.ts';

const linesOf = (cluster: Cluster, plan: RolloutPlan, detail: Detail = 'brief'): readonly string[] => {
  const { topology, facts } = cluster;
  const state = { ...sampleStore('healthy').getState(), cluster, topology, facts };
  return asSentences(planEntries({ plan }, state, detail)).map(({ text }) => text);
};

const restartLines = (cluster: Cluster, detail?: Detail) =>
  linesOf(cluster, rolloutOfOne(planOn(cluster, 'restart')), detail);

const planOnBoth = (cluster: Cluster, verb: 'restart' | 'rerun'): RolloutPlan => {
  const targets = ['node01', 'node02'].map((node) => instanceTarget(`app@${node}`));
  return planRequest({ verb, targets, name: 'app on 2 nodes', batch: 1, cluster, sudo: false });
};

const UNKNOWN = 'The impact on users is not known.';

it('a routine restart admits an unknown impact only in full, below the reason why it is safe', () => {
  const cluster = smallCluster();
  expect(restartLines(cluster)).not.toContain(UNKNOWN);
  expect(restartLines(cluster, 'full').join('\n')).toMatch(
    /^No outage is expected, because .*This needs no typed name, because .*impact on users/su,
  );
});

it('a dangerous restart admits an unknown impact, but not in its first line', () => {
  const cluster = smallCluster({ services: { app: { ports: [{ port: 80, name: 'open' }] } } });
  expect(restartLines(cluster).indexOf(UNKNOWN)).toBeGreaterThan(0);
});

it('the restart of a failed service says nothing about an impact', () => {
  const cluster = smallCluster({ nodes: 1, units: { 'app@node01': FAILED } });
  expect(restartLines(cluster, 'full').join('\n')).not.toContain('impact');
});

it.each([
  ['restart', 'The temporary effect would be: PHP is degraded.'],
  ['stop', 'The lasting effect would be: PHP is degraded.'],
] as const)('the effect of a %s does not read as the present state', (verb, expected) => {
  const cluster = smallCluster();
  const plan = { ...rolloutOfOne(planOn(cluster, verb)), users: ['PHP is degraded.'] };
  expect(linesOf(cluster, plan)).toContain(expected);
  expect(linesOf(cluster, plan, 'full')).toContain(expected);
});

const NO_VOTES = { service: 'db', expected: 3, needed: 2, now: 0, during: 0, after: 1, breaks: true };

it.each([
  ['unknown', 'Quorum is NOT KNOWN for db: 0 votes seen; 2 needed'],
  ['forming', 'Quorum has not formed yet for db: 0 votes now and 1 if this helps; 2 needed'],
  ['lost', 'Quorum is already lost for db: 0 votes now and 1 if this helps; 2 needed'],
] as const)('a quorum without votes is called lost only if it is known to be (%s)', (status, expected) => {
  expect(forecastEntry(NO_VOTES, 'db', status).text).toBe(expected);
});

it('the prompt says that an action would break a quorum only if that quorum is seen to hold', () => {
  const sentences = [0, 2].map((now) =>
    riskSentence({ risk: { kind: 'quorum' }, quorum: [{ ...NO_VOTES, now }] }),
  );
  expect(sentences).toEqual([
    'The quorum may not return without this member.',
    'This would break the quorum.',
  ]);
});

const DATABASE = { ...WITH_ROLES, replication: 'async', ports: [{ port: 5432, name: 'peers' }] };

it('a database has a primary and replicas in every line of its plan', () => {
  const cluster = smallCluster({
    services: { app: DATABASE },
    responses: reportingRoles('follower', 'leader'),
  });
  const rolling = planOnBoth(cluster, 'restart');
  const stop = rolloutOfOne(planOn(cluster, 'stop'));
  const text = [rolling.why, ...linesOf(cluster, rolling, 'full'), ...linesOf(cluster, stop, 'full')].join(
    '\n',
  );
  expect(text).toMatch(/the primary last.*node01 \(replica\) .*node02 \(primary\).*waits for this replica/su);
  expect(text).not.toMatch(/leader|follower|need a quorum/u);
});

it('the title of a fix names its only step, which no line repeats', () => {
  const cluster = smallCluster({ units: { 'app@node01': FAILED } });
  const fix = planRequest({ verb: 'fix', cluster, sudo: false });
  expect(rolloutTitle(fix)).toBe('Fix: restart app on node01');
  expect(linesOf(cluster, fix).join('\n')).not.toMatch(/Order|at a time/u);
});

it('the rerun of several failed services is called a restart', () => {
  const cluster = smallCluster({ units: { 'app@node01': FAILED, 'app@node02': FAILED } });
  expect(rolloutTitle(planOnBoth(cluster, 'rerun'))).toBe('Restart app on 2 nodes');
});
