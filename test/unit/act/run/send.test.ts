/** Tests what the operator is told about commands that fail or are interrupted. */

import { describe, expect, it } from 'vitest';
import type { RunnerOptions } from '../../../../src/act/run/runner-options.ts';
import { sendCommands } from '../../../../src/act/run/send.ts';
import type { Plan } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { RunResult } from '../../../../src/observe/ssh/types.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { threeServices } from '../rollout/three-services.ts';
import { exited, scriptedConnection, sshFailed } from './scripted-connection.ts';

const { cluster } = threeServices();
const restartPlan = planRestart({ cluster: cluster(), instance: 'web@node01', sudo: false });

const send = (fields: Partial<Plan>, ...results: RunResult[]) =>
  sendCommands(
    { cluster } as RunnerOptions,
    { ...restartPlan, ...fields },
    scriptedConnection('node01', ...results),
    {
      signal: new AbortController().signal,
      terminate: new AbortController().signal,
      input: undefined,
      onCommand: () => {},
    },
  );

describe('a restart that first clears the start limit', () => {
  const commands = ['reset-failed', 'restart'].map((verb) => ['systemctl', verb, 'web.service']);

  it.each([
    ['nothing was sent', [sshFailed('cancelled', { sent: false })]],
    ['reset-failed may have run, nothing else was sent', [sshFailed('cancelled', { sent: true })]],
    ['only reset-failed ran', [exited(0), sshFailed('cancelled', { sent: false })]],
  ])(
    'a cancelled restart reports whether its preceding reset-failed command was sent (message: %s)',
    async (message, results) => {
      expect(await send({ commands }, ...results)).toEqual({ outcome: 'cancelled', message });
    },
  );

  it('when systemctl restart ends with code 255, the result counts as lost and is left to verification', async () => {
    expect(await send({ commands }, exited(0), exited(255))).toHaveProperty('lost');
  });
});

describe('a custom command', () => {
  const customCommand = { ...REBOOT, name: 'upgrade', run: ['upgrade'], reboots: false };
  const plan = { customCommand, commands: [customCommand.run] };

  it.each(['stderr', 'stdout'])(
    'a custom command that exits with code 3 has the audit message "exit 3", and returns its last line of %s in a separate field',
    async (stream) => {
      expect(await send(plan, exited(3, { stdout: 'working', [stream]: 'first\nbad token\n' }))).toEqual({
        outcome: 'failed',
        exitCode: 3,
        message: 'exit 3',
        lastLine: 'bad token',
      });
    },
  );

  it('exit code 255 means that a custom command has failed, unless the command reboots the node', async () => {
    expect(await send(plan, exited(255))).toMatchObject({ outcome: 'failed' });
    const rebootPlan = { ...plan, customCommand: { ...customCommand, reboots: true } };
    expect(await send(rebootPlan, exited(255))).toHaveProperty('lost');
  });
});
