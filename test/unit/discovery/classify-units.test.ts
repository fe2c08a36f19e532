/**
 * Tests how discovery classifies units as main services, operating system units or one-shot jobs. The fixture is the
 * head node of a Slurm site, recorded after munge and cron were stopped, slapd was killed, and the jobs `migrate`
 * (the administrator's) and `renew` (a package's) had failed.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../src/act/plan/plan.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { parseUnits } from '../../../src/discovery/node-queries.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import type { UnitFacts } from '../../../src/model/observation.ts';
import { mainServices } from '../../../src/model/topology/graph.ts';
import { parseInstances } from '../../../src/observe/systemd/instances.ts';
import { treeRowsOf } from '../../../src/state/rows.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { healthySentence } from '../../helpers/screen-text.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  passingProbe,
  withSnapshot,
  worldWithNodes,
} from '../diagnose/world.ts';

const recordedOutput = readFileSync(
  new URL('../../fixtures/hpc/node01.broken.units.txt', import.meta.url),
  'utf8',
);

const topologyOf = (text = recordedOutput, checks: DiscoveryResult['checks'] = new Map()) => {
  const nodes = [{ node: 'node01', address: 'node01', units: parseUnits(text) ?? [] }];
  return describeCluster({ draft: draftOf(nodes), nodes, checks, silent: [] }).topology;
};
const names = (services: readonly { readonly name: string }[]): string =>
  services.map(({ name }) => name).join(' ');
const SERVICES = 'chrony mariadb munge nfs-ganesha slapd slurmctld slurmdbd sssd';

describe('a node that is first seen during an incident', () => {
  it('discovery during an incident lists enabled daemons as main services, and system units and failed jobs separately', () => {
    const { services } = topologyOf();
    expect(names(mainServices({ services }))).toBe(SERVICES);
    expect(names(services.filter(({ system }) => system))).toBe(
      'cron dbus nfs-ganesha-lock renew rpcbind rsyslog ssh systemd-journald',
    );
    expect(names(services.filter(({ job }) => job))).toBe('migrate renew');
  });

  it.each([
    ['by hand', 'RequiredBy=', true],
    ['by a target', 'RequiredBy=shop.target', undefined],
  ])(
    'a running static unit is classified as a job unless a target requires the unit: started %s',
    (_, property, job) => {
      const running = `Id=export.service Type=simple LoadState=loaded ActiveState=active UnitFileState=static WantedBy= ${property} FragmentPath=/etc/systemd/system/export.service`;
      const text = recordedOutput.replace(
        /^Id=cron.service\n(?:.+\n)+/mu,
        (cron) => `${cron}\n${running.replaceAll(' ', '\n')}\n`,
      );
      const found = topologyOf(text).services.filter(({ name }) => name === 'export');
      expect(found.map((one) => one.job)).toEqual([job]);
    },
  );

  it('discovery distinguishes main services from system units on NixOS, where all unit files are in /etc', () => {
    const nixos = recordedOutput.replaceAll(/^FragmentPath=\/(?:usr\/)?lib/gmu, 'FragmentPath=/etc');
    expect(names(mainServices(topologyOf(nixos)))).toBe(SERVICES.replace('slapd', 'renew slapd'));
  });
});

describe('operating system units and one-shot jobs', () => {
  const tcpCheck = { check: { id: 'port', kind: 'tcp', port: 6817 }, source: 'listens' } as const;
  const httpCheck = { check: { id: 'page', kind: 'http', port: 80, path: '/' }, source: 'answers' } as const;
  const disabledCheck = { ...httpCheck, source: 'its state is unknown without a user', isOff: true } as const;
  const checks = new Map<string, (typeof tcpCheck | typeof httpCheck | typeof disabledCheck)[]>(
    SERVICES.split(' ').map((name) => [name, []]),
  );
  const topology = topologyOf(
    recordedOutput,
    checks.set('slurmctld', [tcpCheck, disabledCheck]).set('mariadb', [httpCheck]),
  );
  const STOPPED = { active: 'inactive', sub: 'dead', inactiveEnterMs: 900_000 };
  /** A polled one-node cluster in which daemons run and jobs are stopped, except for these units. */
  const worldWith = (changed: Readonly<Record<string, Partial<UnitFacts>>>, worldTopology = topology) => {
    const units = worldTopology.services.map(({ name, job }) =>
      makeUnit(name, changed[name] ?? (job ? STOPPED : {})),
    );
    return afterPolls(
      withSnapshot(afterPolls(worldWithNodes(1, undefined, worldTopology), 3), 'node01', units),
      1,
    );
  };

  it('the headline of a healthy node counts the main services by type of check, and omits system units and jobs', () => {
    expect(evaluateWorld(worldWith({})).headline).toEqual({
      verdict: 'ok',
      sentence: healthySentence(8, 1),
      evidenceLimits:
        'Not fully checked: Slurm controller. Services checked: 1 by a health check, 1 only by an open port, 6 only by systemd.',
    });
    expect(topology.services.find(({ name }) => name === 'slurmctld')?.blindSpots).toEqual([
      disabledCheck.source,
    ]);
    expect(evaluateWorld(worldWith({}, topologyOf())).headline).toMatchObject({
      verdict: 'unknown',
      sentence: expect.stringContaining('Checking their ports') as unknown,
    });
  });

  it('a stopped system unit or a failed job is reported as a cause, ranked below faults of main services', () => {
    const failed = { active: 'failed', sub: 'failed', result: 'exit-code' };
    for (const [name, facts] of Object.entries({ cron: STOPPED, migrate: failed })) {
      const { headline } = evaluateWorld(worldWith({ [name]: facts }));
      expect([headline.verdict, headline.causes?.[0]?.where]).toEqual(['degraded', `${name} on node01`]);
    }
    const slow = afterPolls(worldWith({ cron: STOPPED }), 4, (target, atMs) =>
      target.service === 'mariadb' ? passingProbe(target, atMs, {}, 900) : undefined,
    );
    expect(evaluateWorld(slow).headline.causes?.map(({ where }) => where)).toEqual([
      'mariadb on node01',
      'cron on node01',
    ]);
    expect(evaluateWorld(worldWith({ cron: STOPPED, munge: STOPPED })).headline.causes?.[0]?.where).toBe(
      'munge on node01',
    );
  });

  it('healthy system units are collapsed into one tree row, and a stopped system unit gets its own row', () => {
    const rowsWith = (changed: Parameters<typeof worldWith>[0]) => {
      const cluster = evaluateWorld(worldWith(changed));
      const state = { ...sampleStore('healthy').getState(), ...cluster, cluster, events: [] };
      return treeRowsOf(state).map(({ id }) => id);
    };
    expect(rowsWith({}).at(-1)).toBe('level:0');
    expect(rowsWith({ cron: STOPPED })).toContain('service:cron');
  });

  it('a plan to stop all services of a node leaves out system units and one-shot jobs', () => {
    const cluster = evaluateWorld(worldWith({}));
    const { units } = planAction({
      cluster,
      sudo: false,
      verb: 'stop',
      target: { kind: 'node', node: 'node01' },
    });
    expect(units.toSorted()).toEqual(SERVICES.split(' ').map((name) => `${name}.service`));
  });
});

describe('the classification of a unit', () => {
  const enabledUnitText = (name: string, extraProperties = '') =>
    `Id=${name}.service\nLoadState=loaded\nUnitFileState=enabled\n${extraProperties.replaceAll(' ', '\n')}`;
  const RUNNING = 'ActiveState=active';
  const EXITED_CLEANLY =
    'ActiveState=inactive ExecMainCode=1 ExecMainStatus=0 ExecMainStartTimestampMonotonic=1 ExecMainExitTimestampMonotonic=2';
  /** The discovered service names of each node, given its `systemctl show` output. */
  const servicesPerNode = (...texts: readonly string[]) => {
    const nodes = texts.map((text, index) => ({
      node: `n${index}`,
      address: `n${index}`,
      units: parseUnits(`plasmatop:units\n${text}\nplasmatop:end\n`) ?? [],
    }));
    const found = { draft: draftOf(nodes), nodes, checks: new Map(), silent: [] };
    return describeCluster(found).nodes.map(({ services }) => services);
  };

  it.each([
    ['app', `${EXITED_CLEANLY} Type=simple`, []],
    ['app', `${EXITED_CLEANLY} Type=notify`, ['app']],
    ['gdm', 'ActiveState=inactive WantedBy=graphical.target', []],
    ['app', 'ActiveState=inactive WantedBy=multi-user.target', ['app']],
    ['dhcpd', RUNNING, ['dhcpd']],
    ['cron', RUNNING, []],
    ['apt-cacher-ng', RUNNING, ['apt-cacher-ng']],
    ['cloud-sql-proxy', RUNNING, ['cloud-sql-proxy']],
    ['google-cloud-ops-agent', RUNNING, ['google-cloud-ops-agent']],
    ['google-guest-agent', RUNNING, []],
    ['network-ups-tools', RUNNING, ['network-ups-tools']],
    ['rpc-gateway', RUNNING, ['rpc-gateway']],
    ['rpc-statd', RUNNING, []],
    ['wpa_supplicant@wlan0', RUNNING, []],
  ])(
    'discovery distinguishes services from system units and finished jobs: %s with %s gives the services %j',
    (name, extraProperties, services) => {
      expect(servicesPerNode(enabledUnitText(name, extraProperties))).toEqual([services]);
    },
  );

  it.each([
    ['systemd-exporter', '/usr/bin/systemd_exporter', ['systemd-exporter']],
    ['systemd-resolved', '/usr/lib/systemd/systemd-resolved', []],
  ])(
    "discovery uses the executable to recognise systemd's own units: %s, which runs %s, gives the services %j",
    (name, path, services) => {
      expect(
        servicesPerNode(`${enabledUnitText(name, RUNNING)}\nExecStart={ path=${path} ; argv[]=${path} }`),
      ).toEqual([services]);
    },
  );

  it.each([
    ['runs', `${RUNNING} ExecMainStartTimestampMonotonic=1 ExecMainExitTimestampMonotonic=0`, ['gallery']],
    ['has exited', `${RUNNING} ExecMainStartTimestampMonotonic=1 ExecMainExitTimestampMonotonic=2`, []],
    ['is only named by another unit', 'ActiveState=inactive', []],
  ])(
    'a unit without a unit file counts as a service while running, and not otherwise: the unit %s',
    (_, extraProperties, services) => {
      const properties = `Id=gallery.service Type= LoadState=not-found UnitFileState= FragmentPath= ${extraProperties}`;
      expect(servicesPerNode(properties.replaceAll(' ', '\n'))).toEqual([services]);
    },
  );

  it('discovery keeps a running template instance whose unit file is missing', () => {
    const listed = ['w@1.service not-found active running', 'w@2.service not-found inactive dead'];
    expect(parseInstances(listed, ['w@*.service'])).toEqual(['w@1.service']);
  });

  it('a unit that has exited on one node but runs on another counts as a service on both nodes', () => {
    expect(servicesPerNode(enabledUnitText('app', EXITED_CLEANLY), enabledUnitText('app', RUNNING))).toEqual([
      ['app'],
      ['app'],
    ]);
  });

  it('if one account owns all processes of a unit, discovery derives the data folder from that account', () => {
    const processes = 'openldap   slapd.service\nroot  cron.service\nmysql  cron.service\n';
    const units = parseUnits(recordedOutput.replace('plasmatop:units', `${processes}$&`));
    const folder = (name: string) => units?.find((one) => one.unit === `${name}.service`)?.dataFolder;
    expect([folder('slapd'), folder('cron')]).toEqual(['/var/lib/ldap', undefined]);
  });
});
