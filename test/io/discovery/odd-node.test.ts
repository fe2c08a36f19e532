/** What one node answers to the search for services costs nothing but that node. */
import { expect, it } from 'vitest';
import { discover } from '../../../src/discovery/discover.ts';
import { type DiscoveryResult, referenceNode } from '../../../src/discovery/discovery-result.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import type { Prober } from '../../../src/observe/checks/prober.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';

type Host = {
  readonly units?: readonly string[];
  readonly ports?: readonly number[];
  readonly addresses?: number;
};

const unit = (name: string, more = ''): string =>
  `Id=${name}.service\nLoadState=loaded\nActiveState=active\nType=simple\nFragmentPath=/etc/systemd/system/x\n${more}`;

const answer = ({ units = [], ports = [2379], addresses = 1 }: Host, question: string): string => {
  if (question.includes('--user')) return '';
  if (question.includes('plasmatop:units'))
    return ['plasmatop:units', unit('etcd'), ...units, 'plasmatop:end'].join('\n');
  if (!question.includes('plasmatop:open')) return 'plasmatop:connections\nplasmatop:end';
  return [
    'plasmatop:addresses',
    ...Array.from({ length: addresses }, (_, at) => `9: d0 inet 172.30.${at >> 8}.${at % 256}/32`),
    'plasmatop:open\nplasmatop:listeners',
    ...ports.map((port) => `tcp LISTEN 0 9 0.0.0.0:${port} 0.0.0.0:* cgroup:/system.slice/etcd.service`),
    'plasmatop:connections\nplasmatop:closed\nplasmatop:end',
  ].join('\n');
};

const MEMBERS = '[{"id":1,"peerURLs":["http://a:2380"]},{"id":2,"peerURLs":["http://b:2380"]}]';

const prober: Prober = {
  probe: async ({ spec }) => ({
    ok: true,
    atMs: 0,
    phases: { totalMs: 1 },
    response: spec.id === 'members' ? { kind: 'http', status: 200, body: MEMBERS } : { kind: 'tcp' },
  }),
  close: async () => {},
};

/** Node a is the odd one. */
const search = async (odd: Host) => {
  const questions: string[] = [];
  const connection = (node: string): SshConnection =>
    ({
      runLine: async (question: string) => {
        questions.push(question);
        return { ok: true, truncated: false, stdout: answer(node === 'a' ? odd : {}, question) };
      },
    }) as unknown as SshConnection;
  const nodes = () => ['a', 'b', 'c'].map((name) => ({ name, address: name }));
  const { signal } = new AbortController();
  const all: DiscoveryResult[] = [];
  for await (const one of discover({ nodes, connection, prober, signal, rounds: 2 })) all.push(one);
  const found = all.at(-1) as DiscoveryResult;
  const { topology, nodes: entries } = toDiscoveredTopology(found);
  const placed = entries.filter(({ services }) => services?.includes('etcd')).map(({ name }) => name);
  const ports = topology.services.flatMap(({ checks }) => checks.map(({ port }) => port));
  return { found, questions, placed, ports: [...new Set(ports)], missing: topology.missing };
};

it.each([99_999, 0])('passes over the port %i', async (port) => {
  const { found, placed } = await search({ ports: [port, 2379] });
  expect(found.draft.services[0]?.ports.get('a')).toEqual([2379]);
  expect(placed).toEqual(['a', 'b', 'c']);
});

it('takes the ports from the nodes that agree, and keeps a member that answers there', async () => {
  const { found, ports, placed } = await search({ ports: [3379, 3380, 3479] });
  expect(found.draft.services.map(referenceNode)).toEqual(['b']);
  expect({ ports, placed }).toEqual({ ports: [2379], placed: ['a', 'b', 'c'] });
});

it('asks no question that is too long for a command line', async () => {
  const { questions } = await search({ addresses: 7000 });
  expect(Math.max(...questions.map(({ length }) => length))).toBeLessThan(128 * 1024);
});

it('leaves out a node with thousands of services, and says so', async () => {
  const units = Array.from({ length: 1500 }, (_, at) => unit(`job${at}`));
  expect(await search({ units })).toMatchObject({
    placed: ['b', 'c'],
    missing: 'the services of a: it has more than 1000',
  });
});

it('leaves out a node whose units make no valid topology, and says so', async () => {
  const slow = unit('slow', 'InactiveExitTimestampMonotonic=1\nActiveEnterTimestampMonotonic=1e300\n');
  expect(await search({ units: [slow] })).toMatchObject({
    placed: ['b', 'c'],
    missing: expect.stringContaining('the services of a: its answer could not be read'),
  });
});
