/** Checks the card of keys in the help, and the help search: what it finds, what it shows, and how to leave it. */
import { describe, expect, it } from 'vitest';
import { createTheme } from '../../../src/hooks/screen/theme.ts';
import { liveBindings } from '../../../src/state/keys/bindings.ts';
import { paste, press } from '../../../src/state/keys/resolve.ts';
import { type Mode, topFrame } from '../../../src/state/state.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { Footer } from '../../../src/views/frame/footer.tsx';
import { HelpView } from '../../../src/views/help/help-view.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const THEME = createTheme({ ascii: false, color: 'none' });
// Wide enough for one line per key.
const COLUMNS = 400;

const page = (store: AppStore, columns = COLUMNS): readonly string[] =>
  textOf(<HelpView />, store.getState(), { columns })
    .split('\n')
    .map((line) => line.trim());
const footer = (store: AppStore): string => textOf(<Footer />, store.getState(), { theme: THEME }).trim();

/** Opens the help over the tree and searches it for `text`. */
const searched = (text: string, mode: Partial<Mode> = {}): AppStore => {
  const store = sampleStore('healthy', mode);
  press(store, ['?', '/', ...text]);
  return store;
};
const found = (text: string, mode: Partial<Mode> = {}): readonly string[] =>
  page(searched(text, mode))
    .slice(1)
    .filter((line) => line !== '');

describe('the card of keys', () => {
  it('is the first help screen, with short labels for the keys of this view, in columns that fit', () => {
    const store = sampleStore('healthy');
    press(store, ['?']);
    const lines = page(store);
    expect(lines[0]).toBe('HELP  enter explains keys');
    expect(lines.join(' ')).toMatch(/In this view .*\br restart .*Everywhere .*: palette/u);
    const narrow = page(store, 80);
    expect(narrow.length).toBeLessThanOrEqual(18);
    expect(narrow.join('')).not.toContain('…');
  });

  it('is replaced by a sentence for each key, until the help is opened again', () => {
    const store = sampleStore('healthy');
    press(store, ['?', 'enter']);
    expect(page(store).join(' ')).toContain('Follow the journal');
    press(store, ['?', '?']);
    expect(page(store).join(' ')).not.toContain('Follow the journal');
  });
});

describe('the search in the help', () => {
  it('shows the keys whose text contains every word, under their headings', () => {
    expect(found('journal selected')).toEqual([
      'In this view',
      expect.stringMatching(/^L +Follow the journal of the selected service/u),
    ]);
    expect(page(searched('journal selected'))[0]).toBe('HELP  /journal selected 1');
    expect(found('journal zebra').join(' ')).not.toContain('Follow');
  });

  it('matches the description, name and command of a key and the key itself, in any case', () => {
    const shell = expect.stringMatching(/^Ctrl-Z +Suspend the console/u);
    for (const text of ['CONSOLE AND RETURN', 'to the shell', 'suspend', 'ctrl-z']) {
      expect(found(text), text).toContainEqual(shell);
    }
  });

  it('finds disabled keys by the reason', () => {
    const lines = found('nothing can be changed', { readOnly: true });
    expect(lines.length).toBeGreaterThan(3);
    const keys = lines.filter((line) => !/^(?:In this view|While typing)/u.test(line));
    for (const line of keys) expect(line).toContain('Off now: read-only');
    expect(found('nothing can be changed')[0]).toMatch(/^No help text contains/u);
  });

  it('finds marks by their meaning', () => {
    expect(found('twice that time')).toEqual(['Marks', expect.stringContaining('late')]);
  });

  it('says when nothing matches, and how to clear the search', () => {
    expect(found('zebra')).toEqual(['No help text contains "zebra".', 'esc clears the search.']);
  });

  it('shows everything if the text is blank', () => {
    const store = sampleStore('healthy');
    press(store, ['?', 'enter']);
    expect(page(searched(' '))).toEqual(page(store));
  });

  it('has its own input line, in which keys are letters', () => {
    const store = searched('q?2');
    expect(topFrame(store.getState().ui).view).toBe('help');
    expect(footer(store)).toMatch(/^\/ q\?2/u);
    paste(store, ' more\nthan one line');
    expect(store.getState().ui.helpSearch.text).toBe('q?2 more');
    press(store, ['backspace']);
    expect(store.getState().ui.helpSearch.text).toBe('q?2 mor');
    press(store, ['ctrl-u']);
    expect(store.getState().ui.helpSearch).toEqual({ text: '', editing: true });
  });

  it('is offered in the footer, kept by enter and cleared by esc, and the next esc closes the help', () => {
    const store = sampleStore('healthy');
    press(store, ['?']);
    expect(footer(store)).toContain('/ search');
    const whole = page(store);
    press(
      store,
      ['/', 'restart', 'enter'].flatMap((word) => (word === 'restart' ? [...word] : [word])),
    );
    expect(page(store)[0]).toMatch(/^HELP {2}\/restart \d+$/u);
    press(store, ['esc']);
    expect(page(store)).toEqual(whole);
    expect(topFrame(store.getState().ui).view).toBe('help');
    press(store, ['esc']);
    expect(topFrame(store.getState().ui).view).toBe('tree');
  });

  it('starts at the top of its results, and is empty when the help is opened again', () => {
    const store = sampleStore('healthy');
    press(store, ['?']);
    store.dispatch({ kind: 'measured', lines: 100 });
    press(store, ['j', 'j', '/', 'e']);
    expect(topFrame(store.getState().ui).scroll).toBe(0);
    press(store, ['enter', '?']);
    expect(topFrame(store.getState().ui).view).toBe('tree');
    press(store, ['?']);
    expect(store.getState().ui.helpSearch).toEqual({ text: '', editing: false });
  });

  it('does not change the row filter', () => {
    const store = sampleStore('healthy');
    press(store, ['/', 'i', 'a', 'enter', '?', '/', 'z', 'esc', 'esc']);
    expect(store.getState().ui.filter).toEqual({ text: 'ia', editing: false });
  });

  it('uses its configured key, and finds commands by their configured keys', () => {
    const keys = new Map([
      ['help-search', ['Z']],
      ['logs', ['alt-j']],
    ]);
    const store = sampleStore('healthy', { keys });
    press(store, ['?', '/']);
    expect(store.getState().ui.helpSearch.editing).toBe(false);
    expect(footer(store)).toContain('Z search');
    press(store, ['Z', ...'alt-j']);
    expect(page(store)).toContainEqual(expect.stringMatching(/^Alt-j +Follow the journal/u));
    expect(liveBindings(store.getState()).map(({ command }) => command)).toContain('text-keep');
  });
});
