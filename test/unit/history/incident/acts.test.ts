/** Tests the conversion of audit entries and sudo logs into acts. */

import { expect, it } from 'vitest';
import type { AuditEntry } from '../../../../src/act/audit/records.ts';
import {
  operatorActionsOf,
  sudoCommandsAsActions,
} from '../../../../src/history/incident/operator-actions.ts';
import type { LoggedSudoCommand } from '../../../../src/logs/sudo-commands.ts';
import { topology } from '../../act/world.ts';

const sudo = (verb: string, ...units: readonly string[]): LoggedSudoCommand => ({
  node: 'node02',
  atMs: 0,
  user: 'alice',
  argv: ['systemctl', verb, ...units],
  verb,
  units,
});

it('gives one act for each unit or node that a sudo command starts or stops', () => {
  const commands = [
    sudo('restart', 'iam.service', 'other.service'),
    sudo('reset-failed', 'iam.service'),
    sudo('kexec'),
  ];
  expect(
    sudoCommandsAsActions(commands, () => topology).map(({ verb, targets }) => [verb, ...targets]),
  ).toEqual([
    ['restart', 'iam@node02'],
    ['restart', 'other@node02'],
    ['kexec', 'node02'],
  ]);
});

it('names the unit of a step after the step', () => {
  const steps = topology.firstBoot.steps.slice(0, 1).map((step) => ({ ...step, name: 'join' }));
  const renamed = { ...topology, firstBoot: { ...topology.firstBoot, steps } };
  expect(
    sudoCommandsAsActions([sudo('restart', ...steps.map(({ unit }) => unit))], () => renamed),
  ).toMatchObject([{ targets: ['join@node02'], isManual: true }]);
});

it('keeps the operator, the reason and the error of an audited action, but not the advice', () => {
  const message = 'exit 1 – read the log of journalctl -u iam.service; 2 units may stay stopped';
  const entry: Partial<AuditEntry> = {
    verb: 'restart',
    target: 'iam@node01',
    user: { name: 'root', sudoUser: 'mara' },
    reason: 'ticket 4711',
    end: { atMs: 1, outcome: 'failed', message, runs: new Map(), left: false },
  };
  expect(operatorActionsOf([entry as AuditEntry], [], [])).toMatchObject([
    {
      operator: 'mara',
      reason: 'ticket 4711',
      end: { outcome: 'failed', detail: 'exit 1; 2 units may stay stopped' },
    },
  ]);
});
