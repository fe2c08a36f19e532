/** Tests which servers a plan drains. HAProxy runs on node01, and has one server on each of the two nodes. */

import { describe, expect, it } from 'vitest';
import { chooseVerb } from '../../../../src/act/plan/choose-verb.ts';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { acceptsInterruption, hasWorkingPeers } from '../../../../src/act/plan/drains.ts';
import { fixActions } from '../../../../src/act/plan/fix-steps.ts';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import type { BalancerRuntime, LiveServer } from '../../../../src/model/backends.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { preparationEntries } from '../../../../src/views/confirm/preparation-entries.ts';
import { refuseConnections, START_MS } from '../../diagnose/world.ts';
import { loggedDrain, loggedServers, poolServer } from './balancer-facts.ts';
import { planOn, type Setup, STOPPED, smallCluster } from './small-cluster.ts';

const READY: LiveServer = { admin: 'ready', isUp: true };
const DRAINED: LiveServer = { admin: 'drained', isUp: true };
const SERVER = 'web/web-node01 in haproxy on node01';
const LISTENER = { checks: [{ id: 'port', kind: 'tcp', port: 80 }], interchangeable: true };

const servers = (
  first: LiveServer | undefined,
  second: LiveServer | undefined,
  access: Omit<BalancerRuntime, 'atMs'> = { client: ['socat'] },
): Observation => {
  const pool = [poolServer('node01', { live: first }), poolServer('node02', { live: second })];
  const runtime = { atMs: START_MS, ...access };
  return {
    kind: 'pools',
    node: 'node01',
    response: [{ unit: 'haproxy.service', pools: [{ name: 'web', servers: pool }], runtime }],
  };
};

const leftDrained = (sinceMs = START_MS, isDeliberate?: true): Observation => ({
  kind: 'leftDrained',
  node: 'node01',
  response: [
    { name: SERVER, target: { kind: 'instance', service: 'nginx', node: 'node01' }, sinceMs, isDeliberate },
  ],
});

const siteWith = (
  units: Setup['units'],
  observations: readonly Observation[],
  responses?: Setup['responses'],
) =>
  smallCluster({
    responses,
    services: {
      'php-fpm': {},
      nginx: { ...LISTENER, needs: [{ service: 'php-fpm', sameNode: true }] },
      haproxy: { needs: ['nginx'] },
    },
    units: { 'haproxy@node02': STOPPED, ...units },
    observations: [loggedServers('node01'), ...observations],
  });

const site = (...observations: readonly Observation[]) => siteWith({}, observations);

describe('with the runtime API of HAProxy', () => {
  it.each([
    ['restart', 'nginx@node01', [SERVER]],
    ['restart', 'php-fpm@node01', [SERVER]],
    ['reload', 'php-fpm@node01', [SERVER]],
    ['reload', 'nginx@node01', undefined],
    ['stop', 'nginx@node01', undefined],
  ] as const)('a %s of %s drains %j', (verb, target, names) => {
    const { drains } = planOn(site(servers(READY, READY)), verb, target);
    expect(drains?.map(({ name }) => name)).toEqual(names);
  });

  it.each([DRAINED, { admin: 'disabled', isUp: true }, { admin: 'ready', isUp: false }] as const)(
    'the last server is not drained, and needs the name, if its peer is %j',
    (peer) => {
      const plan = planOn(
        site(servers(READY, peer), loggedServers('node01', { node02: 'down' })),
        'restart',
        'nginx@node01',
      );
      expect(plan).toMatchObject({
        undrained: [expect.stringContaining('last server')],
        confirmationText: 'nginx',
      });
      expect(plan.drains).toBeUndefined();
    },
  );

  it('a restart neither drains nor puts back a server that somebody else has drained', () => {
    expect(planOn(site(servers(DRAINED, READY)), 'restart', 'nginx@node01').drains).toBeUndefined();
  });

  it('an undrain is refused for a server that is in service, or that the runtime API cannot enable', () => {
    const refusalsWith = (live: LiveServer) =>
      planOn(site(servers(live, READY)), 'undrain', 'php-fpm@node01').refusals;
    const refusal = 'no load balancer is known to have php-fpm on node01 drained';
    expect([refusalsWith(READY), refusalsWith({ admin: 'disabled', isUp: true })]).toEqual([
      [refusal],
      [expect.stringContaining('is disabled by its configuration')],
    ]);
  });

  it('a drain notes that an old worker of HAProxy still runs', () => {
    const cluster = site(servers(READY, READY, { client: ['socat'], hasOldWorker: true }));
    const plan = planOn(cluster, 'restart', 'nginx@node01');
    expect(plan.drains).toMatchObject([{ hasOldWorker: true }]);
    const texts = preparationEntries([plan], 'brief').map(({ text }) => text);
    expect(texts).toEqual(['HAProxy drains node01 first.', expect.stringContaining('before a reload')]);
  });

  it.each([
    [true, {}],
    [false, { 'php-fpm@node02': STOPPED }],
    [false, { 'nginx@node02': STOPPED }],
  ])('the peers of a restarted PHP count as working: %s, with the units %j', (expected, units) => {
    const plan = planOn(site(servers(READY, READY)), 'restart', 'php-fpm@node01');
    const responses = refuseConnections(...Object.keys(units));
    expect(hasWorkingPeers(siteWith(units, [], responses), plan)).toBe(expected);
  });

  it('the plan says why requests will fail without the rights, which also voids an earlier confirmation', () => {
    const plan = planOn(
      site(servers(undefined, undefined, { problem: 'no rights' })),
      'restart',
      'nginx@node01',
    );
    expect(plan.undrained).toEqual(['haproxy on node01 cannot drain a server: no rights']);
    const confirmed = planOn(site(servers(READY, READY)), 'restart', 'nginx@node01');
    expect(objectionsSinceConfirmation(confirmed, plan, START_MS).join()).toContain('no rights');
  });

  it('a confirmation is void if a server that needed no drain is back in service', () => {
    const confirmed = planOn(site(servers(DRAINED, READY)), 'restart', 'nginx@node01');
    const current = planOn(site(servers(READY, READY)), 'restart', 'nginx@node01');
    expect(objectionsSinceConfirmation(confirmed, current, START_MS).join()).toContain('drained first');
  });

  it('a reload of HAProxy needs the name while a server is out of service', () => {
    const cluster = site(loggedServers('node01', { node02: 'maintenance' }));
    expect(planOn(cluster, 'reload', 'haproxy@node01').hazards).toEqual([
      'haproxy on node01 may forget that web/web-node02 is out of service',
    ]);
    expect(planOn(site(servers(READY, DRAINED)), 'reload', 'haproxy@node01').hazards).toHaveLength(1);
    expect(planOn(site(), 'reload', 'haproxy@node01').confirmationText).toBeUndefined();
  });
});

describe('a server that an action has left drained', () => {
  const STILL_DRAINED = [servers(DRAINED, READY), loggedServers('node01', { node01: 'maintenance' })];

  it("is reported, until the balancer's log shows it in service", () => {
    const kindsIn = (...observations: Observation[]) =>
      site(...observations).findings.map(({ kind }) => kind);
    expect(kindsIn(...STILL_DRAINED, leftDrained())).toContain('left-drained');
    expect(kindsIn(leftDrained())).not.toContain('left-drained');
  });

  it.each(['undrain', 'restart'] as const)('is put back by the next %s', (verb) => {
    const plan = planOn(site(...STILL_DRAINED, leftDrained()), verb, 'nginx@node01');
    expect(plan).toMatchObject({ refusals: [], drains: [{ name: SERVER, isLeftOver: true }] });
  });

  it.each([
    ['reload', 'nginx@node01', undefined],
    ['restart', 'nginx@node01', undefined],
    ['start', 'php-fpm@node01', [SERVER]],
    ['restart', 'php-fpm@node01', [SERVER]],
  ] as const)('while PHP is stopped, a %s of %s puts back %j', (verb, target, names) => {
    const cluster = siteWith({ 'php-fpm@node01': STOPPED }, [...STILL_DRAINED, leftDrained()]);
    const { drains, undrained } = planOn(cluster, verb, target);
    expect([drains?.map(({ name }) => name), undrained]).toEqual([names, undefined]);
  });

  it('is not put back by a reload of nginx while PHP keeps crashing', () => {
    const crashing = { active: 'activating', sub: 'auto-restart', result: 'exit-code', restarts: 5 } as const;
    const cluster = siteWith({ 'php-fpm@node01': crashing }, [...STILL_DRAINED, leftDrained()]);
    expect(planOn(cluster, 'reload', 'nginx@node01').drains).toBeUndefined();
    expect(planOn(cluster, 'undrain', 'node01').confirmationText).toBe('node01');
  });

  it('is put back only on request after a day', () => {
    const cluster = site(...STILL_DRAINED, leftDrained(START_MS - 86_400_000));
    expect(planOn(cluster, 'restart', 'nginx@node01').drains).toBeUndefined();
    expect(planOn(cluster, 'undrain', 'nginx@node01').drains).toHaveLength(1);
  });
});

describe('a drain that the audit log does not know', () => {
  const LONG_AGO_MS = START_MS - 60_000;
  const FOREIGN = [servers(DRAINED, READY), loggedDrain('node01', 'node01', LONG_AGO_MS)];
  const findingsOf = (...observations: readonly Observation[]) =>
    site(...observations).findings.filter(({ kind }) =>
      ['left-drained', 'backend-servers-down'].includes(kind),
    );

  it("is one warning about the server's instance, from the balancer's log alone", () => {
    expect(findingsOf(loggedDrain('node01', 'node01', LONG_AGO_MS))).toMatchObject([
      { kind: 'left-drained', role: 'warning', subjects: [{ service: 'nginx', node: 'node01' }] },
    ]);
  });

  it('is not reported in its first seconds, nor while an action of any console works on it', () => {
    expect(findingsOf(loggedDrain('node01', 'node01', site().atMs))).toEqual([]);
    expect(findingsOf(...FOREIGN, { kind: 'drainsUnderWay', node: 'node01', response: [SERVER] })).toEqual(
      [],
    );
  });

  it.each([
    ['nginx', 'nginx@node01'],
    ['php-fpm', 'php-fpm@node01'],
  ])('is ended with the name, by an undrain or a start of %s', (service, target) => {
    const cluster = site(...FOREIGN);
    expect(chooseVerb(cluster, 'start', [{ kind: 'instance', service, node: 'node01' }]).verb).toBe(
      'undrain',
    );
    expect(planOn(cluster, 'undrain', target)).toMatchObject({
      refusals: [],
      drains: [{ name: SERVER, isLeftOver: true }],
      confirmationText: service,
    });
  });

  it('is offered for an undrain only when its peer has failed, and never by the automatic fix', () => {
    const undrainsIn = (...failed: readonly `${string}@${string}`[]) => {
      const units = Object.fromEntries(
        failed.map((id) => [id, { ...STOPPED, active: 'failed', sub: 'failed' }]),
      );
      const cluster = siteWith(units, FOREIGN, refuseConnections(...failed));
      expect([...fixActions(cluster)].map(({ verb }) => verb)).not.toContain('undrain');
      // In this cluster, the HAProxy of node02 is always stopped.
      return plannedSteps(cluster)
        .filter(({ cause }) => !cause.includes('haproxy'))
        .flatMap(({ action }, index) => (action?.verb === 'undrain' ? index : []));
    };
    expect(undrainsIn()).toEqual([]);
    expect(undrainsIn('nginx@node02')).toEqual([0]);
    expect(undrainsIn('php-fpm@node02')).toEqual([0]);
    expect(undrainsIn('nginx@node02', 'php-fpm@node01')).toEqual([]);
  });
});

describe('a deliberate drain that a reload has ended', () => {
  const kindsIn = (...observations: readonly Observation[]) =>
    site(...observations).findings.map(({ kind }) => kind);
  const ENDED = [servers(READY, READY), leftDrained(START_MS - 60_000, true)];

  it("is a warning, but only once the balancer's log can have shown the drain", () => {
    expect(kindsIn(...ENDED)).toContain('drain-ended');
    expect(kindsIn(...ENDED)).not.toContain('left-drained');
    expect(kindsIn(leftDrained(site().atMs, true))).not.toContain('drain-ended');
    expect(kindsIn(leftDrained(START_MS - 60_000))).not.toContain('drain-ended');
    expect(kindsIn(...ENDED, loggedDrain('node01', 'node01', START_MS))).not.toContain('drain-ended');
  });

  it('is not concluded from a log whose beginning is lost', () => {
    const response = [
      { unit: 'haproxy.service', invocation: 'first', backends: [], isIncomplete: true as const },
    ];
    const kinds = kindsIn(...ENDED, { kind: 'backends', node: 'node01', response });
    expect([kinds.includes('drain-ended'), kinds.includes('left-drained')]).toEqual([false, true]);
  });

  it('is a hazard of a stop behind that server, and of no other', () => {
    const hazardsOf = (target: string) => planOn(site(...ENDED), 'stop', target).hazards;
    expect(hazardsOf('php-fpm@node01')).toEqual([`${SERVER} is no longer drained, so requests will fail`]);
    expect(hazardsOf('php-fpm@node02')).toBeUndefined();
  });

  it('is accepted by an undrain with a plain yes', () => {
    const plan = planOn(site(...ENDED), 'undrain', 'nginx@node01');
    expect([plan.refusals, plan.confirmationText, plan.drains?.length]).toEqual([[], undefined, 1]);
  });
});

it("the end of a colleague's deliberate drain needs the name", () => {
  const target = { kind: 'instance', service: 'nginx', node: 'node01' } as const;
  const response = [{ name: SERVER, target, sinceMs: START_MS, isDeliberate: true, by: 'bob' } as const];
  const cluster = site(servers(DRAINED, READY), { kind: 'leftDrained', node: 'node01', response });
  expect(planOn(cluster, 'undrain', 'nginx@node01')).toMatchObject({
    hazards: [`bob has drained ${SERVER}, and may need it to stay out of service`],
    confirmationText: 'nginx',
  });
});

describe('a drain that the operator asks for', () => {
  it.each(['nginx@node02', 'php-fpm@node02', 'node02'])(
    'of %s needs only a plain yes, and no command',
    (target) => {
      const plan = planOn(site(servers(READY, READY)), 'drain', target);
      expect(plan).toMatchObject({ refusals: [], commands: [], drains: [{ server: 'web-node02' }] });
      expect(plan.confirmationText).toBeUndefined();
    },
  );

  it.each([
    ['it is the last server', servers(READY, DRAINED), /is the last server/u],
    ['it is drained already', servers(DRAINED, READY), /out of service already/u],
    ['the socket may not be used', servers(undefined, undefined, { problem: 'no rights' }), /no rights/u],
  ])('is refused if %s', (_, pools, refusal) => {
    const plan = planOn(site(pools, leftDrained(START_MS, true)), 'drain', 'nginx@node01');
    expect(plan.refusals).toEqual([expect.stringMatching(refusal)]);
  });

  it("is refused if the server's drain is somebody else's", () => {
    expect(planOn(site(servers(DRAINED, READY)), 'drain', 'nginx@node01').refusals).toEqual([
      `${SERVER} is out of service already`,
    ]);
  });

  it('takes over the drain that a failed restart has left', () => {
    const plan = planOn(site(servers(DRAINED, READY), leftDrained()), 'drain', 'nginx@node01');
    expect(plan).toMatchObject({ refusals: [], drains: [{ name: SERVER, isLeftOver: true }] });
  });

  it('can be repeated once a reload of HAProxy has ended it', () => {
    const plan = planOn(site(servers(READY, READY), leftDrained(START_MS, true)), 'drain', 'nginx@node01');
    expect(plan.refusals).toEqual([]);
    expect(plan.drains?.map(({ isLeftOver }) => isLeftOver)).toEqual([undefined]);
  });

  it('is not undone while nothing runs behind the server', () => {
    const stopped = { 'nginx@node01': STOPPED, 'php-fpm@node01': STOPPED };
    const cluster = siteWith(stopped, [servers(DRAINED, READY), leftDrained(START_MS, true)]);
    expect(planOn(cluster, 'undrain', 'nginx@node01').refusals).toEqual([
      `${SERVER} stays drained, because nginx does not run`,
    ]);
  });

  it.each([
    ['php-fpm', 'php-fpm@node01'],
    ['nginx', 'node01'],
    ['nginx', 'php-fpm@node01'],
  ])('is not undone while %s is stopped, if the target is %s', (service, target) => {
    const cluster = siteWith({ [`${service}@node01`]: STOPPED }, [
      servers(DRAINED, READY),
      leftDrained(START_MS, true),
    ]);
    expect(planOn(cluster, 'undrain', target).refusals).toEqual([
      `${SERVER} stays drained, because ${service} does not run`,
    ]);
  });

  it.each([
    ['node01', 'node01'],
    ['nginx@node01', 'nginx'],
  ])('is undone for %s only with the name while a service behind the proxy is stopped', (target, name) => {
    const observations = [servers(DRAINED, READY), leftDrained(START_MS, true)];
    expect(planOn(siteWith({ 'php-fpm@node01': STOPPED }, observations), 'undrain', target)).toMatchObject({
      refusals: [],
      drains: [{ name: SERVER }],
      hazards: ['php-fpm does not run on node01, so requests that need it will fail'],
      confirmationText: name,
    });
    expect(planOn(site(...observations), 'undrain', target).confirmationText).toBeUndefined();
  });

  it('covers a server that is down, which would get requests as soon as it starts', () => {
    const cluster = siteWith({ 'nginx@node02': STOPPED }, [servers(READY, { admin: 'ready', isUp: false })]);
    expect(planOn(cluster, 'drain', 'node02')).toMatchObject({
      refusals: [],
      drains: [{ server: 'web-node02' }],
    });
  });

  it('is refused for a service that is in no pool', () => {
    expect(planOn(site(servers(READY, READY)), 'drain', 'haproxy@node01').refusals).toEqual([
      expect.stringContaining('no load balancer is known'),
    ]);
  });

  it('does not deny that there is a balancer before that has been read', () => {
    expect(planOn(site(), 'drain', 'php-fpm@node02').refusals).toEqual([
      'the load balancer on node01 has not been read yet',
    ]);
  });

  it('needs the name if HAProxy still uses a peer whose PHP has stopped', () => {
    const cluster = siteWith({ 'php-fpm@node02': STOPPED }, [servers(READY, READY)]);
    expect(planOn(cluster, 'drain', 'node01').confirmationText).toBe('node01');
  });

  it('never goes on without a peer, whatever risk was accepted', () => {
    const { risk } = planOn(site(servers(READY, DRAINED)), 'restart', 'haproxy@node01');
    const plan = { ...planOn(site(servers(READY, READY)), 'drain', 'node02'), risk };
    expect([acceptsInterruption({ ...plan, verb: 'restart' }), acceptsInterruption(plan)]).toEqual([
      true,
      false,
    ]);
  });

  it('outlasts a restart and a start, and ends with an undrain', () => {
    const cluster = site(servers(DRAINED, READY), leftDrained(START_MS, true));
    const target = { kind: 'instance', service: 'nginx', node: 'node01' } as const;
    expect(chooseVerb(cluster, 'start', [target]).verb).toBe('start');
    expect(planOn(cluster, 'restart', 'nginx@node01').drains).toBeUndefined();
    expect(planOn(cluster, 'undrain', 'nginx@node01').drains).toMatchObject([{ isLeftOver: true }]);
  });
});

describe('with the commands of the topology', () => {
  const drain = { run: ['lb', 'out', '{node}', '{address}'], undo: ['lb', 'in', '{node}'], on: 'node02' };
  const services = { app: { ...LISTENER, drain } };

  it('the commands name the node of the instance, and run on the node of the balancer', () => {
    expect(planOn(smallCluster({ services }), 'restart').drains).toMatchObject([
      { node: 'node02', run: ['lb', 'out', 'node01', '10.0.0.1'], undo: ['lb', 'in', 'node01'] },
    ]);
  });

  it('the drain of a node covers its containers together with its units', () => {
    const cluster = smallCluster({
      services: { ...services, shop: { ...services.app, unit: 'docker/shop' } },
    });
    expect(planOn(cluster, 'drain', 'node01')).toMatchObject({
      refusals: [],
      commands: [],
      drains: [{ name: 'app on node01 in its balancer' }, { name: 'shop on node01 in its balancer' }],
    });
  });

  const twoServices = { ...services, shop: services.app };
  const serverOf = (service: string): string => `${service} on node01 in its balancer`;
  const drainedOnNode01 = (...names: readonly string[]): Observation => ({
    kind: 'leftDrained',
    node: 'node01',
    response: names.map((service) => ({
      name: serverOf(service),
      target: { kind: 'instance', service, node: 'node01' },
      sinceMs: START_MS,
      isDeliberate: true,
    })),
  });

  it('the drain of a node repeats the earlier drain of one of its services', () => {
    const cluster = smallCluster({ services: twoServices, observations: [drainedOnNode01('app')] });
    const { refusals, drains } = planOn(cluster, 'drain', 'node01');
    expect(refusals).toEqual([]);
    expect(drains?.map(({ name, isRepeated }) => [name, isRepeated])).toEqual([
      [serverOf('app'), true],
      [serverOf('shop'), undefined],
    ]);
  });

  it('the refusal of a repeated drain does not call the server the last one in service', () => {
    const cluster = smallCluster({
      services,
      units: { 'app@node02': STOPPED },
      responses: refuseConnections('app@node02'),
      observations: [drainedOnNode01('app')],
    });
    expect(planOn(cluster, 'drain').refusals).toEqual([
      `${serverOf('app')} is recorded as drained, and no other app is in service`,
    ]);
  });

  it('the undrain of a node leaves a stopped service drained', () => {
    const cluster = smallCluster({
      services: twoServices,
      units: { 'shop@node01': STOPPED },
      observations: [drainedOnNode01('app', 'shop')],
    });
    expect(planOn(cluster, 'undrain', 'node01')).toMatchObject({
      refusals: [],
      drains: [{ name: serverOf('app') }],
      undrained: [`${serverOf('shop')} stays drained, because shop does not run`],
    });
  });

  it('a drained peer does not make a stop safe', () => {
    const target = { kind: 'instance', service: 'app', node: 'node02' } as const;
    const response = [{ name: 'app on node02 in its balancer', target, sinceMs: START_MS }];
    const confirmationWith = (...observations: readonly Observation[]) =>
      planOn(smallCluster({ services, observations }), 'stop').confirmationText;
    expect([confirmationWith(), confirmationWith({ kind: 'leftDrained', node: 'node02', response })]).toEqual(
      [undefined, 'app'],
    );
  });

  it('the last instance is not drained', () => {
    const plan = planOn(
      smallCluster({
        services,
        units: { 'app@node02': STOPPED },
        responses: refuseConnections('app@node02'),
      }),
      'restart',
    );
    expect([plan.drains, plan.undrained]).toEqual([undefined, ['node01 has the last app in service']]);
  });
});
