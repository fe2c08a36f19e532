/** After a lost service is back, what needs it takes a moment longer: that is no new cause. */

import { describe, expect, it } from 'vitest';
import { statusJson } from '../../../../src/commands/status/json.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import { schemaJudge } from '../../../helpers/schema-judge.ts';
import {
  downSentence,
  failedWithExit,
  healthySentence,
  lostQuorumSentence,
  readLogStep,
  restartStep,
} from '../../../helpers/screen-text.ts';
import { etcdLost, firstOf, noPrimary, noServer, shop, shopWithoutCapabilities } from '../shop.ts';
import { startIncident } from '../situations/incident.ts';
import {
  type Answers,
  fail,
  judged,
  looked,
  pass,
  rounds,
  sick,
  unit,
  type World,
  worldOf,
} from '../world.ts';

const lost = (): World =>
  rounds(rounds(worldOf(3, undefined, shop), 3), 12, firstOf(etcdLost, noPrimary, noServer));

const told = (world: World): readonly string[] => {
  const cluster = judged(world);
  const { sentence, cause = '' } = cluster.headline;
  const steps = nextSteps(cluster).map(({ message }) => message);
  return [sentence, cause.replace(/ · first seen.*| · \d+ s ago.*/u, ''), ...steps];
};

describe('a service that needs a quorum which is back', () => {
  it('recovers, and is waited for', () => {
    expect(told(rounds(lost(), 1, firstOf(noPrimary, noServer)))).toEqual([
      'etcd is back, and Patroni is recovering: no leader.',
      'patroni · no leader',
      'wait for patroni',
    ]);
  });

  it('says neither that nobody reaches what still works, nor that users No impact is expected', () => {
    const lostPlain = rounds(
      rounds(worldOf(3, undefined, shopWithoutCapabilities), 3),
      12,
      firstOf(etcdLost, noPrimary, noServer),
    );
    const { sentence, users } = judged(rounds(lostPlain, 1, firstOf(noPrimary, noServer))).headline;
    expect([sentence, users]).toEqual([
      'etcd is back, and Patroni is recovering: no leader.',
      'No data can be read or written.',
    ]);
  });

  it('names what was lost first also for what recovers last', () => {
    const world = rounds(lost(), 7, firstOf(noPrimary, noServer));
    expect(told(rounds(world, 1, noServer))[0]).toBe(
      'etcd is back, and HAProxy is recovering: 503 status down.',
    );
    expect(told(rounds(world, 1))[0]).toBe(healthySentence(5, 3));
  });

  it('is in the JSON status as the published schema says, before and after', () => {
    const judge = schemaJudge('status');
    for (const world of [lost(), rounds(lost(), 1, firstOf(noPrimary, noServer))]) {
      const json: unknown = JSON.parse(statusJson(judged(world)));
      expect(judge(json)).toEqual([]);
    }
  });

  it('does not recover as long as the quorum is not back', () => {
    const noChainfire: Answers = (target, atMs) =>
      target.service === 'chainfire' ? fail(atMs, 'refused') : undefined;
    const cutOff: Answers = (target, atMs) =>
      target.service === 'flaredb' ? sick(atMs, { chainfire: 'disconnected' }) : undefined;
    const slow: Answers = (target, atMs) =>
      target.service === 'flaredb' ? pass(target, atMs, {}, 1400) : undefined;
    const blocked = rounds(rounds(worldOf(3), 3), 3, firstOf(noChainfire, cutOff));
    const { causes } = judged(rounds(blocked, 3, firstOf(noChainfire, slow)));
    expect(causes.map(({ kind, recoveringAfter }) => [kind, recoveringAfter])).toEqual([
      ['unhealthy', undefined],
      ['slow', undefined],
    ]);
  });

  it('is the cause if it does not recover in time', () => {
    const late = rounds(lost(), 25, firstOf(noPrimary, noServer));
    expect(told(late)).toEqual([
      'Patroni has no leader: 3 of 3 members answer.',
      'patroni · no leader',
      readLogStep('patroni on node01'),
      restartStep('patroni', 'node01'),
    ]);
  });

  it('is the cause if its unit has failed meanwhile', () => {
    const gone = rounds(lost(), 2, firstOf(noServer));
    const failed = ['node01', 'node02', 'node03'].reduce(
      (world, node) =>
        looked(world, node, [
          unit('haproxy', { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 }),
        ]),
      rounds(gone, 2, (target, atMs) => (target.service === 'haproxy' ? fail(atMs, 'refused') : undefined)),
    );
    expect(told(failed)[0]).toBe(downSentence('HAProxy', 'all 3 nodes', failedWithExit(1)));
  });
});

describe('a cluster whose quorum comes back', () => {
  const incident = startIncident(3);
  incident.crash('chainfire.service', ['node02', 'node03']);
  incident.wait();
  incident.mend();
  const seen: Cluster[] = [];
  const idle: string[] = [];
  const credited = new Set<string>();
  for (let second = 0; second < 40; second += 1) {
    incident.wait(1);
    const state = incident.state();
    seen.push(state);
    const steps = nextSteps(incident.state());
    if (state.verdict === 'down' && steps.length === 0) idle.push(state.headline.sentence);
    for (const { message, lastResort } of steps) if (!lastResort) credited.add(message);
  }

  it('says step by step what is back and what still starts', () => {
    const down = seen.filter(({ verdict }) => verdict === 'down');
    expect([...new Set(down.map(({ headline }) => headline.sentence))]).toEqual([
      lostQuorumSentence('Chainfire', 1, 3, 2),
      'Chainfire has no leader: 3 of 3 members answer.',
      'Chainfire is back, and FlareDB is starting.',
    ]);
    expect(down.every(({ headline }) => headline.cause !== undefined)).toBe(true);
    expect(seen.at(-1)?.verdict).toBe('ok');
  });

  it('never blames the member that has kept running', () => {
    const blamed = seen.flatMap(({ causes }) => causes.flatMap(({ subjects }) => subjects.map(subjectName)));
    expect(blamed).toEqual(expect.arrayContaining(['chainfire@node02', 'chainfire@node03']));
    expect(blamed).not.toContain('chainfire@node01');
  });

  it('always has something for the operator to do, if only to wait', () => {
    expect(idle).toEqual([]);
    expect([...credited]).toEqual([
      'wait for chainfire on node02, node03',
      'wait for flaredb on node02, node03',
    ]);
  });
});
