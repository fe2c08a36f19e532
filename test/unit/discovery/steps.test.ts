/**
 * Tests the discovery of boot steps (one-shot units such as migrations) and of the units that a boot pulls in, on
 * hand-built nodes.
 */
import { describe, expect, it } from 'vitest';
import { draftOf } from '../../../src/discovery/draft.ts';
import { replaceNodeFindings } from '../../../src/discovery/merge-results.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { parseUnits } from '../../../src/discovery/node-queries.ts';
import { isBooting } from '../../../src/discovery/settling.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import { syntheticNode, type UnitProperties, unitsText } from './synthetic-node.ts';

const topologyOf = (...nodes: readonly NodeFindings[]) =>
  describeCluster({ draft: draftOf(nodes), nodes, checks: new Map(), silent: [] }).topology;
const servicesOf = (...nodes: readonly NodeFindings[]) =>
  topologyOf(...nodes).services.map(({ name }) => name);
const stepsOf = (...nodes: readonly NodeFindings[]) =>
  topologyOf(...nodes).firstBoot.steps.map(
    ({ name, service, nodes }) => `${name} for ${service} on ${nodes}`,
  );

const AT_BOOT = { WantedBy: 'multi-user.target' };
const STEP = { Type: 'oneshot', RemainAfterExit: 'yes', InactiveExitTimestampMonotonic: 5e6, ...AT_BOOT };
const NEVER_RUN = { ...STEP, ActiveState: 'inactive', InactiveExitTimestampMonotonic: 0 };
const PACKAGED = { FragmentPath: '/lib/systemd/system/packaged.service' };
const requiring = (...names: readonly string[]): UnitProperties => {
  const units = names.map((name) => `${name}.service`).join(' ');
  return { Requires: units, After: units };
};

describe('a boot step', () => {
  const firstNode = syntheticNode(1, {
    db: AT_BOOT,
    app: { ...AT_BOOT, ...requiring('migrate') },
    migrate: { ...STEP, ...requiring('db') },
  });
  const secondNode = syntheticNode(2, { db: { ...AT_BOOT, ...requiring('add-member') }, 'add-member': STEP });

  it('a boot step is attached to the service that requires the step, and adds no service or level to the topology', () => {
    const { services, levels } = topologyOf(firstNode, secondNode);
    expect([services.map(({ name }) => name), levels.length]).toEqual([['app', 'db'], 1]);
    expect(stepsOf(firstNode, secondNode)).toEqual([
      'add-member for db on node02',
      'migrate for app on node01',
    ]);
  });

  it('a boot step that is absent from the first node gets its correct position in the boot chain', () => {
    expect(topologyOf(firstNode, secondNode).firstBoot.chain).toEqual(
      ['add-member', 'db', 'migrate', 'app'].map((name) => `${name}.service`),
    );
  });

  it('the boot step shop-schema is attached to the similarly named shop-api, not to the database that the step requires', () => {
    const units = { db: AT_BOOT, 'shop-api': AT_BOOT, 'shop-schema': { ...STEP, ...requiring('db') } };
    expect(stepsOf(syntheticNode(1, units))).toEqual(['shop-schema for shop-api on node01']);
  });

  it.each<[string, UnitProperties]>([
    ['queued', { ActiveState: 'inactive', Job: 12 }],
    ['running', { ActiveState: 'activating', Job: 12 }],
    ['failed', { ActiveState: 'failed' }],
    [
      'finished and inactive',
      { ActiveState: 'inactive', RemainAfterExit: 'no', ExecMainCode: 1, ExecMainStatus: 0 },
    ],
    ['skipped', { ActiveState: 'inactive', ConditionResult: 'no', ConditionTimestampMonotonic: 5e6 }],
  ])('a one-shot boot unit is discovered as a step of its service in any state: %s', (_, state) => {
    const node = syntheticNode(1, { db: AT_BOOT, join: { ...STEP, ...requiring('db'), ...state } });
    expect([servicesOf(node), stepsOf(node)]).toEqual([['db'], ['join for db on node01']]);
  });

  it('a one-shot unit that is enabled for the next boot or for shutdown, and has never run, is not watched', () => {
    const node = syntheticNode(1, {
      db: AT_BOOT,
      restore: { ...NEVER_RUN, ...requiring('db') },
      drain: { ...NEVER_RUN, WantedBy: 'shutdown.target' },
    });
    expect([servicesOf(node), stepsOf(node)]).toEqual([['db'], []]);
  });

  it('a boot step cancelled by a failed prerequisite is watched, both before and after the prerequisite is repaired', () => {
    const nodeWith = (ActiveState: string) =>
      syntheticNode(1, {
        db: AT_BOOT,
        'db-init': { ...STEP, ActiveState },
        'db-seed': { ...NEVER_RUN, ...requiring('db-init') },
      });
    const bothSteps = ['db-init for db on node01', 'db-seed for db on node01'];
    expect(stepsOf(nodeWith('failed'))).toEqual(bothSteps);
    expect(stepsOf(replaceNodeFindings(nodeWith('failed'), nodeWith('active'), false))).toEqual(bothSteps);
  });

  it('a one-shot unit that was active and has been stopped is discovered as a service', () => {
    const legacy = { ...STEP, ActiveState: 'inactive', ActiveEnterTimestampMonotonic: 6e6 };
    expect(servicesOf(syntheticNode(1, { legacy }))).toEqual(['legacy']);
  });

  it('a one-shot unit from a package is discovered as a boot step if a service requires the unit', () => {
    const packaged = { ...STEP, ...PACKAGED };
    const units = { app: { ...AT_BOOT, ...requiring('schema') }, schema: packaged, keymap: packaged };
    expect(stepsOf(syntheticNode(1, units))).toEqual(['schema for app on node01']);
  });

  it('a failed boot step is found on a host that has no service yet', () => {
    const node = syntheticNode(1, {
      cron: { ...PACKAGED, ...AT_BOOT },
      install: { ...STEP, ActiveState: 'failed' },
    });
    expect(topologyOf(node).firstBoot.steps.map(({ name }) => name)).toEqual(['install']);
  });

  it("if a boot step and a service require each other, discovery keeps the step's dependency and drops the service's", () => {
    const units = { db: { ...AT_BOOT, Requires: 'join.service' }, join: { ...STEP, ...requiring('db') } };
    const { services, firstBoot } = topologyOf(syntheticNode(1, units));
    expect([services[0]?.requires, firstBoot.steps[0]?.requires]).toEqual([[], ['db.service']]);
  });

  it('a one-shot unit that has left processes running is discovered as a service, not as a boot step', () => {
    const text = `plasmatop:owners\nroot legacy.service\n${unitsText({ legacy: STEP })}`;
    const node = { ...syntheticNode(1, {}), units: parseUnits(text) ?? [] };
    expect([servicesOf(node), stepsOf(node)]).toEqual([['legacy'], []]);
  });

  it('a boot step that finishes while discovery reads the node is not mistaken for a service', () => {
    const units = unitsText({ migrate: { ...STEP, ActiveEnterTimestampMonotonic: 20_050_000 } });
    const text = `plasmatop:uptime\n20.00 0.00\nplasmatop:owners\nroot migrate.service\n${units}`;
    expect(servicesOf({ ...syntheticNode(1, {}), units: parseUnits(text) ?? [] })).toEqual([]);
  });
});

describe('a static unit without a port', () => {
  const worker = { ...PACKAGED, UnitFileState: 'static', ActiveState: 'inactive' };
  const umbrella = { ...PACKAGED, ...STEP, ExecStart: '{ path=/bin/true ; }', Wants: 'worker.service' };

  it('a stopped static unit that an enabled unit wants is discovered as a service', () => {
    const node = syntheticNode(1, { umbrella, worker });
    expect([servicesOf(node), stepsOf(node)]).toEqual([['worker'], []]);
  });

  it('a stopped static unit that an enabled target wants is discovered as a service', () => {
    const jobs = { Id: 'jobs.target', ...AT_BOOT, Wants: 'worker.service' };
    expect(servicesOf(syntheticNode(1, { jobs, worker }))).toEqual(['worker']);
  });

  it('a stopped static unit wanted by a disabled unit or by an operating system unit is not discovered as a service', () => {
    const disabled = { ...umbrella, UnitFileState: 'disabled', WantedBy: '', ActiveState: 'inactive' };
    expect(servicesOf(syntheticNode(1, { disabled, worker }))).toEqual([]);
    expect(servicesOf(syntheticNode(1, { networking: umbrella, worker }))).toEqual([]);
  });
});

it('ignores the service of a disabled socket that systemd has merely loaded', () => {
  const idle = { ActiveState: 'inactive', UnitFileState: 'disabled' };
  const withSocket = (state: UnitProperties) =>
    syntheticNode(1, {
      mapper: { ...idle, TriggeredBy: 'mapper.socket' },
      socket: { Id: 'mapper.socket', ...state },
    });
  expect(servicesOf(withSocket(idle))).toEqual([]);
  expect(servicesOf(withSocket({ ActiveState: 'inactive' }))).toEqual(['mapper']);
});

it('treats a node as booting only while a unit of the cluster starts, and for at most a quarter of an hour', () => {
  const running = { ...STEP, ActiveState: 'activating', Job: 9 };
  const isBootingAfter = (seconds: number, step: UnitProperties) =>
    isBooting({ units: parseUnits(`plasmatop:uptime\n${seconds}.00 0.00\n${unitsText({ step })}`) ?? [] });
  expect(isBootingAfter(60, running)).toBe(true);
  expect(isBootingAfter(1000, running)).toBe(false);
  expect(isBootingAfter(60, { ...running, ...PACKAGED })).toBe(false);
});
