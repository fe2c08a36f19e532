/**
 * Detects that services cannot be checked because of a fault on this host, on the way to the nodes, or in the
 * configuration. The services may well work, so the verdict is `unknown` and the advice changes nothing on a node.
 */

import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { unanimous } from '../../model/collections.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { isOverdue, isSshUp, sshFailureOf } from '../../model/lookup.ts';
import type { LocalFaultKind } from '../../model/reason.ts';
import { nodesPhrase } from '../../model/text/name-lists.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { dependentsOf, isHardDependency, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { failingChecks } from '../health/diagnostics.ts';
import { SLOW_LINK, UNOBSERVABLE_IMPACT_TEXT } from '../reasons/host-text.ts';
import { localFaultOfReason, reasonText } from '../reasons/text.ts';
import type { Detection, Detector } from './detector.ts';

/** The values that the texts about one fault can mention. */
type TextValues = {
  /** The nodes: "node02", "all 3 nodes". */
  readonly nodesText: string;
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

const useSshAdvice = ({ nodesText, canUseSsh }: TextValues) =>
  canUseSsh && {
    advice: `set "via: ssh" for ${nodesText}`,
    adviceReason: 'ssh reaches them, and can forward the checks',
  };

const correctPortAdvice = ({ service, nodesText }: TextValues) => ({
  advice: `correct the port of ${service?.name ?? nodesText}: "ports"`,
  adviceReason: 'ss -ltnp on a node shows its ports',
});

/** The texts for each kind of fault. `slow` needs none, because it leaves the instances healthy. */
const TEXTS: Readonly<Record<Exclude<LocalFaultKind, 'slow'>, (values: TextValues) => Partial<Detection>>> = {
  name: (values) => {
    const { hosts, nodesText, unchecked } = values;
    const problemText =
      hosts.length === 1 ? `${hosts[0]} does not resolve here` : 'their names do not resolve here';
    return {
      why: problemText,
      summary: `${hosts.length === 1 ? problemText : `The names of ${nodesText} do not resolve here`}: ${unchecked}`,
      advice: `correct the address of ${nodesText}, or its name in DNS`,
      adviceReason: `getent hosts ${hosts[0]}`,
      ...useSshAdvice(values),
    };
  },
  route: (values) => ({
    why: 'no route from this host',
    summary: `This host has no route to ${values.nodesText}: ${values.unchecked}`,
    advice: `check the route to ${values.nodesText}`,
    adviceReason: `ip route get ${values.hosts[0]}`,
    ...useSshAdvice(values),
  }),
  ssh: ({ nodesText, unchecked, failure, detail, isSshdSilent }) => ({
    why: failure,
    summary: `ssh does not forward the checks to ${nodesText}: ${unchecked}`,
    advice: `allow ssh to forward the checks to ${nodesText}`,
    adviceReason: detail,
    ...(isSshdSilent && {
      subjectLabel: 'sshd',
      why: 'no answer: it hangs, or its port is filtered',
      advice: `check sshd and the firewall of ${nodesText}`,
    }),
  }),
  silence: ({ nodesText, canUseSsh }) => ({
    why: SLOW_LINK,
    summary: `ssh to ${nodesText} works, but no health check gets an answer.`,
    advice: `measure the link to ${nodesText}: ping, mtr`,
    adviceReason: canUseSsh ? 'if only ssh gets through: "via: ssh"' : 'every check starts on this host',
  }),
  port: (values) => ({
    why: `${values.failure}${values.onPorts}: wrong port?`,
    summary: values.service
      ? `${values.service.title} cannot be checked: ${values.failure}${values.onPorts}, ${values.nodesText}.`
      : `Every port on ${values.nodesText} refuses, but systemd reports active units.`,
    ...correctPortAdvice(values),
  }),
  'no-tls': (values) => ({
    why: `no TLS${values.onPorts}: wrong port?`,
    summary: values.service
      ? `${values.service.title} cannot be checked: its port answers without TLS on ${values.nodesText}.`
      : `No endpoint on ${values.nodesText} answers with TLS: nothing can be checked.`,
    ...correctPortAdvice(values),
  }),
  authority: ({ service, nodesText, detail }) => ({
    why: 'no certificate is trusted: see tls',
    summary: `No certificate is trusted between this host and ${service?.title ?? nodesText}.`,
    advice: 'correct tls.ca, or tls.cert and tls.key',
    adviceReason: detail,
  }),
  'server-name': ({ service, nodesText, detail }) => ({
    why: 'the certificates do not name tls.serverName',
    summary: `The certificates of ${service?.title ?? nodesText} carry other names than expected.`,
    advice: 'set tls.serverName to what the certificates name',
    adviceReason: detail,
  }),
  handshake: ({ nodesText, failure, detail }) => ({
    why: failure,
    summary: `No endpoint on ${nodesText} completes TLS with this host.`,
    advice: 'set tls.cert and tls.key, if the nodes need them',
    adviceReason: detail,
  }),
};

const MAX_NAMED_PORTS = 3;

const onPortsText = (ports: readonly number[]): string => {
  if (ports.length > MAX_NAMED_PORTS) return '';
  return ` on ${ports.length === 1 ? 'port' : 'ports'} ${ports.join(', ')}`;
};

const textValuesOf = (instances: readonly InstanceState[], cluster: ClusterHealth): TextValues => {
  const { topology, facts } = cluster;
  const nodes = [...new Set(instances.map(({ node }) => node))];
  const checks = instances.flatMap((instance) => failingChecks(instance, cluster));
  const ports = [...new Set(checks.map(({ target }) => target.port))];
  const reason = instances[0]?.reason;
  const lastResult = checks[0]?.last;
  return {
    nodesText: nodesPhrase(nodes, cluster.nodes.size),
    service: serviceByName(topology, unanimous(instances.map(({ service }) => service)) ?? ''),
    unchecked: `${instances.length} ${instances.length === 1 ? 'instance is' : 'instances are'} not checked.`,
    hosts: [...new Set(checks.map(({ target }) => target.host))],
    onPorts: onPortsText(ports),
    failure: reasonText(reason?.kind === 'local-fault' ? reason.because : undefined),
    detail: lastResult?.ok === false ? lastResult.failure.detail : '',
    canUseSsh: nodes.every((node) => isSshUp(cluster, node)) && lastResult?.fromNode === undefined,
    isSshdSilent: nodes
      .map((node) => sshFailureOf(facts.connections.get(node)))
      .every((failure) => failure?.kind === 'timeout' && !failure.atJump),
  };
};

/** Describes the impact. Healthy services that require the unchecked one suggest that it works, too. */
const impactOf = (service: TextValues['service'], { topology, services }: ClusterHealth): string => {
  const healthyDependents = dependentsOf(topology, service?.name ?? '').filter(
    (dependent) => isHardDependency(dependent) && services.get(dependent.service)?.verdict === 'ok',
  );
  const titles = [
    ...new Set(healthyDependents.map((dependent) => serviceTitle(topology, dependent.service))),
  ];
  if (titles.length === 0) return UNOBSERVABLE_IMPACT_TEXT;
  const relativeClause = titles.length === 1 ? 'which needs it, is' : 'which need it, are';
  return `${sentenceList(titles)}, ${relativeClause} healthy: no known outage.`;
};

/** Reports one cause for each kind of local fault, however many services it hides. */
export const localFault: Detector = {
  kind: 'local-fault',
  title: 'Fault on the console host',
  condition: 'A problem of this host, such as name resolution or a missing CA, keeps checks from running.',
  isInferred: true,
  detect: (cluster) => {
    // A node that answers no check at all is a cause of its own.
    const uncheckedInstances = [...cluster.instances.values()].filter(
      (instance) => instance.verdict === 'unknown' && !isOverdue(cluster, instance),
    );
    return [...Map.groupBy(uncheckedInstances, ({ reason }) => localFaultOfReason(reason))].flatMap(
      ([fault, covers]) => {
        if (fault === undefined || fault === 'slow') return [];
        const values = textValuesOf(covers, cluster);
        const nodes = [...new Set(covers.map(({ node }) => node))];
        return {
          subjects: values.service ? covers.map(instanceSubject) : nodes.map(nodeSubject),
          services: covers.map(({ service }) => service),
          covers,
          variant: fault,
          verdict: 'unknown',
          priority: 'unchecked',
          impact: impactOf(values.service, cluster),
          ...TEXTS[fault](values),
        };
      },
    );
  },
};
