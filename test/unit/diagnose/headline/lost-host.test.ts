/** Tests the header after the host of a database has lost power. */
import { expect, it } from 'vitest';
import { headlineClues } from '../../../../src/diagnose/clues/clues.ts';
import { emptyFacts } from '../../../../src/facts/fold-facts.ts';
import { expectedTargets } from '../../../../src/model/topology/graph.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const timeouts: CheckResponder = ({ node, service }, atMs) =>
  node === 'node03' || service === 'web' ? failingProbe(atMs, 'timeout') : undefined;

/** The web server runs on all three nodes, and its pages hang. node03 is lost, with the only database. */
const afterPowerLoss = (needs: string): World => {
  const topology = topologyFromYaml(`
name: site
services:
  - { name: cache, unit: cache.service, checks: [{ id: port, kind: tcp, port: 6379 }] }
  - { name: web, unit: web.service, needs: [${needs}], checks: [{ id: page, kind: http, port: 80, path: /, status: [200, 404] }] }
  - { name: database, unit: database.service, checks: [{ id: port, kind: tcp, port: 5432 }] }
`);
  const base = worldWithTopology(topology, { nodes: 3 });
  const nodes = base.inventory.nodes.map((node) =>
    node.name === 'node03' ? node : { ...node, services: ['cache', 'web'] },
  );
  const inventory = { ...base.inventory, nodes };
  const targets = expectedTargets(topology, inventory);
  let world = afterPolls({ ...base, inventory, targets, facts: emptyFacts(targets, nodes, START_MS) }, 6);
  for (const { name, services } of nodes)
    world = withSnapshot(
      world,
      name,
      services.map((service) =>
        makeUnit(service, service === 'database' ? { statusText: 'clients: 5' } : {}),
      ),
    );
  const failure = { kind: 'timeout', detail: 'Connection timed out', remedy: '' } as const;
  return afterPolls(
    withObservations(world, [
      { kind: 'connection', node: 'node03', connection: { state: 'failed', sinceMs: world.nowMs, failure } },
    ]),
    3,
    timeouts,
  );
};

it.each([
  ['known', 'database'],
  ['not known', ''],
])(
  'the headline names the unreachable database host, not the hanging web pages, if their dependency is %s',
  (_, needs) => {
    expect(evaluateWorld(afterPowerLoss(needs)).headline).toMatchObject({
      sentence: 'node03 is unreachable, which affects 3 instances.',
      cause: expect.stringMatching(/^node03 · no answer/u),
    });
  },
);

it('does not quote the status that a unit had before its node was lost', () => {
  expect(headlineClues(evaluateWorld(afterPowerLoss('database'))).map(({ label }) => label)).not.toContain(
    'status',
  );
});

it('a node that lost power stays unreachable when discovery resets its check results, until a check passes again', () => {
  const world = afterPowerLoss('database');
  const { checks } = emptyFacts(world.targets, world.inventory.nodes, START_MS);
  const replaced = { ...world, facts: { ...world.facts, checks } };
  expect(evaluateWorld(replaced).nodes.get('node03')?.reachable).toBe(false);
  expect(evaluateWorld(afterPolls(replaced, 1)).nodes.get('node03')?.reachable).toBe(true);
});
