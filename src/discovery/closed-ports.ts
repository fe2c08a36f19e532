/**
 * Distinguishes a port that was blocked by mistake from an intended firewall. In both cases the port answers its own
 * node but not this host, so its check has a `host` and goes over ssh. An intended firewall, however, blocks many
 * services, or leaves the port open to other nodes.
 */
import { isIPv4 } from 'node:net';
import type { NodeName } from '../model/inventory.ts';
import type { Prober } from '../observe/checks/prober.ts';
import { type ChosenCheck, probeTargetOf } from './chosen-check.ts';
import type { DraftService } from './draft.ts';
import { createAddressIndex, type NodeFindings } from './node-findings.ts';
import { mayLeadToMariadb } from './port-rules.ts';

type Checks = ReadonlyMap<string, readonly ChosenCheck[]>;

const MAX_PEERS = 2;
const MAX_ADDRESSES = 3;

/** Returns the active checks whose port does not listen on loopback only. */
const publicPortChecks = ({ localPorts }: DraftService, choices: readonly ChosenCheck[] = []) =>
  choices.filter(
    ({ check, isOff, isForCertificate }) =>
      !isOff && check.kind !== 'command' && !isForCertificate && !localPorts.includes(check.port),
  );

/** Sets `isClosed` on each check that goes over ssh if other nodes cannot reach its port on `node` either. */
export const markClosedPorts = async (
  service: DraftService,
  node: NodeName,
  choices: readonly ChosenCheck[],
  nodes: readonly NodeFindings[],
  probe: (target: Parameters<Prober['probe']>[0]) => ReturnType<Prober['probe']>,
): Promise<readonly ChosenCheck[]> => {
  const checksOverSsh = publicPortChecks(service, choices).filter(
    ({ check }) => check.host && !mayLeadToMariadb(service.unit, check.port),
  );
  if (checksOverSsh.length === 0) return choices;
  const { nodeAt } = createAddressIndex(nodes);
  const addresses = nodes.find((findings) => findings.node === node)?.sockets?.addresses.filter(isIPv4) ?? [];
  const routes = nodes
    .filter((findings) => findings.node !== node)
    .slice(0, MAX_PEERS)
    .flatMap((peer) =>
      addresses
        .filter((host) => nodeAt(peer.node, host) === node)
        .slice(0, MAX_ADDRESSES)
        .map((host) => ({ from: { node: peer.node, host: peer.address }, host })),
    );
  const isClosed = async (port: number): Promise<boolean> => {
    const results = await Promise.all(
      routes.map(({ from, host }) =>
        probe({
          ...probeTargetOf(service.name, from, { id: 'port', kind: 'tcp', port, host }),
          holder: node,
        }),
      ),
    );
    return results.length > 0 && results.every((result) => !result.ok && result.failure.kind === 'timeout');
  };
  return Promise.all(
    choices.map(async (choice) =>
      checksOverSsh.includes(choice) && (await isClosed(choice.check.port))
        ? { ...choice, isClosed: true }
        : choice,
    ),
  );
};

/** If only one service is blocked for this host, checks its closed ports directly, so that the fault shows. Pure. */
export const exposeSoleBlockedService = (services: readonly DraftService[], checks: Checks): Checks => {
  const publicServices = services.flatMap((service) => {
    const publicChecks = publicPortChecks(service, checks.get(service.name));
    return publicChecks.length === 0
      ? []
      : [{ name: service.name, isOverSsh: publicChecks.some(({ check }) => check.host) }];
  });
  const [blocked, ...otherBlocked] = publicServices.filter(({ isOverSsh }) => isOverSsh);
  if (blocked === undefined || otherBlocked.length > 0 || publicServices.length === 1) return new Map(checks);
  const directChecks = (checks.get(blocked.name) ?? []).map((choice): ChosenCheck => {
    const { host: _, ...check } = choice.check;
    return choice.isClosed
      ? { ...choice, check, source: 'only its own node reaches it; if that is meant, add host: 127.0.0.1' }
      : choice;
  });
  return new Map([...checks, [blocked.name, directChecks]]);
};
