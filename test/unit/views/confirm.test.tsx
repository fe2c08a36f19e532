/** Tests that the confirmation dialog shows the impact, hazards and command before an action can be confirmed. */

import * as fc from 'fast-check';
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
import { caseCount } from '../../helpers/cases.ts';
import { mount, textOf } from '../../helpers/mount.tsx';
import { withPlanner } from '../../helpers/planner.ts';
import { type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

const CTRL_Y = '\u0019';
const ARROW_DOWN = '\u001b[B';
const RESTART_COMMANDS = ['view-nodes', 'unfold', 'restart'] as const;

const openConfirmation = (situation: Situation, commands: readonly Command[]) => {
  const store = sampleStore(situation);
  withPlanner(store);
  for (const command of commands) store.dispatch({ kind: 'command', command });
  const state = store.getState();
  const { dialog } = state.ui;
  if (dialog?.kind !== 'confirm') throw new Error('no confirmation is open');
  return { state, dialog };
};

describe('a confirmation', () => {
  it.each(['healthy', 'node-lost', 'quorum-lost'] as const)(
    'a confirmation shows the command and the question at any size from 80x24 up: %s',
    async (situation) => {
      const { state, dialog } = openConfirmation(situation, RESTART_COMMANDS);
      const recent = [
        'alice restarted chainfire@node02 3 min ago: recovered in 6 s',
        'bob stopped node02 9 min ago',
      ];
      const size = fc.record({
        columns: fc.integer({ min: 80, max: 200 }),
        rows: fc.integer({ min: 24, max: 60 }),
      });
      await fc.assert(
        fc.property(size, fc.boolean(), ({ columns, rows }, ascii) => {
          const { listRows } = frameFor({ columns, rows });
          const theme = createTheme({ ascii, color: 'none' });
          const frame = textOf(<Confirm dialog={{ ...dialog, recent }} />, state, {
            columns,
            rows: listRows + 1,
            theme,
          });
          expect(Math.max(...frame.split('\n').map(width))).toBeLessThanOrEqual(columns);
          expect(frame).not.toContain('…');
          // The text as it is read: joined across rows, without the border.
          const text = frame.replace(/[│|\s]+/gu, ' ');
          expect(text).toContain('node01$ sudo -n systemctl restart -- chainfire.service');
          expect(text).toMatch(dialog.plan.confirmationText === undefined ? /on node01\?/u : /to continue:/u);
          expect(text).toContain('alice restarted chainfire@node02');
          if (dialog.plan.quorum.some(({ breaks }) => breaks)) expect(text).toMatch(/LOST|lost/u);
        }),
        {
          numRuns: caseCount(60),
          examples: [[{ columns: 80, rows: 24 }, true]],
        },
      );
    },
  );

  it('the confirmation of a safe restart shows user impact, effect and main command, and Tab reveals the votes and the other commands', () => {
    const { text, press } = mount(createStoreFrom(openConfirmation('healthy', RESTART_COMMANDS).state));
    expect([...text().matchAll(/^ │ (.*?) *│$/gmu)].map(([, line]) => line)).toEqual([
      '✓ No impact is expected, because the quorum holds without it.',
      '  flaredb, iam and 3 boot steps will restart, too. It takes about 36 s.',
      '  node01$ sudo -n systemctl restart -- chainfire.service',
    ]);
    expect(press('\t')).toMatch(/3 votes now.*\$ ssh node01 .*reset-failed.* \$ ssh node01/su);
  });

  it('a confirmation shows the user impact, the three worst warnings and the command, and counts the other warnings', () => {
    const { state, dialog } = openConfirmation('node-lost', RESTART_COMMANDS);
    const effects = Array.from({ length: 20 }, (_, index) => `effect ${index}`);
    const plan = {
      ...dialog.plan,
      steps: dialog.plan.steps.map((step) => ({
        ...step,
        plan: {
          ...step.plan,
          hazards: ['minor', 'grave', 'fatal'],
          harms: ['other', 'outage', 'data'] as const,
          effects,
        },
      })),
    };
    expect(mount(createStoreFrom(withUi(state, { dialog: { ...dialog, plan } }))).text()).toMatch(
      /✖ Users will have an outage .*new VMs.*! fatal.*LOST for chainfire.*! grave[^!]*node01\$.*Type "chainfire".*tab 21 more warnings/su,
    );
  });

  /** Opens a safe restart with these hazards, and waits until a yes would count. */
  const withHazards = (hazards: readonly string[], columns: number, rows: number) => {
    const { state, dialog } = openConfirmation('healthy', RESTART_COMMANDS);
    const steps = dialog.plan.steps.map((step) => ({ ...step, plan: { ...step.plan, hazards } }));
    const store = createStoreFrom(withUi(state, { dialog: { ...dialog, plan: { ...dialog.plan, steps } } }));
    const runEffects: Effect[] = [];
    store.onEffect((effect) => effect.kind === 'run-plan' && runEffects.push(effect));
    const screen = mount(store, columns, rows);
    store.dispatch({ kind: 'quiet' });
    return { screen, runs: runEffects };
  };

  it('a confirmation does not accept Ctrl-Y until it has displayed the impact, the worst warning and the command', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 40, max: 100 }),
        fc.integer({ min: 15, max: 30 }),
        fc.integer({ min: 1, max: 40 }),
        (columns, rows, count) => {
          const words = Array.from({ length: count }, (_, index) => `<word${index}>`);
          const { screen, runs: runEffects } = withHazards([words.join(' '), 'another'], columns, rows);
          let displayedText = '';
          for (let page = 0; page < 100 && runEffects.length === 0; page += 1) {
            displayedText += screen.text();
            screen.press(CTRL_Y, ARROW_DOWN);
          }
          screen.unmount();
          expect(runEffects).toHaveLength(1);
          for (const text of [...words, 'impact', 'chainfire.service']) expect(displayedText).toContain(text);
        },
      ),
      {
        numRuns: caseCount(40),
        examples: [
          [40, 15, 1],
          [40, 15, 40],
          [80, 24, 40],
        ],
      },
    );
  });

  it('a confirmation has twelve lines at most, and Tab shows every warning that it has left out', () => {
    const hazards = Array.from({ length: 20 }, (_, index) => `a unit may be stopped for good <${index}>`);
    const { screen } = withHazards(hazards, 80, 24);
    const [dialogText = ''] = /╭.*╯/su.exec(screen.text()) ?? [];
    expect(dialogText.split('\n').length).toBeLessThanOrEqual(12);
    expect(dialogText).toMatch(/<0>.*<1>.*<2>[^<]*tab 17 more warnings/su);
    const pages = [screen.press('\t'), screen.press(ARROW_DOWN), screen.press(ARROW_DOWN)].join('');
    expect(hazards.filter((hazard) => !pages.includes(hazard))).toEqual([]);
  });

  it('a confirmation asks the operator to scroll if Ctrl-Y is pressed before its summary was displayed', () => {
    const { screen } = withHazards(['a long hazard '.repeat(30)], 40, 15);
    expect(screen.press(CTRL_Y)).toContain('Read the rest first: press ↓.');
  });

  it.each([
    [39, 24],
    [80, 14],
  ])('Ctrl-Y runs nothing in a terminal that is too small for the confirmation (%ix%i)', (columns, rows) => {
    const { screen, runs: runEffects } = withHazards([], columns, rows);
    expect(screen.press(CTRL_Y)).toContain('too small');
    expect(runEffects).toEqual([]);
  });

  it('a confirmation is described in full for a screen reader, with its warnings and commands named', () => {
    const { state, dialog } = openConfirmation('node-lost', RESTART_COMMANDS);
    expect(describeDialog(state, dialog).slice(1, -1)).toEqual([
      'Restart chainfire on node01?',
      expect.stringMatching(/^Danger: Users will have an outage for about 30 s: new VMs, /u),
      expect.stringMatching(
        /^Warning: Quorum would be LOST for chainfire and flaredb: 2 votes now, 1 during the action/u,
      ),
      expect.stringMatching(/^flaredb, /u),
      'State: ok, leader',
      expect.stringMatching(/^Command: ssh node01 .* iam-initial-setup\.service$/u),
      'Command: ssh node01 -- sudo -n systemctl restart -- chainfire.service',
      'Type "chainfire" to continue:',
    ]);
  });

  it('a dangerous confirmation has a red double frame, and only the marks of its lines have a colour', () => {
    const { state, dialog } = openConfirmation('healthy', ['view-nodes', 'stop']);
    const plain = createTheme({ ascii: false, color: 'none' });
    const red = { color: 'red' };
    const styles = { ...plain.styles, degraded: red, late: red, down: red, blocked: red, alarm: red };
    const text = textOf(<Confirm dialog={dialog} />, state, { columns: 100, theme: { ...plain, styles } });
    expect(text).toContain('Type "node01" to continue');
    const [title, ...lines] = text.split('\n');
    expect(title).toContain('\u001b[31m╔═');
    const textInFrame = lines
      .slice(0, -1)
      .join('\n')
      .replaceAll(/\u001b\[31m[║✖!]\u001b\[39m/gu, '');
    expect(textInFrame).not.toContain('\u001b');
  });
});
