/** Starts the demo: a simulated cluster behind real HTTPS, DNS and SSH servers on loopback, and its client files. */

import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ParsedKey } from 'ssh2';
import type { Clock } from '../lib/clock.ts';
import { abandonedDirectories, makeProcessDirectory } from '../lib/process-alive.ts';
import { isHttp } from '../model/checks/kinds.ts';
import type { NodeName } from '../model/inventory.ts';
import type { Topology } from '../model/topology.ts';
import { demoConfig, knownHosts, type NodeFiles, sshConfig } from './files.ts';
import { dnsPort } from './servers/dns.ts';
import { type Closable, freePorts } from './servers/free-ports.ts';
import { httpsPorts } from './servers/https.ts';
import { createPki, type Pki } from './servers/pki.ts';
import { Runner } from './servers/runner.ts';
import { newSshKey, parsedKey, type Ssh2, SshNode } from './servers/ssh.ts';
import type { PortServer } from './servers/tcp-port.ts';
import { buildScenario, type ScenarioName, withRoutine } from './sim/scenarios.ts';
import { World } from './sim/world.ts';

export type DemoOptions = {
  /** At least as many as the scenario needs, at most `MAX_NODES`. */
  readonly nodes: number;
  readonly scenario: ScenarioName;
  /** World seconds per real second. */
  readonly speed: number;
  /** Adds routine activity: healthy services write logs, and some files were edited earlier in the day. */
  readonly hasRoutine?: boolean;
  readonly clock: Clock;
  readonly random: () => number;
  readonly topology: Topology;
};

export type Demo = {
  readonly directory: string;
  /** A plasmatop.yaml for `plasmatop --config`. */
  readonly configFile: string;
  /** For `ssh -F`. */
  readonly sshConfigFile: string;
  readonly nodes: readonly NodeName[];
  /** The simulated cluster. After changing it directly call `advanceTo(world.nowMs)`, so that the servers follow. */
  readonly world: World;
  /** Jumps forward to a world time in ms (0 is the start of the demo); time goes on from there. */
  readonly advanceTo: (worldMs: number) => void;
  /** Closes every port and connection and removes the files. */
  readonly stop: () => Promise<void>;
};

const CLIENT_KEY = 'id_ed25519';
const DIRECTORY_PREFIX = 'plasmatop-demo';

const nodeNames = (count: number): readonly NodeName[] =>
  Array.from({ length: count }, (_, index) => `node${String(index + 1).padStart(count > 99 ? 3 : 2, '0')}`);

/** Takes the ports of one node: one for each documented port of a check, and one for ssh. */
const takePorts = async (
  pool: ReturnType<typeof freePorts>,
  topology: Topology,
  services: readonly string[],
): Promise<Pick<NodeFiles, 'sshPort' | 'ports'>> => {
  const ports = new Map<number, number>();
  const checks = topology.services
    .filter(({ name }) => services.includes(name))
    .flatMap(({ checks }) => checks);
  for (const { port } of checks) if (!ports.has(port)) ports.set(port, (await pool.next()).value);
  return { sshPort: (await pool.next()).value, ports };
};

/** The servers of one node. All ports are closed until `syncWithWorld` is called. */
const buildNode = (
  options: DemoOptions,
  context: { readonly ssh2: Ssh2; readonly runner: Runner; readonly pki: Pki; readonly clientKey: ParsedKey },
  files: NodeFiles & { readonly hostPrivateKey: string },
): readonly PortServer[] => {
  const { runner, pki } = context;
  const node = files.name;
  const services = options.topology.services.filter(({ name }) => files.services.includes(name));
  const portFor = (defaultPort: number): number => files.ports.get(defaultPort) ?? defaultPort;
  const endpoints = services.flatMap(({ name, checks }) => {
    const https = checks.filter(isHttp);
    return [...new Set(https.map((check) => check.port))].map((port) => ({
      service: name,
      port: portFor(port),
      specs: https.filter((check) => check.port === port),
    }));
  });
  const dns = services.flatMap(({ name, checks }) =>
    checks
      .filter((spec) => spec.kind === 'dns')
      .map((spec) => dnsPort({ runner, node, service: name, spec, port: portFor(spec.port) })),
  );
  const certificate = () => pki.issue(node, runner.world.certificate(node));
  const ssh = new SshNode({ ...context, node, port: files.sshPort, hostKey: files.hostPrivateKey });
  return [...httpsPorts({ runner, node, endpoints, certificate }), ...dns, ssh.port];
};

const prepareDirectory = async (): Promise<string> => {
  // Remove the keys and certificates of demos that were killed: their servers are gone too.
  for (const path of await abandonedDirectories(tmpdir(), DIRECTORY_PREFIX)) {
    await rm(path, { recursive: true, force: true });
  }
  return makeProcessDirectory(tmpdir(), DIRECTORY_PREFIX);
};

/** Starts the servers and writes the client files. On an error, it cleans up and rejects. */
export const startDemo = async (options: DemoOptions): Promise<Demo> => {
  const { topology, random, clock } = options;
  const names = nodeNames(options.nodes);
  const scenario = buildScenario(options.scenario, topology, names);
  const directory = await prepareDirectory();
  const servers: PortServer[] = [];
  let runner: Runner | undefined;
  const claims: Closable[] = [];
  const stop = async (): Promise<void> => {
    runner?.stop();
    for (const server of [...servers, ...claims.splice(0)]) server.close();
    await rm(directory, { recursive: true, force: true, maxRetries: 3 });
  };
  const write = async (name: string, text: string): Promise<string> => {
    const file = join(directory, name);
    await writeFile(file, text, { mode: 0o600 });
    return file;
  };
  try {
    // ssh2 and the certificate library are loaded only here, so that other commands start faster. ssh2 is CommonJS.
    const [ssh2, pki] = await Promise.all([
      import('ssh2').then((module) => module.default),
      createPki(clock.now()),
    ]);
    const ports = freePorts(random(), claims);
    const world = new World({
      topology,
      nodes: names,
      random,
      scenario: options.hasRoutine ? withRoutine(scenario, topology, names) : scenario,
    });
    runner = new Runner({ world, clock, speed: options.speed });
    const client = newSshKey(ssh2.utils);
    const nodes = await Promise.all(
      world.nodes().map(async ({ name, services }) => {
        const host = newSshKey(ssh2.utils);
        const nodePorts = await takePorts(ports, topology, services);
        return {
          name,
          services,
          ...nodePorts,
          hostPublicKey: host.publicKey,
          hostPrivateKey: host.privateKey,
        };
      }),
    );
    const context = { ssh2, runner, pki, clientKey: parsedKey(ssh2.utils, client.publicKey) };
    for (const node of nodes) servers.push(...buildNode(options, context, node));
    await write('ca.pem', pki.ca);
    await write(CLIENT_KEY, client.privateKey);
    await write('known_hosts', knownHosts(nodes));
    const sshConfigFile = await write('ssh_config', sshConfig(directory, nodes, CLIENT_KEY));
    const configFile = await write('plasmatop.yaml', demoConfig(directory, topology, nodes));
    runner.subscribe(() => {
      for (const server of servers) server.syncWithWorld();
    });
    runner.sync();
    await Promise.all(servers.map((server) => server.settled()));
    const startedRunner = runner;
    return {
      directory,
      configFile,
      sshConfigFile,
      nodes: names,
      world,
      stop,
      advanceTo: (worldMs) => startedRunner.jumpTo(worldMs),
    };
  } catch (error) {
    await stop();
    throw error;
  }
};
