/**
 * Detects that services cannot be checked because of a fault on this host, on the way to the nodes, or in the
 * configuration. The services may well work, so the verdict is `unknown` and the advice changes nothing on a node.
 */

import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { isLinkUp, isOverdue, sshFailureOf } from '../../model/lookup.ts';
import { unanimous } from '../../model/pick.ts';
import type { OurSideFault } from '../../model/reason.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { onNodes } from '../../model/text/name-lists.ts';
import { dependentsOf, isHard, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { failingChecks } from '../health/diagnostics.ts';
import { OTHERS_MAY_SEE, SLOW_LINK } from '../reasons/host-text.ts';
import { ourSideFaultOf, reasonText } from '../reasons/text.ts';
import type { Detection, Detector } from './detector.ts';

/** The values that the texts about one fault can mention. */
type Scope = {
  /** The nodes: "node02", "all 3 nodes". */
  readonly where: string;
  /** The name and the title of the service, if only one cannot be checked. */
  readonly service: Pick<Service, 'name' | 'title'> | undefined;
  /** "3 instances are not checked." */
  readonly unchecked: string;
  /** The addresses of the failing checks. */
  readonly hosts: readonly string[];
  /** " on port 2379"; empty if there are more than three ports. */
  readonly onPorts: string;
  /** The failure of the first check as a short text. `detail` is the full error. */
  readonly failure: string;
  readonly detail: string;
  /** ssh reaches all of these nodes, and does not carry their checks yet. */
  readonly canUseSsh: boolean;
  /** The checks hang because the ssh servers that forward them do not answer. */
  readonly isSshdSilent: boolean;
};

const useSsh = ({ where, canUseSsh }: Scope) =>
  canUseSsh && {
    advice: `set "via: ssh" for ${where}`,
    adviceReason: 'ssh reaches them, and can forward the checks',
  };

const correctPort = ({ service, where }: Scope) => ({
  advice: `correct the port of ${service?.name ?? where}: "ports"`,
  adviceReason: 'ss -ltnp on a node shows its ports',
});

/** The texts for each kind of fault. `slow` needs none, because it leaves the instances healthy. */
const TEXTS: Readonly<Record<Exclude<OurSideFault, 'slow'>, (scope: Scope) => Partial<Detection>>> = {
  name: (scope) => {
    const { hosts, where, unchecked } = scope;
    const why = hosts.length === 1 ? `${hosts[0]} does not resolve here` : 'their names do not resolve here';
    return {
      why,
      summary: `${hosts.length === 1 ? why : `The names of ${where} do not resolve here`}: ${unchecked}`,
      advice: `correct the address of ${where}, or its name in DNS`,
      adviceReason: `getent hosts ${hosts[0]}`,
      ...useSsh(scope),
    };
  },
  route: (scope) => ({
    why: 'no route from this host',
    summary: `This host has no route to ${scope.where}: ${scope.unchecked}`,
    advice: `check the route to ${scope.where}`,
    adviceReason: `ip route get ${scope.hosts[0]}`,
    ...useSsh(scope),
  }),
  ssh: ({ where, unchecked, failure, detail, isSshdSilent }) => ({
    why: failure,
    summary: `ssh does not forward the checks to ${where}: ${unchecked}`,
    advice: `allow ssh to forward the checks to ${where}`,
    adviceReason: detail,
    ...(isSshdSilent && {
      what: 'sshd',
      why: 'no answer: it hangs, or its port is filtered',
      advice: `check sshd and the firewall of ${where}`,
    }),
  }),
  silence: ({ where, canUseSsh }) => ({
    why: SLOW_LINK,
    summary: `ssh to ${where} works, but no health check gets an answer.`,
    advice: `measure the link to ${where}: ping, mtr`,
    adviceReason: canUseSsh ? 'if only ssh gets through: "via: ssh"' : 'every check starts on this host',
  }),
  port: (scope) => ({
    why: `${scope.failure}${scope.onPorts}: wrong port?`,
    summary: scope.service
      ? `${scope.service.title} cannot be checked: ${scope.failure}${scope.onPorts}, ${scope.where}.`
      : `Every port on ${scope.where} refuses, but systemd reports active units.`,
    ...correctPort(scope),
  }),
  'no-tls': (scope) => ({
    why: `no TLS${scope.onPorts}: wrong port?`,
    summary: scope.service
      ? `${scope.service.title} cannot be checked: its port answers without TLS on ${scope.where}.`
      : `No endpoint on ${scope.where} answers with TLS: nothing can be checked.`,
    ...correctPort(scope),
  }),
  authority: ({ service, where, detail }) => ({
    why: 'no certificate is trusted: see tls',
    summary: `No certificate is trusted between this host and ${service?.title ?? where}.`,
    advice: 'correct tls.ca, or tls.cert and tls.key',
    adviceReason: detail,
  }),
  'server-name': ({ service, where, detail }) => ({
    why: 'the certificates do not name tls.serverName',
    summary: `The certificates of ${service?.title ?? where} carry other names than expected.`,
    advice: 'set tls.serverName to what the certificates name',
    adviceReason: detail,
  }),
  handshake: ({ where, failure, detail }) => ({
    why: failure,
    summary: `No endpoint on ${where} completes TLS with this host.`,
    advice: 'set tls.cert and tls.key, if the nodes need them',
    adviceReason: detail,
  }),
};

const scopeOf = (instances: readonly InstanceState[], cluster: ClusterHealth): Scope => {
  const { topology, facts } = cluster;
  const nodes = [...new Set(instances.map(({ node }) => node))];
  const checks = instances.flatMap((instance) => failingChecks(instance, cluster));
  const ports = [...new Set(checks.map(({ target }) => target.port))];
  const [reason, last] = [instances[0]?.reason, checks[0]?.last];
  return {
    where: onNodes(nodes, cluster.nodes.size),
    service: serviceByName(topology, unanimous(instances.map(({ service }) => service)) ?? ''),
    unchecked: `${instances.length} ${instances.length === 1 ? 'instance is' : 'instances are'} not checked.`,
    hosts: [...new Set(checks.map(({ target }) => target.host))],
    onPorts: ports.length > 3 ? '' : ` on port${ports.length === 1 ? '' : 's'} ${ports.join(', ')}`,
    failure: reasonText(reason?.kind === 'this-end' ? reason.because : undefined),
    detail: last?.ok === false ? last.failure.detail : '',
    canUseSsh: nodes.every((node) => isLinkUp(cluster, node)) && last?.fromNode === undefined,
    isSshdSilent: nodes
      .map((node) => sshFailureOf(facts.links.get(node)))
      .every((failure) => failure?.kind === 'timeout' && !failure.atJump),
  };
};

/** Describes the impact. Healthy services that require the unchecked one suggest that it works, too. */
const impactOf = (service: Scope['service'], { topology, services }: ClusterHealth): string => {
  const healthy = dependentsOf(topology, service?.name ?? '').filter(
    (dependent) => isHard(dependent) && services.get(dependent.service)?.verdict === 'ok',
  );
  const titles = [...new Set(healthy.map((dependent) => serviceTitle(topology, dependent.service)))];
  if (titles.length === 0) return OTHERS_MAY_SEE;
  const which = titles.length === 1 ? 'which needs it, is' : 'which need it, are';
  return `${sentenceList(titles)}, ${which} healthy: no known outage.`;
};

/** Reports one cause for each kind of local fault, however many services it hides. */
export const localFault: Detector = {
  kind: 'this-end',
  title: 'Fault on the console host',
  condition: 'A problem of this host, such as name resolution or a missing CA, keeps checks from running.',
  isInferred: true,
  detect: (cluster) => {
    // A node that answers no check at all is a cause of its own.
    const unknown = [...cluster.instances.values()].filter(
      (instance) => instance.verdict === 'unknown' && !isOverdue(cluster, instance),
    );
    return [...Map.groupBy(unknown, ({ reason }) => ourSideFaultOf(reason))].flatMap(([fault, covers]) => {
      if (fault === undefined || fault === 'slow') return [];
      const scope = scopeOf(covers, cluster);
      const nodes = [...new Set(covers.map(({ node }) => node))];
      return {
        subjects: scope.service ? covers.map(instanceSubject) : nodes.map(nodeSubject),
        services: covers.map(({ service }) => service),
        covers,
        variant: fault,
        verdict: 'unknown',
        priority: 'unchecked',
        impact: impactOf(scope.service, cluster),
        ...TEXTS[fault](scope),
      };
    });
  },
};
