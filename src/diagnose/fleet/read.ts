/** Reads from the labels of a series which node and which service it is about. Pure. */
import type { NodeName } from '../../model/inventory.ts';
import type { Service, ServiceName, Topology } from '../../model/topology.ts';
import type { Answers, Fault, Sample } from './model.ts';

/** The labels that name a node and its group; without `group`, all nodes are in one. */
export type FleetLabels = { readonly node: string; readonly group?: string | undefined };

export type FleetInput = {
  readonly topology: Topology;
  readonly labels: FleetLabels;
  readonly answers: Answers;
};

/**
 * The host in `node07:9100`, `https://node07:8080/health` or `[fe80::7]:9100`. Probes and exporters write the same node
 * differently.
 */
export const hostIn = (instance: string): NodeName => {
  const [, host = ''] = /^(?:[a-z][a-z\d+.-]*:\/\/)?([^/?#]*)/iu.exec(instance) ?? [];
  const [, bracketed] = /^\[([^\]]+)\]/u.exec(host) ?? [];
  // Several colons without brackets are an IPv6 address without a port.
  return bracketed ?? (host.split(':').length === 2 ? host.replace(/:\d+$/u, '') : host);
};

export const groupOf = ({ labels }: Sample, { group }: FleetLabels): string =>
  group === undefined ? '' : (labels[group] ?? '');

export type Place = Pick<Fault, 'group' | 'node' | 'count'>;

/** The node that a sample of a list names, or how many nodes it counts. */
export const placeOf = (sample: Sample, { labels, answers }: FleetInput): Place => {
  const name = sample.labels[labels.node];
  const group = groupOf(sample, labels);
  return name === undefined
    ? { group, count: answers.isCounted ? sample.value : 1 }
    : { group, node: hostIn(name), count: 1 };
};

/** The service that a probe checks: by its label `service`, or by its port. */
export const probedService = (
  services: readonly Service[],
  { service, port }: Sample['labels'],
): ServiceName | undefined =>
  services.find(({ name }) => name === service)?.name ??
  services.find(
    ({ checks, ports }) =>
      service === undefined && [...checks, ...ports].some((one) => String(one.port) === port),
  )?.name;

/** The node of a probe: many have no label of their own for it, and name it in the address that they check. */
export const probedNode = ({ labels }: Sample, { node }: FleetLabels): NodeName | undefined => {
  const name = labels[node] ?? labels.instance;
  return name === undefined ? undefined : hostIn(name);
};

export const countOf = (places: readonly Pick<Place, 'count'>[]): number =>
  places.reduce((sum, { count }) => sum + count, 0);
