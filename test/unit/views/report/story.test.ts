/** Tests that a report tells what the top of the screen told. */
import { describe, expect, it } from 'vitest';
import { changeText } from '../../../../src/diagnose/clues/changes.ts';
import { cluesOf } from '../../../../src/diagnose/clues/clues.ts';
import { createIncident, type Incident } from '../../../../src/history/incident/incident.ts';
import type { RootCause } from '../../../../src/model/cause.ts';
import type { Change } from '../../../../src/model/change.ts';
import { toMarkdown } from '../../../../src/views/report/document.ts';
import { reportBlocks } from '../../../../src/views/report/report.ts';
import { type Answers, fail, judged, pass, round, START, silentOn, worldOf } from '../../diagnose/world.ts';

type Part = {
  readonly seconds: number;
  readonly answers?: Answers;
  /** What the causes have logged. */
  readonly log?: RootCause['log'];
  /** What node02 remembers from now on. */
  readonly changes?: readonly Change[];
};

const watched = (...story: readonly Part[]) => {
  const { add, incident } = createIncident();
  let world = worldOf();
  for (const { seconds, answers, log, changes } of story) {
    const told = changes && { atMs: world.nowMs, hasJournal: false, changes };
    if (told) world = { ...world, facts: { ...world.facts, changes: new Map([['node02', told]]) } };
    for (let poll = 0; poll < seconds / 2; poll += 1) {
      world = round(world, answers);
      const cluster = world.previous ?? judged(world);
      add({ ...world, cluster: { ...cluster, causes: cluster.causes.map((cause) => ({ ...cause, log })) } });
    }
  }
  const found = incident();
  if (found === undefined) throw new Error('nothing was wrong');
  return { incident: found, cluster: judged(world) };
};

const written = (incident: Incident, zone: number | string = 0): string =>
  toMarkdown(reportBlocks('', [{ incident, acts: [], evidence: [], screens: [] }], zone));
const reportOf = (...story: readonly Part[]): string => written(watched(...story).incident);

const WELL = { seconds: 20 };
const gone = (seconds: number, ...ids: readonly string[]): Part => ({ seconds, answers: silentOn(...ids) });
const QUORUM = ['chainfire@node02', 'chainfire@node03'];
const twoLeaders: Answers = (target, atMs) =>
  target.instance === 'chainfire@node02' ? pass(target, atMs, { raft: 'leader' }) : undefined;

describe('a report', () => {
  it('has the name of a lost quorum, although something less bad lasted longer', () => {
    const novanet = ['novanet@node01', 'novanet@node02', 'novanet@node03'];
    const text = reportOf(WELL, gone(10, ...QUORUM), gone(200, ...novanet), WELL);
    expect(text).toMatch(/^## Chainfire has lost its quorum/mu);
    expect(text).toMatch(/^### The cause\n\nchainfire on node02, node03: /mu);
  });

  it.each([
    [
      'came after a part was mended',
      [gone(10, ...QUORUM), { ...gone(10, 'chainfire@node02'), log: 'bad magic' }],
    ],
    ['was not the last one', [{ ...gone(10, ...QUORUM), log: 'bad magic' }, gone(10, ...QUORUM)]],
    ['is of a lesser cause', [gone(10, ...QUORUM), { ...gone(10, 'novanet@node01'), log: 'bad magic' }]],
  ])('has the fatal line of a log that %s', (_, story) => {
    expect(reportOf(WELL, ...story, WELL)).toContain('Its log said: bad magic');
  });

  it.each([
    ['was over before', [gone(30, 'novanet@node01'), { seconds: 50 }, gone(66, ...QUORUM)]],
    ['came after it', [gone(66, ...QUORUM), { seconds: 50 }, gone(30, 'novanet@node01')]],
    ['took the spare vote', [gone(80, 'chainfire@node02'), gone(66, ...QUORUM)]],
    [
      'outlasted it',
      [gone(40, 'novanet@node01'), gone(66, 'novanet@node01', ...QUORUM), gone(40, 'novanet@node01')],
    ],
  ])('does not add to an outage the time of a stop that %s', (_, story) => {
    const text = reportOf(WELL, ...story, WELL);
    expect(text).toContain('plasmatop showed it for 1 min 4 s,');
    expect(text).toMatch(/^\| until (?:the cluster was well|it was over) \| 1 min \d s \|$/mu);
    expect(text).toMatch(/^Not counted in this time: "\w+ is down on node0[12]/mu);
  });

  it.each([16, 60])('does not give a timeout the cause of a fault that ended %d s before it', (seconds) => {
    const answers: Answers = ({ instance }, atMs) =>
      instance === 'iam@node01' ? fail(atMs, 'timeout') : undefined;
    const earlier = { ...gone(40, 'iam@node01'), log: 'bad magic' };
    const causesWith = (later: Part) => watched(WELL, earlier, { seconds }, later, WELL).incident.causes;
    const refused = { why: expect.stringMatching(/refused/u), log: 'bad magic' };
    const timeout = { why: expect.stringMatching(/time|no answer/u), log: undefined };
    expect(causesWith({ seconds: 20, answers })).toMatchObject([refused, timeout]);
    expect(causesWith({ seconds: 80, answers })).toMatchObject([timeout, refused]);
  });

  it('has one cause for the same fault that is soon back', () => {
    const fault = gone(20, 'iam@node01');
    expect(watched(WELL, fault, { seconds: 16 }, fault, WELL).incident.causes).toHaveLength(1);
  });

  it('does not end an outage where all looked well for one poll', () => {
    const text = reportOf(WELL, gone(66, ...QUORUM), gone(20, 'iam@node01'), WELL);
    expect(text).toContain('plasmatop showed it for 1 min 24 s,');
  });

  it('dates two leaders from the election of the second', () => {
    const { incident, cluster } = watched(
      WELL,
      gone(10, 'iam@node01'),
      { seconds: 70 },
      { seconds: 20, answers: twoLeaders },
    );
    expect(incident.worst.sentence).toMatch(/two leaders/u);
    expect(incident.toMs).toBeUndefined();
    expect(cluster.causes).toMatchObject([{ sinceMs: START + 102_000 }]);
    expect(incident.causes[0]?.began?.fromMs).toBe(START + 100_000);
  });

  const path = '/etc/systemd/system/chainfire.service.d/hardening.conf';
  const edit: Change = { kind: 'file', path, atMs: START + 19_000 };
  const changes: readonly Change[] = [{ kind: 'boot', atMs: START - 86_400_000 }, edit];
  const changed = watched(WELL, gone(6, ...QUORUM), { ...gone(20, ...QUORUM), changes });

  it('lists what changed shortly before, although the nodes told it later', () => {
    const [, section = ''] = /^### What changed\n\n([^#]*)/mu.exec(written(changed.incident)) ?? [];
    expect(section.trim().split('\n').slice(4)).toEqual([`| 20:53:39 | node02 | ${changeText(edit)} |`]);
    expect(section).toContain('No journal of node02');
    expect(reportOf({ ...WELL, changes }, gone(10, ...QUORUM))).toContain(
      'That is not known: no node has told its changes.',
    );
  });

  it('has the clues under their cause', () => {
    const { incident, cluster } = changed;
    expect(incident.causes.map(({ clues }) => clues)).toEqual(
      cluster.causes.map((one) => cluesOf(one, cluster)),
    );
    const clues = [{ label: 'odd', grade: 'inferred', text: 'only node03 has it' }] as const;
    const causes = incident.causes.map((cause) => ({ ...cause, clues }));
    expect(written({ ...incident, causes })).toMatch(/^chainfire on .*\n\n.*only node03 has it/mu);
  });

  it('draws the cluster, the services that were not well, and the changes on one line of time', () => {
    const text = reportOf({ ...WELL, changes }, gone(20, 'iam@node01'), gone(20, ...QUORUM), WELL);
    expect(text).toMatch(/^ {4}cluster +─+▒+─?█+─+$/mu);
    expect(text).toMatch(/^ {4}chainfire +─+█+─+$/mu);
    const columnOf = (lane: string, mark: string) =>
      new RegExp(`^ {4}${lane} .*$`, 'mu').exec(text)?.[0].indexOf(mark) ?? Number.NaN;
    expect(columnOf('changes', '◆')).toBeGreaterThan(columnOf('cluster', '─'));
    expect(columnOf('changes', '◆')).toBeLessThan(columnOf('iam', '▒'));
  });

  it('tells the two hours apart that the end of summer time gives the same times', () => {
    const { incident } = changed;
    const at = (from: string, to: string): string => {
      const [fromMs, toMs] = [Date.parse(from), Date.parse(to)];
      return written({ ...incident, fromMs, toMs, causes: [], headlines: [], changes: [] }, 'Europe/Berlin');
    };
    expect(at('2026-10-25T00:30Z', '2026-10-25T01:30Z')).toContain('from 02:30:00 UTC+2 to 02:30:00 UTC+1.');
    expect(at('2026-10-25T01:10Z', '2026-10-25T01:20Z')).toContain('from 02:10:00 UTC+1 to 02:20:00 UTC+1.');
    expect(at('2026-10-25T03:10Z', '2026-10-25T03:20Z')).toContain('from 04:10:00 to 04:20:00.');
  });
});
