/** Tests how later actions in the audit log end failed attempts and the maintenance windows of stops. */

import { describe, expect, it } from 'vitest';
import { failedAttemptsIn } from '../../../../src/act/audit/failed-attempts.ts';
import { maintenanceIn } from '../../../../src/act/audit/maintenance-windows.ts';
import { type AuditEntry, nodeOfTarget } from '../../../../src/act/audit/records.ts';
import { RETRY_AFTER_MS } from '../../../../src/diagnose/clues/failed-attempts.ts';
import { targetName } from '../../../../src/model/actions/action-name.ts';
import { inventoryOf, topology } from '../world.ts';

const cluster = { topology, inventory: inventoryOf(2) };

const entry = (verb: string, target: string, outcome: string, units = ['iam.service']): AuditEntry => ({
  id: `${verb} ${target}`,
  atMs: 0,
  cluster: 'test',
  verb,
  target,
  node: nodeOfTarget(target),
  units,
  user: { name: 'alice' },
  commands: [],
  commandLines: [],
  propagatesTo: [],
  starts: [],
  expectedMs: 0,
  previousRuns: new Map(units.map((unit) => [unit, 'before'])),
  end: { atMs: 0, outcome, message: '', interrupted: false, runs: new Map() },
});

describe('a failed attempt', () => {
  const failure = entry('bring-up', 'node01', 'failed');
  const failedTargets = (entries: readonly AuditEntry[], nowMs = 0) =>
    failedAttemptsIn(entries, cluster, nowMs).map(({ target }) => targetName(target));

  it('a failed attempt to bring up a node is forgotten once the retry delay has passed, so that the action can be recommended again', () => {
    expect(failedTargets([failure], RETRY_AFTER_MS - 1)).toEqual(['node01']);
    expect(failedTargets([failure], RETRY_AFTER_MS)).toEqual([]);
  });

  it('a failed bring-up is forgotten after a successful restart on the same node, but not after a restart elsewhere or of unknown outcome', () => {
    expect(failedTargets([failure, entry('restart', 'iam@node01', 'succeeded')])).toEqual([]);
    expect(failedTargets([failure, entry('restart', 'iam@node02', 'succeeded')])).toEqual(['node01']);
    expect(failedTargets([failure, entry('restart', 'iam@node01', 'unknown')])).toEqual(['node01']);
  });
});

describe('the maintenance window of a stopped node', () => {
  const units = ['iam.service', 'fiberlb.service'];
  const silencedAfterStart = (target: string) =>
    maintenanceIn(
      [entry('stop', 'node01', 'succeeded', units), entry('start', target, 'succeeded')],
      cluster,
    ).flatMap(({ runs }) => [...(runs?.keys() ?? [])]);

  it('the maintenance window of a stopped node no longer covers a unit that was started again', () => {
    expect(silencedAfterStart('iam@node01')).toEqual(['fiberlb.service']);
  });

  it('the maintenance window of a stopped node is not affected by a start on another node', () => {
    expect(silencedAfterStart('iam@node02')).toEqual(units);
  });
});
