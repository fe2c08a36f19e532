/** Tests the texts that the screen-reader mode announces after key presses and state changes. */

import { describe, expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import { createPastState, liveStatusOf } from '../../../src/state/past.ts';
import { createScreenStore } from '../../../src/state/screen-store.ts';
import { type AppStore, createStoreFrom } from '../../../src/state/store.ts';
import { announce, describeHeadline } from '../../../src/views/screen-reader/announce.ts';
import { describeView } from '../../../src/views/screen-reader/describe-view.tsx';
import { runPaletteCommand } from '../../helpers/keys.ts';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import {
  failedWithExit,
  healthySentence,
  lostQuorumSentence,
  noQuorum,
  restartTitle,
} from '../../helpers/screen-text.ts';

/** Drawing characters and double spaces, which make no sense when read aloud. */
const DRAWING_CHARACTERS = /[●◐◌◔✖⊘▸▾❯◆─│┌┐└┘├━┄█░▁-▇▏·→←…]| {2}/u;

/** The texts that are read out when these keys are pressed in turn. */
const announcementsAfter = (store: AppStore, ...keys: readonly string[]): readonly string[] => {
  const announcements: string[] = [];
  const unsubscribe = store.subscribe((after, before) => announcements.push(...announce(before, after)));
  for (const key of keys) press(store, [key]);
  unsubscribe();
  return announcements;
};

describe('the screen-reader mode', () => {
  it('the screen-reader mode reads the row and its position after a move', () => {
    const store = sampleStore('quorum-lost');
    expect(announcementsAfter(store, 'j', 'j', 'j').slice(2)).toEqual([
      'flaredb blocked by chainfire; row 5 of 15',
    ]);
    expect(announcementsAfter(store, 'k', 'k', 'k', 'l').slice(2)).toEqual([
      `chainfire down ${noQuorum(1, 3)}; row 2 of 15`,
      `1 row more; chainfire down ${noQuorum(1, 3)}; row 2 of 16`,
    ]);
    expect(announcementsAfter(store, 'j', 'j')[1]).toBe(
      `chainfire on node02 down ${failedWithExit(3)}, start limit hit, 5 restarts; row 4 of 16`,
    );
    expect(announcementsAfter(store, ' ')[0]).toMatch(/^marked, chainfire on node02 down/);
  });

  it('the screen-reader mode announces entering the past, changes of the live status, and the return to the present', () => {
    const store = sampleStore('quorum-lost');
    const healthyStore = sampleStore('healthy');
    const screen = createScreenStore(store);
    const past = createStoreFrom(createPastState(healthyStore.getState()));
    past.dispatch({ kind: 'loaded', data: { liveStatus: liveStatusOf(store.getState()) } });
    const announcements: string[] = [];
    screen.subscribe((after, before) => announcements.push(...announce(before, after)));
    screen.show(past);
    past.dispatch({ kind: 'loaded', data: { liveStatus: liveStatusOf(healthyStore.getState()) } });
    screen.show(undefined);
    expect(announcements).toEqual([
      expect.stringMatching(/^The past, \d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.$/u),
      ...describeHeadline(healthyStore.getState()),
      `Now: ${healthySentence(9, 3)}`,
      'This is now.',
      ...describeHeadline(store.getState()),
    ]);
  });

  it('the screen-reader mode reads the rows of a view and the lines of a page, without drawing characters', () => {
    for (const key of ['1', '2', '3', '4', '5', '?', 'enter', ':impact', ':next steps']) {
      const store = sampleStore('quorum-lost');
      if (key.startsWith(':')) runPaletteCommand(store, key.slice(1));
      else press(store, [key]);
      const lines = describeView(store.getState());
      expect(lines.length, key).toBeGreaterThan(0);
      for (const line of lines) expect(line).not.toMatch(DRAWING_CHARACTERS);
    }
    const nodes = announcementsAfter(sampleStore('quorum-lost'), '2');
    expect(nodes[0]).toBe('Nodes: 3 rows.');
    expect(nodes.join('\n')).toMatch(/^node02 down/mu);
  });

  it('the screen-reader mode reads why a changed configuration is invalid', () => {
    const store = sampleStore('healthy');
    const announcements: string[] = [];
    store.subscribe((after, before) => announcements.push(...announce(before, after)));
    const problem = {
      file: 'plasmatop.yaml',
      line: 4,
      path: 'adress',
      message: 'unknown key',
      remedy: 'none',
    };
    store.dispatch({ kind: 'loaded', data: { config: { kind: 'bad', problems: [problem] } } });
    store.dispatch({
      kind: 'loaded',
      data: { config: { kind: 'waiting', until: 'the confirmation is answered' } },
    });
    store.dispatch({ kind: 'loaded', data: { config: undefined } });
    expect(announcements).toEqual([
      'old configuration kept: plasmatop.yaml:4: adress: unknown key',
      'the new configuration takes effect when the confirmation is answered',
    ]);
  });

  it('the screen-reader mode reads a confirmation with the exact command and keys, and says "Closed." after a cancel', () => {
    const store = sampleStore('healthy');
    withPlanner(store);
    announcementsAfter(store, 'l', 'j', 'j');
    const dialogLines = announcementsAfter(store, 'r');
    expect(dialogLines[0]).toBe('Confirmation.');
    expect(dialogLines).toContain(`${restartTitle('chainfire', 'node02')}?`);
    expect(dialogLines.join('\n')).toContain('ssh node02 -- sudo -n systemctl restart -- chainfire.service');
    expect(dialogLines.at(-1)).toBe('Keys: esc for no.');
    for (const line of dialogLines) expect(line).not.toMatch(DRAWING_CHARACTERS);
    const before = store.getState();
    store.dispatch({ kind: 'quiet' });
    expect(announce(before, store.getState())).toEqual(['Ctrl-Y for yes, run it.']);
    expect(announcementsAfter(store, 'enter')).toEqual(['Closed.']);
  });

  it('the screen-reader mode echoes the typed text of a filter', () => {
    const store = sampleStore('healthy');
    expect(announcementsAfter(store, '/', 'i', 'a')).toEqual([
      'typed: ',
      'typed: i',
      'iam ok; row 2 of 2',
      'typed: ia',
    ]);
    expect(announcementsAfter(store, 'enter')[0]).toBe('Tree: 2 rows.');
  });

  it('the screen-reader mode reads the key overview of the help, and the full descriptions after Enter', () => {
    const store = sampleStore('healthy');
    expect(announcementsAfter(store, '?').slice(0, 3)).toEqual([
      'HELP, enter explains keys',
      'Find the cause',
      'n next problem',
    ]);
    const descriptions = announcementsAfter(store, 'enter').join(' ');
    expect(descriptions).toContain('Follow the journal');
    expect(descriptions).not.toMatch(DRAWING_CHARACTERS);
  });

  it('the screen-reader mode reads the first matching palette command, its key and the reason why the command is disabled', () => {
    const store = sampleStore('healthy', { readOnly: true });
    const announcements = announcementsAfter(store, ':', 'r', 'e', 's', 't');
    expect(announcements[0]).toMatch(/^Palette: type what to look for\. /);
    expect(announcements.at(-1)).toMatch(
      /^rest: restart chainfire on 3 nodes, key r, off: read-only: nothing can be changed from here; 1 of \d+$/,
    );
    expect(announcementsAfter(store, 'enter')).toEqual(['read-only: nothing can be changed from here']);
    expect(announcementsAfter(store, 'esc')).toEqual(['Closed.']);
  });

  it('the screen-reader mode announces an outage with the headline first, then failed instances, then blocked instances', () => {
    const before = sampleStore('healthy').getState();
    const after = sampleStore('quorum-lost').getState();
    const announcements = announce(before, { ...after, ui: before.ui });
    expect(announcements.slice(0, 3)).toEqual(describeHeadline(after));
    expect(announcements[0]).toBe(lostQuorumSentence('Chainfire', 1, 3, 2));
    const verdicts = announcements.slice(3).map((line) => / is (?:still )?(\w+)/u.exec(line)?.[1]);
    expect(verdicts.indexOf('down')).toBeLessThan(verdicts.indexOf('blocked'));
    expect(announcements.join('\n')).toContain('flaredb on node01, node02 and node03 is blocked');
    // While the screen is paused, changes are not read out.
    expect(announce(before, { ...after, ui: before.ui, pausedData: before })).toEqual([
      'Paused: changes are not read out.',
    ]);
  });
});
