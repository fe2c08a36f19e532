/** Provides an assertion that the operator can navigate to every cause in the header. */

import { expect } from 'vitest';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import { nextProblem, treeRows } from '../../../../src/state/tree/rows.ts';

/** Fails unless the key for the next problem reaches a row of each cause that the header names, in every order of the tree. */
export const expectCausesReachable = (cluster: Cluster): void => {
  const headlineCauseIds = cluster.headline.causes?.map(({ id }) => id) ?? [];
  for (const mode of ['levels', 'dependencies'] as const) {
    const rows = treeRows({ cluster, mode, unfolded: new Set(), filter: '' });
    const visitedRowIds: (string | undefined)[] = [];
    for (const _ of rows) visitedRowIds.push(nextProblem(rows, visitedRowIds.at(-1), cluster));
    for (const { id, subjects } of cluster.causes.filter((cause) => headlineCauseIds.includes(cause.id))) {
      const causeRowIds = subjects.map((subject) =>
        'service' in subject ? `service:${subject.service}` : `${subject.kind}:${subjectName(subject)}`,
      );
      expect(
        visitedRowIds.filter((row) => causeRowIds.includes(row ?? '')),
        id,
      ).not.toEqual([]);
    }
  }
};
