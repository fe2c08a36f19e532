/**
 * Tests how discovery reads web server configurations in a real shell, and derives sites and dependencies from them.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { FoundUnit } from '../../../src/discovery/found-unit.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { placeholderUnit } from '../../../src/discovery/node-queries.ts';
import { withConfigurations } from '../../../src/discovery/server-configuration.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { readConfiguration } from '../../../src/observe/servers/read-configuration.ts';
import { configuredNode, systemctlShowOutput } from '../../helpers/configured-node.ts';

const runningUnit = (name: string): FoundUnit => ({
  ...(placeholderUnit(`${name}.service`, name) as FoundUnit),
  ...{ load: 'loaded', active: 'active', unitFile: 'enabled', type: 'notify', hasRun: true },
});

const CONFIG_FLAGS: Readonly<Record<string, string>> = { nginx: '-c', caddy: 'run --config' };

/** Reads the fixture with the name of the unit. */
const readFixture = async (name: string) => {
  const text = readFileSync(new URL(`../../fixtures/configuration/${name}`, import.meta.url), 'utf8');
  const node = configuredNode(systemctlShowOutput(`${name} ${CONFIG_FLAGS[name] ?? '-f'} ROOT/main`), {
    main: name === 'nginx' ? `http { ${text} }` : text,
    'snippets/fastcgi-php.conf': 'fastcgi_param PASSWORD secret;',
  });
  const [unit] = await node.withEachAwk((shell) => withConfigurations(shell, [runningUnit(name)]));
  return { output: node.traffic.output, unit: unit as FoundUnit };
};

const PHP_SOCKET = { path: '/run/php/php8.2-fpm.sock' };
const SHOP_NAMES = ['shop.example', 'www.shop.example'];
const LARKSPUR_NAMES = ['www.larkspur.example'];

it.each([
  {
    name: 'nginx',
    sites: [
      { names: LARKSPUR_NAMES, port: 8080, isTls: false },
      { names: [], port: 443, isTls: true },
      { names: ['shop.example'], port: 8443, isTls: true, coveredName: 'plasmatop.shop.example' },
    ],
    upstreams: [PHP_SOCKET, { host: '10.77.0.12', port: 8081 }],
    upstreamGroups: [{ name: 'api', servers: [expect.objectContaining({ host: '10.77.0.12', port: 8081 })] }],
  },
  {
    name: 'apache2',
    sites: [
      { names: [], port: 80, isTls: false },
      { names: SHOP_NAMES, port: 443, isTls: true, address: '10.77.0.11' },
    ],
    upstreams: [{ host: '127.0.0.1', port: 3000 }, PHP_SOCKET],
  },
  {
    name: 'caddy',
    sites: [
      { names: SHOP_NAMES, port: 443, isTls: true },
      { names: ['status.shop.example'], port: 8080, isTls: false },
    ],
    upstreams: [PHP_SOCKET, { host: '127.0.0.1', port: 3000 }, { host: '127.0.0.1', port: 9000 }],
  },
  {
    name: 'haproxy',
    sites: [
      { names: LARKSPUR_NAMES, port: 80, isTls: false },
      { names: LARKSPUR_NAMES, port: 443, isTls: true },
      { names: [], port: 8404, isTls: false, address: '127.0.0.1' },
    ],
    upstreams: ['10.77.0.11', '10.77.0.12'].map((host) => ({ host, port: 8080 })),
    listeners: expect.arrayContaining([expect.objectContaining({ ports: [8404] })]),
  },
])('reads the sites and upstreams of $name, and no secret leaves the node', async ({ name, ...expected }) => {
  const { output, unit } = await readFixture(name);
  expect(unit.configuration).toEqual({ ...expected, problems: [] });
  expect(output).not.toContain('secret');
});

it.each([
  ['server a; server b fail_timeout=1m30s; server c max_fails=0;', [10_000, 90_000, undefined]],
  ['server a fail_timeout=5s;', [undefined]],
])('nginx leaves the servers of the upstream "%s" out for %j ms', async (servers, expected) => {
  const node = configuredNode(systemctlShowOutput('nginx -c ROOT/main'), {
    main: `http { upstream api { ${servers} } }`,
  });
  const [unit] = await node.withEachAwk((shell) => withConfigurations(shell, [runningUnit('nginx')]));
  const [group] = unit?.configuration?.upstreamGroups ?? [];
  expect(group?.servers.map(({ failTimeoutMs }) => failTimeoutMs)).toEqual(expected);
});

it('follows the imports of a Caddyfile', async () => {
  const node = configuredNode(systemctlShowOutput('caddy run --config=ROOT/Caddyfile'), {
    Caddyfile: '(common) {\n respond `\n}\nsecret.example {\n`\n}\nimport sites/*\n',
    'sites/a':
      'a.example,\nb.example:8443 {\n import common\n reverse_proxy {\n  to 10.0.0.2:81 # secret\n }\n}\n',
  });
  const [unit] = await node.withEachAwk((shell) => withConfigurations(shell, [runningUnit('caddy')]));
  expect(unit?.configuration).toEqual({
    sites: [
      { names: ['a.example'], port: 443, isTls: true },
      { names: ['b.example'], port: 8443, isTls: true },
    ],
    upstreams: [{ host: '10.0.0.2', port: 81 }],
    problems: [],
  });
});

it('names a file that the account may not read', async () => {
  const node = configuredNode(systemctlShowOutput('haproxy -f ROOT/a.cfg'));
  node.write('a.cfg', '', 0);
  const [unit] = await node.withEachAwk((shell) => withConfigurations(shell, [runningUnit('haproxy')]));
  const nodes = [nodeOf(1, [[unit as FoundUnit, 80]])];
  const { services } = toDiscoveredTopology({
    draft: draftOf(nodes),
    checks: new Map(),
    nodes,
    silent: [],
  }).topology;
  expect(services[0]?.blindSpots).toContain(
    'its sites may be unknown. Remedy: let this account read ROOT/a.cfg',
  );
});

describe('a configuration that was read before', () => {
  const MAIN = 'http { include ROOT/sites/*; include ROOT/later/*; }';
  const site = (port: number): string => `server { listen ${port}; }`;
  /** Resolves once the files are old enough for their times to show any further change. */
  const openNode = async () => {
    const node = configuredNode(systemctlShowOutput('nginx -c ROOT/main'), {
      main: MAIN,
      'sites/a': site(81),
    });
    const shell = node.shellWith();
    const read = async (startedMs = 1000) => {
      node.traffic.lines.length = 0;
      const { configuration } = await readConfiguration(shell, 'nginx', 'nginx.service', { startedMs });
      const ports = configuration?.sites.map(({ port }) => port);
      return { ports, isParsed: node.traffic.lines.some((line) => line.includes(' awk ')) };
    };
    await expect.poll(() => read(), { timeout: 10_000 }).toEqual({ ports: [81], isParsed: false });
    return { node, read };
  };

  it.each([
    ['an edit of the same size', 'sites/a', [82]],
    ['a new file', 'sites/b', [81, 82]],
    ['a new folder', 'later/a', [81, 82]],
  ] as const)('is read again only after %s', async (_, path, ports) => {
    const { node, read } = await openNode();
    node.write(path, site(82));
    expect(await read()).toEqual({ ports, isParsed: true });
  });

  it('is read again after a restart of its unit', async () => {
    const { read } = await openNode();
    expect(await read(2000)).toEqual({ ports: [81], isParsed: true });
  });
});

it('runs no command on a node without a web server', async () => {
  const node = configuredNode('');
  await withConfigurations(node.shellWith(), [runningUnit('postgresql')]);
  expect(node.traffic.lines).toEqual([]);
});

/** A node whose units listen on these ports, and which has closed connections to these ports of node02. */
const nodeOf = (
  index: number,
  units: readonly [FoundUnit, number?][],
  closed: readonly number[] = [],
): NodeFindings => {
  const address = `10.77.0.1${index}`;
  const listeners = units.flatMap(([{ unit }, port]) =>
    port === undefined ? [] : { unit, port, host: '0.0.0.0', protocol: 'tcp' as const },
  );
  const closedConnections = closed.flatMap((port) =>
    [1, 2, 3].map((offset) => ({
      local: { host: address, port: 50_000 + offset },
      peer: { host: '10.77.0.12', port },
    })),
  );
  const sockets = {
    addresses: [address],
    open: new Set<number>(),
    listeners,
    connections: [],
    closed: closedConnections,
  };
  return { node: `node0${index}`, address, units: units.map(([unit]) => unit), sockets };
};

it('derives the dependency chain haproxy, nginx, php-fpm, pgbouncer from configured upstreams and recently closed connections', async () => {
  const web: [FoundUnit, number?][] = [
    [(await readFixture('haproxy')).unit, 443],
    [(await readFixture('nginx')).unit, 8080],
    [runningUnit('php8.2-fpm')],
    [runningUnit('memcached'), 11_211],
  ];
  const nodes = [nodeOf(1, web, [6432]), nodeOf(2, [[runningUnit('pgbouncer'), 6432]])];
  const { services } = toDiscoveredTopology({
    draft: draftOf(nodes),
    checks: new Map(),
    nodes,
    silent: [],
  }).topology;
  expect(
    services.map(({ name, level, needs, mayNeed = [] }) => [name, level, [...needs, ...mayNeed]]),
  ).toEqual([
    ['haproxy', 4, ['nginx']],
    ['memcached', 1, []],
    ['nginx', 3, ['php8.2-fpm']],
    ['pgbouncer', 1, []],
    ['php8.2-fpm', 2, ['pgbouncer']],
  ]);
});
