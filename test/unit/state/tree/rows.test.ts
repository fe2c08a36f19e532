/** Tests the rows of the service tree in both layouts, its filter, and the jump to the next problem. */

import { describe, expect, test } from 'vitest';
import { nextProblem, type TreeInput, type TreeRow, treeRows } from '../../../../src/state/tree/rows.ts';
import {
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';

const healthy = afterPolls(worldWithNodes(3), 3);
/** Chainfire has lost its quorum, which blocks flaredb. Independently, flashdns is down on node02. */
const broken = afterPolls(healthy, 2, (target, atMs) => {
  if (target.service === 'chainfire') {
    return target.node === 'node01'
      ? unhealthyResponse(atMs, { raft: 'candidate' })
      : failingProbe(atMs, 'refused');
  }
  if (target.service === 'flaredb')
    return unhealthyResponse(atMs, { raft: 'follower', chainfire: 'disconnected' });
  return target.instance === 'flashdns@node02' ? failingProbe(atMs, 'refused') : undefined;
});

const rowsOf = (world: World, overrides: Partial<TreeInput> = {}): readonly TreeRow[] =>
  treeRows({
    cluster: evaluateWorld(world),
    mode: 'levels',
    unfolded: new Set(),
    filter: '',
    ...overrides,
  });
const ids = (rows: readonly TreeRow[]): string[] => rows.map((row) => row.id);
const services = [
  'chainfire',
  'flaredb',
  'iam',
  'plasmavmc',
  'novanet',
  'flashdns',
  'fiberlb',
  'lightningstor',
  'k8shost',
];

/** Formats the rows as text with tree guides. */
const treeLines = (rows: readonly TreeRow[]): string[] =>
  rows.map((row) => {
    const guides = { first: '┬─', only: '──', tee: '├─', corner: '└─', line: '│ ', blank: '  ' };
    const name = row.id.replace(/^[a-z]+:/u, '');
    const edge = row.kind === 'service' && row.edge !== undefined ? ` (${row.edge})` : '';
    return `${row.prefix.map((guide) => guides[guide]).join('')}${name}${edge}`;
  });

describe('the tree by levels', () => {
  test('the tree lists the levels in order, each followed by its folded services', () => {
    const rows = rowsOf(healthy);
    expect(ids(rows)).toEqual([
      'level:1',
      'service:chainfire',
      'service:flaredb',
      'level:2',
      'service:iam',
      'level:3',
      ...services.slice(3).map((name) => `service:${name}`),
    ]);
    expect(rows.filter((row) => row.kind === 'service').every((row) => row.foldable && row.folded)).toBe(
      true,
    );
  });

  test('an unfolded service is followed by its instances in inventory order', () => {
    const rows = rowsOf(healthy, { unfolded: new Set(['service:iam']) });
    const index = ids(rows).indexOf('service:iam');
    expect(rows[index]).toMatchObject({ foldable: true, folded: false, depth: 1 });
    expect(ids(rows).slice(index + 1, index + 4)).toEqual([
      'instance:iam@node01',
      'instance:iam@node02',
      'instance:iam@node03',
    ]);
    expect(rows[index + 1]).toMatchObject({ depth: 2, foldable: false });
  });

  test('when services break, the tree gains rows for the broken instances and is otherwise unchanged', () => {
    const added = ['instance:chainfire@node02', 'instance:chainfire@node03', 'instance:flashdns@node02'];
    expect(ids(rowsOf(broken))).toEqual(expect.arrayContaining(added));
    expect(ids(rowsOf(broken)).filter((id) => !added.includes(id))).toEqual(ids(rowsOf(healthy)));
  });
});

describe('the tree filter', () => {
  test('the tree filter requires every word to match the title, verdict or reason, ignoring case', () => {
    expect(ids(rowsOf(broken, { filter: 'FLARE' }))).toEqual(['level:1', 'service:flaredb']);
    expect(ids(rowsOf(broken, { filter: 'blocked chainfire' }))).toEqual(['level:1', 'service:flaredb']);
    expect(rowsOf(broken, { filter: 'blocked nonsense' })).toEqual([]);
    expect(ids(rowsOf(broken, { filter: '   ' }))).toEqual(ids(rowsOf(broken)));
  });

  test('a filter that names a service and a node unfolds the service to show the matching instance', () => {
    const rows = rowsOf(healthy, { filter: 'node02 iam' });
    expect(ids(rows)).toEqual(['level:2', 'service:iam', 'instance:iam@node02']);
    expect(rows[1]).toMatchObject({ foldable: false, folded: false });
  });
});

describe('the tree by dependencies', () => {
  test('the dependency tree shows each service once, under its strongest dependency', () => {
    expect(treeLines(rowsOf(healthy, { mode: 'dependencies' }))).toEqual([
      'chainfire',
      '├─flaredb (requires)',
      '│ └─iam (requires)',
      '│   └─plasmavmc (wants)',
      '├─novanet (wants)',
      '│ └─k8shost (wants)',
      '├─flashdns (wants)',
      '├─fiberlb (wants)',
      '└─lightningstor (wants)',
    ]);
  });

  test('the dependency tree puts the instances of a service before its dependents', () => {
    const rows = rowsOf(healthy, {
      mode: 'dependencies',
      unfolded: new Set(['service:iam', 'service:k8shost']),
    });
    expect(treeLines(rows).slice(2, 11)).toEqual([
      '│ └─iam (requires)',
      '│   │ iam@node01',
      '│   │ iam@node02',
      '│   │ iam@node03',
      '│   └─plasmavmc (wants)',
      '├─novanet (wants)',
      '│ └─k8shost (wants)',
      '│     k8shost@node01',
      '│     k8shost@node02',
    ]);
  });

  test('the dependency tree shows a service as a root, without a dependency type, if the filter hides its parent', () => {
    expect(treeLines(rowsOf(healthy, { mode: 'dependencies', filter: 'chainfire' }))).toEqual(['chainfire']);
    expect(treeLines(rowsOf(healthy, { mode: 'dependencies', filter: 'flaredb' }))).toEqual(['flaredb']);
  });
});

describe('nextProblem', () => {
  const rows = rowsOf(broken);

  test('goes to the next broken row and starts again at the end', () => {
    expect(nextProblem(rows, undefined)).toBe('service:chainfire');
    expect(nextProblem(rows, 'level:1')).toBe('service:chainfire');
    // FlareDB is only a symptom: Chainfire blocks it.
    expect(nextProblem(rows, 'service:chainfire')).toBe('service:flashdns');
    expect(nextProblem(rows, 'service:flaredb')).toBe('service:flashdns');
    expect(nextProblem(rows, 'service:flashdns')).toBe('service:chainfire');
    expect(nextProblem(rows, 'service:gone')).toBe('service:chainfire');
  });

  test("goes from a healthy service to the headline's cause, and from there to the other causes", () => {
    const world = afterPolls(healthy, 2, (target, atMs) =>
      ['iam@node02', 'k8shost@node02'].includes(target.instance) ? failingProbe(atMs, 'refused') : undefined,
    );
    const nextFrom = (id: string, unfolded: readonly string[] = []) =>
      nextProblem(rowsOf(world, { unfolded: new Set(unfolded) }), id, evaluateWorld(world));
    expect(nextFrom('service:novanet')).toBe('service:iam');
    expect(nextFrom('service:iam')).toBe('service:k8shost');
    expect(nextFrom('instance:k8shost@node01', ['service:k8shost'])).toBe('instance:k8shost@node02');
  });

  test('falls back to blocked or unknown rows if no row is broken, and skips services that are starting', () => {
    const symptomRows = rows.filter((row) => row.id === 'service:flaredb' || row.id === 'service:iam');
    expect(nextProblem(symptomRows, 'service:iam')).toBe('service:flaredb');
    expect(nextProblem(rowsOf(worldWithNodes(3)), 'service:iam')).toBe('service:plasmavmc');
    const refusingWorld = afterPolls(healthy, 2, (target, atMs) =>
      target.instance === 'iam@node02' || target.instance === 'k8shost@node02'
        ? failingProbe(atMs, 'refused')
        : undefined,
    );
    const startingFor = (elapsedMs: number) => ({
      active: 'activating',
      sub: 'start',
      inactiveExitMs: 1_000_000 - elapsedMs,
    });
    const startingWorld = withSnapshot(refusingWorld, 'node02', [
      makeUnit('iam', startingFor(2000)),
      makeUnit('k8shost', startingFor(2000)),
    ]);
    expect(evaluateWorld(startingWorld).services.get('iam')?.verdict).toBe('starting');
    expect(nextProblem(rowsOf(startingWorld), 'level:1')).toBeUndefined();
    const lateWorld = withSnapshot(refusingWorld, 'node02', [
      makeUnit('iam', startingFor(2000)),
      makeUnit('k8shost', startingFor(90_000)),
    ]);
    expect(nextProblem(rowsOf(lateWorld), 'level:1')).toBe('service:k8shost');
  });

  test('returns to the same row if it is the only problem, and finds none in a healthy tree', () => {
    const singleProblemRows = rows.filter((row) => row.id === 'service:flashdns' || row.id === 'service:iam');
    expect(nextProblem(singleProblemRows, 'service:flashdns')).toBe('service:flashdns');
    expect(nextProblem(rowsOf(healthy), 'service:iam')).toBeUndefined();
  });
});
