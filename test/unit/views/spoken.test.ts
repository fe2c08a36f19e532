import { describe, expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import { createPastState, liveStatusOf } from '../../../src/state/past.ts';
import { createScreenStore } from '../../../src/state/screen-store.ts';
import { type AppStore, createStoreFrom } from '../../../src/state/store.ts';
import { announce, describeHeadline } from '../../../src/views/screen-reader/announce.ts';
import { describeView } from '../../../src/views/screen-reader/describe-view.tsx';
import { choose } from '../../helpers/keys.ts';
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
const DRAWN = /[●◐◌◔✖⊘▸▾❯◆─│┌┐└┘├━┄█░▁-▇▏·→←…]| {2}/u;

/** The texts that are read out when these keys are pressed in turn. */
const heard = (store: AppStore, ...keys: readonly string[]): readonly string[] => {
  const said: string[] = [];
  const stop = store.subscribe((after, before) => said.push(...announce(before, after)));
  for (const key of keys) press(store, [key]);
  stop();
  return said;
};

describe('the screen-reader mode', () => {
  it('reads the row and its position after a move', () => {
    const store = sampleStore('quorum-lost');
    expect(heard(store, 'j', 'j', 'j').slice(2)).toEqual(['flaredb blocked by chainfire; row 5 of 15']);
    expect(heard(store, 'k', 'k', 'k', 'l').slice(2)).toEqual([
      `chainfire down ${noQuorum(1, 3)}; row 2 of 15`,
      `1 row more; chainfire down ${noQuorum(1, 3)}; row 2 of 16`,
    ]);
    expect(heard(store, 'j', 'j')[1]).toBe(
      `chainfire on node02 down ${failedWithExit(3)}, start limit hit, 5 restarts; row 4 of 16`,
    );
    expect(heard(store, ' ')[0]).toMatch(/^marked, chainfire on node02 down/);
  });

  it('says which moment of the past is shown, how it is now, and that this is now again', () => {
    const store = sampleStore('quorum-lost');
    const other = sampleStore('healthy');
    const screen = createScreenStore(store);
    const past = createStoreFrom(createPastState(other.getState()));
    past.dispatch({ kind: 'loaded', data: { liveStatus: liveStatusOf(store.getState()) } });
    const said: string[] = [];
    screen.subscribe((after, before) => said.push(...announce(before, after)));
    screen.show(past);
    past.dispatch({ kind: 'loaded', data: { liveStatus: liveStatusOf(other.getState()) } });
    screen.show(undefined);
    expect(said).toEqual([
      expect.stringMatching(/^The past, \d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.$/u),
      ...describeHeadline(other.getState()),
      `Now: ${healthySentence(9, 3)}`,
      'This is now.',
      ...describeHeadline(store.getState()),
    ]);
  });

  it('reads the rows of a view and the lines of a page, without drawing characters', () => {
    for (const key of ['1', '2', '3', '4', '5', '?', 'enter', ':impact', ':next steps', ':what if']) {
      const store = sampleStore('quorum-lost');
      if (key.startsWith(':')) choose(store, key.slice(1));
      else press(store, [key]);
      const lines = describeView(store.getState());
      expect(lines.length, key).toBeGreaterThan(0);
      for (const line of lines) expect(line).not.toMatch(DRAWN);
    }
    const nodes = heard(sampleStore('quorum-lost'), '2');
    expect(nodes[0]).toBe('Nodes: 3 rows.');
    expect(nodes.join('\n')).toMatch(/^node02 down/mu);
  });

  it('reads why a changed configuration is invalid', () => {
    const store = sampleStore('healthy');
    const said: string[] = [];
    store.subscribe((after, before) => said.push(...announce(before, after)));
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
    expect(said).toEqual([
      'old configuration kept: plasmatop.yaml:4: adress: unknown key',
      'the new configuration takes effect when the confirmation is answered',
    ]);
  });

  it('reads a question with its exact command and default answer, and says when it is closed', () => {
    const store = sampleStore('healthy');
    withPlanner(store);
    heard(store, 'l', 'j', 'j');
    const question = heard(store, 'r');
    expect(question[0]).toBe('Confirmation.');
    expect(question).toContain(`${restartTitle('chainfire', 'node02')}?`);
    expect(question.join('\n')).toContain('ssh node02 -- sudo -n systemctl restart -- chainfire.service');
    expect(question.at(-1)).toBe('Keys: esc for no.');
    for (const line of question) expect(line).not.toMatch(DRAWN);
    const before = store.getState();
    store.dispatch({ kind: 'quiet' });
    expect(announce(before, store.getState())).toEqual(['Ctrl-Y for yes, run it.']);
    expect(heard(store, 'enter')).toEqual(['Closed.']);
  });

  it('echoes the typed text of a filter', () => {
    const store = sampleStore('healthy');
    expect(heard(store, '/', 'i', 'a')).toEqual(['typed: ', 'typed: i', 'iam ok; row 2 of 2', 'typed: ia']);
    expect(heard(store, 'enter')[0]).toBe('Tree: 2 rows.');
  });

  it('reads the card of keys, then the sentence for each', () => {
    const store = sampleStore('healthy');
    expect(heard(store, '?').slice(0, 3)).toEqual(['HELP, enter explains keys', 'F fix, off', 'r restart']);
    const explained = heard(store, 'enter').join(' ');
    expect(explained).toContain('Follow the journal');
    expect(explained).not.toMatch(DRAWN);
  });

  it('reads the first match in the palette with its key and why it is disabled', () => {
    const store = sampleStore('healthy', { readOnly: true });
    const said = heard(store, ':', 'r', 'e', 's', 't');
    expect(said[0]).toMatch(/^Palette: type what to look for\. /);
    expect(said.at(-1)).toMatch(
      /^rest: restart chainfire on 3 nodes, key r, off: read-only: nothing can be changed from here; 1 of \d+$/,
    );
    expect(heard(store, 'enter')).toEqual(['read-only: nothing can be changed from here']);
    expect(heard(store, 'esc')).toEqual(['Closed.']);
  });

  it('reads changes with the headline first, then the worst ones', () => {
    const before = sampleStore('healthy').getState();
    const after = sampleStore('quorum-lost').getState();
    const said = announce(before, { ...after, ui: before.ui });
    expect(said.slice(0, 3)).toEqual(describeHeadline(after));
    expect(said[0]).toBe(lostQuorumSentence('Chainfire', 1, 3, 2));
    const words = said.slice(3).map((line) => / is (?:still )?(\w+)/u.exec(line)?.[1]);
    expect(words.indexOf('down')).toBeLessThan(words.indexOf('blocked'));
    expect(said.join('\n')).toContain('flaredb on node01, node02 and node03 is blocked');
    // While the screen is paused, changes are not read out.
    expect(announce(before, { ...after, ui: before.ui, pausedData: before })).toEqual([
      'Paused: changes are not read out.',
    ]);
  });
});
