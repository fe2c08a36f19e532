/** Tests how the header fits the verdict, the causes and their log messages into the available rows. */

import { expect, it } from 'vitest';
import type { CauseParts } from '../../../src/model/cluster.ts';
import type { AppState } from '../../../src/state/state.ts';
import { Header } from '../../../src/views/frame/header.tsx';
import { StatusLine } from '../../../src/views/frame/status-lines.tsx';
import { mount, textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { FIRST_STEP, pattern } from '../../helpers/screen-text.ts';

const healthy = sampleStore('healthy').getState();
const LOG_ERROR = 'cannot open raft log /var/lib/chainfire/wal-000042: bad magic at offset 4096';

const cause = (nodeNumber: number, log?: string): CauseParts => ({
  id: `failed:iam@node0${nodeNumber}`,
  where: `iam on node0${nodeNumber}`,
  why: 'failed, exit 3',
  age: '42 s',
  predatesConsole: true,
  label: 'cause',
  log,
});

/** The rows below the title, the sentence and the effect on users. */
const causeRows = (causes: readonly CauseParts[], rows: number): readonly string[] => {
  const headline = { verdict: 'down', sentence: 'IAM is down.', users: 'Logins fail.', causes } as const;
  const state = { ...healthy, cluster: { ...healthy.cluster, headline } };
  return textOf(<Header rows={rows} />, state, { rows })
    .split('\n')
    .slice(3)
    .filter(Boolean);
};

it('wraps the log message of a cause without truncating it if there are enough rows', () => {
  expect(causeRows([cause(2, LOG_ERROR), cause(3)], 7)).toEqual([
    '   cause   iam on node02 · failed, exit 3: cannot open raft log',
    '           /var/lib/chainfire/wal-000042: bad magic at offset 4096 · 42 s ago',
    '   cause   iam on node03 · failed, exit 3 · 42 s ago',
  ]);
});

it('the header lists three of five causes, followed by "+2 more"', () => {
  const rows = causeRows(
    [1, 2, 3, 4, 5].map((nodeNumber) => cause(nodeNumber)),
    7,
  );
  expect(rows).toHaveLength(3);
  expect(rows[2]).toBe('   cause   iam on node03 · failed, exit 3 · 42 s ago · +2 more');
});

it('a cause that is too long for its header row loses its systemd status and age before its log message is truncated, and keeps "+1 more"', () => {
  expect(causeRows([cause(2, '/srv/volumes/plasmacloud/plasmavmc/images is full')], 4)).toEqual([
    '   cause   iam on node02 · /srv/volumes/plasmacloud/plasmavmc/images is full',
  ]);
  expect(causeRows([cause(2, LOG_ERROR), cause(3)], 4)).toEqual([
    expect.stringMatching(/cannot open .*… · \+1 more$/u),
  ]);
});

it('counts the causes that a small terminal has no rows for', () => {
  expect(mount(sampleStore('quorum-lost'), 80, 19).text()).toMatch(
    /chainfire on node02, node03 .* \+1 more$/mu,
  );
});

it('lists a lesser fault below the cause of a lost quorum, and counts it in the one-line headline', () => {
  const store = sampleStore('quorum-lost');
  expect(mount(store).text()).toMatch(
    /cause {3}chainfire on node02, node03[\s\S]*symptom flashdns on node02/u,
  );
  expect(store.getState().cluster.headline.cause).toMatch(/\+1 more$/u);
});

it('shows an earlier incident with the command that opens it', () => {
  const text = (earlierIncident: AppState['earlierIncident'], columns: number): string =>
    textOf(<StatusLine />, { ...healthy, earlierIncident }, { columns });
  const fromMs = Date.UTC(2026, 10, 23, 3);
  const sentence = 'Chainfire has lost its quorum: 1 of 3 votes, 2 needed.';
  const earlierIncident = { fromMs, toMs: fromMs + 180_000, sentence };
  expect(text(earlierIncident, 120)).toMatch(
    pattern`earlier: 03:00:00 for 3 min: ${sentence} ─+ Type :how it began`,
  );
  expect(text(earlierIncident, 80)).toMatch(
    /^─ earlier: 03:00:00 for 3 min: Chainfire .*…[ ─]+Type :how it began ─$/mu,
  );
  expect(text(undefined, 80)).not.toContain('earlier');
});

it('the header wraps a long headline if a row is free, and truncates it if a cause needs that row', () => {
  const sentence = 'The certificates of all 3 nodes have expired: 27 instances there cannot be trusted.';
  const headline = { verdict: 'down', sentence, causes: [cause(2)] } as const;
  const state = { ...healthy, cluster: { ...healthy.cluster, headline } };
  expect(textOf(<Header rows={4} />, state)).toMatch(/cannot be\n {3}trusted\.\n {3}cause/u);
  expect(textOf(<Header rows={3} />, state)).toMatch(/cannot be …\n {3}cause/u);
});

it('shows the verdict, the impact, a cause and the next step at 80x24, however long the texts are', () => {
  const state = sampleStore('quorum-lost').getState();
  const causes = [1, 2, 3, 4].map((nodeNumber) => cause(nodeNumber, LOG_ERROR));
  const lengthen = (text: string): string => `${text} ${'It goes on and on. '.repeat(9)}`;
  const headline = {
    verdict: 'down',
    sentence: lengthen('IAM is down.'),
    users: lengthen('Logins fail.'),
    causes,
  } as const;
  expect(textOf(<Header rows={6} />, { ...state, cluster: { ...state.cluster, headline } })).toMatch(
    pattern`IAM is down\..*…\n.*Logins fail\..*…\n.*cause {3}iam on node01.*\n.*\+3 more\n +${FIRST_STEP}`,
  );
});
