/** A web site of five services on two nodes, with builders for its requests. */

import { subjectName } from '../../../src/model/finding.ts';
import type { Observation } from '../../../src/model/observation.ts';
import type { RequestFailure, UnitTraffic } from '../../../src/model/traffic.ts';
import { topologyOf } from './shop.ts';
import { type Answers, judged, looked, rounds, START, seen, unit, worldOf } from './world.ts';

const SERVICES = ['database', 'pooler', 'app', 'web', 'proxy'];

const NODES = ['node01', 'node02'];

const site = topologyOf(`
name: site
services:
  - { name: database, unit: database.service, checks: [{ id: port, kind: tcp, port: 5432 }] }
  - { name: pooler, unit: pooler.service, needs: [database], checks: [{ id: port, kind: tcp, port: 6432 }] }
  - { name: app, unit: app.service, needs: [pooler] }
  - { name: web, unit: web.service, needs: [app], checks: [{ id: page, kind: http, port: 8080, path: /, status: [200, 404] }] }
  - { name: proxy, unit: proxy.service, needs: [web], checks: [{ id: port, kind: tcp, port: 443 }] }
`);

export const worldWith = (observations: readonly Observation[], answers?: Answers) => {
  let world = rounds(rounds(worldOf(2, SERVICES, site), 2), 6, answers);
  for (const node of NODES) {
    const units = SERVICES.map((name) => unit(name));
    world = seen(looked(world, node, units), [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START } },
    ]);
  }
  return seen(world, observations);
};

export const judgedWith = (...given: Parameters<typeof worldWith>) => judged(worldWith(...given));

export const causesWith = (...given: Parameters<typeof judgedWith>) =>
  judgedWith(...given).causes.map(({ kind, subjects, explains, advice }) => ({
    kind,
    subjects: subjects.map(subjectName),
    explains,
    advice: advice?.text,
  }));

export const failure = (more: Partial<RequestFailure> = {}): RequestFailure => ({
  ...{ path: '/checkout', outcome: '502', count: 20, sinceMs: START, lastMs: START, novelty: 'new' },
  ...more,
});

export const traffic = (node: string, ...units: readonly Partial<UnitTraffic>[]): Observation => ({
  kind: 'traffic',
  node,
  response: units.map((more) => ({
    ...{ unit: 'web.service', atMs: START, perSecond: 5, failedShare: 0, failures: [], workingPaths: [] },
    ...more,
  })),
});
