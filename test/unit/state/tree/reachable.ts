import { expect } from 'vitest';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import { nextProblem, treeRows } from '../../../../src/state/tree/rows.ts';

/** Fails unless the key for the next problem reaches a row of each cause that the header names, in every order of the tree. */
export const expectReachable = (cluster: Cluster): void => {
  const named = cluster.headline.causes?.map(({ id }) => id) ?? [];
  for (const mode of ['levels', 'dependencies'] as const) {
    const rows = treeRows({ cluster, mode, unfolded: new Set(), filter: '' });
    const reached: (string | undefined)[] = [];
    for (const _ of rows) reached.push(nextProblem(rows, reached.at(-1), cluster));
    for (const { id, subjects } of cluster.causes.filter((cause) => named.includes(cause.id))) {
      const own = subjects.map((one) =>
        'service' in one ? `service:${one.service}` : `${one.kind}:${subjectName(one)}`,
      );
      expect(
        reached.filter((row) => own.includes(row ?? '')),
        id,
      ).not.toEqual([]);
    }
  }
};
