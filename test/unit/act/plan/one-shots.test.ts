/** Tests when a boot step or a job may run on a plain yes, and what the confirmation shows otherwise. */

import { describe, expect, it } from 'vitest';
import { hasProvedStep } from '../../../../src/act/plan/fix-steps.ts';
import { isOneShotUnit } from '../../../../src/act/plan/one-shots.ts';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import { planRequest } from '../../../../src/act/rollout/fix.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { oneShotEntries } from '../../../../src/views/confirm/one-shot-entries.ts';
import { reportingRoles, unmetCondition, WITH_ROLES } from './situations.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const BOOT_END_MS = 60_000;
const bootedAgo = (ms: number) => ({
  systemState: 'degraded',
  bootFinishedMs: BOOT_END_MS,
  monotonicMs: BOOT_END_MS + ms,
});
const JUST_BOOTED = bootedAgo(120_000);
const LONG_BOOTED = bootedAgo(86_400_000);

const FINISHED = { type: 'oneshot', sub: 'exited', inactiveExitMs: 10_000, activeEnterMs: 11_000 };
const FAILED_AT_BOOT = { ...FAILED, type: 'oneshot', execMainCode: 1, inactiveExitMs: 10_000 };
const FAILED_LATER = { ...FAILED_AT_BOOT, inactiveExitMs: BOOT_END_MS + 60_000 };
const NEVER_STARTED = { active: 'inactive', sub: 'dead' };
const JUST_STARTED: Setup = { units: { 'app@node01': { activeEnterMs: 100_000 } } };
const trigger = (unit: string) => ({ unit, active: 'active', sub: 'waiting' });
const requiring = (name: string) => ({ requires: [`${name}.service`], after: [`${name}.service`] });

/** The step `join` on node01 requires the running `app`. */
const joinAfterApp = (join: Partial<UnitFacts>, setup: Setup = {}): Setup => ({
  steps: { join: { service: 'app', ...requiring('app') } },
  snapshot: JUST_BOOTED,
  ...setup,
  units: { 'app@node01': { activeEnterMs: 5000 }, 'join@node01': join, ...setup.units },
});

/** `app` requires the step `join` on node01, and has not started. */
const joinBeforeApp = (join: Partial<UnitFacts>, setup: Setup = {}): Setup => ({
  services: { app: requiring('join') },
  steps: { join: { service: 'app' } },
  snapshot: LONG_BOOTED,
  ...setup,
  units: { 'app@node01': NEVER_STARTED, 'join@node01': join, ...setup.units },
});

const database = (...roles: string[]): Setup => ({
  services: { app: WITH_ROLES },
  responses: reportingRoles(...roles),
});

const RETRY: Observation = {
  kind: 'failedAttempts',
  node: 'node01',
  response: [
    {
      target: { kind: 'step', step: 'join', node: 'node01' },
      beganMs: 0,
      endedMs: 1,
      result: 'failed',
      before: new Map([['join.service', '']]),
    },
  ],
};

const fixCommands = (setup: Setup) =>
  planRequest({ verb: 'fix', cluster: smallCluster(setup), sudo: false }).steps.map(({ plan }) =>
    plan.commands.at(-1)?.join(' '),
  );

describe('the rerun of a boot step', () => {
  // biome-ignore format: one case in a line
  it.each<[string, Setup]>([
    ['it has failed in a boot that has just ended', joinAfterApp(FAILED_AT_BOOT)],
    ['it has failed in a boot that still runs', joinAfterApp(FAILED_LATER, { snapshot: { systemState: 'starting', monotonicMs: 200_000 } })],
    ['its service has waited for it since the boot', joinBeforeApp(FAILED_AT_BOOT)],
    ['its service still waits after a failed retry', joinBeforeApp(FAILED_LATER, { observations: [RETRY] })],
    ['it has never run, and its service has just come up', joinAfterApp(NEVER_STARTED, { units: { 'app@node01': { activeEnterMs: 100_000 } } })],
    ['its service waits beside another one that runs', joinBeforeApp(FAILED_AT_BOOT, { services: { app: requiring('join'), other: {} } })],
    ['one of three members is a working primary', joinAfterApp(FAILED_AT_BOOT, { ...database('follower', 'leader', 'follower'), nodes: 3 })],
    ['its node has a replica of a working primary', joinAfterApp(FAILED_AT_BOOT, database('follower', 'leader'))],
    ['the topology declares it safe to repeat', joinAfterApp(FINISHED, { steps: { join: { safeToRepeat: true } } })],
  ])('takes a plain yes if %s', (_, setup) => {
    const { refusals, confirmationText } = planOn(smallCluster(setup), 'rerun', 'join@node01');
    expect({ refusals, confirmationText }).toEqual({ refusals: [] });
  });

  // biome-ignore format: one case in a line
  it.each<[string, Setup]>([
    ['it has finished', joinAfterApp(FINISHED)],
    ['its node has worked without it for a day', joinAfterApp(FAILED_AT_BOOT, { snapshot: LONG_BOOTED })],
    ['it has failed after the boot', joinAfterApp(FAILED_LATER)],
    ['it has failed after the boot, and a new service requires it', joinBeforeApp(FAILED_LATER)],
    ['it has failed again in a retry, and nothing waits for it', joinAfterApp(FAILED_LATER, { observations: [RETRY] })],
    ['it has succeeded before it failed', joinBeforeApp({ ...FAILED_AT_BOOT, activeEnterMs: 8000 })],
    ['its service has run since the boot', joinBeforeApp(FAILED_AT_BOOT, { units: { 'app@node01': { ...STOPPED, activeEnterMs: 70_000 } } })],
    ['it was enabled after the boot', joinAfterApp(NEVER_STARTED)],
    ['it has never run, and its service came up a day ago', joinAfterApp(NEVER_STARTED, { snapshot: LONG_BOOTED, units: { 'app@node01': { activeEnterMs: 100_000 } } })],
    ['it has run before, and its service has just come up', joinAfterApp({ ...NEVER_STARTED, inactiveExitMs: 10_000 }, JUST_STARTED)],
    ['its node has a replica among replicas', joinAfterApp(FAILED_AT_BOOT, database('follower', 'follower'))],
    ['its node has become the primary', joinAfterApp(FAILED_AT_BOOT, database('leader', 'follower'))],
    ['its node has a replica without a primary', joinAfterApp(FAILED_AT_BOOT, database('candidate', 'down'))],
  ])('needs the name, and is no part of a fix, if %s', (_, setup) => {
    expect(planOn(smallCluster(setup), 'rerun', 'join@node01')).toMatchObject({
      confirmationText: 'join',
      hazards: [expect.stringContaining('join would run on node01')],
    });
    expect(fixCommands(setup)).toEqual([]);
    expect(hasProvedStep(smallCluster(setup))).not.toBe(true);
  });

  it('is not awaited by the boot if it is disabled', () => {
    const cluster = smallCluster(joinAfterApp({ ...NEVER_STARTED, unitFile: 'disabled' }, JUST_STARTED));
    expect(planOn(cluster, 'rerun', 'join@node01').hazards?.join()).toContain(
      'not known to be safe to repeat',
    );
  });

  it('shows the command, the last result and the roles on the node', () => {
    const cluster = smallCluster(
      joinAfterApp(FAILED_LATER, {
        ...database('leader', 'follower'),
        observations: [
          {
            kind: 'unitSettings',
            node: 'node01',
            response: [settingsOf('join.service', {}, { commands: ['/bin/clone db'] })],
          },
        ],
      }),
    );
    const entries = oneShotEntries([planOn(cluster, 'rerun', 'join@node01')], cluster, 'brief');
    expect(entries.map(({ label, text }) => `${label}: ${text}`)).toEqual([
      'command: /bin/clone db',
      expect.stringMatching(/^last run: failed, exit 1, .* ago; it may have done a part of its work$/u),
      'node: node01 runs app (primary)',
    ]);
  });
});

describe('an action that runs a finished step along the way', () => {
  const reboot = (setup?: Setup) =>
    planOn(smallCluster(joinAfterApp(FINISHED, setup)), 'run', 'node01', { customCommand: REBOOT });

  it('needs the name for the restart of a service that the step requires', () => {
    expect(planOn(smallCluster(joinAfterApp(FINISHED)), 'restart').confirmationText).toBe('app');
  });

  it('needs the name for a reboot, unless a marker that outlasts the reboot makes systemd skip the step', () => {
    const unmet = new Map([['join.service', 'ConditionPathExists=!/run/joined']]);
    expect(
      [
        reboot(),
        reboot({
          observations: [{ kind: 'conditions', node: 'node01', testedUnits: ['join.service'], unmet }],
        }),
        reboot({ observations: [unmetCondition('join.service')] }),
      ].map(({ confirmationText }) => confirmationText),
    ).toEqual(['node01', 'node01', undefined]);
  });
});

describe('a fix', () => {
  it('reruns the step for which the boot waits, and then starts the waiting service by name', () => {
    expect(fixCommands(joinBeforeApp(FAILED_AT_BOOT))).toEqual([
      'systemctl restart --no-block -- join.service',
      'systemctl start --no-block -- app.service',
    ]);
  });

  it('starts a crashed service instead of restarting it, so that its finished step does not run again', () => {
    expect(fixCommands(joinAfterApp(FINISHED, { units: { 'app@node01': FAILED } }))).toEqual([
      'systemctl start -- app.service',
    ]);
  });

  it('starts a stopped service without the finished step that has stopped with it', () => {
    const setup = joinAfterApp({ ...FINISHED, ...STOPPED }, { units: { 'app@node01': STOPPED } });
    expect(fixCommands(setup)).toEqual(['systemctl start --no-block -- app.service']);
  });
});

it.each([FAILED, STOPPED])(
  'a job that is $active runs on a plain yes only if it is declared safe to repeat',
  (state) => {
    const units = { 'app@node01': { ...state, type: 'oneshot', triggers: [{ unit: 'app.timer' }] } };
    const nameFor = (app: object) =>
      planOn(smallCluster({ services: { app }, units }), 'rerun').confirmationText;
    expect([nameFor({}), nameFor({ safeToRepeat: true })]).toEqual(['app', undefined]);
  },
);

it('the next step repairs the outage, although a failed job comes earlier in the topology', () => {
  const job = { ...FAILED, type: 'oneshot', triggers: [{ unit: 'billing.timer' }] };
  const cluster = smallCluster({
    nodes: 1,
    services: { billing: { job: true }, app: {} },
    units: { 'billing@node01': job, 'app@node01': STOPPED },
  });
  expect(plannedSteps(cluster).map(({ message }) => message)).toEqual([
    'restart app on node01',
    'restart billing on node01',
  ]);
});

it.each<[string, Setup, string | undefined]>([
  ['all services work', {}, 'seed'],
  ['a service is down', { units: { 'app@node01': FAILED } }, undefined],
  [
    'a database runs beside it',
    { services: { app: {}, db: { replication: 'async' } }, units: { 'app@node01': FAILED } },
    'seed',
  ],
])('the name for a step that has just failed at boot, and that no unit requires, if %s', (_, setup, name) => {
  const units = { 'seed@node01': FAILED_AT_BOOT, ...setup.units };
  const cluster = smallCluster({
    nodes: 1,
    steps: { seed: { service: 'app' } },
    snapshot: JUST_BOOTED,
    ...setup,
    units,
  });
  expect(planOn(cluster, 'rerun', 'seed@node01').confirmationText).toBe(name);
});

// biome-ignore format: one case in a line
it.each<[label: string, service: object, unit: Partial<UnitFacts>, runsCommand: boolean]>([
  ['a daemon', {}, {}, false],
  ['a job of the topology', { job: true }, {}, true],
  ['a daemon that is watched only for an action', { job: true, system: true }, {}, false],
  ['a one-shot unit that is watched only for an action', { job: true, system: true }, FINISHED, true],
  ['a one-shot unit that has started a service', {}, FINISHED, false],
  ['a one-shot unit of a service that has failed', {}, { ...FAILED_AT_BOOT, exitCode: 0 }, true],
  ['a one-shot unit of a service whose command has returned an error', {}, { ...FINISHED, exitCode: 1 }, true],
  ['a unit that a timer starts', {}, { triggers: [trigger('app.path'), trigger('app.timer')] }, true],
  ['a daemon that a socket starts', {}, { triggers: [trigger('app.socket')] }, false],
  ['a one-shot unit that a path starts', {}, { ...FINISHED, triggers: [trigger('app.path')] }, true],
])('the guard tells a command that ends from a service: %s', (_, app, unit, runsCommand) => {
  const cluster = smallCluster({ services: { app }, units: { 'app@node01': unit } });
  const snapshot = cluster.facts.units.get('node01');
  const facts = { cluster, topology: cluster.topology, node: 'node01', snapshot, clusterNode: undefined, settings: undefined };
  expect(isOneShotUnit(facts, 'app.service')).toBe(runsCommand);
});
