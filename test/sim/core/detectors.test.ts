/** Makes random services fail, and compares the causes that are found with the injected faults. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { subjectName } from '../../../src/model/finding.ts';
import { dependenciesOf, isHardDependency } from '../../../src/model/topology/graph.ts';
import { cases } from '../../helpers/cases.ts';
import { startIncident } from '../../unit/diagnose/situations/incident.ts';

const NODES = ['node01', 'node02', 'node03'];
const topology = builtinTopology();
const faults = fc.uniqueArray(
  fc.tuple(fc.constantFrom(...topology.services.map(({ name }) => name)), fc.constantFrom(...NODES)),
  { minLength: 1, maxLength: 5, selector: ([service, node]) => `${service}@${node}` },
);

type Faults = readonly (readonly [service: string, node: string])[];

const requiredBy = (service: string): readonly string[] =>
  dependenciesOf(topology, service).flatMap((one) => (isHardDependency(one) ? [one.service] : []));

/** Too few members are up, so the service works on no node. */
const isLost = (service: string, all: Faults): boolean =>
  NODES.filter((node) => isOut(service, node, all)).length >= 2;

/** A service that it requires is down on this node or has lost its quorum, which hides a fault of its own. */
const isHidden = (service: string, node: string, all: Faults): boolean =>
  requiredBy(service).some((parent) => isOut(parent, node, all) || isLost(parent, all));

const isOut = (service: string, node: string, all: Faults): boolean =>
  all.some(([name, at]) => name === service && at === node) || isHidden(service, node, all);

test('the causes are the injected faults, other failures are symptoms, and repairs clear them all', () => {
  let echoes = 0;
  fc.assert(
    fc.property(faults, (all) => {
      const incident = startIncident(3);
      for (const [service, node] of all) incident.crash(`${service}.service`, [node]);
      incident.wait(150);
      const state = incident.state();
      const subjects = state.causes.flatMap((cause) => cause.subjects.map(subjectName));
      const made = all.map(([service, node]) => `${service}@${node}`);
      for (const subject of subjects) expect(made).toContain(subject);
      for (const [service, node] of all) {
        if (!isHidden(service, node, all)) expect(subjects).toContain(`${service}@${node}`);
      }
      echoes += state.causes.flatMap(({ explains }) => explains).length;

      incident.mend();
      incident.wait(120);
      expect(incident.state().causes).toEqual([]);
      expect(incident.state().verdict).toBe('ok');
    }),
    // This example always has symptoms. Random faults alone may have none.
    {
      numRuns: cases(8, 1),
      examples: [
        [
          [
            ['chainfire', 'node02'],
            ['flaredb', 'node03'],
          ],
        ],
      ],
    },
  );
  expect(echoes).toBeGreaterThan(4);
});
