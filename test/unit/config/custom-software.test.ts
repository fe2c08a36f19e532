/**
 * Tests how an operator extends discovery: custom software definitions in ~/.config/plasmatop/known, settings for
 * discovered services, and end-user checks. All files are in a temporary home folder.
 */
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { loadConfig } from '../../../src/config/load.ts';
import type { LoadOptions } from '../../../src/config/load-inputs.ts';
import {
  inheritedTraitsOf,
  knownSoftware,
  loadCustomSoftware,
} from '../../../src/config/topology/known-software.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { configurationText } from '../../../src/discovery/render-yaml.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';
import { recordedShopNodes } from '../discovery/shop.ts';

let home = '';
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'plasmatop-own-'));
  return () => {
    loadCustomSoftware([]);
    rmSync(home, { recursive: true });
  };
});

const write = (name: string, text: string): string => {
  const file = join(home, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text, { mode: 0o600 });
  return file;
};
const writeCustomSoftware = (text: string): string => write('.config/plasmatop/known/mine.yaml', text);
const load = (more: Partial<LoadOptions> = { nodes: 'a' }) => {
  const loaded = loadConfig({ env: {}, cwd: home, home, ...more });
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return loaded.config;
};

describe('a custom software definition', () => {
  it('a custom definition extends the built-in definition of the same unit, and replaces a check with the same id', () => {
    writeCustomSoftware(
      'units: [slurmd]\nchecks: [{ id: state, kind: command, run: [mine] }, { id: p, kind: tcp, port: 1 }]',
    );
    load();
    expect(knownSoftware('slurmd.service')).toMatchObject({
      title: 'Slurm node',
      checks: [{ id: 'p' }],
      commands: [{ id: 'daemon' }, { id: 'controller' }, { id: 'state', run: ['mine'] }],
    });
  });

  it('the faults that a custom definition names in a log are added to the built-in ones, with their times in ms', () => {
    writeCustomSoftware(
      'units: [redis-server]\nlogLines: { faults: [{ kind: mine, has: lost, lasts: 90s, message: m, remedy: r }] }',
    );
    load();
    const { faults = [] } = inheritedTraitsOf(knownSoftware('redis-server.service')).logLines ?? {};
    expect(faults.map(({ kind, lasts }) => [kind, lasts])).toEqual([
      ['save', 300_000],
      ['aof', 300_000],
      ['mine', 90_000],
    ]);
  });

  it('an invalid or world-writable custom definition is refused, and each mistake is reported with its line', () => {
    const file = writeCustomSoftware(
      'units: [mine.service]\nchecks: [{ id: a, kind: command, run: [mine --check] }]',
    );
    expect(load).toThrow(/mine\.yaml:1:.*leave out \.service.*mine\.yaml:2:.*write each word by itself/su);
    chmodSync(file, 0o666);
    expect(load).toThrow('everybody may write to it');
  });

  it('the minimal custom definition in the documentation loads', () => {
    const text = readFileSync(new URL('../../../docs/topology.md', import.meta.url), 'utf8');
    writeCustomSoftware(text.slice(text.indexOf('units: [mailer]')).split('```')[0] ?? '');
    load();
    expect(knownSoftware('mailer.service')?.commands).toHaveLength(1);
  });

  it('a custom definition with invalid checks is refused', () => {
    const command = '{ id: a, kind: command, run: [a] }';
    writeCustomSoftware(
      `units: [mine]\nchecks:\n- ${command}\n- ${command}\n- { id: b, kind: http, port: 1, fields: [{ name: s, role: status }] }`,
    );
    expect(load).toThrow(/mine\.yaml:4:.*twice.*mine\.yaml:5:.*needs "equals"/su);
  });

  it('a custom definition inherits built-in properties, such as the quorum, of the program that the unit runs', () => {
    writeCustomSoftware('units: [mine]\nchecks: [{ id: a, kind: command, run: [a] }]');
    load();
    expect(knownSoftware('mine.service')?.hasNoChecks).toBe(true);
    expect(knownSoftware('mine.service', 'etcd')).toMatchObject({ quorum: {}, commands: [{ id: 'a' }] });
  });

  it('custom definitions are not read from the current folder', () => {
    write('plasmatop.yaml', 'nodes: [a]');
    write('known/mine.yaml', 'units: [mine]');
    load();
    expect(knownSoftware('mine.service')).toBeUndefined();
  });
});

describe('a configuration for discovered services', () => {
  const discoveryResult = (): DiscoveryResult => {
    const check = { id: 'ask', kind: 'command', port: 0, run: ['true'] } as const;
    return {
      draft: draftOf(recordedShopNodes()),
      nodes: recordedShopNodes(),
      checks: new Map([['etcd', [{ check, source: '' }]]]),
      silent: [],
    };
  };

  it('a configuration needs no trust to override the slow threshold of discovered checks', () => {
    write('plasmatop.yaml', 'nodes: [node01]\nservices: { etcd: { slow: 5s }, later: { slow: 3s } }');
    expect(load({}).needsDiscovery).toBe(true);
    const { services } = load({ discovered: describeCluster(discoveryResult()) }).topology;
    expect(services.find(({ name }) => name === 'etcd')?.checks).toMatchObject([
      { slowMs: 5000, intervalMs: 10_000 },
    ]);
  });

  it('metrics and member list checks are secondary if the service has a health check', () => {
    const paths = ['/metrics', '/health', '/members'];
    const fields = (path: string) =>
      path === '/members' ? ", fields: [{ name: '$[*]', role: cluster-size }]" : '';
    const secondaryFlagsOf = (checkPaths: readonly string[], ...more: readonly string[]) => {
      const checks = checkPaths.map(
        (path) => `{ id: ${path.slice(1)}, kind: http, port: 2379, path: ${path}${fields(path)} }`,
      );
      write('plasmatop.yaml', 'topology: t.yaml\nnodes: [a]');
      write(
        't.yaml',
        `name: t\nservices: [{ name: s, unit: s.service, checks: [${[...checks, ...more].join()}] }]`,
      );
      return load({}).topology.services[0]?.checks.map(({ isSecondary }) => isSecondary === true);
    };
    expect(secondaryFlagsOf(paths)).toEqual([true, false, true]);
    // The only check of a service is its main check.
    expect(secondaryFlagsOf(['/metrics'])).toEqual([false]);
    expect(secondaryFlagsOf(['/metrics'], '{ id: port, kind: tcp, port: 2380 }')).toEqual([false, false]);
  });

  it('the ssh address and tags of a node are kept when discovery rewrites the configuration', () => {
    write('plasmatop.yaml', 'nodes: [{ name: node01, ssh: ops@gate, tags: [r1], services: [iam] }]');
    const [first] = parse(
      configurationText(discoveryResult(), 'topology.yaml', load({}).configuredNodeEntries),
    ).nodes;
    expect(first).toMatchObject({
      ssh: 'ops@gate',
      tags: ['r1'],
      services: expect.arrayContaining(['etcd']),
    });
  });
});

it('a built-in command check needs trust when duplicated or given a different schedule', () => {
  const ping = (id: string, more = '') => `{ id: ${id}, kind: command, run: [scontrol, ping], ${more} }`;
  const loaderWithChecks =
    (...checks: readonly string[]) =>
    () => {
      write('plasmatop.yaml', 'topology: t.yaml\nnodes: [a]');
      write('t.yaml', `name: t\nservices: [{ name: s, unit: s.service, checks: [${checks.join()}] }]`);
      load({});
    };
  expect(loaderWithChecks(ping('a'))).not.toThrow();
  expect(loaderWithChecks(ping('a'), ping('b'))).toThrow('trust');
  expect(loaderWithChecks(ping('a', 'interval: 1s'))).toThrow('trust');
  expect(loaderWithChecks(ping('a', 'timeout: 9s'))).toThrow('trust');
  expect(loaderWithChecks(ping('a', 'interval: 1ms, timeout: 24h'))).toThrow(/at least 1s.*at most 1m/su);
});

describe('an end-user check under "users"', () => {
  const text = (from: string) =>
    `users: [{ name: Orders, ${from} check: { id: order, kind: command, run: [order] } }]`;
  const loadExplicitFile = (from: string) => load({ nodes: 'a', file: write('mine.yaml', text(from)) });

  it('an end-user command check is refused unless "from" names an existing node', () => {
    expect(loadExplicitFile('from: a,').topology.entryPoints).toMatchObject([{ title: 'Orders', from: 'a' }]);
    expect(() => loadExplicitFile('')).toThrow('does not say where the check runs');
    expect(() => loadExplicitFile('from: b,')).toThrow('there is no node b');
  });

  it('an end-user command check configured in the current folder needs trust', () => {
    write('plasmatop.yaml', text('from: a,'));
    expect(() => load()).toThrow(/order.* is not trusted yet/u);
  });
});
