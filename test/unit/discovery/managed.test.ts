/**
 * Tests the discovery of units that Pacemaker manages. systemd lists such a unit only where it runs or has failed.
 */
import { expect, it } from 'vitest';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { type Memory, withMemory } from '../../../src/discovery/memory.ts';
import { parseUnits } from '../../../src/discovery/node-queries.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';

const unitText = (name: string, ...lines: readonly string[]): string =>
  [`Id=${name}.service`, 'LoadState=loaded', 'ActiveState=active', 'Type=simple', ...lines, ''].join('\n');
const enabledUnit = (name: string): string => unitText(name, 'UnitFileState=enabled');
const pacemakerUnit = (name: string): string =>
  unitText(
    name,
    'UnitFileState=disabled',
    `DropInPaths=/run/systemd/system/${name}.service.d/50-pacemaker.conf`,
  );

/** Discovers the nodes ash, birch and cedar. The cluster manager runs on ash and birch. */
const discover = (unitsOnAsh: readonly string[], manager = 'pacemaker'): DiscoveryResult => {
  const blocks = {
    ash: [enabledUnit(manager), ...unitsOnAsh],
    birch: [enabledUnit(manager)],
    cedar: [enabledUnit('mail')],
  };
  const nodes = Object.entries(blocks).map(([node, unitTexts]) => ({
    node,
    address: node,
    units: parseUnits(['plasmatop:units', ...unitTexts, 'plasmatop:end', ''].join('\n')) ?? [],
  }));
  return { draft: draftOf(nodes), nodes, checks: new Map(), silent: [] };
};

/** The nodes on which the service is watched. `memory` is the state saved by an earlier discovery run. */
const nodesOf = (service: string, result: DiscoveryResult, memory?: Memory): readonly string[] =>
  toDiscoveredTopology(withMemory(result, memory, 0).found).nodes.flatMap(({ name, services }) =>
    services?.includes(service) ? [name] : [],
  );

it('watches a Pacemaker-managed unit on all Pacemaker nodes, unless it is a quorum member', () => {
  const result = discover([pacemakerUnit('ledger'), enabledUnit('shop'), pacemakerUnit('etcd')]);
  expect(nodesOf('ledger', result)).toEqual(['ash', 'birch']);
  expect(nodesOf('shop', result)).toEqual(['ash']);
  expect(nodesOf('etcd', result)).toEqual(['ash']);
});

it('remembers a Pacemaker-managed unit that runs nowhere, as long as Pacemaker runs', () => {
  const { memory } = withMemory(discover([pacemakerUnit('ledger'), enabledUnit('shop')]), undefined, 0);
  const secondMemory = withMemory(discover([]), memory, 0).memory;
  expect(nodesOf('ledger', discover([]), secondMemory)).toEqual(['ash', 'birch']);
  expect(nodesOf('shop', discover([]), memory)).toEqual([]);
  expect(nodesOf('ledger', discover([], 'other'), memory)).toEqual([]);
});
