/** Builds the texts and the guide lines of the rows in the tree of services. Pure. */

import { isAnyOnCall } from '../../diagnose/health/on-call.ts';
import { reasonCell, reasonText, shortText } from '../../diagnose/reasons/text.ts';
import type { Theme, Tone } from '../../hooks/screen/theme.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { fieldsOf, responseValues } from '../../model/checks/kinds.ts';
import type {
  Cluster,
  ClusterFacts,
  InstanceState,
  LevelState,
  ServiceState,
  Verdict,
} from '../../model/cluster.ts';
import { isCheckedByDocker, managerName } from '../../model/containers.ts';
import { hasSubject, stepSubject } from '../../model/finding.ts';
import { unitOn } from '../../model/lookup.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import { isHardDependency, isPortOnly, isSystemOrJob } from '../../model/topology/graph.ts';
import { SYSTEM_LEVEL } from '../../model/topology.ts';
import { isStartDone, isUp, phaseOf } from '../../model/unit-state.ts';
import { roleText } from '../../state/roles.ts';
import { isReasonInHeadline, repeatsHeadline } from '../../state/said-once.ts';
import { type Shown, type ShownHealth, wordOf } from '../../state/shown-health.ts';
import type { AppState } from '../../state/state.ts';
import type { ServiceRow, TreeRow } from '../../state/tree/rows.ts';
import { NEEDS_RESTART, needsRestart } from '../../state/versions.ts';
import { width } from '../text.ts';
import { displayedVerdict, WORST_FIRST } from '../verdict-labels.ts';

/** Returns the tone of a verdict in the tree. Unknown is plain here, because no problem may be faint. */
export const toneOf = (verdict: Verdict): Tone => (verdict === 'unknown' ? 'plain' : verdict);

/** Returns "Level 1 · Storage". The operating system's level gets no number, because it is listed last. */
export const levelName = ({ number, title }: LevelState, separator = ' · '): string =>
  number === SYSTEM_LEVEL ? title : `Level ${number}${title && separator}${title}`;

const firstClauseOf = (text: string): string => text.replace(/[,:] .*/u, '');

/** Returns "degraded: needs chainfire". A blocked service's reason continues its word: "blocked by chainfire". */
const withVerdict = (state: Shown<{ readonly verdict: Verdict }>, text: string): string =>
  [wordOf(state), text].filter(Boolean).join(text.startsWith('by ') ? ' ' : ': ');

/** The text of the STATE column. "no quorum: 1 of 3" is enough on its own; "blocked by chainfire" needs both parts. */
export const stateText = (state: Shown<Pick<ServiceState, 'verdict' | 'reason' | 'quorum'>>): string => {
  const { verdict, reason, quorum } = state;
  if (reason === undefined) return wordOf(state);
  if (verdict === 'ok' && quorum?.leader !== undefined) return `ok, leader ${quorum.leader}`;
  if (verdict === 'ok' || reason.kind === 'no-quorum') return reasonText(reason);
  return withVerdict(state, reason.kind === 'lost-with' ? shortText(reason) : reasonText(reason));
};

/** "primary node03"; undefined unless a replicated database has exactly one, and nothing else needs saying. */
const primaryText = ({ topology }: AppState, { state, instances }: ServiceRow): string | undefined => {
  const [primary, secondPrimary] = instances.filter((instance) => roleText(topology, instance) === 'primary');
  const hasOtherReason = state.reason !== undefined && state.quorum === undefined;
  return primary && !secondPrimary && instances.length > 1 && !hasOtherReason
    ? `primary ${primary.node}`
    : undefined;
};

const RESTART_REMARK = `, ${NEEDS_RESTART}`;

/** Separates a state from its remark about a pending restart, which must not take the colour of health. */
export const splitOffRemark = (text: string): readonly [state: string, remark: string] =>
  text.endsWith(RESTART_REMARK) ? [text.slice(0, -RESTART_REMARK.length), RESTART_REMARK] : [text, ''];

/** The forms of a healthy service's state, the longest first. A pending restart is a remark after the state. */
const healthyTexts = (app: AppState, row: ServiceRow): readonly string[] => {
  const primary = primaryText(app, row);
  const isOutdated = row.instances.some((instance) => needsRestart(app, instance));
  const state = primary === undefined ? stateText(row.state) : `ok, ${primary}`;
  if (!isOutdated) return [state, firstClauseOf(state)];
  return [`${state}${RESTART_REMARK}`, `ok${RESTART_REMARK}`];
};

/** The row with the states that the screen shows. */
export const shownServiceRow = (
  { services, instances }: ShownHealth,
  row: ServiceRow,
): ServiceRow & { readonly state: Shown<ServiceState> } => ({
  ...row,
  state: services.get(row.state.name) ?? row.state,
  instances: row.instances.map((instance) => instances.get(instance.id) ?? instance),
});

/**
 * The STATE column of a service: its verdict, and the longest form of its reason that fits and does not repeat the
 * headline. Nothing is cut, because the pane has the whole reason.
 */
export const serviceStateText = (app: AppState, row: ServiceRow, columns: number): string => {
  const { verdict, reason } = row.state;
  const fits = (text: string): boolean => width(text) <= columns;
  if (verdict === 'ok') return healthyTexts(app, row).find(fits) ?? verdict;
  const full = stateText(row.state);
  if (fits(full) && !isReasonInHeadline(app, reason)) return full;
  const short = shortText(reason);
  const memberLabel = row.instances.find((instance) => instance.verdict !== 'ok')?.label ?? '';
  const shorterForms = [short, firstClauseOf(short), reasonCell(reason), memberLabel]
    .filter((text) => text !== '' && text !== verdict && !repeatsHeadline(app, text))
    .map((text) => withVerdict(row.state, text));
  // Without its dependency, such a row would look like a fault of its own.
  const lastResort = reason?.kind === 'lost-with' && fits(short) ? short : wordOf(row.state);
  return shorterForms.find(fits) ?? lastResort;
};

/** The number of an unnamed level, which stands before its first service, below the middle of its heading. */
export const levelNumberText = (row: TreeRow): string =>
  row.kind === 'service' && row.beginsLevel ? `${row.service.level}`.padStart(3) : '';

/** The reason of an instance, or only its label if the headline has that reason. */
const briefReason = (state: AppState, { reason, label }: InstanceState): string => {
  if (!isReasonInHeadline(state, reason)) return reasonText(reason);
  return reason?.kind === 'checks' ? shortText(reason) : label;
};

/** A primary that is down reports no role. */
const isFailingPrimary = ({ cluster }: AppState, { service, node }: InstanceState): boolean =>
  cluster.services.get(service)?.failingPrimary?.node === node;

/** The text after the verdict of an instance: its role, its reason, and a pending restart. A page is not brief. */
export const instanceText = (state: AppState, instance: InstanceState, { isBrief = true } = {}): string =>
  [
    roleText(state.topology, instance) ?? (isFailingPrimary(state, instance) && 'primary'),
    isBrief ? briefReason(state, instance) : reasonText(instance.reason),
    needsRestart(state, instance) && NEEDS_RESTART,
  ]
    .filter(Boolean)
    .join(', ');

/**
 * What the healthy instances report: "42 VMs", or "38–44 VMs/node" if they differ. There is no sum, as nothing says
 * whether a node counts its own or those of the cluster.
 */
const reportedText = ({ service, instances }: ServiceRow, facts: ClusterFacts): string =>
  service.checks
    .flatMap((check) => fieldsOf(check).map((field) => ({ ...field, check: check.id })))
    .flatMap(({ name, unit, check }) => {
      if (unit === undefined) return [];
      const numbers = instances
        .flatMap(({ verdict, checks }) =>
          verdict === 'ok' ? checks.filter((one) => one.name === check) : [],
        )
        .map(({ id }) => responseValues(facts.checks.get(id)?.lastOk?.response)?.[name])
        .filter((value) => typeof value === 'number');
      const range = new Set([Math.min(...numbers), Math.max(...numbers)]);
      return numbers.length === 0 ? [] : [`${[...range].join('–')} ${unit}${range.size > 1 ? '/node' : ''}`];
    })
    .join(', ');

/** Returns the text after the state: how weak its evidence is, or else the service's reported numbers if they fit. */
export const asideText = (row: ServiceRow, facts: ClusterFacts, columns: number): string => {
  const hasNoCheck =
    row.service.checks.length === 0 && !row.service.groupChecks && !isSystemOrJob(row.service);
  // systemd's state and an open port are weak evidence of health, so the row says if there is no other.
  const evidence = hasNoCheck ? managerName(row.service.unit) : isPortOnly(row.service) && 'port';
  const note = evidence && !isCheckedByDocker(row.instances) ? `${evidence} only` : reportedText(row, facts);
  const okNote = isAnyOnCall(row.instances, facts) ? 'on call' : note;
  const visibleNote = row.state.verdict === 'ok' ? okNote : '';
  return width(visibleNote) <= columns ? visibleNote : '';
};

type Group = { readonly verdict: Verdict; readonly message: string };

/** For many nodes: the exceptions in ranges, worst first, then the number of the healthy ones. */
export const nodeGroups = (instances: readonly InstanceState[], cluster: Cluster): readonly Group[] => {
  const groups = Map.groupBy(instances, (instance) => displayedVerdict(instance, cluster));
  return WORST_FIRST.flatMap((verdict): Group[] => {
    const nodes = groups.get(verdict)?.map(({ node }) => node);
    if (nodes === undefined) return [];
    const isAll = groups.size === 1 && (nodes.length > 1 || verdict === 'ok');
    if (isAll) return [{ verdict, message: `all ${nodes.length}` }];
    return [{ verdict, message: verdict === 'ok' ? `${nodes.length} ok` : nodeRanges(nodes) }];
  });
};

/** Returns a row's guide lines and fold mark. In the dependency tree, the line shows a hard or soft dependency. */
export const branchText = (row: TreeRow, isMarked: boolean, { symbols }: Theme): string => {
  const { tee, end, down, hard, soft } = symbols.branch;
  const edge = row.kind === 'service' ? row.edge : undefined;
  let connector = symbols.rule;
  if (edge !== undefined) connector = isHardDependency({ by: edge }) ? hard : soft;
  const guides = {
    tee: `${tee}${connector}`,
    corner: `${end}${connector}`,
    line: `${down} `,
    blank: '  ',
  };
  const isOnBranch = !['line', 'blank'].includes(row.prefix.at(-1) ?? 'blank');
  const leafMark = isOnBranch ? connector : ' ';
  const foldMark = row.foldable ? symbols[row.folded ? 'folded' : 'unfolded'] : leafMark;
  return `${row.prefix.map((guide) => guides[guide]).join('')}${isMarked ? symbols.mark : foldMark}`;
};

/** Returns the verdict and the text of a step's row. The text is the step's own error message if there is one. */
export const stepStatus = (
  { step, node, state }: Extract<TreeRow, { kind: 'step' }>,
  cluster: Cluster,
): { readonly verdict: Verdict; readonly message: string } => {
  if (state?.state === 'held')
    return { verdict: 'blocked', message: `waits for ${unitLabel(state.by ?? '')}` };
  const log = cluster.causes.find((cause) => hasSubject(cause, stepSubject(step, node)))?.log;
  const verdict = state?.state === 'late' ? 'late' : 'down';
  if (state !== undefined) return { verdict, message: log ?? reasonText(state.reason) };
  const unit = cluster.nodes.get(node)?.reachable ? unitOn(cluster, node, step.unit) : undefined;
  if (unit && (isUp(unit) || isStartDone(unit))) return { verdict: 'ok', message: 'done' };
  if (unit && phaseOf(unit) === 'starting') return { verdict: 'starting', message: 'running' };
  return { verdict: 'unknown', message: unit ? 'not done' : 'no data' };
};
