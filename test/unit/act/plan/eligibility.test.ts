/** Tests which verbs apply to a unit in each of its states. */
import { expect, it } from 'vitest';
import { eligibility, isOffered, REQUIRED_STATES } from '../../../../src/act/plan/eligibility.ts';
import type { Verb } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { makeUnit } from '../../diagnose/world.ts';

const stopped = { active: 'inactive', sub: 'dead' };
const failed = { active: 'failed', sub: 'failed', result: 'exit-code' };
const starting = { active: 'activating', sub: 'start' };
const timerJob = { type: 'oneshot', triggers: [{ unit: 'web.timer' }] };

const STATES = {
  running: {},
  reloadable: { canReload: true },
  reloading: { active: 'reloading', canReload: true },
  frozen: { isFrozen: true, canReload: true },
  suspended: { isSuspended: true },
  starting,
  stopping: { active: 'deactivating', sub: 'stop' },
  stopped,
  queued: { ...stopped, job: 1 },
  failed,
  'failed and queued': { ...failed, job: 1 },
  'between attempts': { active: 'activating', sub: 'auto-restart' },
  'about to be retried': { ...stopped, sub: 'dead-before-auto-restart' },
  'in another attempt': { ...starting, restarts: 3 },
  'preparing another attempt': { ...starting, sub: 'start-pre', restarts: 3 },
  'waiting for its socket': { ...stopped, triggers: [{ unit: 'web.socket' }] },
  'an idle job': { ...stopped, ...timerJob },
  'a running job': { ...starting, ...timerJob },
  'a failed job': { ...failed, ...timerJob },
} satisfies Record<string, Partial<UnitFacts>>;
type State = keyof typeof STATES;

const VERBS: readonly Verb[] = ['restart', 'start', 'stop', 'reset-failed', 'reload', 'kill', 'thaw'];

/** Returns true if the verb applies to a unit in this state, and otherwise the reason for the refusal. */
const eligibilityOf = (verb: Verb, state: State) =>
  eligibility(
    { verb, target: { kind: 'instance', service: 'web', node: 'node01' } },
    makeUnit('web', STATES[state]),
  );

it.each<[State, string]>([
  ['running', 'restart stop kill'],
  ['reloadable', 'restart stop reload kill'],
  ['reloading', 'restart stop kill'],
  ['frozen', 'restart stop kill thaw'],
  ['suspended', 'restart stop kill thaw'],
  ['starting', 'restart stop kill'],
  ['stopping', 'restart stop kill'],
  ['stopped', 'restart start'],
  ['failed', 'restart start reset-failed'],
  ['between attempts', 'restart stop'],
  ['waiting for its socket', ''],
  ['an idle job', ''],
  ['a running job', 'stop kill'],
  ['a failed job', 'reset-failed'],
])('for a unit that is %s, the offered actions are "%s"', (state, offeredVerbs) => {
  expect(VERBS.filter((verb) => isOffered(verb, makeUnit('web', STATES[state]))).join(' ')).toBe(
    offeredVerbs,
  );
});

it('a unit without data is offered only a restart and a stop', () => {
  expect(VERBS.filter((verb) => isOffered(verb, undefined))).toEqual(['restart', 'stop']);
});

it('a daemon-reload is offered unless systemd cannot show the unit', () => {
  expect(
    ['loaded', 'unreadable'].map((load) => REQUIRED_STATES.known.matches(makeUnit('web', { load }))),
  ).toEqual([true, false]);
});

it.each<[Verb, State]>([
  ['start', 'stopped'],
  ['stop', 'failed and queued'],
  ['rerun', 'preparing another attempt'],
  ['rerun', 'an idle job'],
  ['restart', 'running'],
  ['restart', 'a failed job'],
  ['reload', 'reloadable'],
])('%s applies to a unit that is %s', (verb, state) => {
  expect(eligibilityOf(verb, state)).toBe(true);
});

it.each<[verb: Verb, state: State, reason: string]>([
  ['start', 'an idle job', 'is a job'],
  ['start', 'between attempts', 'again'],
  ['start', 'about to be retried', 'again'],
  ['start', 'reloading', 'already running'],
  ['start', 'starting', 'already starting'],
  ['start', 'stopping', 'is stopping'],
  ['start', 'queued', 'is queued'],
  ['stop', 'stopping', 'already stopping'],
  ['stop', 'failed', 'has failed'],
  ['stop', 'waiting for its socket', 'is not running'],
  ['rerun', 'in another attempt', 'is running'],
  ['rerun', 'stopping', 'is stopping'],
  ['rerun', 'queued', 'is queued'],
  ['restart', 'an idle job', 'is a job'],
  ['reload', 'running', 'has no reload'],
  ['reload', 'frozen', 'thaw it first'],
  ['reload', 'reloading', 'only a running unit'],
  ['kill', 'stopped', 'is not running'],
])('%s is refused for a unit that is %s: %s', (verb, state, reason) => {
  expect(eligibilityOf(verb, state)).toEqual(expect.stringContaining(reason));
});
