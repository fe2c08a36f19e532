/** Checks properties of the forecast for every stop, in any topology and with any observations. */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import type { Stop, WhatIf } from '../../../src/diagnose/what-if/forecast-types.ts';
import { whatIf } from '../../../src/diagnose/what-if/what-if.ts';
import type { CapabilityState, Cluster, ClusterHealth } from '../../../src/model/cluster.ts';
import { cases } from '../../helpers/cases.ts';
import { histories, reported } from '../../unit/diagnose/arbitrary.ts';
import { judged, type World } from '../../unit/diagnose/world.ts';

const RANK: Readonly<Record<CapabilityState['state'], number>> = {
  works: 0,
  'at-risk': 1,
  unknown: 2,
  starting: 3,
  degraded: 4,
  lost: 5,
};
const STANDING = { held: 0, unknown: 1, forming: 2, lost: 3 } as const;

type Moment = { readonly world: World; readonly cluster: Cluster };

const stopsIn = ({ inventory, topology }: World): Stop[] => [
  ...inventory.nodes.flatMap((node) => [
    { kind: 'node', node: node.name } as const,
    ...node.services.map((service): Stop => ({ kind: 'instance', service, node: node.name })),
  ]),
  ...topology.services.map(({ name }): Stop => ({ kind: 'service', service: name })),
];

const stopped = ({ cluster }: Moment, stop: Stop): WhatIf => whatIf(cluster, stop);

/** Runs `check` for any stop at the end of any generated history. */
const always = (check: (moment: Moment, stop: Stop) => void): void => {
  fc.assert(
    fc.property(histories, fc.nat(), (history, pick) => {
      const world = reported(history, judged).at(-1);
      if (world === undefined) throw new Error('empty history');
      const stops = stopsIn(world);
      const stop = stops[pick % stops.length];
      const cluster = judged(world);
      // A placed unit that stops becomes a standby, which nobody misses: placed.test.ts has its rules.
      const isPlaced = [...cluster.services.values()].some(({ placed }) => placed !== undefined);
      if (stop !== undefined && !isPlaced) check({ world, cluster }, stop);
    }),
    { numRuns: cases(250) },
  );
};

const ranks = ({ capabilities }: ClusterHealth): number[] => capabilities.map(({ state }) => RANK[state]);

/** The lowest possible ranks: a capability that is unknown may have worked all along. */
const knownRanks = ({ capabilities }: ClusterHealth): number[] =>
  capabilities.map(({ state }) => (state === 'unknown' ? RANK.works : RANK[state]));

describe('a stop', () => {
  test('improves no capability and no quorum', () => {
    always((moment, stop) => {
      const { during } = stopped(moment, stop);
      const before = knownRanks(moment.cluster);
      for (const [index, rank] of ranks(during).entries()) {
        // A stop of one of two leaders removes a risk.
        const isSplit = moment.cluster.capabilities[index]?.causes.some(({ risk }) => risk?.kind === 'split');
        if (isSplit !== true) expect(rank).toBeGreaterThanOrEqual(before[index] ?? 0);
      }
      for (const { name, quorum } of moment.cluster.services.values()) {
        const then = during.services.get(name)?.quorum;
        if (quorum === undefined || then === undefined) continue;
        expect(then.votes).toBeLessThanOrEqual(quorum.votes);
        expect(then.expected).toBe(quorum.expected);
        expect(STANDING[then.status]).toBeGreaterThanOrEqual(STANDING[quorum.status]);
      }
    });
  });

  test('changes nothing if its target does not run, and says so', () => {
    always((moment, stop) => {
      const found = stopped(moment, stop);
      const isNothing = found.cascades.length === 0;
      expect(found.severity === 'nothing' || found.severity === 'unseen').toBe(isNothing);
      if (isNothing) expect(found.during).toBe(moment.cluster);
    });
  });

  test('leaves nothing to stop for a second one', () => {
    always(({ world, cluster }, stop) => {
      const { cascades, during } = stopped({ world, cluster }, stop);
      const gone = new Set(cascades.flatMap(({ node, stops }) => stops.map(({ unit }) => `${unit} ${node}`)));
      const facts = {
        ...world.facts,
        units: new Map(
          world.inventory.nodes.map(({ name, services }) => {
            const snapshot = world.facts.units.get(name) ?? { atMs: world.nowMs, units: [] };
            const seen = new Set(snapshot.units.map(({ unit }) => unit));
            const unseen = [...world.topology.services, ...world.topology.firstBoot.steps]
              .filter((one) => !('level' in one) || services.includes(one.name))
              .filter(({ unit }) => !seen.has(unit) && gone.has(`${unit} ${name}`))
              .map(({ unit }) => ({ unit, load: 'loaded', active: 'active', sub: 'x', result: '' }));
            const units = [...snapshot.units, ...unseen].map((unit) =>
              gone.has(`${unit.unit} ${name}`) ? { ...unit, active: 'inactive', job: 0 } : unit,
            );
            return [name, { ...snapshot, units }];
          }),
        ),
      };
      const again = whatIf({ ...judged(world), ...during, facts }, stop);
      expect(again.cascades).toEqual([]);
      expect(again.capabilities).toEqual([]);
    });
  });

  test('of a node or a whole service is at least as bad as a stop of one of its instances', () => {
    always((moment, stop) => {
      if (stop.kind !== 'instance') return;
      // While nodes are polled again, the current state may be worse than it seems.
      if ([...moment.cluster.instances.values()].some(({ reason }) => reason?.kind === 'asked-again')) return;
      const [one, node, service] = [
        stop,
        { kind: 'node', node: stop.node } as const,
        { kind: 'service', service: stop.service } as const,
      ].map((each) => stopped(moment, each));
      for (const larger of [node, service]) {
        const least = knownRanks(one?.during ?? moment.cluster);
        for (const [index, rank] of ranks(larger?.during ?? moment.cluster).entries()) {
          expect(rank).toBeGreaterThanOrEqual(least[index] ?? 0);
        }
        const units = new Set(
          larger?.cascades.flatMap(({ node: at, stops }) => stops.map(({ unit }) => `${unit} ${at}`)),
        );
        for (const { node: at, stops } of one?.cascades ?? []) {
          for (const { unit } of stops) expect(units).toContain(`${unit} ${at}`);
        }
      }
    });
  });

  test('lists no unit before the units that require it, none twice, and none that is down', () => {
    always((moment, stop) => {
      const { topology } = moment.world;
      const known = [...topology.services, ...topology.firstBoot.steps];
      for (const { stops, leftDown, stays, idle } of stopped(moment, stop).cascades) {
        const units = stops.map(({ unit }) => unit);
        expect(new Set(units).size).toBe(units.length);
        for (const unit of leftDown) expect(units).toContain(unit);
        for (const unit of [...stays, ...idle]) expect(units).not.toContain(unit);
        // Other topologies may have cycles, which have no order.
        if (topology.services !== builtinTopology().services) continue;
        for (const [index, unit] of units.entries()) {
          const required = known.find((one) => one.unit === unit)?.requires ?? [];
          for (const earlier of units.slice(0, index)) expect(required).not.toContain(earlier);
        }
      }
    });
  });

  test('has a complete description, which begins with "Safe" only if it is safe', () => {
    always((moment, stop) => {
      const { sentence, severity } = stopped(moment, stop);
      expect(sentence).toMatch(/\.$/u);
      expect(sentence).not.toMatch(/undefined|NaN|\n|: \.|No {2}/u);
      expect(sentence.startsWith('Safe')).toBe(severity === 'safe');
    });
  });
});
