/** Tests the list of what is new: its entries, its place on the screen, and the way from an entry to the log. */

import { expect, it, onTestFinished } from 'vitest';
import { statusText } from '../../../src/commands/status/text.ts';
import { topNews } from '../../../src/history/what-is-new.ts';
import type { NewLine } from '../../../src/model/log.ts';
import type { Observation } from '../../../src/model/observation.ts';
import type { Effect } from '../../../src/state/effects.ts';
import { newsOf } from '../../../src/state/news.ts';
import { isPaneImportant, paneRowsOf } from '../../../src/state/pane/layout.ts';
import { openScreen } from '../../helpers/frame.tsx';
import { mount } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

type Line = Partial<NewLine> & { readonly text: string; readonly agoMs?: number };

const storeWith = (sample: 'healthy' | 'quorum-lost', linesByNode: Record<string, readonly Line[]>) => {
  const store = sampleStore(sample);
  const { nowMs } = store.getState();
  const observations = Object.entries(linesByNode).map(([node, lines]): Observation => {
    const newLines = lines.map(({ agoMs = 5000, ...line }) => ({
      ...{ unit: 'iam.service', priority: 6, count: 1, atMs: nowMs - agoMs },
      ...line,
    }));
    return { kind: 'logErrors', node, response: { errors: [], newLines } };
  });
  store.dispatch({ kind: 'observed', observations, nowMs });
  return store;
};

it('shows a new line on a quiet day without a key, once for all nodes, and status prints it too', () => {
  const lines = [{ text: 'Worker 7 suspended', count: 2 }];
  const store = storeWith('healthy', { node01: lines, node02: [{ text: 'Worker 9 suspended' }] });
  expect(mount(store, 120, 40).text()).toMatch(
    /─ what is new .*\n.* [\d:]{8} +node\[01-02\] +iam +Worker 7 suspended +3 times\n/u,
  );
  expect(statusText(store.getState().cluster)).toMatch(/What is new\n.*iam +Worker 7 suspended \(3 times\)/u);
});

it('status lists an ordinary line that keeps repeating, however many errors have come since', () => {
  const errors = [...'ghijklmn'].map((word) => ({
    text: `${word} failed`,
    priority: 3,
    unit: `${word}.service`,
  }));
  const statusWith = (isRepeating: boolean): string => {
    const line = { text: 'Ignoring request', agoMs: 600_000, count: 300, isRepeating };
    return statusText(storeWith('healthy', { node01: [line, ...errors] }).getState().cluster);
  };
  expect(statusWith(true)).toContain('Ignoring request (300 times)');
  expect(statusWith(false)).not.toContain('Ignoring request');
});

it.each([
  ['healthy', { bold: false, color: undefined }],
  ['quorum-lost', { bold: true, color: 0xd9_48_0f }],
] as const)('a new error has a colour only during a problem: %s', async (sample, style) => {
  const store = storeWith(sample, { node01: [{ text: 'Worker suspended', priority: 3 }] });
  const screen = await openScreen(store, 120, 40, { ascii: false, color: 'truecolor' });
  onTestFinished(screen.close);
  expect(screen.find('Worker suspended')).toMatchObject(style);
});

it('gives a low pane to the selected row on a quiet day, but not in an incident', () => {
  const lines = { node01: [{ text: 'Worker suspended' }] };
  expect(mount(storeWith('healthy', lines), 120, 26).press('j')).not.toContain('Worker suspended');
  expect(mount(storeWith('quorum-lost', lines), 120, 40).press('j')).toContain('Worker suspended');
});

it.each([
  [120, 40],
  [164, 32],
])('shares a pane of a terminal of %ix%i with the selected row', (columns, rows) => {
  const store = storeWith('healthy', { node01: [{ text: 'Worker suspended' }] });
  expect(mount(store, columns, rows).press('j')).toMatch(
    /─ what is new .*\n.*Worker suspended\n─ flaredb: +\[\w+\]/u,
  );
});

it('gives the list rows of the tree at 80x24 only while the header names no cause', () => {
  const state = storeWith('quorum-lost', { node01: [{ text: 'Worker suspended' }] }).getState();
  const paneRowsWith = (causeLabel: 'cause' | 'suspect'): number => {
    const cluster = { ...state.cluster, headline: { ...state.cluster.headline, causeLabel } };
    return paneRowsOf(14, 14, isPaneImportant({ ...state, cluster }));
  };
  expect([paneRowsWith('cause'), paneRowsWith('suspect')]).toEqual([0, 6]);
});

it('begins shortly before the onset of an incident', () => {
  const store = storeWith('quorum-lost', {
    node01: [{ text: 'old news', agoMs: 7_200_000 }, { text: 'recent news' }],
  });
  const texts = newsOf(store.getState()).map(({ text }) => text);
  expect([texts.includes('old news'), texts.includes('recent news')]).toEqual([false, true]);
});

it('lets no talkative service crowd out a quiet one', () => {
  const errors = [...'ghijklmnop'].map((word) => ({ text: `${word}${word} has failed`, priority: 3 }));
  const quiet = { text: 'Pool is paused', unit: 'novanet.service' };
  const store = storeWith('quorum-lost', { node01: [...errors, quiet] });
  expect(topNews(newsOf(store.getState()), 5).map(({ text }) => text)).toContain('Pool is paused');
});

it('lists a command that is run again and again once, and the starts of a boot together', () => {
  const store = sampleStore('healthy');
  const { nowMs } = store.getState();
  const command = { kind: 'sudo', who: 'ops', command: 'systemctl reload iam' } as const;
  const changes = [300_000, 200_000, 100_000].map((agoMs) => ({ ...command, atMs: nowMs - agoMs }));
  const starts = ['a', 'b', 'c', 'd'].map((name) => ({
    unit: `${name}.service`,
    atMs: nowMs - 9000,
    isReload: false,
  }));
  const response = { atMs: nowMs, hasJournal: true, changes, starts };
  store.dispatch({ kind: 'observed', observations: [{ kind: 'changes', node: 'node01', response }], nowMs });
  expect(topNews(newsOf(store.getState()), 9)).toMatchObject([
    { text: 'ran sudo systemctl reload iam', count: 3, atMs: nowMs - 100_000 },
    { text: 'units started: a, b, c, d' },
  ]);
});

it('keeps the beginning of a finding in the list after the finding has gone', () => {
  const store = sampleStore('healthy');
  const { nowMs } = store.getState();
  const error = {
    unit: 'iam.service',
    text: 'cannot reach the vault',
    priority: 3,
    perMinute: 60,
    isNew: true,
  };
  for (const errors of [[{ ...error, sinceMs: nowMs }], []])
    store.dispatch({
      kind: 'observed',
      observations: [{ kind: 'logErrors', node: 'node01', response: { errors } }],
      nowMs,
    });
  expect(store.getState().cluster.findings).toEqual([]);
  expect(newsOf(store.getState()).map(({ text }) => text)).toEqual(['cannot reach the vault']);
});

it.each([
  ['backup.service', { mode: 'earlier', parts: [{ node: 'node02', units: ['backup.service'] }] }],
  ['kernel', { mode: 'search', text: 'Link is down' }],
])('enter on a line of %s in the events opens its log', (unit, request) => {
  const store = storeWith('healthy', { node02: [{ text: 'eth0: Link is down', unit }] });
  const effects: Effect[] = [];
  store.onEffect((effect) => effects.push(effect));
  mount(store, 120, 40).press('4', '\r');
  expect(effects.find(({ kind }) => kind === 'open-logs')).toMatchObject({ request });
});

it('enter on a finding that quotes a log line searches the logs for that line', () => {
  const store = sampleStore('healthy');
  const { nowMs } = store.getState();
  const error = {
    unit: 'iam.service',
    text: 'cannot reach the vault',
    priority: 3,
    perMinute: 60,
    isNew: true,
  };
  store.dispatch({
    kind: 'observed',
    observations: [
      { kind: 'logErrors', node: 'node01', response: { errors: [{ ...error, sinceMs: nowMs }] } },
    ],
    nowMs,
  });
  const effects: Effect[] = [];
  store.onEffect((effect) => effects.push(effect));
  mount(store, 120, 40).press('4', '\r');
  expect(effects.find(({ kind }) => kind === 'open-logs')).toMatchObject({
    request: { mode: 'search', text: 'cannot reach the vault' },
  });
});
