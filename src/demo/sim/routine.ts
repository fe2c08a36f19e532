/** Adds an ordinary day to a scenario: what healthy services log, and the files that somebody has edited. */
import type { NodeName } from '../../model/inventory.ts';
import type { Topology } from '../../model/topology.ts';
import { CONTROL_NODES, type Scenario } from './scenarios.ts';

const EDITED = ['chrony/chrony.conf', 'logrotate.conf', 'ssh/sshd_config', 'hosts', 'nftables.conf', 'motd'];

/** Each service logs about one line a minute, from an hour ago, for five hours. */
export const withRoutine = (scenario: Scenario, topology: Topology, nodes: readonly NodeName[]): Scenario => {
  if (scenario.begins === 'fresh') return scenario;
  const nodeAt = (turn: number): NodeName => nodes[turn % Math.min(nodes.length, CONTROL_NODES)] ?? '';
  const edits = EDITED.map((name, turn) => ({
    atMs: -(turn + 0.4) * 11_000_000,
    fault: { kind: 'file', node: nodeAt(turn), path: `/etc/${name}` } as const,
  }));
  const lines = topology.services.flatMap(({ unit, quorum }, index) =>
    Array.from({ length: 300 }, (_, turn) => {
      const some = ((turn + index * 31) ** 2 * 7919) % 997;
      const texts = [
        `served ${4000 + some} requests, p99 ${4 + (some % 9)} ms`,
        quorum ? `saved snapshot at index ${812_000 + turn * 1000 + some}` : `synced ${some} records`,
        `closed ${2 + (some % 12)} idle connections`,
        quorum ? `compacted the log in ${20 + (some % 70)} ms` : 'renewed its lease',
      ];
      const line = texts[turn % texts.length] ?? '';
      const fault = { kind: 'log', node: nodeAt(turn), unit, line } as const;
      return { atMs: (turn - 60) * 60_000 + some * 50, fault };
    }),
  );
  return { ...scenario, timeline: [...edits, ...lines, ...scenario.timeline] };
};
