/** Tests a timer's job that exits with 0 after an error, on the journal of a real node. */

import { expect, it } from 'vitest';
import { jobsFixture, jobsNode } from '../../../helpers/jobs.ts';

const ANSWER = jobsFixture('hidden-error');
const JOURNAL = jobsFixture('hidden-error-journal');
const ERROR = 'pg_dump: error: query failed: ERROR:  permission denied for table refunds';

const lastRunWith = async (journal: string) => {
  const { node, read } = jobsNode(ANSWER);
  node.journal = journal;
  const { jobs } = await read();
  const { outcome, error } = jobs.find(({ name }) => name === 'db-backup')?.runs[0] ?? {};
  return { outcome, error, queries: node.others.filter((command) => command.includes('journalctl')).length };
};

it('takes a run with a new error for no success, at the cost of one query', async () => {
  expect(await lastRunWith(JOURNAL)).toEqual({ outcome: 'ran', error: ERROR, queries: 1 });
});

it('is content with a later run without the error', async () => {
  expect(await lastRunWith(JOURNAL.replace(/^.*pg_dump.*\n/mu, ''))).toMatchObject({ outcome: 'ok' });
});

it('ignores mere words of an error, and an error that every run has', async () => {
  const words = JOURNAL.replaceAll(ERROR, 'Skipped 3 invalid addresses');
  expect(await lastRunWith(words)).toMatchObject({ outcome: 'ok' });
  expect(await lastRunWith(JOURNAL.replaceAll('"starting"', `"${ERROR}"`))).toMatchObject({ outcome: 'ok' });
});
