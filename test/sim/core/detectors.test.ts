/**
 * Makes random services fail, and compares the causes that are found with the injected faults. An `Incident` is a
 * simulated demo cluster with fault injection; its `wait` takes seconds.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { subjectName } from '../../../src/model/finding.ts';
import { dependenciesOf, isHardDependency } from '../../../src/model/topology/graph.ts';
import { caseCount } from '../../helpers/cases.ts';
import { startIncident } from '../../unit/diagnose/situations/incident.ts';

const NODES = ['node01', 'node02', 'node03'];
const topology = builtinTopology();
const faults = fc.uniqueArray(
  fc.tuple(fc.constantFrom(...topology.services.map(({ name }) => name)), fc.constantFrom(...NODES)),
  { minLength: 1, maxLength: 5, selector: ([service, node]) => `${service}@${node}` },
);

type Faults = readonly (readonly [service: string, node: string])[];

const hardDependenciesOf = (service: string): readonly string[] =>
  dependenciesOf(topology, service).flatMap((one) => (isHardDependency(one) ? [one.service] : []));

/** Too few members are up, so the service works on no node. */
const hasLostQuorum = (service: string, injected: Faults): boolean =>
  NODES.filter((node) => isUnavailable(service, node, injected)).length >= 2;

/** A service that it requires is down on this node or has lost its quorum, which hides a fault of its own. */
const isMaskedByDependency = (service: string, node: string, injected: Faults): boolean =>
  hardDependenciesOf(service).some(
    (parent) => isUnavailable(parent, node, injected) || hasLostQuorum(parent, injected),
  );

const isUnavailable = (service: string, node: string, injected: Faults): boolean =>
  injected.some(([name, faultNode]) => name === service && faultNode === node) ||
  isMaskedByDependency(service, node, injected);

test('for random crashes, only the crashed instances are reported as causes, and no cause remains after the repair', async () => {
  let symptomCount = 0;
  await fc.assert(
    fc.property(faults, (injected) => {
      const incident = startIncident(3);
      for (const [service, node] of injected) incident.crash(`${service}.service`, [node]);
      incident.wait(150);
      const state = incident.state();
      const subjects = state.causes.flatMap((cause) => cause.subjects.map(subjectName));
      const injectedIds = injected.map(([service, node]) => `${service}@${node}`);
      for (const subject of subjects) expect(injectedIds).toContain(subject);
      for (const [service, node] of injected) {
        if (!isMaskedByDependency(service, node, injected)) expect(subjects).toContain(`${service}@${node}`);
      }
      symptomCount += state.causes.flatMap(({ explains }) => explains).length;

      incident.repairAll();
      incident.wait(120);
      expect(incident.state().causes).toEqual([]);
      expect(incident.state().verdict).toBe('ok');
    }),
    // This example always has symptoms. Random faults alone may have none.
    {
      numRuns: caseCount(8, 1),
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
  expect(symptomCount).toBeGreaterThan(4);
});
