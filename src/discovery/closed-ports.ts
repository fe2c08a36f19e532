/**
 * Distinguishes a port that was closed by mistake from a site's firewall. In both cases the port answers its own node
 * but not this host. A site's firewall, however, blocks many services, or leaves the port open to other nodes.
 */
import { isIPv4 } from 'node:net';
import type { NodeName } from '../model/inventory.ts';
import type { Prober } from '../observe/checks/prober.ts';
import { type ChosenCheck, MARIADB_PORT, targetOf } from './choose-checks.ts';
import { type DraftService, type NodeFindings, placesOf } from './draft.ts';

type Checks = ReadonlyMap<string, readonly ChosenCheck[]>;

const PEERS_ASKED = 2;
const ADDRESSES_ASKED = 3;

/** Returns the active checks whose port does not listen on loopback only. */
const ofPublicPorts = ({ localPorts }: DraftService, chosen: readonly ChosenCheck[] = []) =>
  chosen.filter(({ check, isOff }) => !isOff && check.kind !== 'command' && !localPorts.includes(check.port));

/** Sets `isClosed` on each check that goes over ssh if other nodes cannot reach its port on `node` either. */
export const markClosed = async (
  service: DraftService,
  node: NodeName,
  chosen: readonly ChosenCheck[],
  nodes: readonly NodeFindings[],
  probe: (target: Parameters<Prober['probe']>[0]) => ReturnType<Prober['probe']>,
): Promise<readonly ChosenCheck[]> => {
  const doubtful = ofPublicPorts(service, chosen).filter(
    ({ check }) => check.host && check.port !== MARIADB_PORT,
  );
  if (doubtful.length === 0) return chosen;
  const { nodeAt } = placesOf(nodes);
  const addresses = nodes.find((one) => one.node === node)?.sockets?.addresses.filter(isIPv4) ?? [];
  const routes = nodes
    .filter((one) => one.node !== node)
    .slice(0, PEERS_ASKED)
    .flatMap((peer) =>
      addresses
        .filter((host) => nodeAt(peer.node, host) === node)
        .slice(0, ADDRESSES_ASKED)
        .map((host) => ({ from: { node: peer.node, host: peer.address }, host })),
    );
  const isClosed = async (port: number): Promise<boolean> => {
    const results = await Promise.all(
      routes.map(({ from, host }) =>
        probe(targetOf(service.name, from, { id: 'port', kind: 'tcp', port, host })),
      ),
    );
    return results.length > 0 && results.every((result) => !result.ok && result.failure.kind === 'timeout');
  };
  return Promise.all(
    chosen.map(async (one) =>
      doubtful.includes(one) && (await isClosed(one.check.port)) ? { ...one, isClosed: true } : one,
    ),
  );
};

/** If only one service is blocked for this host, checks its closed ports directly, so that the fault shows. Pure. */
export const withOddOneOut = (services: readonly DraftService[], checks: Checks): Checks => {
  const asked = services.flatMap((service) => {
    const own = ofPublicPorts(service, checks.get(service.name));
    return own.length === 0 ? [] : [{ name: service.name, isOverSsh: own.some(({ check }) => check.host) }];
  });
  const [blocked, ...others] = asked.filter(({ isOverSsh }) => isOverSsh);
  if (blocked === undefined || others.length > 0 || asked.length === 1) return new Map(checks);
  const direct = (checks.get(blocked.name) ?? []).map((one): ChosenCheck => {
    const { host: _, ...check } = one.check;
    return one.isClosed
      ? { ...one, check, source: 'only its own node reaches it; if that is meant, add host: 127.0.0.1' }
      : one;
  });
  return new Map([...checks, [blocked.name, direct]]);
};
