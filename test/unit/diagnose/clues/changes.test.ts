import { expect, it } from 'vitest';
import { lastChangeText } from '../../../../src/diagnose/clues/changes.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import type { Change } from '../../../../src/model/node-changes.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { pattern, READ_LOG } from '../../../helpers/screen-text.ts';
import { judged, looked, rounds, seen, silentOn, unit, worldOf } from '../world.ts';

const NODES = ['node02', 'node03'];
const well = rounds(worldOf(3), 3);
const file = (path: string, agoS: number): Change => ({ kind: 'file', path, atMs: -agoS * 1000 });
const sudo = (command: string, agoS: number): Change => ({
  kind: 'sudo',
  who: 'mara',
  command,
  atMs: -agoS * 1000,
});
const pack = (name: string, agoS: number): Change => ({
  kind: 'package',
  name,
  from: '1',
  to: '2',
  atMs: -agoS * 1000,
});

/** The times of the changes count from the first failed check. */
const clusterOf = (
  changes: readonly Change[],
  nodes = NODES,
  times: Partial<UnitFacts> = {},
  workedAtMs = 0,
) => {
  const failed = unit('iam', { active: 'failed', sub: 'failed', result: 'exit-code', ...times });
  const broken = rounds(well, 3, silentOn(...NODES.map((node) => `iam@${node}`)));
  const answer = changes.map((change) => ({ ...change, atMs: well.nowMs + 2000 + change.atMs }));
  const parts = [{ path: '/usr/bin/authd', role: 'program' }] as const;
  const manifest = {
    atMs: broken.nowMs,
    units: [{ unit: 'iam.service', parts, package: { name: 'auth', version: '2' } }],
  };
  return judged(
    seen(
      NODES.reduce((world, node) => looked(world, node, [failed], 9_000_000), broken),
      nodes.flatMap((node) => [
        {
          kind: 'changes',
          node,
          response: { atMs: broken.nowMs, hasJournal: true, changes: answer },
        } as const,
        { kind: 'manifest', node, response: manifest } as const,
        {
          kind: 'logSamples',
          node,
          response: [{ unit: 'iam.service', atMs: broken.nowMs, lines: [], workedAtMs }],
        } as const,
      ]),
    ),
  );
};

const clue = (...given: Parameters<typeof clusterOf>) => {
  const cluster = clusterOf(...given);
  const [cause] = cluster.causes;
  return cause && lastChangeText(cause, cluster);
};

const DROP_IN = '/etc/systemd/system/iam.service.d/hardening.conf';

it.each([
  [[file(DROP_IN, 3), sudo('systemctl restart iam', 1)], 'hardening.conf changed 3 s'],
  [[file(DROP_IN, 60), sudo('systemctl stop iam', 1)], 'mara ran sudo systemctl stop iam 1 s'],
  [[pack('auth', 9), file('/usr/bin/authd', 8)], 'auth 1 → 2 9 s'],
  [[file('/usr/bin/authd.gone', 2), pack('vim', 1)], 'authd.gone changed 2 s'],
  [[file('/etc/default/iam', 2)], '/etc/default/iam changed 2 s'],
  [[pack('plugins', 9), file('/etc/iam/plugins.conf', 8)], 'plugins 1 → 2 9 s'],
  [
    [file('/etc/systemd/system/a.target.wants/iam.service', 1), sudo('systemctl stop ia*', 2)],
    'mara ran sudo systemctl stop ia* 2 s',
  ],
  [[sudo('nft -f rules', 5)], 'mara ran sudo nft -f rules 5 s'],
  [
    [sudo('systemctl restart iam', 5), sudo('systemctl reset-failed iam', 1)],
    'mara ran sudo systemctl restart iam 5 s',
  ],
])('names the most telling change: %#', (changes, text) => {
  expect(clue(changes)).toBe(`${text} before, on both nodes`);
});

it('says which of the nodes have it', () => {
  expect(clue([file(DROP_IN, 1)], ['node03'])).toBe('hardening.conf changed 1 s before, on node03');
});

it('names nothing that is unrelated, old, or came later', () => {
  expect(clue([file(DROP_IN, 7200), file('/etc/miami.conf', 1), file(DROP_IN, -5)])).toBeUndefined();
});

it('soon forgets a file that came with many others', () => {
  const others = Array.from({ length: 9 }, (_, index) => file(`/etc/${index}`, 300));
  expect(clue([file(DROP_IN, 300)])).toContain('hardening.conf changed 5 min before');
  expect(clue([...others, file(DROP_IN, 300)])).toBeUndefined();
});

it('names an old change that the failed start was the first to read', () => {
  const started = (activeEnterMs: number) =>
    clue([file(DROP_IN, 7200)], NODES, { activeEnterMs, inactiveExitMs: 8_995_000 });
  expect(started(1000)).toBe('hardening.conf changed 2 h before, on both nodes');
  expect(started(5_000_000)).toBeUndefined();
});

const BRIEF = { inactiveExitMs: 8_995_000, activeEnterMs: 8_995_000, activeExitMs: 8_995_200 };

it('takes a moment of being active for a failed start', () => {
  expect(clue([file(DROP_IN, 7200)], NODES, BRIEF)).toContain('hardening.conf changed');
});

it('puts the undoing of a change before a step that is only a guess', () => {
  const first = (change: Change, facts: Partial<UnitFacts>) =>
    nextSteps(clusterOf([change], NODES, facts))[0]?.message;
  const running = {
    active: 'active',
    sub: 'running',
    result: 'success',
    inactiveExitMs: 8_940_000,
    activeEnterMs: 8_940_000,
  };
  expect(first(pack('auth', 9), BRIEF)).toBe('go back to auth 1: iam on node02, node03');
  expect(first(file(DROP_IN, 70), running)).toMatch(/^undo the change to hardening.conf/u);
  expect(first(file(DROP_IN, 10), running)).toMatch(pattern`^${READ_LOG}`);
});

it('neither names nor undoes a file that the unit has had since before its first start', () => {
  const given = [[file(DROP_IN, 70)], NODES, BRIEF, well.nowMs - 60_000] as const;
  expect(clue(...given)).toBeUndefined();
  expect(nextSteps(clusterOf(...given))[0]?.message).toMatch(pattern`^${READ_LOG}`);
});

it('does not take the file of a neighbour with a longer name for its own', () => {
  expect(clue([file('/etc/iam-exporter/main.conf', 3)])).toBeUndefined();
});

const switched = (changed: readonly string[], dropped: readonly string[] = []): Change => ({
  kind: 'activation',
  atMs: -9000,
  from: 2,
  to: 3,
  units: { changed, dropped },
  undo: 'nixos-rebuild switch --rollback',
});

it('blames a switch of NixOS only for the units that it has changed', () => {
  expect(clue([switched(['iam.service'])])).toBe(
    'NixOS went from generation 2 to 3 (changed iam) 9 s before, on both nodes',
  );
  expect(clue([switched(['iam-exporter.service'])])).toBeUndefined();
});

it.each([
  [switched(['iam.service']), BRIEF],
  [switched([], ['iam.service']), { load: 'not-found', active: 'inactive', sub: 'dead', result: 'success' }],
])('advises the command that undoes a switch, and does not run it: %#', (change, facts) => {
  const [step] = nextSteps(clusterOf([change], ['node02'], facts));
  expect(step?.why).toBe('as root on node02: nixos-rebuild switch --rollback');
  expect(step?.action).toBeUndefined();
});
