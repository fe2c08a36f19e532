/**
 * Follows an incident with the output for screen readers: lines only, and the same keys. The whole program runs
 * against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { HEALTHY, patternWith, RECOVERED_IN, restartTitle } from '../helpers/screen-text.ts';
import { simulate } from './harness/simulated.ts';

it.each([
  [['--screen-reader'], {}],
  [[], { INK_SCREEN_READER: 'true' }],
])(
  'prints an incident, a confirmation and its result as plain lines with the arguments %j and environment %j',
  async (args, env) => {
    const { open, crash, clock } = simulate();
    const screen = await open(args, { env });
    /** Presses the keys, and waits for the text in what is written from now on. */
    const expectPrinted = async (text: RegExp, ...keys: readonly string[]): Promise<void> => {
      const outputLengthBefore = screen.output().length;
      await screen.press(...keys);
      await clock.until(() => expect(screen.output().slice(outputLengthBefore)).toMatch(text));
    };
    await expectPrinted(HEALTHY);
    crash('node02', 'fiberlb');
    await expectPrinted(/^fiberlb on node02 is down/mu);
    await expectPrinted(/Palette: type what to look for/u, ':');
    await expectPrinted(/^rest fiber n2: restart fiberlb on node02, key r; 1 of 2$/mu, 'rest fiber n2');
    await expectPrinted(
      patternWith(
        'msu',
      )`^${restartTitle('fiberlb', 'node02')}\?$.*^Command: ssh .*restart -- fiberlb\.service$.*^Ctrl-Y for yes, run it\.$`,
      'enter',
    );
    await expectPrinted(patternWith('mu')`^restart fiberlb on node02: succeeded, ${RECOVERED_IN} `, 'ctrl-y');
    await expectPrinted(/^Nodes: 3 rows\.$.*^node02 ok.*; row 2 of 3$/msu, '2', 'down');
    // No alternate screen, no cursor movement, no mouse and no drawn symbols.
    expect(screen.output()).not.toMatch(/\u001b\[(?!\?2004[hl])|[─│╭╰└❯▸●✖⊘◐]/u);
  },
);
