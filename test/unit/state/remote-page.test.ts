/** Tests how the text of a page that was read from the nodes leaves the console. */

import { expect, it } from 'vitest';
import { groupedOutput } from '../../../src/app/remote-pages/command-output.ts';
import { note } from '../../../src/app/remote-pages/differences.ts';
import type { CommandOutput } from '../../../src/model/actions/custom-command.ts';
import type { RemotePageLine } from '../../../src/model/remote-page.ts';
import type { Effect } from '../../../src/state/effects.ts';
import { withRemotePage } from '../../../src/state/remote-page.ts';
import { createStoreFrom } from '../../../src/state/store.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const effectsOf = (command: 'copy' | 'pager', lines: readonly RemotePageLine[]): readonly Effect[] => {
  const request = { kind: 'output', service: 'psql on 2 nodes', node: undefined } as const;
  const store = createStoreFrom(withRemotePage(sampleStore('healthy').getState(), request));
  const effects: Effect[] = [];
  store.onEffect((effect) => effects.push(effect));
  store.dispatch({ kind: 'remote-page', remotePage: { request, lines } });
  store.dispatch({ kind: 'command', command });
  return effects;
};

const TABLE = { node: 'node01', end: 'exit 0', text: 'day,count\nMonday,7', hasSucceeded: true };

/** The page as the console builds it, with the command line first. */
const pageOf = (...outputs: readonly CommandOutput[]) => [note('$ psql --csv'), ...groupedOutput(outputs)];

it('an output that is the same on all nodes is copied and paged without the command and the heading', () => {
  const page = pageOf(TABLE, { ...TABLE, node: 'node02' });
  const text = 'day,count\nMonday,7\n';
  expect(effectsOf('copy', page)).toEqual([{ kind: 'copy', text }]);
  expect(effectsOf('pager', page)).toMatchObject([{ kind: 'page', text }]);
});

it.each([
  ['differs between the nodes', [TABLE, { ...TABLE, node: 'node02', text: 'day,count' }], 'node02 (1)'],
  ['is incomplete', [{ ...TABLE, isTruncated: true }], 'Earlier lines are left out.'],
  ['has a cut line', [{ ...TABLE, text: 'x '.repeat(1500) }], 'exit 0'],
  ['is empty', [{ ...TABLE, text: '' }], 'exit 0'],
  ['comes from a failed command', [{ ...TABLE, end: 'exit 1', hasSucceeded: false }], 'exit 1'],
])('an output that %s is copied with its heading and its notes', (_, outputs, line) => {
  expect(effectsOf('copy', pageOf(...outputs))).toMatchObject([{ text: expect.stringContaining(line) }]);
});

it('an empty page has nothing to copy', () => {
  expect(effectsOf('copy', [])).toEqual([]);
});
