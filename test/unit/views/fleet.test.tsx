/** Checks the home view of a cluster that only Prometheus knows. */
import { expect, it } from 'vitest';
import { evaluateFleet } from '../../../src/diagnose/fleet/evaluate-fleet.ts';
import type { FleetQueryResults } from '../../../src/diagnose/fleet/fleet-types.ts';
import { Fleet } from '../../../src/views/fleet/fleet-view.tsx';
import { drawnHeadings, expectNoLostColumn } from '../../helpers/columns.ts';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const state = sampleStore('healthy').getState();
const RACKS = ['r1', 'r2', 'r3'];

/** Three racks of ten nodes, of which IAM has failed on these in the second rack. */
const shownWith = (failed: readonly string[], columns = 80): string => {
  const { topology } = state;
  const units = failed.map((instance) => ({ instance, rack: 'r2', name: 'iam.service' }));
  const results: FleetQueryResults = {
    nodes: RACKS.map((rack) => ({ labels: { rack }, value: 10 })),
    units: RACKS.flatMap((rack) =>
      topology.services.map(({ unit }) => ({ labels: { rack, name: unit }, value: 10 })),
    ),
    inactiveUnitList: units.map((labels) => ({ labels, value: 0 })),
    states: units.map((labels) => ({ labels: { ...labels, state: 'failed' }, value: 1 })),
    queriedNodes: new Set(failed),
    isCounted: false,
    silentNodeList: [],
    lostNodeList: [],
    staleNodeList: [],
    lostUnitList: [],
    staleUnitList: [],
    probes: [],
    failedProbeList: [],
    silentProbeList: [],
    passingProbeList: [],
  };
  const fleet = evaluateFleet({ topology, labels: { node: 'instance', group: 'rack' }, results });
  return textOf(<Fleet />, { ...state, fleet: { fleet } }, { columns, rows: 18 });
};

it('has a mark for each group of each service, and lists the nodes that are not healthy', () => {
  const text = shownWith(['web7:9100']);
  expect(text).toMatch(/SERVICE +STATE +3 GROUPS/u);
  expect(text).toMatch(/◐ iam +29 of 30 work +●◐●/u);
  expect(text).toMatch(/NODE GROUP NOT HEALTHY: 1\n❯✖ web7 r2 +IAM failed/u);
});

it('says how to open a node if all are healthy', () => {
  expect(shownWith([])).toContain('No node is known to be unhealthy. / and the name of a node opens it.');
});

it('keeps its columns as the width grows, and in an outage', () => {
  const healthy = drawnHeadings((width) => shownWith([], width), /SERVICE/u);
  const inOutage = (width: number) => shownWith(['web7.a-long-name-of-a-rack.example:9100'], width);
  expectNoLostColumn(healthy);
  expect(drawnHeadings(inOutage, /SERVICE/u)).toEqual(healthy);
  expectNoLostColumn(drawnHeadings(inOutage, /NODE/u));
});
