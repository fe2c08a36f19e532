/** Tests the fleet view, which is the home view when the cluster is observed only through Prometheus. */

import { expect, it } from 'vitest';
import { evaluateFleet } from '../../../src/diagnose/fleet/evaluate-fleet.ts';
import type { FleetQueryResults } from '../../../src/model/fleet.ts';
import { Fleet } from '../../../src/views/fleet/fleet-view.tsx';
import { drawnHeadings, expectNoLostColumn } from '../../helpers/columns.ts';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const state = sampleStore('healthy').getState();
const RACKS = ['r1', 'r2', 'r3'];

/** Renders three racks of ten nodes. IAM has failed on the given nodes, which are in the second rack. */
const renderFleet = (failedNodes: readonly string[], columns = 80): string => {
  const { topology } = state;
  const units = failedNodes.map((instance) => ({ instance, rack: 'r2', name: 'iam.service' }));
  const results: FleetQueryResults = {
    nodes: RACKS.map((rack) => ({ labels: { rack }, value: 10 })),
    units: RACKS.flatMap((rack) =>
      topology.services.map(({ unit }) => ({ labels: { rack, name: unit }, value: 10 })),
    ),
    inactiveUnitList: units.map((labels) => ({ labels, value: 0 })),
    states: units.map((labels) => ({ labels: { ...labels, state: 'failed' }, value: 1 })),
    queriedNodes: new Set(failedNodes),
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

it('shows a status mark per rack for each service, and lists the unhealthy nodes', () => {
  const text = renderFleet(['web7:9100']);
  expect(text).toMatch(/SERVICE +STATE +3 GROUPS/u);
  expect(text).toMatch(/◐ iam +29 of 30 work +●◐●/u);
  expect(text).toMatch(/NODE GROUP NOT HEALTHY: 1\n❯✖ web7 r2 +IAM failed/u);
});

it('says how to open a node if all are healthy', () => {
  expect(renderFleet([])).toContain('No node is known to be unhealthy. / and the name of a node opens it.');
});

it('the fleet tables lose no column as the terminal widens or during an outage', () => {
  const healthyHeadings = drawnHeadings((width) => renderFleet([], width), /SERVICE/u);
  const renderOutage = (width: number) => renderFleet(['web7.a-long-name-of-a-rack.example:9100'], width);
  expectNoLostColumn(healthyHeadings);
  expect(drawnHeadings(renderOutage, /SERVICE/u)).toEqual(healthyHeadings);
  expectNoLostColumn(drawnHeadings(renderOutage, /NODE/u));
});
