/**
 * Simulates 200 healthy nodes, each with its own loopback address. One process answers all their HTTPS and DNS checks.
 * Linux only: on other systems, 127.0.0.1 is the only loopback address.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Answer, AUTHORITATIVE_ANSWER, decode, encode } from 'dns-packet';
import { builtinTopology } from '../src/config/topology/builtin.ts';
import { createPki } from '../src/demo/servers/pki.ts';
import { checkKindOf } from '../src/model/checks/kinds.ts';
import type { CheckSpec, Topology } from '../src/model/topology.ts';

const NODES = 200;
const NAME = 'node.bench';
/** The servers listen above the ports of the built-in topology, and below the kernel's ephemeral ports. */
const FIRST_PORT = 20_000;

const addressOf = (index: number): string => `127.1.0.${index + 1}`;

const portsOf = ({ services }: Topology): ReadonlyMap<number, number> => {
  const ports = [...new Set(services.flatMap(({ checks }) => checks.map(({ port }) => port)))];
  return new Map(ports.map((port, index) => [port, FIRST_PORT + index]));
};

/** The body of a healthy answer to the check. The first node is the leader of every Raft group. */
const bodyOf = (spec: CheckSpec, isFirst: boolean): string => {
  const response = checkKindOf(spec).healthyResponse(spec, {
    memberRole: isFirst ? 'leader' : 'follower',
    size: NODES,
  });
  return response.kind === 'http' ? response.body : '';
};

const serveHttps = (port: number, specs: readonly CheckSpec[], cert: string, key: string): Promise<void> => {
  const bodies = new Map(
    specs.flatMap((spec) =>
      'path' in spec ? [[spec.path, { first: bodyOf(spec, true), other: bodyOf(spec, false) }]] : [],
    ),
  );
  const server = createServer({ cert, key, keepAliveTimeout: 600_000 }, (request, response) => {
    const body = bodies.get(request.url ?? '');
    response.end(request.socket.localAddress === addressOf(0) ? body?.first : body?.other);
  });
  return new Promise((resolve) => server.listen(port, '0.0.0.0', 8192, resolve));
};

const serveDns = (
  port: number,
  spec: Extract<CheckSpec, { kind: 'dns' }>,
  address: string,
): Promise<void> => {
  const socket = createSocket('udp4');
  socket.on('message', (query, from) => {
    const { id = 0, questions = [] } = decode(query);
    const answers: Answer[] = [{ type: spec.type, name: spec.query, ttl: 5, data: spec.address ?? '' }];
    const packet = { type: 'response', id, flags: AUTHORITATIVE_ANSWER, questions, answers } as const;
    socket.send(encode(packet), from.port, from.address);
  });
  return new Promise((resolve) => socket.bind(port, address, resolve));
};

const serve = async (cert: string, key: string): Promise<void> => {
  const topology = builtinTopology();
  const specs = topology.services.flatMap(({ checks }) => checks);
  for (const [port, listensOn] of portsOf(topology)) {
    const specsOnPort = specs.filter((spec) => spec.port === port);
    const dns = specsOnPort.find((spec) => spec.kind === 'dns');
    if (dns === undefined) await serveHttps(listensOn, specsOnPort, cert, key);
    else {
      const dnsServers = Array.from({ length: NODES }, (_, index) =>
        serveDns(listensOn, dns, addressOf(index)),
      );
      await Promise.all(dnsServers);
    }
  }
  process.send?.('ready');
};

export type HealthyNodes = {
  readonly configFile: string;
  readonly stop: () => Promise<void>;
};

/** Starts the nodes. Their configuration disables ssh. */
export const startHealthyNodes = async (): Promise<HealthyNodes> => {
  const directory = await mkdtemp(join(tmpdir(), 'plasmatop-nodes-'));
  const pki = await createPki(Date.now());
  const ca = join(directory, 'ca.pem');
  await writeFile(ca, pki.ca);
  const topology = builtinTopology();
  const ports = [...portsOf(topology)].map(([from, to]) => `${from}: ${to}`).join(', ');
  const settings = [`tls: { ca: ${JSON.stringify(ca)}, serverName: ${NAME} }`, 'ssh: { enabled: false }'];
  const audit = `audit: { file: ${JSON.stringify(join(directory, 'audit.jsonl'))} }`;
  const nodes = Array.from(
    { length: NODES },
    (_, index) =>
      `  - { name: node${String(index + 1).padStart(4, '0')}, address: ${addressOf(index)}, ports: { ${ports} } }`,
  );
  const configFile = join(directory, 'plasmatop.yaml');
  await writeFile(
    configFile,
    [`cluster: of ${NODES}`, 'nodes:', ...nodes, ...settings, audit, ''].join('\n'),
  );
  const child: ChildProcess = fork(fileURLToPath(import.meta.url));
  child.send(await pki.issue(NAME, 'valid'));
  await once(child, 'message', { signal: AbortSignal.timeout(60_000) });
  return {
    configFile,
    stop: async () => {
      child.kill();
      rmSync(directory, { recursive: true, force: true });
    },
  };
};

// The forked process, which answers the checks, runs this file, too.
if (process.send !== undefined) {
  process.once('message', ({ cert, key }: { cert: string; key: string }) => void serve(cert, key));
  process.once('disconnect', () => process.exit(0));
}
