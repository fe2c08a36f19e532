/** A cluster of one node with a pool of workers, a database that they need, and a web server with its socket. */

import { loadTopology } from '../../src/config/topology/load.ts';
import type { UnitFacts } from '../../src/model/observation.ts';
import type { Topology } from '../../src/model/topology.ts';
import { afterPoll, makeUnit, type World, withSnapshot, worldWithNodes } from '../unit/diagnose/world.ts';

const TEXT = `
name: shop
capabilities: [{ id: mail, title: Mails }]
services:
  - { name: db, unit: db.service }
  - name: worker
    title: Workers
    unit: worker@*.service
    requires: [db.service]
    impact: [{ severity: lost, text: No mails, capabilities: [mail] }]
  - name: web
    unit: [web.service, web.socket]
    requires: [web.socket]
`;

export const poolTopology = (): Topology => {
  const loaded = loadTopology({ text: TEXT });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  return loaded.topology;
};

export const FAILED_WORKER: Partial<UnitFacts> = {
  ...{ active: 'failed', sub: 'failed', result: 'exit-code', execMainCode: 1, exitCode: 3 },
};
export const STOPPED_WORKER: Partial<UnitFacts> = {
  active: 'inactive',
  sub: 'dead',
  inactiveEnterMs: 990_000,
};

/** Stopped and not enabled, so that systemd has unloaded it. */
export const UNLOADED_WORKER: Partial<UnitFacts> = { load: 'unloaded', active: 'inactive', sub: 'dead' };

type Changes = Readonly<Record<string, Partial<UnitFacts>>>;

/** The units of the node, with four workers. They all run, unless `changes` says otherwise. */
export const poolUnits = (changes: Changes = {}): readonly UnitFacts[] =>
  ['db', 'web', 'web.socket', ...[1, 2, 3, 10].map((id) => `worker@${id}.service`)].map((name) =>
    makeUnit(name, changes[name]),
  );

export const poolWorld = (changes?: Changes): World => {
  const world = withSnapshot(worldWithNodes(1, undefined, poolTopology()), 'node01', poolUnits(changes));
  return afterPoll({
    ...world,
    facts: { ...world.facts, connections: new Map([['node01', { state: 'up', sinceMs: world.nowMs }]]) },
  });
};
