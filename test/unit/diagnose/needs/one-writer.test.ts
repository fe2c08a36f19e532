/** A database of which one member takes changes, asked as Patroni is: who leads is chosen elsewhere. */
import { describe, expect, it } from 'vitest';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { known } from '../../../helpers/known.ts';
import { degradedSentence, twoLeadersSentence, unreachableNode } from '../../../helpers/screen-text.ts';
import { topologyOf } from '../shop.ts';
import { type Answers, fail, judged, looked, pass, rounds, unit, type World, worldOf } from '../world.ts';

const patroni = known('patroni');

const checks = [...patroni.checks.slice(0, 2), { id: 'exporter', kind: 'tcp', port: 9187 }];
const topology = topologyOf(
  JSON.stringify({
    name: 'x',
    services: [{ name: 'db', unit: 'db.service', quorum: patroni.quorum, checks }],
  }),
);

const fresh = (): World => worldOf(3, undefined, topology);
const well = (): World => rounds(fresh(), 3);

type Said = { readonly role?: string; readonly state?: string; readonly refuses?: string } | 'dark';

/** What the members say; the others are well. */
const saying =
  (members: Readonly<Record<string, Said>>): Answers =>
  (target, atMs) => {
    const said = members[target.node];
    if (said === 'dark') return fail(atMs, 'timeout');
    if (said === undefined) return undefined;
    if (said.refuses === target.spec.id) return fail(atMs, 'refused');
    const { role, state } = said;
    const json = { ...(role && { role }), ...(state && { state }) };
    return target.spec.id === 'role' ? pass(target, atMs, json) : undefined;
  };

const judgedWhen = (count: number, members: Readonly<Record<string, Said>>, world = well()): Cluster =>
  judged(rounds(world, count, saying(members)));

const replicas = { node01: { role: 'replica' }, node02: { role: 'replica' }, node03: { role: 'replica' } };

describe('a database with one writer', () => {
  it('rejects writes when the leader keeps its role, but not its PostgreSQL', () => {
    const paused = { node01: { state: 'stopped', refuses: 'clients' } };
    expect(judgedWhen(20, paused).headline).toMatchObject({
      verdict: 'down',
      sentence: 'db has no leader: 2 of 3 members answer.',
      cause: expect.stringContaining('db on node01'),
    });
    const world = rounds(well(), 20, saying(paused));
    expect(judged(rounds(world, 1)).verdict).toBe('ok');
  });

  it.each<[string, Said]>([
    ['it says that its start has failed, but takes connections', { state: 'start failed' }],
    ['only its exporter is down', { refuses: 'exporter' }],
    ['its port is closed for this host', { refuses: 'clients' }],
  ])('still has a leader when %s', (_, said) => {
    const { verdict, services } = judgedWhen(20, { node01: said });
    expect(verdict).toBe('degraded');
    expect(services.get('db')?.quorum).toMatchObject({ status: 'held', leader: 'node01' });
  });

  it('may have a leader that this host does not reach', () => {
    const { headline, services } = judgedWhen(20, { node01: 'dark' });
    expect(headline.sentence).toBe(`${unreachableNode('node01')}, which affects 1 instance.`);
    expect(headline.users).toBe('It is not known here whether db has a leader.');
    expect(services.get('db')?.quorum?.status).toBe('unknown');
  });

  it('stays lost until a leader is seen, also while a member reboots', () => {
    const lost = rounds(well(), 8, saying(replicas));
    expect(judged(lost).verdict).toBe('down');
    const { node01: _, ...others } = replicas;
    expect(judgedWhen(4, { ...others, node01: 'dark' }, lost).services.get('db')?.verdict).toBe('down');
    expect(judgedWhen(1, {}, lost).verdict).toBe('ok');
  });

  it('hands its leadership over without an alarm', () => {
    for (const count of [1, 2, 5]) expect(judgedWhen(count, replicas).verdict).toBe('ok');
    expect(judgedWhen(6, replicas).headline.sentence).toBe('db has no leader: 3 of 3 members answer.');
  });

  it('is not healthy for a first look that finds no leader', () => {
    expect(judgedWhen(2, replicas, fresh()).verdict).toBe('starting');
    expect(judgedWhen(7, replicas, fresh()).verdict).toBe('down');
  });

  it('is starting as long as its first leader is', () => {
    const members = { node02: { role: 'replica' }, node03: { role: 'replica' }, node01: { refuses: 'role' } };
    const starting = unit('db', { active: 'activating', sub: 'start', inactiveExitMs: 999_000 });
    const world = looked(rounds(fresh(), 2, saying(members)), 'node01', [starting]);
    expect(judged(world).verdict).toBe('starting');
  });

  it('has two leaders, unless the old one is giving way', () => {
    const old = (state: string) => ({ node01: { role: 'master', state }, node02: { role: 'master' } });
    expect(judgedWhen(12, old('running')).headline.sentence).toBe(
      twoLeadersSentence('db', 'node01', 'node02'),
    );
    expect(judgedWhen(12, old('stopping')).headline.sentence).toBe(
      degradedSentence('db', 'node01', 'status stopping'),
    );
  });

  it('elects another leader when the present one is stopped', () => {
    const world = well();
    const stop = { kind: 'instance', service: 'db', node: 'node01' } as const;
    expect(whatIf(judged(world), stop).severity).toBe('safe');
  });
});
