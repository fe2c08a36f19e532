/** Checks that the question before an action shows what its answer depends on. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { frameFor } from '../../../src/hooks/screen/layout.ts';
import { createTheme } from '../../../src/hooks/screen/theme.ts';
import type { Effect } from '../../../src/state/effects.ts';
import type { Command } from '../../../src/state/keys/bindings.ts';
import { withUi } from '../../../src/state/outcome.ts';
import { createStoreFrom } from '../../../src/state/store.ts';
import { Confirm } from '../../../src/views/confirm/confirm.tsx';
import { describeDialog } from '../../../src/views/screen-reader/describe-view.tsx';
import { width } from '../../../src/views/text.ts';
import { cases } from '../../helpers/cases.ts';
import { mount, textOf } from '../../helpers/mount.tsx';
import { withPlanner } from '../../helpers/planner.ts';
import { type Situation, sampleStore } from '../../helpers/sample-cluster.ts';
import { CONTROL_PLANE_FAILS } from '../../helpers/screen-text.ts';

const YES = '\u0019';
const DOWN = '\u001b[B';
const RESTART = ['view-nodes', 'unfold', 'restart'] as const;

const asked = (situation: Situation, commands: readonly Command[]) => {
  const store = sampleStore(situation);
  withPlanner(store);
  for (const command of commands) store.dispatch({ kind: 'command', command });
  const state = store.getState();
  const { dialog } = state.ui;
  if (dialog?.kind !== 'confirm') throw new Error('nothing is asked');
  return { state, dialog };
};

describe('a confirmation', () => {
  it.each(['healthy', 'node-lost', 'quorum-lost'] as const)(
    'shows the command and the question at any size from 80x24 up: %s',
    (situation) => {
      const { state, dialog } = asked(situation, RESTART);
      const recent = [
        'alice restarted chainfire@node02 3 min ago: recovered in 6 s',
        'bob stopped node02 9 min ago',
      ];
      const size = fc.record({
        columns: fc.integer({ min: 80, max: 200 }),
        rows: fc.integer({ min: 24, max: 60 }),
      });
      fc.assert(
        fc.property(size, fc.boolean(), ({ columns, rows }, ascii) => {
          const { listRows } = frameFor({ columns, rows });
          const theme = createTheme({ ascii, color: 'none' });
          const shown = textOf(<Confirm dialog={{ ...dialog, recent }} />, state, {
            columns,
            rows: listRows + 1,
            theme,
          });
          expect(Math.max(...shown.split('\n').map(width))).toBeLessThanOrEqual(columns);
          expect(shown).not.toContain('…');
          // The text as it is read: joined across rows, without the border.
          const text = shown.replace(/[│|\s]+/gu, ' ');
          expect(text).toContain('node01$ sudo -n systemctl restart -- chainfire.service');
          expect(text).toMatch(dialog.plan.confirmationText === undefined ? /on node01\?/u : /to continue:/u);
          expect(text).toContain('alice restarted chainfire@node02');
          if (dialog.plan.quorum.some(({ breaks }) => breaks)) expect(text).toMatch(/LOST|lost/u);
        }),
        {
          numRuns: cases(60),
          examples: [[{ columns: 80, rows: 24 }, true]],
        },
      );
    },
  );

  it('is four entries for a safe restart, and tab shows all commands', () => {
    const { text, press } = mount(createStoreFrom(asked('healthy', RESTART).state));
    expect([...text().matchAll(/^ │ (.*?) *│$/gmu)].map(([, line]) => line)).toEqual([
      'users   No impact is expected.',
      'quorum  holds for chainfire and flaredb: 3 votes now, 2 during the action',
      '        and 3 afterwards; 2 needed',
      'effect  flaredb, iam and 3 boot steps restart, too. It takes about 30 s.',
      'runs    node01$ sudo -n systemctl restart -- chainfire.service',
    ]);
    expect(press('\t')).toMatch(/first +ssh node01 .*reset-failed.* runs +ssh node01/su);
  });

  it('keeps users, hazards, votes and the command at 80×24, however much else there is to say', () => {
    const { state, dialog } = asked('node-lost', RESTART);
    const effects = Array.from({ length: 20 }, (_, index) => `effect ${index}`);
    const plan = {
      ...dialog.plan,
      steps: dialog.plan.steps.map((step) => ({
        ...step,
        plan: { ...step.plan, hazards: ['one', 'two'], effects },
      })),
    };
    expect(mount(createStoreFrom(withUi(state, { dialog: { ...dialog, plan } }))).text()).toMatch(
      /users +New VMs.*hazard +one.*two.*LOST for chainfire.*more lines.*runs +node01\$.*Type chainfire/su,
    );
  });

  /** Opens a safe restart with these hazards, and waits until a yes would count. */
  const withHazards = (hazards: readonly string[], columns: number, rows: number) => {
    const { state, dialog } = asked('healthy', RESTART);
    const steps = dialog.plan.steps.map((step) => ({ ...step, plan: { ...step.plan, hazards } }));
    const store = createStoreFrom(withUi(state, { dialog: { ...dialog, plan: { ...dialog.plan, steps } } }));
    const runs: Effect[] = [];
    store.onEffect((effect) => effect.kind === 'run-plan' && runs.push(effect));
    const screen = mount(store, columns, rows);
    store.dispatch({ kind: 'quiet' });
    return { screen, runs };
  };

  it('accepts a yes only after every hazard and the command were on the screen', () => {
    fc.assert(
      fc.property(
        fc.integer({ min: 40, max: 100 }),
        fc.integer({ min: 15, max: 30 }),
        fc.nat(20),
        (columns, rows, count) => {
          const marks = Array.from({ length: count }, (_, index) => `<${index}>`);
          const { screen, runs } = withHazards(
            marks.map((mark) => `a unit may be stopped for good ${mark}`),
            columns,
            rows,
          );
          let seen = '';
          for (let page = 0; page < 100 && runs.length === 0; page += 1) {
            seen += screen.text();
            screen.press(YES, DOWN);
          }
          screen.unmount();
          expect(runs).toHaveLength(1);
          for (const text of [...marks, 'users', 'votes', 'chainfire.service']) expect(seen).toContain(text);
        },
      ),
      {
        numRuns: cases(40),
        examples: [
          [40, 15, 0],
          [40, 15, 3],
          [80, 24, 20],
        ],
      },
    );
  });

  it('says why a yes does not count yet', () => {
    const { screen } = withHazards(
      Array.from({ length: 20 }, (_, index) => `hazard ${index}`),
      80,
      24,
    );
    expect(screen.press(YES)).toContain('Read the rest first: press ↓.');
  });

  it.each([
    [39, 24],
    [80, 14],
  ])('accepts no yes at %ix%i, where only the verdict is shown', (columns, rows) => {
    const { screen, runs } = withHazards([], columns, rows);
    expect(screen.press(YES)).toContain('too small');
    expect(runs).toEqual([]);
  });

  it('is read aloud whole, with one line for each label', () => {
    const { state, dialog } = asked('node-lost', RESTART);
    expect(describeDialog(state, dialog).slice(1, -1)).toEqual([
      'Restart chainfire on node01?',
      `users, ${CONTROL_PLANE_FAILS}`,
      expect.stringMatching(/^quorum, LOST for chainfire and flaredb: 2 votes now, 1 during the action/u),
      expect.stringMatching(/^effect, flaredb, /u),
      'state, ok, leader',
      expect.stringMatching(/^first, ssh node01 .* iam-initial-setup\.service$/u),
      'runs, ssh node01 -- sudo -n systemctl restart -- chainfire.service',
      'This breaks the quorum. Type chainfire to continue:',
    ]);
  });

  it('has no colour of a failure for one that has not happened', () => {
    const { state, dialog } = asked('healthy', ['view-nodes', 'stop']);
    const plain = createTheme({ ascii: false, color: 'none' });
    const red = { color: 'red' };
    const styles = { ...plain.styles, degraded: red, late: red, down: red, blocked: red, alarm: red };
    const text = textOf(<Confirm dialog={dialog} />, state, { columns: 100, theme: { ...plain, styles } });
    expect(text).toContain('Type node01 to continue');
    expect(text).not.toContain('\u001b');
  });
});
