import { describe, expect, it } from 'vitest';
import { recentActionTexts } from '../../../../src/act/audit/recent-actions.ts';
import type { AuditEnd, AuditEntry } from '../../../../src/act/audit/records.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { healthyWorld, inventoryOf } from '../world.ts';

const HERE = { cluster: 'test', nodes: [] };
const SENT = Date.UTC(2026, 10, 23, 9);
const UNIT = 'fiberlb.service';
const LOCAL = { host: 'jump1', pid: 4711, start: '99' };

const entryOf = (changes: Partial<AuditEntry> = {}): AuditEntry => ({
  id: 'j1',
  atMs: SENT,
  cluster: 'test',
  verb: 'restart',
  target: 'fiberlb@node02',
  node: 'node02',
  units: [UNIT],
  user: { name: 'root', sudoUser: 'alice' },
  writer: LOCAL,
  commands: [],
  commandLines: [],
  propagatesTo: [],
  starts: [],
  expectedMs: 5000,
  before: new Map([[UNIT, 'before']]),
  ...changes,
});

const end = (outcome: string, message = ''): AuditEnd => ({
  atMs: SENT + 1000,
  outcome,
  message,
  left: false,
  runs: new Map(),
});

describe('recent actions of others', () => {
  const world = healthyWorld(inventoryOf(3), SENT);
  const plan = planRestart({
    cluster: world.cluster(),
    instance: 'fiberlb@node02',
    sudo: true,
  });
  const actor = { user: { name: 'root', sudoUser: 'bob' }, writer: { host: 'jump1', pid: 1 } };
  const recent = (...entries: AuditEntry[]): readonly string[] =>
    recentActionTexts(entries, HERE, [plan], actor, SENT + 180_000);

  it('include those on the same unit and on its node', () => {
    expect(recent(entryOf({ end: end('succeeded', 'recovered in 6 s') }))).toEqual([
      'alice restarted fiberlb@node02 3 min ago: recovered in 6 s',
    ]);
    expect(recent(entryOf({ user: { name: 'bob' } }))).toEqual([
      'you (in another console) restarted fiberlb@node02 3 min ago: no outcome yet',
    ]);
    expect(recent(entryOf({ verb: 'stop', target: 'node02', units: ['iam.service'] }))).toHaveLength(1);
  });

  it('exclude own, old and unrelated actions', () => {
    expect(
      recent(
        entryOf({ writer: actor.writer }),
        entryOf({ node: 'node01' }),
        entryOf({ cluster: 'other' }),
        entryOf({ atMs: SENT - 600_000 }),
        entryOf({ target: 'iam@node02', units: ['iam.service'] }),
      ),
    ).toEqual([]);
  });

  it('are at most two, the newest first', () => {
    const many = [1, 2, 3].map((minute) => entryOf({ atMs: SENT + minute * 30_000, verb: 'stop' }));
    expect(recent(...many).map((message) => message.match(/\d+ (?:min|s) ago/u)?.[0])).toEqual([
      '1 min ago',
      '2 min ago',
    ]);
  });

  it('are listed once each for a rollout, if they concern any of its steps', () => {
    const steps = ['node01', 'node02'].map((node) => ({ ...plan, target: { ...plan.target, node } }));
    const acts = [
      entryOf({ target: 'fiberlb@node01', node: 'node01' }),
      entryOf({ node: 'node03' }),
      entryOf({ atMs: SENT + 60_000 }),
    ];
    expect(recentActionTexts(acts, HERE, [...steps, plan], actor, SENT + 180_000)).toEqual([
      'alice restarted fiberlb@node02 2 min ago: no outcome yet',
      'alice restarted fiberlb@node01 3 min ago: no outcome yet',
    ]);
    const onNode = { atMs: SENT + 30_000, text: 'carol stopped fiberlb@node01' };
    expect(recentActionTexts(acts, HERE, steps, actor, SENT + 180_000, [onNode])).toEqual([
      'alice restarted fiberlb@node02 2 min ago: no outcome yet',
      'carol stopped fiberlb@node01',
    ]);
  });
});
