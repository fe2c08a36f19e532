/** Groups faults that a person would call one problem into one cause: alike on several nodes, or alike on one node. */

import type { CauseKind, Changed, RootCause } from '../../model/cause.ts';
import type { InstanceState, NodeState } from '../../model/cluster.ts';
import type { InstanceId, NodeName } from '../../model/inventory.ts';
import { membersOf, stepOn } from '../../model/lookup.ts';
import type { Reason, TlsFailure } from '../../model/reason.ts';
import { listNodes } from '../../model/text/fit-line.ts';
import type { ServiceName } from '../../model/topology.ts';
import { recoversAfter } from '../health/blocked.ts';
import { around, brokeBeforeStart, stoppedBeforeStart } from './before-start.ts';
import type { CauseInput, Draft } from './draft.ts';
import { isUnreachable, stepId, unique, withoutSuffix } from './judgement.ts';
import { alike, type Fault, faultOf } from './kind.ts';
import { pathDraft } from './network-path.ts';
import { sharedTag } from './shared.ts';
import { thisEndDrafts } from './this-end.ts';
import { firstOf, instanceChange, nodeChange, since, sinceOf, unhealthySince } from './timing.ts';
import { type CauseTracer, type Root, rootKey } from './trace-cause.ts';
import { commonCause, groupSize } from './words.ts';

/** A cause without its effects, which are known only when all causes are. */
export type Folded = Omit<RootCause, 'verdict' | 'explains'> & { readonly roots: readonly string[] };

/** What ends by itself once the services have noticed that they can work again. */
const PASSING: ReadonlySet<CauseKind> = new Set(['no-leader', 'unhealthy', 'slow', 'starting', 'late']);

/** The service after whose return all of these recover. */
const commonRecovery = (
  { kind }: Draft,
  services: Iterable<ServiceName>,
  { state }: CauseInput,
): ServiceName | undefined => {
  if (!PASSING.has(kind)) return undefined;
  const found = new Set([...services].map((name) => recoversAfter(state.services.get(name))));
  const [after] = found;
  return found.size === 1 ? after : undefined;
};

const finish = (draft: Draft, input: CauseInput): Folded => {
  const { topology, inventory, options } = input;
  const order = new Map(inventory.nodes.map(({ name }, index) => [name, index]));
  const nodes = [...draft.nodes.keys()].toSorted((a, b) => (order.get(a) ?? 0) - (order.get(b) ?? 0));
  const concerned = new Set(draft.instances.map(({ service }) => service));
  const shared = sharedTag(draft.nodes, inventory);
  const place =
    shared === undefined
      ? (draft.place ?? listNodes(nodes))
      : `${groupSize(shared, nodes.length)} nodes of ${shared.tag}`;
  // A certificate does not run on a node, so it is "of" the node.
  const link = draft.reason?.kind === 'node-certificate' ? ' of ' : ' on ';
  const where = [draft.what, place].filter((part) => part !== '').join(link);
  const changes = [...draft.nodes.values()];
  const after = commonRecovery(draft, concerned, input);
  return {
    id: `${draft.kind}:${draft.subjects[0] ?? ''}`,
    kind: draft.kind,
    subjects: draft.subjects,
    nodes,
    services: topology.services.flatMap(({ name }) => (concerned.has(name) ? [name] : [])),
    where,
    reason: draft.reason,
    sinceMs: draft.beforeStartMs ?? draft.sinceMs,
    ...(draft.beforeStartMs === undefined ? {} : { isOlder: true }),
    changed: draft.changed ?? (changes.length > 0 ? firstOf(changes) : since(draft.sinceMs, options)),
    shared,
    certificates: draft.certificates,
    overdue: draft.overdue,
    ...(after === undefined ? {} : { after }),
    fault: draft.fault,
    roots: draft.roots.map(rootKey),
  };
};

const earliest = (instances: readonly { readonly sinceMs: number }[]): number =>
  Math.min(...instances.map(({ sinceMs }) => sinceMs));

type Older = { readonly beforeStartMs: number | undefined };

const earliestKnown = (found: readonly Older[]): Pick<Draft, 'beforeStartMs'> => {
  const known = found.flatMap(({ beforeStartMs }) => beforeStartMs ?? []);
  return known.length === 0 ? {} : { beforeStartMs: Math.min(...known) };
};

const hereOn = (input: CauseInput, node: NodeName): readonly InstanceState[] =>
  (input.inventory.nodes.find(({ name }) => name === node)?.services ?? []).flatMap(
    (service) => input.state.instances.get(`${service}@${node}`) ?? [],
  );

const unreachableDraft = (input: CauseInput): Draft[] => {
  const gone = [...input.state.nodes.values()].filter(({ reachable }) => !reachable);
  const [unreachable, booting] = [true, false].map((isUnreachable) =>
    gone.filter(({ power }) => (power === undefined) === isUnreachable),
  );
  const draft = (kind: Draft['kind'], nodes: readonly NodeState[], reason: Reason): Draft => ({
    kind,
    subjects: nodes.map(({ name }) => name),
    instances: [],
    nodes: new Map(
      nodes.map(({ name, sinceMs }): [NodeName, Changed] => [
        name,
        nodeChange(sinceMs, hereOn(input, name), input.facts, input.options),
      ]),
    ),
    what: '',
    reason,
    sinceMs: earliest(nodes),
    roots: nodes.map(({ name: node }) => ({ kind: 'node', node })),
  });
  const hasChecks = gone.some(({ name }) => hereOn(input, name).some(({ checks }) => checks.length > 0));
  const silence: Reason = { kind: 'no-check-answered', ...(!hasChecks && { hasNoChecks: true }) };
  return [
    ...(unreachable?.length ? [draft('unreachable', unreachable, silence)] : []),
    ...(booting?.length ? [draft('booting', booting, { kind: 'all-refused' })] : []),
  ];
};

const leftDraft = (input: CauseInput, { left }: CauseTracer): Draft[] => {
  if (left.length === 0) return [];
  const services = left.flatMap((one) => one.services.map(({ name }) => `${name}@${one.node}`));
  const steps = left.flatMap((one) => one.steps.map((unit) => stepId(unit, one.node)));
  const names = unique([
    ...left.flatMap((one) => one.services.map(({ name }) => name)),
    ...left.flatMap((one) => one.steps.map(withoutSuffix)),
  ]);
  return [
    {
      kind: 'left-behind',
      subjects: [...services, ...steps],
      instances: services.flatMap((id) => input.state.instances.get(id as InstanceId) ?? []),
      nodes: new Map(left.map(({ node, sinceMs }) => [node, since(sinceMs, input.options)])),
      what: `${names[0] ?? ''}${names.length > 1 ? ` +${names.length - 1}` : ''}`,
      reason: { kind: 'left-behind', of: 'service' },
      sinceMs: earliest(left),
      roots: [{ kind: 'left' }],
    },
  ];
};

/** One draft for each failed step, on however many nodes. */
const stepDrafts = (input: CauseInput, roots: readonly Root[]): Draft[] => {
  const failed = roots.flatMap((root) => {
    const step = root.kind === 'step' ? stepOn(input.state, root.node, root.unit) : undefined;
    if (root.kind !== 'step' || step === undefined) return [];
    const unit = input.facts.units.get(root.node)?.units.find((one) => one.unit === root.unit);
    const beforeStartMs = stoppedBeforeStart(unit, root.node, input.facts);
    const changed = beforeStartMs === undefined ? since(step.sinceMs, input.options) : around(beforeStartMs);
    return [{ root, step, beforeStartMs, changed }];
  });
  return [...Map.groupBy(failed, ({ step }) => step.unit)].flatMap(([unit, found]): Draft[] => {
    const [first] = found;
    if (first === undefined) return [];
    const holds =
      input.state.nodes.get(first.root.node)?.steps.filter((step) => step.by === unit).length ?? 0;
    const because = first.step.reason;
    return [
      {
        kind: 'step',
        subjects: found.map(({ root }) => stepId(unit, root.node)),
        instances: [],
        nodes: new Map(found.map(({ root, changed }) => [root.node, changed])),
        what: first.step.name,
        reason: holds === 0 ? because : { kind: 'step-holds', because, steps: holds },
        sinceMs: earliest(found.map(({ step }) => step)),
        ...earliestKnown(found),
        roots: found.map(({ root }) => root),
      },
    ];
  });
};

/** Members that contradict each other, unless something else explains why. */
const splitDrafts = (input: CauseInput, { splits, rootOf }: CauseTracer): Draft[] =>
  splits.flatMap(({ service, split, members: ids }): Draft[] => {
    const members = membersOf(input.state, service).filter(({ id }) => ids.includes(id));
    const own = members.filter(({ id }) => rootOf(id).kind === 'split');
    if (own.length === 0 && split.kind === 'sizes') return [];
    const affected = own.length === 0 ? members : own;
    const changed = affected.map((one) =>
      sinceOf(one, one.raftSinceMs ?? one.sinceMs, input.facts, input.options),
    );
    return [
      {
        kind: 'split',
        subjects: own.length === 0 ? [service] : own.map(({ id }) => id),
        instances: members,
        nodes: new Map(affected.map(({ node }, index) => [node, changed[index] ?? { fromMs: 0, toMs: 0 }])),
        what: service,
        reason:
          split.kind === 'two-leaders'
            ? { kind: 'each-leads' }
            : { kind: 'odd-size', nodes: affected.map(({ node }) => node), sizes: split.sizes },
        sinceMs: Math.min(...affected.map((one) => one.raftSinceMs ?? one.sinceMs)),
        roots: [{ kind: 'split', service }],
      },
    ];
  });

/** A group that does not work, although none of its members is at fault. */
const groupDrafts = (input: CauseInput, roots: readonly Root[]): Draft[] =>
  roots.flatMap((root): Draft[] => {
    const service = root.kind === 'service' ? input.state.services.get(root.service) : undefined;
    if (service === undefined) return [];
    return [
      {
        kind: service.quorum?.standing === 'forming' ? 'starting' : 'no-leader',
        subjects: [service.name],
        instances: membersOf(input.state, service.name),
        nodes: new Map(),
        what: service.name,
        reason: service.reason,
        sinceMs: service.sinceMs,
        roots: [root],
      },
    ];
  });

type Faulty = Older & {
  readonly instance: InstanceState;
  readonly fault: Fault;
  readonly changed: Changed;
};

const nodesOf = (found: readonly Faulty[]): ReadonlyMap<NodeName, Changed> =>
  new Map(
    [...Map.groupBy(found, ({ instance }) => instance.node)].map(([node, here]) => [
      node,
      firstOf(here.map(({ changed }) => changed)),
    ]),
  );

/** How many certificates these are. Where the certificate is not known, each node counts as having one of its own. */
const certificatesOf = (found: readonly Faulty[]): number =>
  new Set(found.map(({ instance, fault }) => fault.certificate ?? `of ${instance.node}`)).size;

const instanceDraft = (found: readonly Faulty[], what: string): Draft => ({
  kind: found[0]?.fault.kind ?? 'unhealthy',
  subjects: found.map(({ instance }) => instance.id),
  instances: found.map(({ instance }) => instance),
  nodes: nodesOf(found),
  what,
  reason:
    found[0]?.fault.kind === 'late' || found[0]?.fault.kind === 'starting'
      ? found[0].fault.reason
      : commonCause(found.map(({ instance }) => instance)),
  sinceMs: earliest(found.map(({ instance }) => ({ sinceMs: unhealthySince(instance) }))),
  ...earliestKnown(found),
  roots: found.map(({ instance }): Root => ({ kind: 'instance', id: instance.id })),
  ...(found[0]?.fault.kind === 'certificate' ? { certificates: certificatesOf(found) } : {}),
});

const nodeCertificate = (failure: TlsFailure, certificates: number, nodes: number): Reason => ({
  kind: 'node-certificate',
  failure,
  ...(certificates > 1 || nodes < 2 ? {} : { sameOn: nodes }),
});

/**
 * Groups instances whose certificate is at fault: several on one node, or several services with the very same
 * certificate.
 */
const certificateDrafts = (all: readonly Faulty[]): { drafts: Draft[]; taken: ReadonlySet<Faulty> } => {
  const wrong = all.filter(({ fault }) => fault.tls !== undefined);
  const onNode = ({ instance, fault }: Faulty): string => `${fault.tls} ${instance.node}`;
  const perNode = Map.groupBy(wrong, onNode);
  // If only one service has the certificate, on several nodes, the fault is reported for that service.
  const ofSeveral = new Set(
    [...Map.groupBy(wrong, ({ fault }) => fault.certificate)].flatMap(([certificate, found]) =>
      new Set(found.map(({ instance }) => instance.service)).size > 1 ? [certificate] : [],
    ),
  );
  const shared = wrong.filter(
    (one) =>
      (perNode.get(onNode(one))?.length ?? 0) > 1 ||
      (one.fault.certificate !== undefined && ofSeveral.has(one.fault.certificate)),
  );
  const drafts = [...Map.groupBy(shared, ({ fault }) => fault.tls)].flatMap(([tls, found]): Draft[] => {
    const nodes = nodesOf(found);
    const count = certificatesOf(found);
    const what = count === 1 ? 'certificate' : nodes.size === 1 ? `${count} certificates` : 'certificates';
    return tls === undefined
      ? []
      : [
          {
            ...instanceDraft(found, what),
            subjects: [...nodes.keys()],
            reason: nodeCertificate(tls, count, nodes.size),
          },
        ];
  });
  return { drafts, taken: new Set(shared) };
};

/** Groups a service that fails alike on several nodes; what is left is grouped by node, if it fails alike there. */
const instanceDrafts = (all: readonly Faulty[]): Draft[] => {
  const kindOf = ({ fault }: Faulty): string => `${fault.kind}${fault.isDropped ? ' dropped' : ''}`;
  const variant = (one: Faulty): string =>
    one.instance.verdict === 'degraded' ? `${kindOf(one)} ${alike(one.fault.reason)}` : kindOf(one);
  const byService = Map.groupBy(all, (one) => `${one.instance.service} ${variant(one)}`);
  const groups = [...byService.values()];
  const alone = groups.flatMap((group) => (group.length === 1 ? group : []));
  const onNode = Map.groupBy(
    alone,
    (one) => `${one.instance.node} ${one.instance.verdict} ${kindOf(one)} ${alike(one.fault.reason)}`,
  );
  const place = new Map(all.map((one, index) => [one, index]));
  const placeOf = ([first]: readonly Faulty[]): number => (first && place.get(first)) ?? 0;
  const folded = [...groups.filter((group) => group.length > 1), ...onNode.values()];
  return folded
    .toSorted((a, b) => placeOf(a) - placeOf(b))
    .map((found) => {
      const names = unique(found.map(({ instance }) => instance.service));
      const what =
        names.length <= 3 ? names.join(', ') : `${names.slice(0, 2).join(', ')} +${names.length - 2}`;
      return instanceDraft(found, what);
    });
};

/** Groups `roots` into causes; each cause appears once. */
export const groupCauses = (
  input: CauseInput,
  tracer: CauseTracer,
  roots: readonly Root[],
): readonly Folded[] => {
  const faulty = roots.flatMap((root): Faulty[] => {
    const instance = root.kind === 'instance' ? input.state.instances.get(root.id) : undefined;
    if (instance === undefined || isUnreachable(input.state, instance)) return [];
    const fault = faultOf(instance, input.facts);
    const beforeStartMs = brokeBeforeStart(instance, fault, input.facts);
    const changed =
      beforeStartMs === undefined
        ? instanceChange(instance, input.facts, input.options)
        : around(beforeStartMs);
    return [{ instance, fault, beforeStartMs, changed }];
  });
  const { drafts, taken } = certificateDrafts(faulty);
  return [
    ...unreachableDraft(input),
    ...pathDraft(input),
    ...thisEndDrafts(input, tracer),
    ...drafts,
    ...leftDraft(input, tracer),
    ...stepDrafts(input, roots),
    ...splitDrafts(input, tracer),
    ...groupDrafts(input, roots),
    ...instanceDrafts(faulty.filter((one) => !taken.has(one))),
  ].map((draft) => finish(draft, input));
};
