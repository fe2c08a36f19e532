/**
 * Checks the headline, causes, next steps and JSON of each failure situation against the reference document. Each
 * situation injects a failure into the simulated demo cluster, and lists the expected results.
 */

import { describe, expect, test } from 'vitest';
import { statusSchema } from '../../../scripts/status-schema.ts';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { statusJson } from '../../../src/commands/status/json.ts';
import { statusText } from '../../../src/commands/status/text.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import type { Finding } from '../../../src/model/finding.ts';
import { subjectName } from '../../../src/model/finding.ts';
import { observedCondition } from '../../../src/model/health-conditions.ts';
import { causeOf } from '../../../src/model/lookup.ts';
import { reduce } from '../../../src/state/reduce.ts';
import { createSchemaValidator } from '../../helpers/schema-validator.ts';
import { expectConsistentUserImpact } from '../../unit/diagnose/impact/agreement.ts';
import { startIncident } from '../../unit/diagnose/situations/incident.ts';
import { SITUATIONS } from '../../unit/diagnose/situations/table.ts';
import { expectCausesReachable } from '../../unit/state/tree/reachable.ts';

/** Validates against the published schema, with another library than the one that generated it. */
const schemaErrors = createSchemaValidator('status');

/** Sorts the subjects of a cause such as "failed chainfire@node02 chainfire@node03". */
const withSortedSubjects = (cause: string): string => {
  const [kind = '', ...subjects] = cause.split(' ');
  return [kind, ...subjects.sort()].join(' ');
};

const describeCause = ({ kind, subjects }: Finding): string =>
  withSortedSubjects([kind, ...subjects.map(subjectName)].join(' '));

describe.each(SITUATIONS)('$name', ({ nodes = 3, scenario, injectFaults, ...expected }) => {
  const incident = startIncident(nodes, scenario);
  injectFaults(incident);
  const state = incident.state();
  const steps = nextSteps(incident.state());

  test('the headline has the sentence and the user impact that are expected for the injected fault', () => {
    expect(state.headline.sentence).toEqual(
      expected.sentence instanceof RegExp ? expect.stringMatching(expected.sentence) : expected.sentence,
    );
    if (expected.users === undefined) return;
    expect(state.headline.users ?? '').toEqual(
      expected.users instanceof RegExp ? expect.stringMatching(expected.users) : expected.users,
    );
  });

  test('each capability has the state that is expected for the injected fault', () => {
    const states = state.capabilities.map(({ id, state: status }): [string, string] => [id, status]);
    if (expected.capabilities === undefined) {
      for (const [id, status] of states) expect(status, id).toBe('unknown');
      return;
    }
    const affected = states.filter(([, status]) => status !== 'works' && status !== 'starting');
    expect(Object.fromEntries(affected)).toEqual(expected.capabilities);
  });

  test('the capabilities, the request path and the header show the same user impact', () =>
    expectConsistentUserImpact(state));

  test('the diagnosis lists exactly the causes that are expected for the injected fault', () => {
    expect(state.causes.map(describeCause).sort()).toEqual(expected.causes.map(withSortedSubjects).sort());
  });

  test('every cause has a row in the tree that the next-problem key reaches', () =>
    expectCausesReachable(state));

  test('the console offers the first proposed action on a row that the next-problem key reaches', () => {
    const firstStepTarget = plannedSteps(state).find(({ action, lastResort }) => action && !lastResort)
      ?.action?.target;
    let appState = incident.appState();
    const offeredTargets = Array.from({ length: 10 }, () => {
      appState = reduce(appState, { kind: 'command', command: 'next-problem' }).state;
      return reduce(appState, { kind: 'command', command: 'act' }).effects.flatMap((effect) => {
        if (effect.kind !== 'plan' || effect.request.verb === 'fix') return [];
        return 'targets' in effect.request ? effect.request.targets : effect.request.target;
      });
    }).flat();
    // A bring-up names a node. On the row of a service that is down on several, the key starts that service.
    if (firstStepTarget?.kind === 'node')
      expect(offeredTargets.map(({ node }) => node)).toContain(firstStepTarget.node);
    else if (firstStepTarget !== undefined) expect(offeredTargets).toContainEqual(firstStepTarget);
  });

  test('every failing instance that is not itself a cause is listed as a symptom of a cause', () => {
    const subjects = new Set(state.causes.flatMap((cause) => cause.subjects.map(subjectName)));
    const failing = [...state.instances.values()].filter((one) =>
      ['down', 'degraded', 'late', 'blocked'].includes(observedCondition(one).verdict),
    );
    const symptoms = failing.filter(({ id }) => !subjects.has(id));
    if (expected.symptoms !== undefined) {
      expect(symptoms.map(({ id }) => id).sort()).toEqual([...expected.symptoms].sort());
    }
    for (const instance of failing) {
      const { id } = instance;
      const cause = causeOf(state, instance);
      expect(cause?.explains.includes(id), id).toBe(!subjects.has(id));
    }
  });

  test('the next steps propose actions for causes, never for symptoms, and contain no duplicates', () => {
    const subjects = new Set(state.causes.flatMap((cause) => cause.subjects.map(subjectName)));
    for (const { action } of steps) {
      if (action?.target.kind !== 'instance') continue;
      const { service, node } = action.target;
      const isSubject = subjects.has(`${service}@${node}`) || subjects.has(service);
      expect(isSubject, `${service}@${node}`).toBe(true);
    }
    expect(new Set(steps.map(({ id }) => id)).size).toBe(steps.length);
  });

  test('a next step is proposed whenever there is a cause other than a starting or late unit', () => {
    if (state.causes.some(({ kind }) => kind !== 'late' && kind !== 'starting'))
      expect(steps).not.toEqual([]);
  });

  test('the text and JSON outputs of status contain no truncated text', () => {
    expect(statusText(state)).not.toMatch(/\S…/u);
    expect(statusJson(state)).not.toMatch(/\S…/u);
  });

  test('the JSON output of status matches the published schema exactly', () => {
    const json: unknown = JSON.parse(statusJson(state));
    // The schema is strict: an undocumented field fails like a missing one.
    expect(() => statusSchema.parse(json)).not.toThrow();
    expect(schemaErrors(json)).toEqual([]);
  });
});
