/** Tests the command of a plan, and the units that it names. */

import { expect, it } from 'vitest';
import { withUnits } from '../../../../src/act/plan/attempts.ts';
import type { Plan } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import { unmetCondition } from './situations.ts';
import { FAILED, planOn, STOPPED, smallCluster } from './small-cluster.ts';

const lastCommandOf = ({ commands }: Plan) => commands.at(-1)?.join(' ');

it('uses sudo for a reboot, but does not add it to a custom command', () => {
  const cluster = smallCluster({ services: { app: {}, web: {}, db: {} } });
  const customCommand = { ...REBOOT, name: 'flush', run: ['flush'], reboots: false, services: ['app', 'db'] };
  const customPlan = planOn(cluster, 'run', 'app@node01', {
    customCommand,
    sudo: true,
    sudoNeedsPassword: true,
  });
  expect(customPlan).toMatchObject({ customCommand, units: ['app.service', 'db.service'], leftDown: [] });
  expect(customPlan.commandLines).toEqual([expect.stringContaining('flush')]);
  expect(customPlan.commandLines[0]).not.toContain('sudo');
  expect(lastCommandOf(planOn(cluster, 'run', 'node01', { customCommand: REBOOT, sudo: true }))).toMatch(
    /^sudo -n systemctl .*reboot/u,
  );
});

it('shows a command line with a terminal if sudo asks for a password', () => {
  const plan = planOn(smallCluster(), 'stop', 'app@node01', { sudo: true, sudoNeedsPassword: true });
  expect(plan.commandLines).toEqual(['ssh -t node01 -- sudo systemctl stop -- app.service']);
});

it.each([
  [{ isFrozen: true }, 'thaw'],
  [{ isSuspended: true }, 'CONT'],
  [{ isSuspended: true, isFrozen: true }, 'thaw'],
] as const)(
  'for a unit with %j, the thaw command uses %s, and the stop command is a plain systemctl stop',
  (facts, commandPart) => {
    const cluster = withUnits(smallCluster(), 'node01', () => facts);
    expect(lastCommandOf(planOn(cluster, 'thaw'))).toContain(commandPart);
    expect(lastCommandOf(planOn(cluster, 'stop'))).toContain(' stop ');
  },
);

it('marks the rerun of a failed unit with a timer as a job, but not its reset-failed or the rerun of a unit without a timer', () => {
  const job = { ...FAILED, type: 'oneshot', triggers: [{ unit: 'app.timer' }] };
  const cluster = smallCluster({ units: { 'app@node01': job, 'app@node02': FAILED } });
  expect(planOn(cluster, 'rerun').isJob).toBe(true);
  expect(planOn(cluster, 'reset-failed').isJob).toBeUndefined();
  expect(planOn(cluster, 'rerun', 'app@node02').isJob).toBeUndefined();
});

it('the plan of a restart warns that a dependant with an unmet ConditionPathExists= will not start again, but the plan of a stop does not', () => {
  const services = { app: {}, web: { requires: ['app.service'] } };
  const cluster = smallCluster({ services, observations: [unmetCondition('web.service')] });
  expect(planOn(cluster, 'restart')).toMatchObject({
    skips: [{ unit: 'web.service', condition: 'ConditionPathExists=/a' }],
    changes: [{ isSafe: true }, { isSafe: false }],
  });
  expect(planOn(cluster, 'stop').skips).toBeUndefined();
  expect(planOn(cluster, 'stop').changes).toMatchObject([{ isSafe: true }, { isSafe: true }]);
});

it('leaves system services running when all services of a node stop', () => {
  const cluster = smallCluster({ services: { app: {}, ssh: { system: true } } });
  expect(planOn(cluster, 'stop', 'node01').units).toEqual(['app.service']);
});

it('includes a disabled service in the restart of its node only if the service is running', () => {
  const units = {
    'app@node01': { unitFile: 'disabled' },
    'web@node01': { ...STOPPED, unitFile: 'disabled' },
  };
  expect(planOn(smallCluster({ services: { app: {}, web: {} }, units }), 'restart', 'node01')).toMatchObject({
    units: ['app.service'],
    leftDown: [{ unit: 'web.service', why: 'is disabled' }],
  });
});

it('neither restarts a dependant that waits for its socket, nor reports it as stopped', () => {
  const cluster = smallCluster({
    services: { app: {}, web: { requires: ['app.service'] } },
    units: { 'web@node01': { ...STOPPED, triggers: [{ unit: 'web.socket' }] } },
  });
  expect(planOn(cluster, 'restart')).toMatchObject({ propagatesTo: [], leavesStopped: [] });
});
