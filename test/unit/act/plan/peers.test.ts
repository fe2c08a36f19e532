/** Tests whether the instance on node02 counts as a substitute for the one on node01. HAProxy runs on node01. */

import { describe, expect, it } from 'vitest';
import { handoverObjection } from '../../../../src/act/rollout/health-gate.ts';
import { doesNoWork } from '../../../../src/diagnose/health/serving.ts';
import type { PoolServer } from '../../../../src/model/backends.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { failingProbe, refuseConnections, START_MS } from '../../diagnose/world.ts';
import { configuredServers, loggedServers, poolServer } from './balancer-facts.ts';
import { maintenanceOf, reportingRoles, WITH_ROLES } from './situations.ts';
import { FAILED, planOn, type Setup, STOPPED, smallCluster } from './small-cluster.ts';

const PORT_CHECK = { id: 'port', kind: 'tcp', port: 80 };
const LISTENER = { checks: [PORT_CHECK] };
const FIRST = poolServer('node01');
const serversWith = (fields?: Partial<PoolServer>) =>
  configuredServers('node01', [FIRST, poolServer('node02', fields)]);
const BOTH = serversWith();
const ALL_UP = loggedServers('node01');
const DRAINED = loggedServers('node01', { node02: 'maintenance' });

const rate = (node: string, perSecond: number, quietMs = perSecond > 0 ? 0 : 30_000): Observation => ({
  kind: 'traffic',
  node,
  response: [
    {
      unit: 'app.service',
      atMs: START_MS,
      perSecond,
      quietMs,
      failedShare: 0,
      failures: [],
      workingPaths: [],
    },
  ],
});

const balanced = (
  observations: readonly Observation[],
  services: Setup['services'] = { app: LISTENER },
): Setup => ({
  services: { ...services, haproxy: { needs: Object.keys(services).slice(-1) } },
  units: { 'haproxy@node02': STOPPED },
  observations,
});

const safetyOfRestart = (setup: Setup): string => {
  const [change] = planOn(smallCluster(setup), 'restart').changes;
  return `${change?.isSafe ? 'safe' : 'unproved'}: ${change?.reason}`;
};

describe('unknown software', () => {
  const contents = {
    unit: 'app.service',
    invocation: 'first',
    programs: [],
    detached: [],
    listensOnNetwork: false,
    sockets: [],
  };
  const reading = (fields: object): Setup => ({
    observations: [
      { kind: 'unitContents', node: 'node01', response: { units: [{ ...contents, ...fields }] } },
    ],
  });

  it.each<[string, Setup]>([
    ['a checked port', { services: { app: LISTENER } }],
    ['a port without a check', { services: { app: { ports: [{ port: 80, name: 'open' }] } } }],
    ['a local port that the topology does not list', reading({ listensLocally: true })],
    ['a Unix socket', reading({ sockets: ['/run/app.sock'] })],
  ])('needs the name if it has %s, and the reason names the line that would change that', (_, setup) => {
    expect(safetyOfRestart(setup)).toMatch(
      /^unproved: .*set "interchangeable: true" for app in the topology/u,
    );
  });

  it('takes a plain yes with that line', () => {
    expect(safetyOfRestart({ services: { app: { ...LISTENER, interchangeable: true } } })).toMatch(
      /^safe: .*"interchangeable: true"/u,
    );
  });

  it('needs the name if the peer lacks one of its sites', () => {
    const checks = [PORT_CHECK, { ...PORT_CHECK, id: 'shop', nodes: ['node01'] }];
    expect(safetyOfRestart({ services: { app: { checks, interchangeable: true } } })).toContain(
      'unproved: no other instance is known to serve the same',
    );
  });
});

describe('behind a load balancer', () => {
  it('a rollout waits until the access log shows that its last target gets requests again', () => {
    const next = planOn(smallCluster(balanced([BOTH, ALL_UP])), 'restart');
    const objectionAt = (quietMs: number, step = next) =>
      handoverObjection(
        smallCluster(balanced([BOTH, ALL_UP, rate('node01', 4), rate('node02', 2, quietMs)])),
        [{ kind: 'instance', service: 'app', node: 'node02' }],
        [step],
      );
    expect(objectionAt(10_000)).toContain('sends no requests to node02');
    expect([objectionAt(0), objectionAt(10_000, { ...next, confirmationText: 'app' })]).toEqual([
      undefined,
      undefined,
    ]);
  });

  // biome-ignore format: one case in a line
  it.each<[string, Observation[], RegExp]>([
    ['is in the same backend', [BOTH, ALL_UP], /^safe: .*both are behind haproxy on node01 \(web\)/u],
    ['is an idle backup server', [serversWith({ isBackup: true }), ALL_UP, rate('node01', 4), rate('node02', 0)], /^safe/u],
    ['serves while the target is drained', [BOTH, loggedServers('node01', { node01: 'maintenance' })], /^safe/u],
    ['is drained', [BOTH, DRAINED], /^unproved: .*has taken node02 out of service/u],
    ['is disabled in the configuration', [serversWith({ isDisabled: true }), ALL_UP], /^unproved: .*out of service/u],
    ['fails the check of the balancer', [BOTH, loggedServers('node01', { node02: 'down' })], /^unproved: .*as down/u],
    ['listens on another port than the server', [serversWith({ ports: [81] }), ALL_UP], /^unproved: .*has no server on node02/u],
    ['gets none of the requests', [BOTH, ALL_UP, rate('node01', 4), rate('node02', 0)], /^unproved: .*sends no requests/u],
    ['has had no request for ten seconds', [BOTH, ALL_UP, rate('node01', 4), rate('node02', 2, 10_000)], /sends no requests/u],
    ['has fallen quiet, while the target has no log', [BOTH, ALL_UP, rate('node02', 2, 10_000)], /sends no requests/u],
    ['has fallen quiet along with the target', [BOTH, ALL_UP, rate('node01', 2, 10_000), rate('node02', 2, 10_000)], /^safe/u],
    ['has been quiet for only a moment', [BOTH, ALL_UP, rate('node01', 100), rate('node02', 2, 1000)], /^safe/u],
    ['has missed eleven requests', [BOTH, ALL_UP, rate('node01', 1), rate('node02', 0, 11_000)], /^safe/u],
    ['has missed twelve requests', [BOTH, ALL_UP, rate('node01', 1), rate('node02', 0, 12_000)], /sends no requests/u],
    ['is drained, as is the target', [BOTH, loggedServers('node01', { node01: 'maintenance', node02: 'maintenance' })], /^unproved: the other instances may have other clients/u],
    ['is down, as is the target', [BOTH, loggedServers('node01', { node01: 'down', node02: 'down' })], /^unproved: the other instances may have other clients/u],
    ['has missed a rare request', [BOTH, ALL_UP, rate('node01', 0.03), rate('node02', 0, 600_000)], /^safe/u],
    ['has an unread state', [BOTH], /^unproved: .*could not be read/u],
    ['may be the drained server of an unread configuration', [DRAINED], /^unproved: it is not known which servers/u],
  ])('the reason tells of a peer that %s', (_, observations, expected) => {
    expect(safetyOfRestart(balanced(observations))).toMatch(expected);
  });

  it('the reason names the peer that is in use, if another one is drained', () => {
    const servers = configuredServers('node01', [FIRST, poolServer('node02'), poolServer('node03')]);
    const setup = balanced([servers, DRAINED]);
    const units = { ...setup.units, 'haproxy@node03': STOPPED };
    expect(safetyOfRestart({ ...setup, nodes: 3, units })).toMatch(
      /^safe: a healthy instance remains on node03/u,
    );
  });

  it('a peer in another backend does not count', () => {
    const pools = [
      { name: 'web', servers: [FIRST] },
      { name: 'api', servers: [poolServer('node02')] },
    ];
    const reading: Observation = {
      kind: 'pools',
      node: 'node01',
      response: [{ unit: 'haproxy.service', pools }],
    };
    expect(safetyOfRestart(balanced([reading, ALL_UP]))).toBe(
      'unproved: haproxy on node01 (web) has no server on node02',
    );
  });

  it('"interchangeable: false" overrules a common backend', () => {
    expect(safetyOfRestart(balanced([BOTH, ALL_UP], { app: { ...LISTENER, interchangeable: false } }))).toBe(
      'unproved: the topology has "interchangeable: false"',
    );
  });

  it('an application counts only while the web server in front of it works and is in use', () => {
    const services = { app: {}, nginx: { ...LISTENER, needs: [{ service: 'app', sameNode: true }] } };
    const inUse = balanced([BOTH, ALL_UP], services);
    expect(safetyOfRestart(inUse)).toMatch(/^safe: .*behind haproxy/u);
    expect(safetyOfRestart(balanced([BOTH, DRAINED], services))).toMatch(/^unproved: .*out of service/u);
    expect(
      safetyOfRestart({
        ...inUse,
        units: { ...inUse.units, 'nginx@node02': STOPPED },
        responses: refuseConnections('nginx@node02'),
      }),
    ).toMatch(/^unproved/u);
  });

  it.each([
    ['have stopped', 20_000, /^safe/u],
    ['go on', 0, /^unproved: .*serve the same requests/u],
  ])('an application whose web server has failed requests that %s', (_, agoMs, expected) => {
    const services = { app: {}, nginx: { ...LISTENER, needs: [{ service: 'app', sameNode: true }] } };
    const failure = { path: '/', outcome: '500', count: 50, novelty: 'new', spared: agoMs / 1000 } as const;
    const traffic: Observation = {
      kind: 'traffic',
      node: 'node02',
      response: [
        {
          unit: 'nginx.service',
          atMs: START_MS,
          perSecond: 4,
          failedShare: 0.2,
          failures: [{ ...failure, sinceMs: START_MS - 40_000, lastMs: START_MS - agoMs }],
          workingPaths: [],
        },
      ],
    };
    expect(safetyOfRestart(balanced([BOTH, ALL_UP, traffic], services))).toMatch(expected);
  });

  it('a quorum that holds is not enough if all other members are drained', () => {
    const setup = balanced([BOTH, DRAINED], { app: { ...WITH_ROLES, quorum: {} } });
    const units = { ...setup.units, 'haproxy@node03': STOPPED };
    const responses = reportingRoles('follower', 'leader', 'follower');
    expect(safetyOfRestart({ ...setup, nodes: 3, units, responses })).toMatch(/^unproved: .*out of service/u);
  });

  it('a rollout waits for the balancer to use a repaired instance before it restarts the last other one', () => {
    const next = planOn(smallCluster(balanced([BOTH, ALL_UP])), 'restart');
    const cluster = smallCluster(balanced([BOTH, loggedServers('node01', { node02: 'down' })]));
    expect(handoverObjection(cluster, [{ ...next.target, node: 'node02' }], [next])).toContain(
      'does not use it yet',
    );
  });
});

it('a running instance without a check does not count as idle because its dependency is down', () => {
  const instance = smallCluster().instances.get('app@node01');
  expect(instance && doesNoWork({ ...instance, verdict: 'blocked' })).toBe(false);
});

it('a database that hangs may be a primary with unsaved data', () => {
  expect(
    safetyOfRestart({ services: { app: WITH_ROLES }, responses: reportingRoles('down', 'candidate') }),
  ).toMatch(/^unproved/u);
});

it.each([
  ['the same check', ['node01#page', 'node02#page'], /^safe/u],
  ['a further check on the peer', ['node01#page', 'node02#page', 'node02#other'], /^unproved/u],
  ['a check only on the peer', ['node02#page'], /^unproved/u],
])(
  'a peer counts during the outage of a database only if its web server is no worse (failing: %s)',
  (_, failing, expected) => {
    const checks = ['page', 'other'].map((id) => ({ id, kind: 'http', port: 80, path: `/${id}` }));
    const setup: Setup = {
      services: {
        db: {},
        app: { interchangeable: true },
        nginx: { checks, needs: [{ service: 'app', sameNode: true }, 'db'] },
      },
      units: { 'db@node01': FAILED, 'db@node02': FAILED },
      responses: ({ id }, atMs) =>
        failing.some((end) => id.endsWith(end)) ? failingProbe(atMs, 'timeout') : undefined,
    };
    expect(safetyOfRestart(setup)).toMatch(expected);
  },
);

it('a peer in maintenance counts only if the target is in maintenance too', () => {
  const safetyDuring = (...names: string[]) => safetyOfRestart({ observations: names.map(maintenanceOf) });
  expect(safetyDuring('app@node02')).toBe(
    'unproved: no other instance is known to be healthy and in service',
  );
  expect(safetyDuring('app@node01', 'app@node02')).toMatch(/^safe/u);
});

it('a peer that logs new errors does not count, although its checks pass', () => {
  const error = {
    unit: 'app.service',
    text: 'error: no queue',
    priority: 3,
    isNew: true,
    perMinute: 60,
    sinceMs: START_MS,
  };
  const errorsOn = (node: string): Setup => ({
    observations: [{ kind: 'logErrors', node, response: { errors: [error] } }],
  });
  expect(safetyOfRestart(errorsOn('node02'))).toMatch(/^unproved: each other instance has an anomaly/u);
  expect(safetyOfRestart(errorsOn('node01'))).toMatch(/^safe/u);
});
