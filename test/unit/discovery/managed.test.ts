/** What is found of a unit that Pacemaker places. systemd lists it only where it runs or has failed. */
import { expect, it } from 'vitest';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { type Memory, withMemory } from '../../../src/discovery/memory.ts';
import { parseUnits } from '../../../src/discovery/node-queries.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';

const block = (name: string, ...lines: readonly string[]): string =>
  [`Id=${name}.service`, 'LoadState=loaded', 'ActiveState=active', 'Type=simple', ...lines, ''].join('\n');
const enabled = (name: string): string => block(name, 'UnitFileState=enabled');
const held = (name: string): string =>
  block(
    name,
    'UnitFileState=disabled',
    `DropInPaths=/run/systemd/system/${name}.service.d/50-pacemaker.conf`,
  );

/** Pacemaker runs on ash and birch, and `onAsh` beside it. */
const found = (onAsh: readonly string[], manager = 'pacemaker'): DiscoveryResult => {
  const blocks = { ash: [enabled(manager), ...onAsh], birch: [enabled(manager)], cedar: [enabled('mail')] };
  const nodes = Object.entries(blocks).map(([node, own]) => ({
    node,
    address: node,
    units: parseUnits(['plasmatop:units', ...own, 'plasmatop:end', ''].join('\n')) ?? [],
  }));
  return { draft: draftOf(nodes), nodes, checks: new Map(), silent: [] };
};

const nodesOf = (service: string, now: DiscoveryResult, memory?: Memory): readonly string[] =>
  toDiscoveredTopology(withMemory(now, memory, 0).found).nodes.flatMap(({ name, services }) =>
    services?.includes(service) ? [name] : [],
  );

it('is watched wherever Pacemaker runs, unlike a neighbour, or a member of a group that votes', () => {
  const now = found([held('ledger'), enabled('shop'), held('etcd')]);
  expect(nodesOf('ledger', now)).toEqual(['ash', 'birch']);
  expect(nodesOf('shop', now)).toEqual(['ash']);
  expect(nodesOf('etcd', now)).toEqual(['ash']);
});

it('is remembered in each run while it runs nowhere, as long as Pacemaker is there', () => {
  const { memory } = withMemory(found([held('ledger'), enabled('shop')]), undefined, 0);
  const again = withMemory(found([]), memory, 0).memory;
  expect(nodesOf('ledger', found([]), again)).toEqual(['ash', 'birch']);
  expect(nodesOf('shop', found([]), memory)).toEqual([]);
  expect(nodesOf('ledger', found([], 'other'), memory)).toEqual([]);
});
