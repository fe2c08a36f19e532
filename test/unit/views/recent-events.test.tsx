/** Tests the newest events beside another view. */
import { expect, it } from 'vitest';
import { RecentEvents } from '../../../src/views/events/events-view.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

it('fill the given rows with changes, without ages', () => {
  const rows = textOf(<RecentEvents rows={3} />, sampleStore('quorum-lost').getState()).split('\n');
  expect(rows).toHaveLength(3);
  for (const row of rows) expect(row).toMatch(/^ \d\d:\d\d:\d\d {2}[a-z]\S+ +(?:.→)?[✖⊘◐] [a-z]+ /u);
});

it('leave out first results', () => {
  expect(textOf(<RecentEvents rows={3} />, sampleStore('healthy').getState())).toMatch(
    /^ None since the start at /u,
  );
});
