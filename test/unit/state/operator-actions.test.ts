/** Tests the rows for operator actions in the events view, on a sample cluster that has lost its quorum. */

import { expect, test } from 'vitest';
import type { AuditEntry } from '../../../src/act/audit/records.ts';
import { isOperatorActionEvent } from '../../../src/history/incident/action-events.ts';
import { type OperatorAction, operatorActionsOf } from '../../../src/history/incident/operator-actions.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import { rowText } from '../../../src/state/row-text.ts';
import { eventRowsOf, selectedSubject } from '../../../src/state/rows.ts';
import { watchBoot } from '../../helpers/boot-cluster.ts';
import { planRestart } from '../../helpers/plan-restart.ts';
import { NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

/** Returns a restart of iam@node02 by mara, `agoMs` before now. */
const operatorAction = (
  id: string,
  agoMs: number,
  overrides: Partial<OperatorAction> = {},
): OperatorAction => ({
  ...{ id, atMs: NOW_MS - agoMs, operator: 'mara' },
  ...{ description: 'restart iam@node02', verb: 'restart', targets: ['iam@node02'], ...overrides },
});
const actionEnd = (detail: string, outcome = 'done') => ({ atMs: NOW_MS, outcome, detail });

const openEvents = () => {
  const store = sampleStore('quorum-lost');
  store.dispatch({ kind: 'command', command: 'view-events' });
  const rows = () => eventRowsOf(store.getState());
  const operatorActions = () =>
    rows().flatMap((row) => (isOperatorActionEvent(row) ? [`${row.action.description} ${row.reason}`] : []));
  return { store, rows, operatorActions };
};

test('the events view lists each operator action once, newest first, with its operator and outcome', () => {
  const { store, rows, operatorActions } = openEvents();
  const { cluster } = store.getState();
  const rowsBefore = rows().length;
  const plan = planRestart({
    instance: 'chainfire@node02',
    cluster,
    sudo: true,
  });
  const action = { id: 'local', plan, phase: 'watching', message: '', startedAtMs: NOW_MS - 1 } as const;
  store.dispatch({ kind: 'action', action });
  store.dispatch({
    kind: 'loaded',
    data: {
      earlierActions: [
        operatorAction('local', 1, { end: actionEnd('from the audit') }),
        operatorAction('rollout', 7_200_000, {
          targets: ['iam@node02', 'iam@node03'],
          end: actionEnd('2 of 2', 'failed'),
        }),
        operatorAction('step', 7_200_000, { partOf: 'rollout' }),
        operatorAction('lost', 7_300_000),
      ],
    },
  });
  const manualAction = operatorAction('manual', 7_100_000, {
    operator: 'alice with sudo on the node',
    isManual: true,
  });
  store.dispatch({ kind: 'loaded', data: { manualActions: [manualAction] } });
  expect(operatorActions()).toEqual([
    'restart chainfire@node02 running, by this console',
    'restart iam@node02 by alice with sudo on the node',
    'restart iam@node02 failed, by mara: 2 of 2',
    'restart iam@node02 no result was recorded, by mara',
  ]);
  expect(rows()).toHaveLength(rowsBefore + 4);
  expect(rows().map(({ atMs }) => atMs)).toEqual(
    rows()
      .map(({ atMs }) => atMs)
      .toSorted((a, b) => b - a),
  );
});

test('an operator action can be filtered and copied, and selecting it selects its target', () => {
  const { store, rows, operatorActions } = openEvents();
  const targets = ['iam-initial-setup@node02'];
  store.dispatch({
    kind: 'loaded',
    data: {
      manualActions: [
        operatorAction('iam', 5000),
        operatorAction('step', 9000, { description: `rerun ${targets[0]}`, verb: 'rerun', targets }),
        operatorAction('other', 9001, { description: 'restart rsyslog@node02', targets: ['rsyslog@node02'] }),
      ],
    },
  });
  for (const key of ['/', ...'mara', 'enter']) press(store, [key]);
  expect(operatorActions()).toHaveLength(3);
  expect(rows()).toHaveLength(3);
  store.dispatch({ kind: 'command', command: 'move-first' });
  expect(selectedSubject(store.getState())).toBe('instance:iam@node02');
  expect(rowText(store.getState())).toMatch(/ restart iam@node02 no result was recorded, by mara$/u);
  store.dispatch({ kind: 'command', command: 'move-down' });
  expect(selectedSubject(store.getState())).toBe('step:iam-initial-setup@node02');
  store.dispatch({ kind: 'command', command: 'move-down' });
  expect(selectedSubject(store.getState())).toBe('node:node02');
});

test('a fix is described as "fix the cluster" instead of by its targets', () => {
  const targets = ['iam@node02', 'iam@node03', 'node02', 'node03'];
  const entry: Partial<AuditEntry> = { verb: 'fix', user: { name: 'mara' }, target: 'the cluster', targets };
  expect(operatorActionsOf([entry as AuditEntry], [], [])[0]?.description).toBe('fix the cluster');
});

test('a running systemd job is listed above the events', () => {
  const { store, advanceTo } = watchBoot();
  advanceTo(6000);
  press(store, ['4']);
  expect(rowText(store.getState())).toMatch(/^start of .*, job \d+, running on node/u);
});
