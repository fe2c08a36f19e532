/** What an operator can add to what is found: known software in their own folder, and settings for found services. */
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { loadConfig } from '../../../src/config/load.ts';
import type { LoadOptions } from '../../../src/config/load-inputs.ts';
import { knownSoftware, loadCustomSoftware } from '../../../src/config/topology/known-software.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { configurationText } from '../../../src/discovery/render-yaml.ts';
import { toDiscoveredTopology as describeCluster } from '../../../src/discovery/to-topology.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';
import { shop } from '../discovery/shop.ts';

let top = '';
beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), 'plasmatop-own-'));
  return () => {
    loadCustomSoftware([]);
    rmSync(top, { recursive: true });
  };
});

const write = (name: string, text: string): string => {
  const file = join(top, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text, { mode: 0o600 });
  return file;
};
const teach = (text: string): string => write('.config/plasmatop/known/mine.yaml', text);
const load = (more: Partial<LoadOptions> = { nodes: 'a' }) => {
  const loaded = loadConfig({ env: {}, cwd: top, home: top, ...more });
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return loaded.config;
};

describe('known software of the operator', () => {
  it('adds to the shipped file, and replaces a check with the same id', () => {
    teach(
      'units: [slurmd]\nchecks: [{ id: state, kind: command, run: [mine] }, { id: p, kind: tcp, port: 1 }]',
    );
    load();
    expect(knownSoftware('slurmd.service')).toMatchObject({
      title: 'Slurm node',
      checks: [{ id: 'p' }],
      commands: [{ id: 'daemon' }, { id: 'controller' }, { id: 'state', run: ['mine'] }],
    });
  });

  it('is refused with the line of each mistake, or if others can change it', () => {
    const file = teach('units: [mine.service]\nchecks: [{ id: a, kind: command, run: [mine --check] }]');
    expect(load).toThrow(/mine\.yaml:1:.*leave out \.service.*mine\.yaml:2:.*write each word by itself/su);
    chmodSync(file, 0o666);
    expect(load).toThrow('everybody may write to it');
  });

  it('may be as short as the documentation says', () => {
    const text = readFileSync(new URL('../../../docs/topology.md', import.meta.url), 'utf8');
    teach(text.slice(text.indexOf('units: [mailer]')).split('```')[0] ?? '');
    load();
    expect(knownSoftware('mailer.service')?.commands).toHaveLength(1);
  });

  it('is refused if its checks would make no topology', () => {
    const command = '{ id: a, kind: command, run: [a] }';
    teach(
      `units: [mine]\nchecks:\n- ${command}\n- ${command}\n- { id: b, kind: http, port: 1, fields: [{ name: s, role: status }] }`,
    );
    expect(load).toThrow(/mine\.yaml:4:.*twice.*mine\.yaml:5:.*needs "equals"/su);
  });

  it('takes nothing away from what is found without it', () => {
    teach('units: [mine]\nchecks: [{ id: a, kind: command, run: [a] }]');
    load();
    expect(knownSoftware('mine.service')?.hasNoChecks).toBe(true);
    expect(knownSoftware('mine.service', 'etcd')).toMatchObject({ quorum: {}, commands: [{ id: 'a' }] });
  });

  it('is not read from the current folder', () => {
    write('plasmatop.yaml', 'nodes: [a]');
    write('known/mine.yaml', 'units: [mine]');
    load();
    expect(knownSoftware('mine.service')).toBeUndefined();
  });
});

describe('a configuration for found services', () => {
  const found = (): DiscoveryResult => {
    const check = { id: 'ask', kind: 'command', port: 0, run: ['true'] } as const;
    return {
      draft: draftOf(shop()),
      nodes: shop(),
      checks: new Map([['etcd', [{ check, source: '' }]]]),
      silent: [],
    };
  };

  it('applies its settings to those that are found, and needs no trust for their commands', () => {
    write(
      'plasmatop.yaml',
      'topology: found\nnodes: [node01]\nservices: { etcd: { slow: 5s }, later: { slow: 3s } }',
    );
    expect(load({}).needsDiscovery).toBe(true);
    const { services } = load({ discovered: describeCluster(found()) }).topology;
    expect(services.find(({ name }) => name === 'etcd')?.checks).toMatchObject([
      { slowMs: 5000, intervalMs: 10_000 },
    ]);
  });

  it('asks the metrics page and the member list less often than the health check', () => {
    const paths = ['/metrics', '/health', '/members'];
    const fields = (path: string) =>
      path === '/members' ? ", fields: [{ name: '$[*]', role: cluster-size }]" : '';
    const checksOf = (wanted: readonly string[], ...more: readonly string[]) => {
      const checks = wanted.map(
        (path) => `{ id: ${path.slice(1)}, kind: http, port: 2379, path: ${path}${fields(path)} }`,
      );
      write('plasmatop.yaml', 'topology: t.yaml\nnodes: [a]');
      write(
        't.yaml',
        `name: t\nservices: [{ name: s, unit: s.service, checks: [${[...checks, ...more].join()}] }]`,
      );
      return load({}).topology.services[0]?.checks.map(({ isSecondary }) => isSecondary === true);
    };
    expect(checksOf(paths)).toEqual([true, false, true]);
    // The only check of a service is its main check.
    expect(checksOf(['/metrics'])).toEqual([false]);
    expect(checksOf(['/metrics'], '{ id: port, kind: tcp, port: 2380 }')).toEqual([false, false]);
  });

  it('keeps the settings of each node when it is written anew', () => {
    write('plasmatop.yaml', 'nodes: [{ name: node01, ssh: ops@gate, tags: [r1], services: [iam] }]');
    const [first] = parse(configurationText(found(), 'topology.yaml', load({}).configuredNodeEntries)).nodes;
    expect(first).toMatchObject({
      ssh: 'ops@gate',
      tags: ['r1'],
      services: expect.arrayContaining(['etcd']),
    });
  });
});

it('takes a shipped command without trust only with the load that it is shipped with', () => {
  const ping = (id: string, more = '') => `{ id: ${id}, kind: command, run: [scontrol, ping], ${more} }`;
  const loading =
    (...checks: readonly string[]) =>
    () => {
      write('plasmatop.yaml', 'topology: t.yaml\nnodes: [a]');
      write('t.yaml', `name: t\nservices: [{ name: s, unit: s.service, checks: [${checks.join()}] }]`);
      load({});
    };
  expect(loading(ping('a'))).not.toThrow();
  expect(loading(ping('a'), ping('b'))).toThrow('trust');
  expect(loading(ping('a', 'interval: 1s'))).toThrow('trust');
  expect(loading(ping('a', 'timeout: 9s'))).toThrow('trust');
  expect(loading(ping('a', 'interval: 1ms, timeout: 24h'))).toThrow(/at least 1s.*at most 1m/su);
});

describe('what users do', () => {
  const text = (from: string) =>
    `users: [{ name: Orders, ${from} check: { id: order, kind: command, run: [order] } }]`;
  const named = (from: string) => load({ nodes: 'a', file: write('mine.yaml', text(from)) });

  it('is asked from a node of the cluster', () => {
    expect(named('from: a,').topology.entryPoints).toMatchObject([{ title: 'Orders', from: 'a' }]);
    expect(() => named('')).toThrow('does not say where the check runs');
    expect(() => named('from: b,')).toThrow('there is no node b');
  });

  it('needs trust in a file of the current folder', () => {
    write('plasmatop.yaml', text('from: a,'));
    expect(() => load()).toThrow(/order.* is not trusted yet/u);
  });
});
