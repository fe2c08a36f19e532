/** Runs the filter for configuration files in a real shell, and concludes the dependencies from its output. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { configurationQuery } from '../../../src/discovery/configuration.ts';
import { describe } from '../../../src/discovery/describe.ts';
import { draftOf, type NodeFindings } from '../../../src/discovery/draft.ts';
import type { FoundUnit } from '../../../src/discovery/found-unit.ts';
import { placeholderUnit } from '../../../src/discovery/node-answers.ts';
import { known } from '../../helpers/known.ts';

const running = (name: string): FoundUnit => ({
  ...(placeholderUnit(`${name}.service`, name) as FoundUnit),
  ...{ load: 'loaded', active: 'active', unitFile: 'enabled', type: 'notify', hasRun: true },
});

/** Reads the fixture with the name of the unit instead of the files in /etc. */
const read = (name: string) => {
  const query = configurationQuery([running(name)]);
  const file = fileURLToPath(new URL(`../../fixtures/configuration/${name}`, import.meta.url));
  const line = query?.line.replace(known(name).configuration?.files.join(' ') ?? '', file) ?? '';
  const output = execFileSync('sh', ['-c', line], { encoding: 'utf8' });
  return { output, unit: query?.parse(output)[0] as FoundUnit };
};

const PHP = { path: '/run/php/php8.2-fpm.sock' };
const SHOP = ['shop.example', 'www.shop.example'];
const LARKSPUR = ['www.larkspur.example'];

it.each([
  {
    name: 'nginx',
    sites: [
      { names: LARKSPUR, port: 8080, isTls: false },
      { names: [], port: 443, isTls: true },
      { names: ['shop.example'], port: 8443, isTls: true },
    ],
    upstreams: [PHP, { host: '10.77.0.12', port: 8081 }, { host: 'api' }],
  },
  {
    name: 'apache2',
    sites: [
      { names: [], port: 80, isTls: false },
      { names: SHOP, port: 443, isTls: true, address: '10.77.0.11' },
    ],
    upstreams: [{ host: '127.0.0.1', port: 3000 }, PHP],
  },
  {
    name: 'caddy',
    sites: [
      { names: SHOP, port: 443, isTls: true },
      { names: ['status.shop.example'], port: 8080, isTls: false },
    ],
    upstreams: [PHP, { host: '127.0.0.1', port: 3000 }, { host: '127.0.0.1', port: 9000 }],
  },
  {
    name: 'haproxy',
    sites: [
      { names: LARKSPUR, port: 80, isTls: false },
      { names: LARKSPUR, port: 443, isTls: true },
      { names: [], port: 8404, isTls: false, address: '127.0.0.1' },
    ],
    upstreams: ['10.77.0.11', '10.77.0.12'].map((host) => ({ host, port: 8080 })),
  },
])('reads the sites and upstreams of $name, and no secret leaves the node', ({ name, ...expected }) => {
  const { output, unit } = read(name);
  expect(unit.configuration).toEqual(expected);
  expect(output).not.toContain('secret');
});

it('names a file that the account may not read', () => {
  const output = 'plasmatop:item0\n%/etc/haproxy/haproxy.cfg\nplasmatop:end\n';
  const [unit] = configurationQuery([running('haproxy')])?.parse(output) ?? [];
  expect(unit?.configuration?.unreadable).toBe('/etc/haproxy/haproxy.cfg');
});

it('sends nothing to a node without a web server', () => {
  expect(configurationQuery([running('postgresql')])).toBeUndefined();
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
  const ends = closed.flatMap((port) =>
    [1, 2, 3].map((one) => ({
      local: { host: address, port: 50_000 + one },
      peer: { host: '10.77.0.12', port },
    })),
  );
  const sockets = { addresses: [address], open: new Set<number>(), listeners, connections: [], closed: ends };
  return { node: `node0${index}`, address, units: units.map(([unit]) => unit), sockets };
};

it('puts callers above what they call, although no connection is open', () => {
  const web: [FoundUnit, number?][] = [
    [read('haproxy').unit, 443],
    [read('nginx').unit, 8080],
    [running('php8.2-fpm')],
    [running('memcached'), 11_211],
  ];
  const nodes = [nodeOf(1, web, [6432]), nodeOf(2, [[running('pgbouncer'), 6432]])];
  const { services } = describe({ draft: draftOf(nodes), checks: new Map(), nodes, silent: [] }).topology;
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
