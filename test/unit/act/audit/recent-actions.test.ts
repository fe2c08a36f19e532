/**
 * Tests the lines in a confirmation that list recent actions of other operators. Bob is about to restart fiberlb on
 * node02, and the audit entries are Alice's unless a test overrides the user.
 */

import { describe, expect, it } from 'vitest';
import { recentActionTexts } from '../../../../src/act/audit/recent-actions.ts';
import type { AuditEnd, AuditEntry } from '../../../../src/act/audit/records.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { healthyWorld, inventoryOf } from '../world.ts';

const INVENTORY = { cluster: 'test', nodes: [] };
const SENT_AT_MS = Date.UTC(2026, 10, 23, 9);
const UNIT = 'fiberlb.service';
const OTHER_CONSOLE = { host: 'jump1', pid: 4711, start: '99' };

const auditEntry = (changes: Partial<AuditEntry> = {}): AuditEntry => ({
  id: 'j1',
  atMs: SENT_AT_MS,
  cluster: 'test',
  verb: 'restart',
  target: 'fiberlb@node02',
  node: 'node02',
  units: [UNIT],
  user: { name: 'root', sudoUser: 'alice' },
  writer: OTHER_CONSOLE,
  commands: [],
  commandLines: [],
  propagatesTo: [],
  starts: [],
  expectedMs: 5000,
  previousRuns: new Map([[UNIT, 'before']]),
  ...changes,
});

const auditEnd = (outcome: string, message = ''): AuditEnd => ({
  atMs: SENT_AT_MS + 1000,
  outcome,
  message,
  interrupted: false,
  runs: new Map(),
});

describe('recentActionTexts', () => {
  const world = healthyWorld(inventoryOf(3), SENT_AT_MS);
  const plan = planRestart({
    cluster: world.cluster(),
    instance: 'fiberlb@node02',
    sudo: true,
  });
  const actor = { user: { name: 'root', sudoUser: 'bob' }, writer: { host: 'jump1', pid: 1 } };
  const recentTexts = (...entries: AuditEntry[]): readonly string[] =>
    recentActionTexts(entries, INVENTORY, [plan], actor, SENT_AT_MS + 180_000);

  it('lists actions on the same unit, and actions on its whole node', () => {
    expect(recentTexts(auditEntry({ end: auditEnd('succeeded', 'recovered in 6 s') }))).toEqual([
      'alice restarted fiberlb@node02 3 min ago: recovered in 6 s',
    ]);
    expect(recentTexts(auditEntry({ user: { name: 'bob' } }))).toEqual([
      'you (in another console) restarted fiberlb@node02 3 min ago: no outcome yet',
    ]);
    expect(recentTexts(auditEntry({ verb: 'stop', target: 'node02', units: ['iam.service'] }))).toHaveLength(
      1,
    );
  });

  it('omits actions of this console, old actions and actions on other targets', () => {
    expect(
      recentTexts(
        auditEntry({ writer: actor.writer }),
        auditEntry({ node: 'node01' }),
        auditEntry({ clusterId: 'other' }),
        auditEntry({ atMs: SENT_AT_MS - 600_000 }),
        auditEntry({ target: 'iam@node02', units: ['iam.service'] }),
      ),
    ).toEqual([]);
  });

  it('lists at most two actions, the newest first', () => {
    const threeStops = [1, 2, 3].map((minute) =>
      auditEntry({ atMs: SENT_AT_MS + minute * 30_000, verb: 'stop' }),
    );
    expect(recentTexts(...threeStops).map((message) => message.match(/\d+ (?:min|s) ago/u)?.[0])).toEqual([
      '1 min ago',
      '2 min ago',
    ]);
  });

  it('lists each recent action on a target of a planned rollout once, even if two steps have that target', () => {
    const steps = ['node01', 'node02'].map((node) => ({ ...plan, target: { ...plan.target, node } }));
    const entries = [
      auditEntry({ target: 'fiberlb@node01', node: 'node01' }),
      auditEntry({ node: 'node03' }),
      auditEntry({ atMs: SENT_AT_MS + 60_000 }),
    ];
    expect(recentActionTexts(entries, INVENTORY, [...steps, plan], actor, SENT_AT_MS + 180_000)).toEqual([
      'alice restarted fiberlb@node02 2 min ago: no outcome yet',
      'alice restarted fiberlb@node01 3 min ago: no outcome yet',
    ]);
    const actionFromNodeLog = { atMs: SENT_AT_MS + 30_000, text: 'carol stopped fiberlb@node01' };
    expect(
      recentActionTexts(entries, INVENTORY, steps, actor, SENT_AT_MS + 180_000, [actionFromNodeLog]),
    ).toEqual(['alice restarted fiberlb@node02 2 min ago: no outcome yet', 'carol stopped fiberlb@node01']);
  });
});
