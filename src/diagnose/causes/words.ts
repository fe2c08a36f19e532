/** Texts about causes: on which nodes, since when, which came first, which certificate ends next. */

import type { RootCause, Shared } from '../../model/cause.ts';
import type { CauseParts, ClusterFacts, ClusterState, InstanceState } from '../../model/cluster.ts';
import type { Reason } from '../../model/reason.ts';
import { partsOf } from '../../model/resource-ref.ts';
import { formatAge, plural } from '../../model/text/durations.ts';
import { fitLine, LINE_CHARS } from '../../model/text/fit-line.ts';
import { hostFaultText } from '../reasons/host-text.ts';
import { reasonText } from '../reasons/text.ts';
import { steadyReason } from './stable-reason.ts';
import { type Lead, leadOf } from './timing.ts';

/** The reason that most of the instances have; if several are equally common, the first. */
export const commonCause = (instances: readonly InstanceState[]): Reason | undefined => {
  const groups = [...Map.groupBy(instances.map(steadyReason), reasonText).values()];
  const most = Math.max(0, ...groups.map((group) => group.length));
  return groups.find((group) => group.length === most)?.[0];
};

/** The reason as text: "failed, exit 3". If the nodes share a tag, it adds how close together they changed. */
export const causeText = ({ reason, shared }: Pick<RootCause, 'reason' | 'shared'>): string => {
  const text = reasonText(reason);
  return shared === undefined
    ? text
    : `${text}, changed within ${Math.max(1, Math.ceil(shared.withinMs / 1000))} s`;
};

/** "all 4" or "both"; only "3" if other nodes with the tag are not affected. */
export const groupSize = ({ all }: Shared, count: number): string =>
  !all ? `${count}` : count === 2 ? 'both' : `all ${count}`;

/** "one more fault began about 35 s later". */
const laterText = ({ byMs }: Lead, others: number): string => {
  const later = `about ${formatAge(Math.max(1, Math.round(byMs / 1000)) * 1000)} later`;
  return others === 1 ? `one more fault began ${later}` : `${others} more faults, the next ${later}`;
};

const leastLead = (one: RootCause, others: readonly RootCause[]): Lead | undefined => {
  const leads = others.map((other) => leadOf(one.changed, other.changed));
  return leads.reduce((least, lead) => (least && lead && lead.byMs < least.byMs ? lead : least && lead));
};

/** How far the change may be from the middle of its interval, in seconds. */
export const uncertaintySeconds = ({ fromMs, toMs }: RootCause['changed']): number =>
  Math.max(1, Math.ceil((toMs - fromMs) / 2000));

/** It was so in our first look already, and nobody noted since when. */
export const isAgeUnknown = (
  { isOlder, changed }: Pick<RootCause, 'isOlder' | 'changed'>,
  { startedAtMs }: Pick<ClusterFacts, 'startedAtMs'>,
): boolean => isOlder === undefined && changed.fromMs <= startedAtMs;

/** Which of several unrelated causes came first; undefined if there is only one, or if the polls cannot tell. */
export const orderSummary = (cause: RootCause, others: readonly RootCause[]): string | undefined => {
  if (others.length === 0) return undefined;
  const lead = leastLead(cause, others);
  if (lead !== undefined) return laterText(lead, others.length);
  const first = others.find(
    (one) => leastLead(one, [cause, ...others.filter((other) => other !== one)]) !== undefined,
  );
  const rest = others.length === 1 ? '' : `, +${others.length - 1} more`;
  return first && `${first.where} failed first${rest}`;
};

/** In fewer characters a reason is unreadable. */
const LEAST_WHY_CHARS = 4;

/** "exit 3: cannot open raft log" */
const wholeReason = ({ why, log }: Pick<CauseParts, 'why' | 'log'>): string =>
  [why, log].filter(Boolean).join(': ');

/**
 * `chainfire on node02 · exit 3: cannot open raft log · first seen 42 s ago · +1 more`. If the line is too long, it
 * loses first the order of the causes, then the words "first seen", then what systemd says about a unit that logged an
 * error itself, because the rows show that, and then the end of the reason. Only before a path, which names nothing once
 * it is cut, the number of other causes and the age go first. `order`: see `orderSummary`.
 */
export const causeLine = (
  { where, why, log, age, isOlder }: CauseParts,
  others = 0,
  order?: string,
): string => {
  const inBrief = log ?? why;
  const more = others === 0 ? '' : `+${others} more`;
  const reason = wholeReason({ why, log });
  const join = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join(' · ');
  const lines = [
    ...(order === undefined ? [] : [join(where, reason, `${age} ago; ${order}`)]),
    ...(isOlder ? [] : [join(where, reason, `first seen ${age} ago`, more)]),
    join(where, reason, `${age} ago`, more),
    ...(inBrief.startsWith('/') ? [join(where, inBrief, `${age} ago`), join(where, inBrief)] : []),
  ];
  const fits = lines.find((line) => line.length <= LINE_CHARS);
  if (fits !== undefined) return fits;
  const maxChars = LINE_CHARS - join(where, ' ', `${age} ago`, more).length + 1;
  return join(where, maxChars < LEAST_WHY_CHARS ? '' : fitLine(inBrief, maxChars), `${age} ago`, more);
};

/** What is wrong with a node whose services are healthy, such as a disk that is nearly full; undefined if nothing is. */
export const hostNote = ({ nodes }: Pick<ClusterState, 'nodes'>): string | undefined => {
  const [first, ...others] = [...nodes.values()].flatMap(({ name, hostFaults }) =>
    hostFaults.map((fault) => ({ name, fault })),
  );
  if (first === undefined) return undefined;
  const more = others.length === 0 ? '' : ` · +${others.length} more`;
  return `${first.name} · ${hostFaultText(first.fault)}${more}`;
};

/** The certificate that ends first among those that healthy instances warn of; undefined if there is none. */
export const certificateSoonest = (instances: readonly InstanceState[]): string | undefined => {
  const [soonest] = instances
    .filter((instance) => instance.reason?.kind === 'certificate-ends')
    .toSorted((a, b) => (a.certificateNotAfterMs ?? 0) - (b.certificateNotAfterMs ?? 0));
  return soonest === undefined
    ? undefined
    : `${soonest.service} on ${soonest.node} · ${reasonText(soonest.reason)}`;
};

/** "chainfire@node01", "flaredb on 3 nodes". */
export const byService = (instances: readonly string[]): readonly string[] =>
  [...Map.groupBy(instances, (id) => partsOf(id).name)].map(([service, ids]) =>
    ids.length === 1 ? (ids[0] ?? '') : `${service} on ${plural(ids.length, 'node')}`,
  );

/** What a cause explains: "7: flaredb on 3 nodes, iam on 3 nodes, chainfire@node01"; empty if nothing. */
export const explainsText = ({ explains }: RootCause): string =>
  explains.length === 0 ? '' : `${explains.length}: ${byService(explains).join(', ')}`;
