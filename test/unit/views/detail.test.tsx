/** Checks parts of the detail page that the frame tests do not show, such as past failures and the effect of a stop. */
import { describe, expect, it } from 'vitest';
import type { InstanceId } from '../../../src/model/inventory.ts';
import type { ProbeResult, UnitFacts } from '../../../src/model/observation.ts';
import { expectedTargets } from '../../../src/model/topology/graph.ts';
import type { Service, Topology } from '../../../src/model/topology.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { QuorumSection } from '../../../src/views/detail/service-sections.tsx';
import { SubjectPage } from '../../../src/views/detail/subject-page.tsx';
import { Preview } from '../../../src/views/parts/page.tsx';
import { withInsecureProbe } from '../../frames/sample-scenes.ts';
import { textOf } from '../../helpers/mount.tsx';
import {
  failedProbeResult,
  healthyProbeResult,
  NOW_MS,
  type Situation,
  sampleStore,
} from '../../helpers/sample-cluster.ts';
import { twoLeaders } from '../../helpers/screen-text.ts';
import { afterPolls, evaluateWorld, failingProbe, passingProbe, worldWithNodes } from '../diagnose/world.ts';

const instancePage = (store: AppStore, id: InstanceId): string =>
  textOf(<SubjectPage id={`instance:${id}`} />, store.getState(), { columns: 100 });

const stopImpactText = (situation: Situation, id: InstanceId): string =>
  /If this instance is stopped\n +(.*)/u
    .exec(instancePage(sampleStore(situation), id))?.[1]
    ?.replace(/\s+/gu, ' ') ?? '';

it.each([
  ['a host', { monotonicMs: 21_000, bootStartedMs: 1000 }],
  ["a container, which has its host's uptime", { monotonicMs: 9_020_000, bootStartedMs: 9_000_000 }],
])('a node is not shown as healthy since before its last boot: %s', (_, clock) => {
  const store = sampleStore('healthy');
  const snapshot = store.getState().facts.units.get('node02');
  if (snapshot === undefined) throw new Error('the sample has no snapshot');
  const rebooted = { ...snapshot, atMs: NOW_MS, ...clock };
  store.dispatch({
    kind: 'observed',
    observations: [{ kind: 'units', node: 'node02', snapshot: rebooted }],
    nowMs: NOW_MS,
  });
  expect(textOf(<SubjectPage id="node:node02" />, store.getState())).toMatch(/since +14:02:11, for 20 s/u);
});

describe('the page of an instance', () => {
  it('the page of a job that waits for its timer says how its last run has ended', () => {
    const store = sampleStore('healthy');
    const before = store.getState().facts.units.get('node02');
    if (before === undefined) throw new Error('the sample has no snapshot');
    const ended = { active: 'inactive', sub: 'dead', execMainCode: 1, exitCode: 0, inactiveEnterMs: 400_000 };
    const triggers = [{ unit: 'fiberlb.timer', active: 'active' }];
    const units = before.units.map((one) =>
      one.unit === 'fiberlb.service' ? { ...one, ...ended, triggers } : one,
    );
    const snapshot = { ...before, units, atMs: NOW_MS, monotonicMs: 1_000_000 };
    store.dispatch({
      kind: 'observed',
      observations: [{ kind: 'units', node: 'node02', snapshot }],
      nowMs: NOW_MS,
    });
    expect(instancePage(store, 'fiberlb@node02')).toMatch(/last run +ended 10 min ago with exit 0/u);
  });

  it('a check whose failure is not yet confirmed does not have the mark of a passing one', () => {
    const store = sampleStore('healthy');
    const result = failedProbeResult(NOW_MS + 1000, 'status', '500 Internal Server Error');
    const observations = [{ kind: 'probe', check: 'iam@node02#health', result }] as const;
    store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS + 1000 });
    expect(instancePage(store, 'iam@node02')).toMatch(/\? health .*500 Internal Server Error/su);
  });

  it('the page of a unit that is down begins with the unit, and not with the checks that fail because of it', () => {
    expect(instancePage(sampleStore('quorum-lost'), 'chainfire@node02')).toMatch(/\n Unit\n.*\n Check\n/su);
  });

  it('the page of a recovered instance shows the first and the last error of the past failure', () => {
    const store = sampleStore('healthy');
    const { topology, inventory } = store.getState();
    const target = expectedTargets(topology, inventory).find((one) => one.id === 'iam@node02#health');
    if (target === undefined) throw new Error('no such check');
    const unavailable: ProbeResult = {
      ...failedProbeResult(NOW_MS + 1000, 'status', '503 Service Unavailable'),
      response: { kind: 'http', status: 503, body: '{"error":"no database"}' },
    };
    const results = [
      unavailable,
      failedProbeResult(NOW_MS + 3000, 'refused', 'connect ECONNREFUSED 10.0.0.2:8080'),
      healthyProbeResult(target, NOW_MS + 5000, 0),
      healthyProbeResult(target, NOW_MS + 7000, 1),
    ];
    for (const result of results) {
      store.dispatch({
        kind: 'observed',
        observations: [{ kind: 'probe', check: target.id, result }],
        nowMs: result.atMs,
      });
    }
    const text = instancePage(store, 'iam@node02');
    expect(text).toContain('failed      14:02:32 to 14:02:34, for 2 s, 4 s ago');
    expect(text).toContain('first error 503 Service Unavailable {"error":"no database"}');
    expect(text).toContain('last error  connect ECONNREFUSED 10.0.0.2:8080');
  });

  it('the page of an instance warns if its check did not verify the certificate', () => {
    const store = sampleStore('healthy');
    expect(instancePage(store, 'chainfire@node01')).not.toContain('NOT VERIFIED');
    withInsecureProbe(store);
    expect(instancePage(store, 'chainfire@node01')).toMatch(/tls +NOT VERIFIED/u);
  });

  it('the page of a discovered service notes that the service is partly guessed', () => {
    const state = sampleStore('healthy').getState();
    const pageOf = (topology: Topology): string =>
      textOf(<SubjectPage id="service:iam" />, { ...state, topology }, { columns: 100 });
    expect(pageOf({ ...state.topology, isDiscovered: true })).toContain('found on the nodes, partly guessed');
    expect(pageOf(state.topology)).not.toContain('found on the nodes');
  });

  it('a failed first-boot step appears on the page of its own instance, not on the pages of other instances', () => {
    const store = sampleStore('healthy');
    const { facts } = store.getState();
    const snapshot = facts.units.get('node03');
    const [unit] = snapshot?.units ?? [];
    if (snapshot === undefined || unit === undefined) throw new Error('the sample has no snapshot');
    const step = {
      ...unit,
      unit: 'flaredb-cluster-join.service',
      active: 'failed',
      sub: 'failed',
      result: 'exit-code',
      exitCode: 1,
    };
    store.dispatch({
      kind: 'observed',
      observations: [
        {
          kind: 'units',
          node: 'node03',
          snapshot: { ...snapshot, atMs: NOW_MS, units: [...snapshot.units, step] },
        },
      ],
      nowMs: NOW_MS,
    });
    expect(instancePage(store, 'flaredb@node03')).toMatch(
      /first boot +flaredb-cluster-join · failed \(failed\) for \d+ s · exit 1 \(exit-code\)/u,
    );
    expect(instancePage(store, 'flaredb@node02')).not.toContain('first boot');
    expect(instancePage(store, 'iam@node03')).not.toContain('first boot');
  });

  const pageWithUnits = (id: InstanceId, changes: (unit: UnitFacts) => UnitFacts): string => {
    const store = sampleStore('healthy');
    const node = id.split('@')[1] ?? '';
    const snapshot = store.getState().facts.units.get(node);
    if (snapshot === undefined) throw new Error('the sample has no snapshot');
    const units = snapshot.units.map(changes);
    store.dispatch({
      kind: 'observed',
      observations: [{ kind: 'units', node, snapshot: { ...snapshot, atMs: NOW_MS, units } }],
      nowMs: NOW_MS,
    });
    return instancePage(store, id);
  };

  const NEVER_STARTED = {
    inactiveExitMs: undefined,
    activeEnterMs: undefined,
    inactiveEnterMs: undefined,
    conditionMs: undefined,
  };

  it.each<readonly [Partial<UnitFacts>, RegExp]>([
    [{ load: 'masked' }, /load +masked: unit is masked\n +repair +systemctl unmask iam\.service/u],
    [{ load: 'bad-setting' }, /load +bad-setting: .*\n +repair +systemd-analyze verify iam\.service/u],
    [
      { active: 'inactive', sub: 'dead', condition: false, conditionMs: 5 },
      /repair +systemctl status iam\.service names it/u,
    ],
    [
      { ...NEVER_STARTED, active: 'inactive', sub: 'dead', unitFile: 'enabled' },
      /repair +journalctl -b \| grep 'ordering cycle'/u,
    ],
    [{ load: 'not-found', active: 'inactive' }, /answers, but its unit is stopped/u],
    [{ active: 'inactive', sub: 'dead' }, /another process holds its port/u],
    [{ unitFile: 'disabled' }, /note +it will not start after a reboot: systemctl enable iam\.service/u],
    [{ needsReload: true }, /note +its file changed on disk: systemctl daemon-reload/u],
    [
      { memory: { used: 509 * 1024 ** 2, limit: 512 * 1024 ** 2, high: 500 * 1024 ** 2 } },
      /memory +509 MiB used · limit 512 MiB · slowed down by MemoryHigh=/u,
    ],
  ])(
    'the page of an instance shows an explanation or a repair command for a unit problem: %j',
    (facts, expected) => {
      const text = pageWithUnits('iam@node02', (unit) =>
        unit.unit === 'iam.service' ? { ...unit, ...facts } : unit,
      );
      expect(text).toMatch(expected);
      expect(instancePage(sampleStore('healthy'), 'iam@node02')).not.toMatch(/^ +(note|repair|load) /mu);
    },
  );

  it('the page of an instance shows which units would stop with the instance, and the remaining votes', () => {
    expect(stopImpactText('healthy', 'fiberlb@node02')).toBe(
      'No other unit would stop. Safe: 2 of 3 FiberLB instances remain, no user impact.',
    );
    expect(stopImpactText('healthy', 'flaredb@node02')).toContain(
      'iam and 2 first-boot steps would stop too. Safe',
    );
    expect(stopImpactText('node-lost', 'flaredb@node01')).toContain("Breaks FlareDB's quorum: 1 of 3.");
    expect(stopImpactText('quorum-lost', 'chainfire@node02')).toBe('');
  });
});

describe('the page of a service', () => {
  const state = sampleStore('healthy').getState();
  const pageWith = (change: Partial<Service>, id = 'service:flaredb'): string => {
    const services = state.topology.services.map((one) => ({ ...one, ...change }));
    const topology = { ...state.topology, services };
    return textOf(<SubjectPage id={id} />, { ...state, topology, cluster: { ...state.cluster, topology } });
  };

  it('the page of a critical service has a "critical" line, which other service pages omit', () => {
    expect(pageWith({})).toMatch(/critical +yes/u);
    expect(pageWith({ critical: { value: false } })).not.toMatch(/^ +critical /mu);
  });

  it('the page of a service says primary and standby for a replicated database, and leader and follower for a Raft group', () => {
    const database = { replication: 'async' } as const;
    expect(pageWith({})).toMatch(/node01 .* leader\n.*node02 .* follower/u);
    expect(pageWith(database)).toMatch(/node01 .* primary\n.*node02 .* replica/u);
    expect(pageWith(database, 'instance:flaredb@node01')).toMatch(/role +primary/u);
    expect(pageWith(database, 'instance:flaredb@node02')).toMatch(/role +replica/u);
  });

  it('the page of a service shows the vote count and "the quorum holds" while all members are healthy', () => {
    expect(pageWith({})).toMatch(/votes +3 of 3, 2 needed: the quorum holds/u);
  });
});

describe('a preview', () => {
  it.each([
    ['service:chainfire', /When Chainfire fails[\s\S]*About Chainfire/u],
    ['instance:chainfire@node02', /If this instance is stopped[\s\S]*When Chainfire fails/u],
  ])(
    'a preview (%s) lists the dependants, but omits sections of the full page such as "When Chainfire fails"',
    (id, staticSections) => {
      const state = sampleStore('healthy').getState();
      const preview = textOf(
        <Preview>
          <SubjectPage id={id} />
        </Preview>,
        state,
      );
      expect(textOf(<SubjectPage id={id} />, state)).toMatch(staticSections);
      expect(preview).toContain('dependants');
      expect(preview).not.toMatch(/If this instance is stopped|When Chainfire fails|About Chainfire/u);
    },
  );
});

describe('the quorum on the page of a service', () => {
  /** Renders the quorum of five members, in which node01 and node02 both lead and these nodes are down. */
  const quorumLinesWithout = (...nodes: readonly string[]): readonly string[] => {
    const world = afterPolls(afterPolls(worldWithNodes(5), 3), 3, (target, atMs) => {
      if (target.service !== 'chainfire') return undefined;
      if (nodes.includes(target.node)) return failingProbe(atMs, 'refused');
      return target.node === 'node02' ? passingProbe(target, atMs, { raft: 'leader' }) : undefined;
    });
    const service = evaluateWorld(world).services.get('chainfire');
    if (service === undefined) throw new Error('no such service');
    return textOf(<QuorumSection service={service} />, sampleStore('healthy').getState())
      .split('\n')
      .map((line) => line.trim());
  };

  it('with enough votes but two leaders, the service page says that the votes are "not from one cluster"', () => {
    expect(quorumLinesWithout('node05')).toEqual([
      '',
      'Quorum',
      'votes       4 of 5, but not from one cluster',
      'leader      node01 and node02',
      `fault       ${twoLeaders('node01', 'node02')}`,
    ]);
  });

  it('with two leaders and too few votes, the service page says that the quorum is lost', () => {
    expect(quorumLinesWithout('node03', 'node04', 'node05')).toEqual([
      '',
      'Quorum',
      'votes       2 of 5, 3 needed: the quorum is lost',
      'leader      none',
      `fault       ${twoLeaders('node01', 'node02')}`,
      'fault       no leader',
    ]);
  });
});
