/** Tests the newest events beside another view. */

import { expect, it } from 'vitest';
import { EventsView } from '../../../src/views/events/events-view.tsx';
import { RecentChanges, recentChangesOf } from '../../../src/views/report/recent-changes.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

it('fill the given rows with changes, without ages', () => {
  const rows = textOf(<RecentChanges lines={3} />, sampleStore('quorum-lost').getState()).split('\n');
  expect(rows).toHaveLength(3);
  for (const row of rows) expect(row).toMatch(/^ \d\d:\d\d {2}[a-z]\S+ [✖⊘◐] [a-z]+ /u);
});

it('the whole view has the changes between the faults, and says whose journal is missing', () => {
  const state = sampleStore('quorum-lost').getState();
  const file = { kind: 'file', path: '/etc/iam/iam.toml', atMs: (state.events[0]?.atMs ?? 0) - 1 } as const;
  const changes = new Map([
    ['node01', { atMs: 0, hasJournal: true, changes: [file] }],
    ['node02', { atMs: 0, hasJournal: false, changes: [file] }],
  ]);
  const spot = {
    subject: 'changes',
    why: 'no permission to read the journal',
    remedy: '',
    hides: 'changes',
  } as const;
  const blindSpots = new Map([['node02', [spot]]]);
  const text = textOf(<EventsView />, { ...state, facts: { ...state.facts, changes, blindSpots } });
  expect(text).toContain('Cannot read on node02: changes (no permission to read the journal).');
  expect(text).toMatch(/blocked[\s\S]*node01, node02 +› file +\/etc\/iam\/iam\.toml[\s\S]*down/u);
});

it('leave out first results', () => {
  expect(recentChangesOf(sampleStore('healthy').getState())).toEqual([]);
});
