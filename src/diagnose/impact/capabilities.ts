/**
 * Applies the failure impact matrix to the present state: the status of each capability, why, and what mitigates a
 * failure.
 */
import type { CapabilityCause, CapabilityState, CapabilityStatus } from '../../model/cluster.ts';
import type { CapabilityId, ImpactRow, Service, ServiceName, Topology } from '../../model/topology.ts';
import { mitigationInForce } from './mitigation.ts';
import { type ImpactInput, outText, type ServiceImpact } from './service-impact.ts';
import { serviceImpactsOf } from './service-impacts.ts';

/**
 * Worst first. `starting` passes by itself, so it is better than `degraded`. `unknown` may hide a failure, so it is
 * worse than `at-risk`.
 */
const WORST: readonly CapabilityStatus[] = ['lost', 'degraded', 'starting', 'unknown', 'at-risk', 'works'];

/** True if users are worse off with a capability in state `a` than with one in state `b`. */
export const isWorse = (a: CapabilityStatus, b: CapabilityStatus): boolean =>
  WORST.indexOf(a) < WORST.indexOf(b);

/** For a lost capability, services that only degrade it are listed as causes, too. */
const isShown = (one: CapabilityStatus, sum: CapabilityStatus): boolean =>
  one === sum || (sum === 'lost' && one === 'degraded');

const byStatus = (row: ImpactRow, impact: ServiceImpact): CapabilityStatus => {
  switch (impact.kind) {
    case 'lost':
      return row.severity;
    case 'failing':
      return 'degraded';
    case 'starting':
    case 'at-risk':
      return impact.kind;
    case 'unseen':
      return 'unknown';
    case 'works':
      return 'works';
    default:
      return impact.kind satisfies never;
  }
};

/** The effect of one row of the matrix on its capabilities now. */
const effectOf = (row: ImpactRow, impact: ServiceImpact): CapabilityStatus => {
  if (row.severity === 'works') return 'works';
  const effect = byStatus(row, impact);
  const isNodeFailed = row.perNode === true && impact.out.length > 0;
  return isNodeFailed && isWorse(row.severity, effect) ? row.severity : effect;
};

/** True if a failure of the service affects the capability; a ✓ row says that it does not. */
const hasSay = (service: Service, id: CapabilityId): boolean =>
  service.impact.some((row) => row.severity !== 'works' && row.capabilities.includes(id));

/** The sentence of a row while it is true. While the service still does a part of its work, only that can be said. */
const effectTitle = (row: ImpactRow, { service, effect }: Share): string =>
  row.severity === 'lost' && effect === 'degraded' ? `${service.title} is degraded` : row.text;

type Share = {
  readonly service: Service;
  readonly impact: ServiceImpact;
  readonly effect: CapabilityStatus;
};

const sharesIn = (
  id: CapabilityId,
  topology: Topology,
  impacts: ReadonlyMap<ServiceName, ServiceImpact>,
): readonly Share[] =>
  topology.services.flatMap((service): Share[] => {
    const impact = impacts.get(service.name);
    if (impact === undefined) return [];
    const effects = service.impact
      .filter((row) => row.capabilities.includes(id))
      .map((row) => effectOf(row, impact));
    const effect = WORST.find((one) => effects.includes(one));
    return effect === undefined ? [] : [{ service, impact, effect }];
  });

const causeOf = ({ service, impact }: Share, state: ImpactInput): CapabilityCause => {
  const isByNode = impact.kind === 'works' || impact.kind === 'at-risk';
  // The service works on other nodes, so the nodes where it does not are the cause.
  const out = isByNode && service.impact.some((row) => row.perNode) ? outText(impact, state) : undefined;
  const { words, brief, least } = out ?? impact;
  return {
    service: service.name,
    words,
    brief,
    least,
    risk: impact.risk,
  };
};

/**
 * What the impact matrix says of services in sentences that belong to no capability, in the form of capabilities:
 * "Nobody can log in" is the title, and `lost` means that it is true now. The same sentence is listed only once.
 */
export const judgeEffects = (topology: Topology, state: ImpactInput): readonly CapabilityState[] => {
  const impacts = serviceImpactsOf(topology, state);
  const shares = new Map<string, readonly (Share & { readonly title: string })[]>();
  for (const service of topology.services) {
    const impact = impacts.get(service.name);
    if (impact === undefined) continue;
    for (const row of service.impact) {
      if (row.severity === 'works' || row.capabilities.length > 0) continue;
      const share = { service, impact, effect: effectOf(row, impact) };
      const known = shares.get(row.text) ?? [];
      shares.set(row.text, [...known, { ...share, title: effectTitle(row, share) }]);
    }
  }
  return [...shares].map(([text, all]): CapabilityState => {
    const sum = WORST.find((one) => all.some(({ effect }) => effect === one)) ?? 'works';
    const causes = sum === 'works' ? [] : all.filter(({ effect }) => effect === sum);
    return {
      id: text,
      title: causes[0]?.title ?? text,
      state: sum,
      because: causes.map(({ service }) => service.name),
      causes: causes.map((share) => causeOf(share, state)),
      mitigation: undefined,
    };
  });
};

/** Every capability that depends on a service of this cluster, in the topology's order. */
export const judgeCapabilities = (topology: Topology, state: ImpactInput): readonly CapabilityState[] => {
  const impacts = serviceImpactsOf(topology, state);
  const hasNoData = [...impacts.values()].every((impact) => impact.kind === 'unseen');
  return topology.capabilities.flatMap(({ id, title }): CapabilityState[] => {
    const shares = sharesIn(id, topology, impacts);
    if (shares.length === 0) return [];
    const effects = shares.map((share) => share.effect);
    const sum = WORST.find((one) => effects.includes(one)) ?? 'works';
    // Without any data even the capabilities that no single failure affects may be down.
    const status = hasNoData ? 'unknown' : sum;
    const causes =
      status === 'works' ? [] : shares.filter((share) => hasNoData || isShown(share.effect, sum));
    const mitigation = shares
      .filter((share) => share.effect === sum && hasSay(share.service, id))
      .map((share) => mitigationInForce(share.service, share.impact, id, state.services))
      .find((words) => words !== undefined);
    return [
      {
        id,
        title,
        state: status,
        because: causes.map((share) => share.service.name),
        causes: causes.map((share) => causeOf(share, state)),
        mitigation,
      },
    ];
  });
};
