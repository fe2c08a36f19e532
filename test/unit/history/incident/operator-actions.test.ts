/** Tests the conversion of audit entries and sudo logs into the operator actions of an incident report. */

import { expect, it } from 'vitest';
import type { AuditEntry } from '../../../../src/act/audit/records.ts';
import {
  operatorActionsOf,
  sudoCommandsAsActions,
} from '../../../../src/history/incident/operator-actions.ts';
import type { LoggedSudoCommand } from '../../../../src/logs/sudo-commands.ts';
import { topology } from '../../act/world.ts';

const sudoCommand = (verb: string, ...units: readonly string[]): LoggedSudoCommand => ({
  node: 'node02',
  atMs: 0,
  user: 'alice',
  argv: ['systemctl', verb, ...units],
  verb,
  units,
});

it('creates one action for each unit or node that a sudo command starts or stops', () => {
  const commands = [
    sudoCommand('restart', 'iam.service', 'other.service'),
    sudoCommand('reset-failed', 'iam.service'),
    sudoCommand('kexec'),
  ];
  expect(
    sudoCommandsAsActions(commands, () => topology).map(({ verb, targets }) => [verb, ...targets]),
  ).toEqual([
    ['restart', 'iam@node02'],
    ['restart', 'other@node02'],
    ['kexec', 'node02'],
  ]);
});

it('uses the name of a boot step as the target when sudo restarts its unit', () => {
  const steps = topology.firstBoot.steps.slice(0, 1).map((step) => ({ ...step, name: 'join' }));
  const renamed = { ...topology, firstBoot: { ...topology.firstBoot, steps } };
  expect(
    sudoCommandsAsActions([sudoCommand('restart', ...steps.map(({ unit }) => unit))], () => renamed),
  ).toMatchObject([{ targets: ['join@node02'], isManual: true }]);
});

it('keeps the operator, the reason and the error of an audited action, but not the advice', () => {
  const message = 'exit 1 – read the log of journalctl -u iam.service; 2 units may stay stopped';
  const entry: Partial<AuditEntry> = {
    verb: 'restart',
    target: 'iam@node01',
    user: { name: 'root', sudoUser: 'mara' },
    reason: 'ticket 4711',
    end: { atMs: 1, outcome: 'failed', message, runs: new Map(), interrupted: false },
  };
  expect(operatorActionsOf([entry as AuditEntry], [], [])).toMatchObject([
    {
      operator: 'mara',
      reason: 'ticket 4711',
      end: { outcome: 'failed', detail: 'exit 1; 2 units may stay stopped' },
    },
  ]);
});
