/** Checks that the question before an action shows what its answer depends on. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { frameFor } from '../../../src/hooks/screen/layout.ts';
import { createTheme } from '../../../src/hooks/screen/theme.ts';
import type { Command } from '../../../src/state/events.ts';
import { Confirm } from '../../../src/views/confirm/confirm.tsx';
import { sayDialog } from '../../../src/views/screen-reader/say-view.tsx';
import { width } from '../../../src/views/text.ts';
import { cases } from '../../helpers/cases.ts';
import { textOf } from '../../helpers/mount.tsx';
import { withPlanner } from '../../helpers/planner.ts';
import { type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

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
    'shows the command and the question at any size: %s',
    (situation) => {
      const { state, dialog } = asked(situation, RESTART);
      const recent = [
        'alice restarted chainfire@node02 3 m ago: recovered in 6 s',
        'bob stopped node02 9 m ago',
      ];
      const size = fc.record({
        columns: fc.integer({ min: 40, max: 200 }),
        rows: fc.integer({ min: 15, max: 60 }),
      });
      fc.assert(
        fc.property(size, fc.boolean(), ({ columns, rows }, ascii) => {
          const { bodyRows } = frameFor({ columns, rows });
          const theme = createTheme({ ascii, color: 'none' });
          const shown = textOf(<Confirm dialog={{ ...dialog, recent }} />, state, {
            columns,
            rows: bodyRows,
            theme,
          });
          expect(Math.max(...shown.split('\n').map(width))).toBeLessThanOrEqual(columns);
          expect(shown).not.toContain('…');
          // The text as it is read: joined across rows, without the border.
          const text = shown.replace(/[│|\s]+/gu, ' ');
          expect(text).toContain(dialog.plan.commandLines.at(-1));
          expect(text).toMatch(dialog.plan.typed === undefined ? /Go on\?|cannot run/u : /to go on:/u);
          if (rows >= 24 && columns >= 80) expect(text).toContain('alice restarted chainfire@node02');
          if (dialog.plan.quorum.some(({ breaks }) => breaks)) expect(text).toMatch(/BELOW|lost/u);
        }),
        {
          numRuns: cases(60),
          examples: [
            [{ columns: 40, rows: 15 }, false],
            [{ columns: 80, rows: 24 }, true],
          ],
        },
      );
    },
  );

  it('begins with what users lose and with the votes, and the command follows', () => {
    const { state, dialog } = asked('node-lost', RESTART);
    expect(textOf(<Confirm dialog={dialog} />, state, { rows: 17 })).toMatch(
      /Restart chainfire on node01[─╮│\s]+meanwhile +New VMs.*\n │ quorum .* BELOW 2 [\s\S]* runs +ssh node01/u,
    );
  });

  it('is read aloud whole, with one line for each label', () => {
    const { state, dialog } = asked('node-lost', RESTART);
    expect(sayDialog(state, dialog).slice(1, -1)).toEqual([
      'Restart chainfire on node01',
      'meanwhile, New VMs, API logins and metrics fail.',
      expect.stringMatching(/^quorum, chainfire now 2\/3, during 1\/3 BELOW 2, .* flaredb now 2\/3/u),
      'now, ok, leader',
      expect.stringMatching(/^first, ssh node01 .* iam-initial-setup\.service$/u),
      'runs, ssh node01 -- sudo -n systemctl restart -- chainfire.service',
      expect.stringMatching(/^also restarts flaredb, /u),
      'This breaks the quorum. Type chainfire to go on:',
    ]);
  });

  it('has no colour of a failure for one that has not happened', () => {
    const { state, dialog } = asked('healthy', ['view-nodes', 'stop']);
    const plain = createTheme({ ascii: false, color: 'none' });
    const red = { color: 'red' };
    const styles = { ...plain.styles, degraded: red, late: red, down: red, blocked: red, alarm: red };
    const text = textOf(<Confirm dialog={dialog} />, state, { columns: 100, theme: { ...plain, styles } });
    expect(text).toContain('Type node01 to go on');
    expect(text).not.toContain('\u001b');
  });
});
