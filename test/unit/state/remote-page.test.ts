/** Tests how the text of a page that was read from the nodes leaves the console. */

import { expect, it } from 'vitest';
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

const heading = (text: string) => ({ text, as: 'heading' }) as const;
const TABLE = [heading('node01 (1): exit 0'), { text: 'day,count' }, { text: 'Monday,7' }];

it('the output of one node is copied and paged without its heading', () => {
  const text = 'day,count\nMonday,7\n';
  expect(effectsOf('copy', TABLE)).toEqual([{ kind: 'copy', text }]);
  expect(effectsOf('pager', TABLE)).toMatchObject([{ kind: 'page', text }]);
});

it('different outputs keep their headings, and an incomplete one keeps its note', () => {
  const note = { text: 'Earlier lines are left out.', as: 'note' } as const;
  for (const extra of [heading('node02 (1): exit 1'), note])
    expect(effectsOf('copy', [...TABLE, extra])).toMatchObject([
      { text: expect.stringMatching(new RegExp(`^node01.*${extra.text.slice(0, 6)}`, 'su')) },
    ]);
});

it('a command without output has nothing to copy', () => {
  expect(effectsOf('copy', TABLE.slice(0, 1))).toEqual([]);
});
