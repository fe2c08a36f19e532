/** Checks the headline, causes, next steps and JSON of each failure situation against the reference document. */

import { describe, expect, test } from 'vitest';
import { statusSchema } from '../../../scripts/status-schema.ts';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { statusJson } from '../../../src/commands/status/json.ts';
import { statusText } from '../../../src/commands/status/text.ts';
import { asObserved } from '../../../src/diagnose/impact/dependants.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import type { Finding } from '../../../src/model/finding.ts';
import { subjectName } from '../../../src/model/finding.ts';
import { causeOf } from '../../../src/model/lookup.ts';
import { reduce } from '../../../src/state/reduce.ts';
import { schemaJudge } from '../../helpers/schema-judge.ts';
import { expectAgreement } from '../../unit/diagnose/impact/agreement.ts';
import { startIncident } from '../../unit/diagnose/situations/incident.ts';
import { SITUATIONS } from '../../unit/diagnose/situations/table.ts';
import { expectReachable } from '../../unit/state/tree/reachable.ts';

/** Validates against the published schema, with another library than the one that generated it. */
const judge = schemaJudge('status');

/** Sorts the subjects of a cause such as "failed chainfire@node02 chainfire@node03". */
const sorted = (cause: string): string => {
  const [kind = '', ...subjects] = cause.split(' ');
  return [kind, ...subjects.sort()].join(' ');
};

const reported = ({ kind, subjects }: Finding): string =>
  sorted([kind, ...subjects.map(subjectName)].join(' '));

describe.each(SITUATIONS)('$name', ({ nodes = 3, scenario, happens, ...expected }) => {
  const incident = startIncident(nodes, scenario);
  happens(incident);
  const state = incident.state();
  const steps = nextSteps(incident.state());

  test('has the expected headline', () => {
    expect(state.headline.sentence).toEqual(
      expected.sentence instanceof RegExp ? expect.stringMatching(expected.sentence) : expected.sentence,
    );
    if (expected.users === undefined) return;
    expect(state.headline.users ?? '').toEqual(
      expected.users instanceof RegExp ? expect.stringMatching(expected.users) : expected.users,
    );
  });

  test('has the expected capabilities', () => {
    const states = state.capabilities.map(({ id, state: is }): [string, string] => [id, is]);
    if (expected.capabilities === undefined) {
      for (const [id, is] of states) expect(is, id).toBe('unknown');
      return;
    }
    const wrong = states.filter(([, is]) => is !== 'works' && is !== 'starting');
    expect(Object.fromEntries(wrong)).toEqual(expected.capabilities);
  });

  test('says the same of users in the capabilities, the path and the header', () => expectAgreement(state));

  test('has the expected causes', () => {
    expect(state.causes.map(reported).sort()).toEqual(expected.causes.map(sorted).sort());
  });

  test('has a row for each cause, which the key for the next problem reaches', () => expectReachable(state));

  test('plans the first action of the next steps with the key of a row that is reached so', () => {
    const wanted = plannedSteps(state).find(({ action, lastResort }) => action && !lastResort)?.action
      ?.target;
    let known = incident.known();
    const offered = Array.from({ length: 10 }, () => {
      known = reduce(known, { kind: 'command', command: 'next-problem' }).state;
      return reduce(known, { kind: 'command', command: 'act' }).effects.flatMap((effect) => {
        if (effect.kind !== 'plan' || effect.request.verb === 'fix') return [];
        return 'targets' in effect.request ? effect.request.targets : effect.request.target;
      });
    }).flat();
    // A bring-up names a node. On the row of a service that is down on several, the key starts that service.
    if (wanted?.kind === 'node') expect(offered.map(({ node }) => node)).toContain(wanted.node);
    else if (wanted !== undefined) expect(offered).toContainEqual(wanted);
  });

  test('has the expected symptoms', () => {
    const subjects = new Set(state.causes.flatMap((cause) => cause.subjects.map(subjectName)));
    const failing = [...state.instances.values()]
      .map(asObserved)
      .filter(({ verdict }) => ['down', 'degraded', 'late', 'blocked'].includes(verdict));
    const echoes = failing.filter(({ id }) => !subjects.has(id));
    if (expected.echoes !== undefined) {
      expect(echoes.map(({ id }) => id).sort()).toEqual([...expected.echoes].sort());
    }
    for (const instance of failing) {
      const { id } = instance;
      const cause = causeOf(state, instance);
      expect(cause?.explains.includes(id), id).toBe(!subjects.has(id));
    }
  });

  test('has no next step for a symptom, and none twice', () => {
    const subjects = new Set(state.causes.flatMap((cause) => cause.subjects.map(subjectName)));
    for (const { action } of steps) {
      if (action?.target.kind !== 'instance') continue;
      const { service, node } = action.target;
      const isSubject = subjects.has(`${service}@${node}`) || subjects.has(service);
      expect(isSubject, `${service}@${node}`).toBe(true);
    }
    expect(new Set(steps.map(({ id }) => id)).size).toBe(steps.length);
  });

  test('has a next step, unless it is only a start', () => {
    if (state.causes.some(({ kind }) => kind !== 'late' && kind !== 'starting'))
      expect(steps).not.toEqual([]);
  });

  test('is written to a pipe without a text that is cut', () => {
    expect(statusText(state)).not.toMatch(/\S…/u);
    expect(statusJson(state)).not.toMatch(/\S…/u);
  });

  test('has a JSON status that matches the published schema exactly', () => {
    const reported: unknown = JSON.parse(statusJson(state));
    // The schema is strict: an undocumented field fails like a missing one.
    expect(() => statusSchema.parse(reported)).not.toThrow();
    expect(judge(reported)).toEqual([]);
  });
});
