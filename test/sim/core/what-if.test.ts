/** Checks properties of the forecast for every stop, in any topology and with any observations. */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import type { Stop, WhatIf } from '../../../src/diagnose/what-if/forecast-types.ts';
import { whatIf } from '../../../src/diagnose/what-if/what-if.ts';
import type { CapabilityState, Cluster, ClusterHealth } from '../../../src/model/cluster.ts';
import { caseCount } from '../../helpers/cases.ts';
import { arbitraryHistories, replayHistory } from '../../unit/diagnose/arbitrary.ts';
import { evaluateWorld, type World } from '../../unit/diagnose/world.ts';

const CAPABILITY_SEVERITY: Readonly<Record<CapabilityState['state'], number>> = {
  works: 0,
  'at-risk': 1,
  unknown: 2,
  starting: 3,
  degraded: 4,
  lost: 5,
};
const QUORUM_SEVERITY = { held: 0, unknown: 1, forming: 2, lost: 3 } as const;

type Moment = { readonly world: World; readonly cluster: Cluster };

const possibleStops = ({ inventory, topology }: World): Stop[] => [
  ...inventory.nodes.flatMap((node) => [
    { kind: 'node', node: node.name } as const,
    ...node.services.map((service): Stop => ({ kind: 'instance', service, node: node.name })),
  ]),
  ...topology.services.map(({ name }): Stop => ({ kind: 'service', service: name })),
];

const forecastStop = ({ cluster }: Moment, stop: Stop): WhatIf => whatIf(cluster, stop);

/** Runs `check` for any stop at the end of any generated history. */
const forAnyStop = async (check: (moment: Moment, stop: Stop) => void): Promise<void> => {
  await fc.assert(
    fc.property(arbitraryHistories, fc.nat(), (history, pick) => {
      const world = replayHistory(history, evaluateWorld).at(-1);
      if (world === undefined) throw new Error('empty history');
      const stops = possibleStops(world);
      const stop = stops[pick % stops.length];
      const cluster = evaluateWorld(world);
      // Services that a cluster manager places are skipped, because a stopped instance counts as a standby.
      const isPlaced = [...cluster.services.values()].some(({ placed }) => placed !== undefined);
      if (stop !== undefined && !isPlaced) check({ world, cluster }, stop);
    }),
    { numRuns: caseCount(250) },
  );
};

const severities = ({ capabilities }: ClusterHealth): number[] =>
  capabilities.map(({ state }) => CAPABILITY_SEVERITY[state]);

/** The lowest possible ranks: a capability that is unknown may have worked all along. */
const minimumSeverities = ({ capabilities }: ClusterHealth): number[] =>
  capabilities.map(({ state }) =>
    state === 'unknown' ? CAPABILITY_SEVERITY.works : CAPABILITY_SEVERITY[state],
  );

/** Expects the larger stop to affect each capability at least as much, and to stop all units of the smaller stop. */
const expectAtLeastAsBad = (larger: WhatIf, smaller: WhatIf): void => {
  const least = minimumSeverities(smaller.during);
  for (const [index, rank] of severities(larger.during).entries()) {
    expect(rank).toBeGreaterThanOrEqual(least[index] ?? 0);
  }
  const units = new Set(
    larger.cascades.flatMap(({ node, stops }) => stops.map(({ unit }) => `${unit} ${node}`)),
  );
  for (const { node, stops } of smaller.cascades) {
    for (const { unit } of stops) expect(units).toContain(`${unit} ${node}`);
  }
};

/** Expects no unit to be listed after a unit that it requires. */
const expectDependantsFirst = (units: readonly string[], { topology }: World): void => {
  const definitions = [...topology.services, ...topology.firstBoot.steps];
  for (const [index, unit] of units.entries()) {
    const required = definitions.find((one) => one.unit === unit)?.requires ?? [];
    for (const earlier of units.slice(0, index)) expect(required).not.toContain(earlier);
  }
};

describe('the forecast of a stop', () => {
  test('the forecast of a stop improves no capability and no quorum', async () => {
    await forAnyStop((moment, stop) => {
      const { during } = forecastStop(moment, stop);
      const before = minimumSeverities(moment.cluster);
      for (const [index, rank] of severities(during).entries()) {
        // A stop of one of two leaders removes a risk.
        const isSplit = moment.cluster.capabilities[index]?.causes.some(({ risk }) => risk?.kind === 'split');
        if (isSplit !== true) expect(rank).toBeGreaterThanOrEqual(before[index] ?? 0);
      }
      for (const { name, quorum } of moment.cluster.services.values()) {
        const forecastQuorum = during.services.get(name)?.quorum;
        if (quorum === undefined || forecastQuorum === undefined) continue;
        expect(forecastQuorum.votes).toBeLessThanOrEqual(quorum.votes);
        expect(forecastQuorum.expected).toBe(quorum.expected);
        expect(QUORUM_SEVERITY[forecastQuorum.status]).toBeGreaterThanOrEqual(QUORUM_SEVERITY[quorum.status]);
      }
    });
  });

  test('when a stop would affect no running unit, the forecast leaves the cluster unchanged and has the severity "nothing" or "unseen"', async () => {
    await forAnyStop((moment, stop) => {
      const forecast = forecastStop(moment, stop);
      const isNothing = forecast.cascades.length === 0;
      expect(forecast.severity === 'nothing' || forecast.severity === 'unseen').toBe(isNothing);
      if (isNothing) expect(forecast.during).toBe(moment.cluster);
    });
  });

  test('the forecast of a stop is empty when the same stop has already been applied', async () => {
    await forAnyStop(({ world, cluster }, stop) => {
      const { cascades, during } = forecastStop({ world, cluster }, stop);
      const stoppedUnits = new Set(
        cascades.flatMap(({ node, stops }) => stops.map(({ unit }) => `${unit} ${node}`)),
      );
      const facts = {
        ...world.facts,
        units: new Map(
          world.inventory.nodes.map(({ name, services }) => {
            const snapshot = world.facts.units.get(name) ?? { atMs: world.nowMs, units: [] };
            const snapshotUnits = new Set(snapshot.units.map(({ unit }) => unit));
            const addedUnits = [...world.topology.services, ...world.topology.firstBoot.steps]
              .filter((one) => !('level' in one) || services.includes(one.name))
              .filter(({ unit }) => !snapshotUnits.has(unit) && stoppedUnits.has(`${unit} ${name}`))
              .map(({ unit }) => ({ unit, load: 'loaded', active: 'active', sub: 'x', result: '' }));
            const units = [...snapshot.units, ...addedUnits].map((unit) =>
              stoppedUnits.has(`${unit.unit} ${name}`) ? { ...unit, active: 'inactive', job: 0 } : unit,
            );
            return [name, { ...snapshot, units }];
          }),
        ),
      };
      const secondForecast = whatIf({ ...evaluateWorld(world), ...during, facts }, stop);
      expect(secondForecast.cascades).toEqual([]);
      expect(secondForecast.capabilities).toEqual([]);
    });
  });

  test('the forecast of a stop of a node or a whole service is at least as bad as a stop of one of its instances', async () => {
    await forAnyStop((moment, stop) => {
      if (stop.kind !== 'instance') return;
      // While nodes are polled again, the current state may be worse than it seems.
      if ([...moment.cluster.instances.values()].some(({ reason }) => reason?.kind === 'rechecking')) return;
      const instanceForecast = forecastStop(moment, stop);
      const largerStops: Stop[] = [
        { kind: 'node', node: stop.node },
        { kind: 'service', service: stop.service },
      ];
      for (const largerStop of largerStops) {
        expectAtLeastAsBad(forecastStop(moment, largerStop), instanceForecast);
      }
    });
  });

  test('the forecast of a stop lists each unit to be stopped once, and puts dependants before their dependencies', async () => {
    await forAnyStop((moment, stop) => {
      const { topology } = moment.world;
      for (const { stops, leftDown } of forecastStop(moment, stop).cascades) {
        const units = stops.map(({ unit }) => unit);
        expect(new Set(units).size).toBe(units.length);
        for (const unit of leftDown) expect(units).toContain(unit);
        // Other topologies may have cycles, which have no order.
        if (topology.services !== builtinTopology().services) continue;
        expectDependantsFirst(units, moment.world);
      }
    });
  });

  test('the forecast of a stop is a complete sentence, which begins with "Safe" exactly when the severity is "safe"', async () => {
    await forAnyStop((moment, stop) => {
      const { sentence, severity } = forecastStop(moment, stop);
      expect(sentence).toMatch(/\.$/u);
      expect(sentence).not.toMatch(/undefined|NaN|\n|: \.|No {2}/u);
      expect(sentence.startsWith('Safe')).toBe(severity === 'safe');
    });
  });
});
