/** Tests that the parts of the screen agree during an outage of a web site, and that each thing is said once. */

import { describe, expect, it } from 'vitest';
import { brokenLoudnessRules, brokenTextRules } from '../../../bench/traces/screen-rules.ts';
import { selectInstances } from '../../../src/commands/status/services.ts';
import { statusText } from '../../../src/commands/status/text.ts';
import { headlineClues } from '../../../src/diagnose/clues/clues.ts';
import { withRecovery } from '../../../src/diagnose/incident/recovery.ts';
import { heldTexts } from '../../../src/diagnose/incident/steady-headline.ts';
import { usersImpact } from '../../../src/diagnose/summary/users.ts';
import { NOTHING_PUSHED } from '../../../src/facts/pushed-events.ts';
import { createTheme } from '../../../src/hooks/screen/theme.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import { membersOf } from '../../../src/model/lookup.ts';
import type { Observation } from '../../../src/model/observation.ts';
import { formatClock } from '../../../src/model/text/durations.ts';
import type { PeerWait } from '../../../src/model/traffic.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import { paneTabsOf } from '../../../src/state/pane/tabs.ts';
import { withHeaderHistory } from '../../../src/state/progress-banner.ts';
import { shownHealthIn, shownHealthOf } from '../../../src/state/shown-health.ts';
import type { AppState } from '../../../src/state/state.ts';
import { createStoreFrom, initialState } from '../../../src/state/store.ts';
import { Curves } from '../../../src/views/curves.tsx';
import { Header } from '../../../src/views/frame/header.tsx';
import { ImpactView } from '../../../src/views/impact/impact-view.tsx';
import { logSkewMs } from '../../../src/views/log-format.ts';
import { mount, textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { healthySite, pagesFail, pollSite } from '../diagnose/site-course.ts';
import { evaluateSiteWith, requestFailure, trafficOn } from '../diagnose/web-site.ts';
import { type CheckResponder, evaluateWorld, START_MS, unhealthyResponse } from '../diagnose/world.ts';

const stateOf = (cluster: Cluster): AppState => {
  const { topology, inventory, options, facts, atMs: nowMs } = cluster;
  const mode = { readOnly: false, source: 'live' } as const;
  return { ...initialState({ topology, inventory, options, mode, nowMs, timeZone: 0 }), cluster, facts };
};

const screenOf = (cluster: Cluster, columns = 120, rows = 40) =>
  mount(createStoreFrom(stateOf(cluster)), columns, rows);

const failing = (unit: string, failedShare: number) => ({ unit, failedShare, failures: [requestFailure()] });

/** The same requests fail on both nodes: 74 % at the web server, and all of them at the proxy before it. */
const failingTraffic = (webShare = 0.74, proxyShare = 1): readonly Observation[] =>
  ['node01', 'node02'].map((node) =>
    trafficOn(node, failing('web.service', webShare), failing('proxy.service', proxyShare)),
  );

const databaseOutage = evaluateWorld(pollSite(healthySite, 20, ['database']));

const throttled = (service: string, node: string): Observation => ({
  kind: 'limits',
  node,
  response: [
    { kind: 'cpu', unit: `${service}.service`, owner: `${service}.service`, value: 5, sinceMs: START_MS },
  ],
});

const waitingOn = (service: string, port: number): PeerWait => ({
  ...{ unit: `${service}.service`, host: '127.0.0.1', port, count: 4, connections: 4, requests: 9 },
  ...{ isConnecting: false, waitMs: 3000, sinceMs: START_MS, lastMs: START_MS + 12_000 },
});

/** The pages time out, because the application waits for the pooler, and that for the throttled database. */
const slowDatabase = evaluateSiteWith(
  ['node01', 'node02'].flatMap((node): Observation[] => [
    throttled('database', node),
    {
      kind: 'waits',
      node,
      response: {
        waits: [waitingOn('app', 6432), waitingOn('pooler', 5432)],
        listeners: [],
        hasBaseline: true,
      },
    },
  ]),
  pagesFail,
);

describe('the rows between the cause and the users', () => {
  it('are not ok, and none is as loud as the cause, while the evaluated states stay as they are', () => {
    const cluster = slowDatabase;
    const text = screenOf(cluster).text();
    expect(text).toMatch(/▸ database .*✖ faulty: throttled/u);
    expect(text).toMatch(/▸ pooler .*◐ degraded: waits for database/u);
    expect(text).toMatch(/▸ app .*◐ degraded: waits for pooler/u);
    expect(text).toMatch(/▸ web .*⊘ blocked/u);
    expect(cluster.services.get('app')?.verdict).toBe('ok');
  });

  it('do not make a node milder that has a fault of its own', () => {
    const nodes = new Map(
      [...slowDatabase.nodes].map(([name, node]) => [name, { ...node, failedUnits: ['backup.service'] }]),
    );
    expect(shownHealthIn({ ...slowDatabase, nodes }).nodes.get('node01')?.verdict).toBe('down');
    expect(shownHealthIn(slowDatabase).nodes.get('node01')?.verdict).not.toBe('down');
  });

  it('have the same states in the tables of status', () => {
    expect(statusText(slowDatabase)).toMatch(/^pooler +degraded +waits for database +degraded +degraded$/mu);
    expect(selectInstances(slowDatabase, ['pooler']).verdict).toBe('degraded');
  });

  it('include the proxy that passes failures on, whose share the header has', () => {
    const text = screenOf(evaluateSiteWith(failingTraffic())).text();
    expect(text).toContain('100 % of requests fail');
    expect(text).toMatch(/▸ proxy .*◐ degraded: request errors .* 100 %/u);
    expect(text).toMatch(/▸ web .*◐ degraded: request errors .* 74 %/u);
  });
});

describe('a cause that is only degraded', () => {
  const timeouts = { failedShare: 1, failures: [requestFailure({ outcome: '504' })] };
  const cluster = evaluateSiteWith(
    ['node01', 'node02'].flatMap((node) => [throttled('app', node), trafficOn(node, timeouts)]),
  );
  const reason = 'is throttled by CPUQuota=5%';

  it.each([
    [80, 24],
    [120, 40],
  ])('has the mark of the outage, and its sentence stands once on a screen of %ix%i', (columns, rows) => {
    const text = screenOf(cluster, columns, rows).text();
    expect(text).toMatch(/▸ app .*✖ faulty: throttled/u);
    expect(text.split(reason)).toHaveLength(2);
    expect(text).not.toMatch(/^ {3}cause/mu);
  });

  it('has its whole advice on a narrow screen', () => {
    expect(screenOf(cluster, 80, 24).text()).toMatch(/or find what\s+uses\s+the\s+CPU\s+time/u);
  });

  it('breaks the rules of the screen if its evaluated state is shown, or if its row has the sentence', () => {
    expect(brokenLoudnessRules(cluster, cluster)).toContainEqual(
      expect.stringContaining('milder than its effects'),
    );
    expect(brokenLoudnessRules(cluster, shownHealthOf(stateOf(cluster)))).toEqual([]);
    const texts = {
      sentence: cluster.headline.sentence,
      header: [],
      rows: [{ service: 'app', text: `it ${reason}` }],
    };
    expect(brokenTextRules(cluster, texts)).toEqual([expect.stringContaining('repeats the headline')]);
  });
});

describe('the header', () => {
  it('does not say "healthy" beside a notable share of errors', () => {
    const headerWith = (failedShare: number): string =>
      textOf(<Header rows={2} />, stateOf(evaluateSiteWith([trafficOn('node01', { failedShare })])));
    expect(headerWith(0.09)).toContain('All checks pass, but 9 % of recent requests failed.');
    expect(headerWith(0.01)).toMatch(/are healthy\. .* 1 % errors/u);
  });

  it('gives a sentence that it keeps the present share, and does not repeat it in the next line', () => {
    const [shown, next] = [0.5, 0.8].map((share) => evaluateSiteWith(failingTraffic(share, share))) as [
      Cluster,
      Cluster,
    ];
    const withCause = {
      ...next,
      headline: { ...next.headline, sentence: 'app is down.', users: next.headline.sentence },
    };
    expect(heldTexts(shown, withCause)).toEqual({
      sentence: expect.stringMatching(/^80 % of requests fail/u),
      users: expect.stringMatching(/^\/checkout returns 502/u),
    });
  });

  it('says the same about users while a primary fails, whatever its replica does', () => {
    const usersWith = (replicaVerdict: 'ok' | 'degraded') => {
      const instances = new Map(databaseOutage.instances);
      for (const one of membersOf(databaseOutage, 'database'))
        instances.set(
          one.id,
          one.node === 'node01'
            ? { ...one, fixedRole: 'primary' }
            : { ...one, fixedRole: 'standby', verdict: replicaVerdict },
        );
      return usersImpact(databaseOutage.causes.slice(0, 1), { ...databaseOutage, instances }).users;
    };
    expect(usersWith('ok')).toBe('The primary is affected, so writes may fail or hang.');
    expect(usersWith('degraded')).toBe(usersWith('ok'));
  });

  it('dates the last failed request by a path whose outage has already ended', () => {
    const failures = [requestFailure({ spared: 9 })];
    const endedOutage = { lastMs: START_MS + 4000, spared: 9 };
    const cluster = evaluateSiteWith([
      trafficOn('node01', { atMs: START_MS + 15_000, failures, endedOutage }),
    ]);
    expect(usersImpact([], cluster).users).toBe(
      `No request has failed since ${formatClock(endedOutage.lastMs, 0)}.`,
    );
  });

  it('says that a node is back if it has booted since the fault began, whichever unit failed first', () => {
    const repaired = evaluateWorld(
      pollSite(pollSite(healthySite, 60, ['database'], pagesFail), 6, [], pagesFail),
    );
    const { incident, atMs, facts } = repaired;
    const clocks = new Map(['node01', 'node02'].map((node) => [node, [{ atMs, monotonicMs: 10_000 }]]));
    const [recovery] = incident
      ? withRecovery(incident, [], [], { ...repaired, facts: { ...facts, clocks } })
      : [];
    expect(recovery?.summary).toMatch(/^node01.* are back, and the cluster is recovering\.$/u);
  });

  it('says what it is waiting for while every row is already green', () => {
    const connection = { state: 'connecting', sinceMs: healthySite.nowMs } as const;
    const site = pollSite(healthySite, 8, []);
    const connections = new Map(site.facts.connections).set('node01', connection);
    const cluster = evaluateWorld({ ...site, facts: { ...site.facts, connections } });
    expect(textOf(<Header rows={2} />, stateOf(cluster))).toMatch(
      /Checking 2 nodes … +waiting for the first lines of the logs/u,
    );
  });

  it('is not contradicted by a red row for a service that only waits for the recovery', () => {
    const pagesAnswerErrors: CheckResponder = ({ service }, atMs) =>
      service === 'web' ? unhealthyResponse(atMs, {}, 500) : undefined;
    const outage = pollSite(healthySite, 60, ['database'], pagesAnswerErrors);
    const cluster = evaluateWorld(pollSite(outage, 6, [], pagesAnswerErrors));
    expect([cluster.incident?.phase, cluster.services.get('web')?.verdict]).toEqual(['recovering', 'down']);
    expect(shownHealthIn(cluster).services.get('web')?.verdict).toBe('degraded');
  });

  it('forgets the incident from before the start once it has seen one itself', () => {
    const earlierIncident = { fromMs: 0, toMs: 1000, sentence: 'It was down.' };
    const earlierAfter = (cluster: Cluster) => {
      const state = { ...stateOf(cluster), earlierIncident };
      return withHeaderHistory(state, state).earlierIncident;
    };
    expect(earlierAfter(evaluateWorld(healthySite))).toBe(earlierIncident);
    expect(earlierAfter(evaluateWorld(pollSite(healthySite, 10, ['database'])))).toBeUndefined();
  });

  it('marks a recovery as under way, and not as unknown', () => {
    const outage = pollSite(healthySite, 60, ['database'], pagesFail);
    const cluster = evaluateWorld(pollSite(outage, 6, [], pagesFail));
    const findings = cluster.findings
      .slice(0, 1)
      .map((one) => ({ ...one, role: 'anomaly', verdict: 'ok' }) as const);
    const calm = { ...cluster, findings, headline: { ...cluster.headline, verdict: 'ok' } } as const;
    expect(textOf(<Header rows={6} />, stateOf(calm))).toMatch(/^ ◌ .* is recovering\./mu);
  });

  it('shows the change before a warning only while that warning is in the headline', () => {
    const changes = [
      { kind: 'sudo', who: 'root', command: 'systemctl reload web', atMs: START_MS + 5000 },
    ] as const;
    const failures = [requestFailure({ sinceMs: START_MS + 8000 })];
    const cluster = evaluateSiteWith([
      trafficOn('node01', { failedShare: 1, failures }),
      { kind: 'changes', node: 'node01', response: { atMs: START_MS + 9000, hasJournal: true, changes } },
    ]);
    const [first] = cluster.findings;
    const belowDiskWarning = {
      ...cluster,
      findings: first ? [{ ...first, id: 'disk' }, ...cluster.findings] : [],
    };
    expect(headlineClues(cluster)).not.toEqual([]);
    expect(headlineClues(belowDiskWarning)).toEqual([]);
  });
});

it('a node is not ok while the headline warns about it', () => {
  const cluster = evaluateSiteWith(failingTraffic());
  const warnings = cluster.warnings.map(
    (one) =>
      ({
        ...one,
        role: 'warning',
        verdict: 'degraded',
        why: '/var is nearly full',
        subjects: [{ kind: 'node', node: 'node02' }],
      }) as const,
  );
  const healthy = { ...evaluateWorld(healthySite), warnings, findings: warnings };
  expect(brokenLoudnessRules(healthy, healthy)).toEqual([
    'node02 is ok, although the headline warns about it.',
  ]);
  expect(screenOf(healthy).press('2')).toMatch(/node01 +● ok.*\n.node02 +◐ degraded/u);
});

it('the impact view lists the affected services if the topology has no capabilities', () => {
  const text = textOf(<ImpactView />, stateOf(slowDatabase), { columns: 100, rows: 20 });
  expect(text).toMatch(/Affected: \d services[\s\S]*✖ database[\s\S]*◐ app +degraded waits for pooler/u);
});

it('the tab "details" has the same place whether or not it is open by default', () => {
  const store = sampleStore('quorum-lost');
  expect(paneTabsOf(store.getState()).slice(0, 2)).toEqual(['details', 'log']);
  expect(mount(store, 120, 40).text()).toContain(' details [log]');
});

it('the nodes view writes the names of services whole: as headings if they fit, and otherwise in each row', () => {
  const store = sampleStore('healthy');
  press(store, ['2']);
  expect(mount(store, 80, 24).text()).toMatch(/ NODE .* SERVICES\n❯node01 .* chainfire +flaredb .* \+\d\n/u);
  expect(mount(store, 200, 40).text()).toMatch(/ NODE .* chainfire +flaredb .* lightningstor +k8shost\n/u);
});

it('a curve has a time axis, and loses its colour while its value is bad', () => {
  const theme = createTheme({ ascii: false, color: 'truecolor' });
  const state = sampleStore('healthy').getState();
  const drawn = (badFrom: number): string => {
    const chart = { name: 'disk', text: String, top: 100, badFrom, values: new Array<number>(18).fill(95) };
    return textOf(<Curves charts={[chart]} rows={2} />, state, { theme });
  };
  expect(drawn(99)).toMatch(/14:01 +14:02 +14:03 +now/u);
  expect(drawn(90)).not.toBe(drawn(99));
});

it("a node's clock is not called ahead by the few seconds that a late snapshot explains", () => {
  const state = sampleStore('healthy').getState();
  const skewWith = (aheadMs: number): number => {
    const { units, pushed } = state.facts;
    const snapshot = { units: [], ...units.get('node01'), atMs: START_MS, monotonicMs: 1000, bootId: 'b' };
    const wall = { atUs: (START_MS + aheadMs) * 1000, monotonicUs: 1_000_000, boot: 'b' };
    const facts = {
      ...state.facts,
      units: new Map(units).set('node01', snapshot),
      pushed: new Map(pushed).set('node01', { ...NOTHING_PUSHED, wall }),
    };
    return logSkewMs({ ...state, facts }, 'node01');
  };
  expect([4000, -4000, 60_000].map(skewWith)).toEqual([0, -4000, 60_000]);
});
