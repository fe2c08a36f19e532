/**
 * The head node of a Slurm site, asked after munge and cron were stopped, slapd was killed, and two jobs had failed:
 * migrate of the administrator, and renew of a package.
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
import { judged, looked, pass, rounds, unit, worldOf } from '../diagnose/world.ts';

const answer = readFileSync(new URL('../../fixtures/hpc/node01.broken.units.txt', import.meta.url), 'utf8');

const topologyOf = (text = answer, checks: DiscoveryResult['checks'] = new Map()) => {
  const nodes = [{ node: 'node01', address: 'node01', units: parseUnits(text) ?? [] }];
  return describeCluster({ draft: draftOf(nodes), nodes, checks, silent: [] }).topology;
};
const names = (services: readonly { readonly name: string }[]): string =>
  services.map(({ name }) => name).join(' ');
const SERVICES = 'chrony mariadb munge nfs-ganesha slapd slurmctld slurmdbd sssd';

describe('a node that is first seen during an incident', () => {
  it('has all enabled daemons as services, and the operating system and failed jobs beside them', () => {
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
  ])('takes a unit for a job only if nothing but a person starts it: %s', (_, property, job) => {
    const running = `Id=export.service Type=simple LoadState=loaded ActiveState=active UnitFileState=static WantedBy= ${property} FragmentPath=/etc/systemd/system/export.service`;
    const text = answer.replace(
      /^Id=cron.service\n(?:.+\n)+/mu,
      (cron) => `${cron}\n${running.replaceAll(' ', '\n')}\n`,
    );
    const found = topologyOf(text).services.filter(({ name }) => name === 'export');
    expect(found.map((one) => one.job)).toEqual([job]);
  });

  it('has the same services on NixOS, where all unit files are in /etc', () => {
    const nixos = answer.replaceAll(/^FragmentPath=\/(?:usr\/)?lib/gmu, 'FragmentPath=/etc');
    expect(names(mainServices(topologyOf(nixos)))).toBe(SERVICES.replace('slapd', 'renew slapd'));
  });
});

describe('the operating system and jobs', () => {
  const tcp = { check: { id: 'port', kind: 'tcp', port: 6817 }, source: 'listens' } as const;
  const page = { check: { id: 'page', kind: 'http', port: 80, path: '/' }, source: 'answers' } as const;
  const off = { ...page, source: 'its state is unknown without a user', isOff: true } as const;
  const checks = new Map<string, (typeof tcp | typeof page | typeof off)[]>(
    SERVICES.split(' ').map((name) => [name, []]),
  );
  const topology = topologyOf(answer, checks.set('slurmctld', [tcp, off]).set('mariadb', [page]));
  const STOPPED = { active: 'inactive', sub: 'dead', inactiveEnterMs: 900_000 };
  const worldWith = (changed: Readonly<Record<string, Partial<UnitFacts>>>, of = topology) => {
    const units = of.services.map(({ name, job }) => unit(name, changed[name] ?? (job ? STOPPED : {})));
    return rounds(looked(rounds(worldOf(1, undefined, of), 3), 'node01', units), 1);
  };

  it('are not counted, and the headline says on what the health of the others rests', () => {
    expect(judged(worldWith({})).headline).toEqual({
      verdict: 'ok',
      sentence: healthySentence(8, 1),
      evidenceLimits:
        'Not fully checked: Slurm controller. Services checked: 1 by a health check, 1 only by an open port, 6 only by systemd.',
    });
    expect(topology.services.find(({ name }) => name === 'slurmctld')?.unanswered).toEqual([off.source]);
    expect(judged(worldWith({}, topologyOf())).headline).toMatchObject({
      verdict: 'unknown',
      sentence: expect.stringContaining('Checking their ports') as unknown,
    });
  });

  it('are named as the cause, but after the services', () => {
    const failed = { active: 'failed', sub: 'failed', result: 'exit-code' };
    for (const [name, facts] of Object.entries({ cron: STOPPED, migrate: failed })) {
      const { headline } = judged(worldWith({ [name]: facts }));
      expect([headline.verdict, headline.causes?.[0]?.where]).toEqual(['degraded', `${name} on node01`]);
    }
    const slow = rounds(worldWith({ cron: STOPPED }), 4, (target, atMs) =>
      target.service === 'mariadb' ? pass(target, atMs, {}, 900) : undefined,
    );
    expect(judged(slow).headline.causes?.map(({ where }) => where)).toEqual([
      'mariadb on node01',
      'cron on node01',
    ]);
    expect(judged(worldWith({ cron: STOPPED, munge: STOPPED })).headline.causes?.[0]?.where).toBe(
      'munge on node01',
    );
  });

  it('have one row until one of them fails', () => {
    const rowsWith = (changed: Parameters<typeof worldWith>[0]) => {
      const cluster = judged(worldWith(changed));
      const state = { ...sampleStore('healthy').getState(), ...cluster, cluster, events: [] };
      return treeRowsOf(state).map(({ id }) => id);
    };
    expect(rowsWith({}).at(-1)).toBe('level:0');
    expect(rowsWith({ cron: STOPPED })).toContain('service:cron');
  });

  it('are left alone when all services of the node are stopped', () => {
    const cluster = judged(worldWith({}));
    const { units } = planAction({
      cluster,
      sudo: false,
      verb: 'stop',
      target: { kind: 'node', node: 'node01' },
    });
    expect(units.toSorted()).toEqual(SERVICES.split(' ').map((name) => `${name}.service`));
  });
});

describe('single units', () => {
  const daemon = (name: string, more = '') =>
    `Id=${name}.service\nLoadState=loaded\nUnitFileState=enabled\n${more.replaceAll(' ', '\n')}`;
  const RUNS = 'ActiveState=active';
  const ENDED =
    'ActiveState=inactive ExecMainCode=1 ExecMainStatus=0 ExecMainStartTimestampMonotonic=1 ExecMainExitTimestampMonotonic=2';
  const cluster = (...texts: readonly string[]) => {
    const nodes = texts.map((text, index) => ({
      node: `n${index}`,
      address: `n${index}`,
      units: parseUnits(`plasmatop:units\n${text}\nplasmatop:end\n`) ?? [],
    }));
    const found = { draft: draftOf(nodes), nodes, checks: new Map(), silent: [] };
    return describeCluster(found).nodes.map(({ services }) => services);
  };

  it.each([
    ['app', `${ENDED} Type=simple`, []],
    ['app', `${ENDED} Type=notify`, ['app']],
    ['gdm', 'ActiveState=inactive WantedBy=graphical.target', []],
    ['app', 'ActiveState=inactive WantedBy=multi-user.target', ['app']],
    ['dhcpd', RUNS, ['dhcpd']],
    ['cron', RUNS, []],
    ['apt-cacher-ng', RUNS, ['apt-cacher-ng']],
    ['cloud-sql-proxy', RUNS, ['cloud-sql-proxy']],
    ['google-cloud-ops-agent', RUNS, ['google-cloud-ops-agent']],
    ['google-guest-agent', RUNS, []],
    ['network-ups-tools', RUNS, ['network-ups-tools']],
    ['rpc-gateway', RUNS, ['rpc-gateway']],
    ['rpc-statd', RUNS, []],
    ['wpa_supplicant@wlan0', RUNS, []],
  ])('%s with %s gives the services %j', (name, more, services) => {
    expect(cluster(daemon(name, more))).toEqual([services]);
  });

  it.each([
    ['systemd-exporter', '/usr/bin/systemd_exporter', ['systemd-exporter']],
    ['systemd-resolved', '/usr/lib/systemd/systemd-resolved', []],
  ])('%s, which runs %s, gives the services %j', (name, path, services) => {
    expect(cluster(`${daemon(name, RUNS)}\nExecStart={ path=${path} ; argv[]=${path} }`)).toEqual([services]);
  });

  it.each([
    ['runs', `${RUNS} ExecMainStartTimestampMonotonic=1 ExecMainExitTimestampMonotonic=0`, ['gallery']],
    ['has exited', `${RUNS} ExecMainStartTimestampMonotonic=1 ExecMainExitTimestampMonotonic=2`, []],
    ['is only named by another unit', 'ActiveState=inactive', []],
  ])('without a unit file are services only while their process runs: one that %s', (_, more, services) => {
    const properties = `Id=gallery.service Type= LoadState=not-found UnitFileState= FragmentPath= ${more}`;
    expect(cluster(properties.replaceAll(' ', '\n'))).toEqual([services]);
  });

  it('are watched as instances while they run without the file of their template', () => {
    const listed = ['w@1.service not-found active running', 'w@2.service not-found inactive dead'];
    expect(parseInstances(listed, ['w@*.service'])).toEqual(['w@1.service']);
  });

  it('are down where they have ended, if they run on a peer', () => {
    expect(cluster(daemon('app', ENDED), daemon('app', RUNS))).toEqual([['app'], ['app']]);
  });

  it('have the data folder of the account to which all their processes have changed', () => {
    const processes = 'openldap   slapd.service\nroot  cron.service\nmysql  cron.service\n';
    const units = parseUnits(answer.replace('plasmatop:units', `${processes}$&`));
    const folder = (name: string) => units?.find((one) => one.unit === `${name}.service`)?.dataFolder;
    expect([folder('slapd'), folder('cron')]).toEqual(['/var/lib/ldap', undefined]);
  });
});
