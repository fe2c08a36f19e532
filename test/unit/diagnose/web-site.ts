/** A web site of five services on two nodes, with builders for its requests. */

import { subjectName } from '../../../src/model/finding.ts';
import type { Observation } from '../../../src/model/observation.ts';
import type { RequestFailure, UnitTraffic } from '../../../src/model/traffic.ts';
import { topologyFromYaml } from './shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  makeUnit,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const SERVICES = ['database', 'pooler', 'app', 'web', 'proxy'];

const NODES = ['node01', 'node02'];

const site = topologyFromYaml(`
name: site
services:
  - { name: database, unit: database.service, checks: [{ id: port, kind: tcp, port: 5432 }] }
  - { name: pooler, unit: pooler.service, needs: [database], checks: [{ id: port, kind: tcp, port: 6432 }] }
  - { name: app, unit: app.service, needs: [pooler] }
  - { name: web, unit: web.service, needs: [app], checks: [{ id: page, kind: http, port: 8080, path: /, status: [200, 404] }] }
  - { name: proxy, unit: proxy.service, needs: [web], checks: [{ id: port, kind: tcp, port: 443 }] }
`);

/** The site after eight polls, with all units running and these observations added. */
export const siteWorldWith = (observations: readonly Observation[], responder?: CheckResponder) => {
  let world = afterPolls(afterPolls(worldWithNodes(2, SERVICES, site), 2), 6, responder);
  for (const node of NODES) {
    const units = SERVICES.map((name) => makeUnit(name));
    world = withObservations(withSnapshot(world, node, units), [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
    ]);
  }
  return withObservations(world, observations);
};

export const evaluateSiteWith = (...args: Parameters<typeof siteWorldWith>) =>
  evaluateWorld(siteWorldWith(...args));

export const siteCausesWith = (...args: Parameters<typeof evaluateSiteWith>) =>
  evaluateSiteWith(...args).causes.map(({ kind, subjects, explains, advice }) => ({
    kind,
    subjects: subjects.map(subjectName),
    explains,
    advice: advice?.text,
  }));

/** A group of failed requests, by default 20 new 502 responses for /checkout. */
export const requestFailure = (overrides: Partial<RequestFailure> = {}): RequestFailure => ({
  ...{ path: '/checkout', outcome: '502', count: 20, sinceMs: START_MS, lastMs: START_MS, novelty: 'new' },
  ...overrides,
});

/** The request statistics of units on a node, by default of web with five successful requests per second. */
export const trafficOn = (node: string, ...units: readonly Partial<UnitTraffic>[]): Observation => ({
  kind: 'traffic',
  node,
  response: units.map((overrides) => ({
    ...{ unit: 'web.service', atMs: START_MS, perSecond: 5, failedShare: 0, failures: [], workingPaths: [] },
    ...overrides,
  })),
});
