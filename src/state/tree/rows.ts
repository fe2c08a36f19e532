/**
 * Builds the rows of the home view, a tree of levels (layers such as storage), services, instances (one service on one
 * node) and steps (one-shot units that set a service up). Services keep their order whatever their health. The end of
 * the file finds the rows with a problem, to which the cursor can jump. Pure.
 */

import { detectorOf } from '../../diagnose/detectors/list.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import type {
  Cluster,
  InstanceState,
  LevelState,
  NodeState,
  ServiceState,
  StepState,
  Verdict,
} from '../../model/cluster.ts';
import { type Finding, hasSubject, instanceSubject, stepSubject, subjectName } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOf, unitOn } from '../../model/lookup.ts';
import {
  type Dependency,
  type DependencyNode,
  dependencyForest,
  isFolded,
  stepByName,
} from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import { type Service, type Step, SYSTEM_LEVEL } from '../../model/topology.ts';
import type { Topology } from '../../model/topology-schema.ts';
import { isRemoved } from '../../model/unit-state.ts';
import { JOBS_HEADING_ID, type JobSummary } from '../job-summaries.ts';
import { type Filter, filterOf } from './filter.ts';
import { isFindingAbout, jobOfService, unwatchedJobs } from './job-rows.ts';
import { nextJumpTarget } from './jump-targets.ts';

/** One column of a tree's guide lines, left to right: `├─`, `└─`, `│` or nothing. */
export type Guide = 'tee' | 'corner' | 'line' | 'blank';

type RowCommon = {
  /** Does not change with the cluster's state: `level:1`, `service:chainfire`, `instance:chainfire@node01`. */
  readonly id: string;
  readonly depth: number;
  readonly foldable: boolean;
  /** Also false when there is nothing to fold. */
  readonly folded: boolean;
  /** Guide lines to the left of the row; empty at roots. */
  readonly prefix: readonly Guide[];
};

export type TreeRow =
  | (RowCommon & { readonly kind: 'level'; readonly level: LevelState })
  | (RowCommon & {
      readonly kind: 'service';
      readonly service: Service;
      readonly state: ServiceState;
      /** One per node that runs it, in inventory order. */
      readonly instances: readonly InstanceState[];
      /** Dependency mode: the kind of its dependency on the parent; absent at a root, or if the parent is hidden. */
      readonly edge?: Dependency['by'];
      /** The service is the first of a level that has no heading. */
      readonly beginsLevel?: boolean;
      /** Set if the service is the job of a timer. */
      readonly job?: JobSummary | undefined;
    })
  | (RowCommon & {
      readonly kind: 'instance';
      readonly service: Service;
      readonly instance: InstanceState;
      /** The row is shown because the instance is broken, although the operator has not unfolded its service. */
      readonly isAutomatic?: true;
    })
  /** A first-boot step on one node. `state` is absent once it has no problem any more. */
  | (RowCommon & {
      readonly kind: 'step';
      readonly step: Step;
      readonly node: NodeName;
      readonly state?: StepState;
    })
  /** The heading of the scheduled jobs, and a job that is no watched service. */
  | (RowCommon & { readonly kind: 'jobs' })
  | (RowCommon & { readonly kind: 'job'; readonly job: JobSummary })
  /** A node that is itself a cause. */
  | (RowCommon & { readonly kind: 'node'; readonly node: NodeState });

export type ServiceRow = Extract<TreeRow, { readonly kind: 'service' }>;

/** A service with those of its instances that pass the filter. */
type FilteredService = {
  readonly service: Service;
  readonly state: ServiceState;
  readonly instances: readonly InstanceState[];
  /** Instances to show below it when it is unfolded. */
  readonly visibleInstances: readonly InstanceState[];
  /** Unfolded by the filter, because only its instances match. */
  readonly isUnfoldedByFilter: boolean;
};

/** The fields of a row that stands at the root and cannot be folded. */
const PLAIN_ROOT = { depth: 0, foldable: false, folded: false, prefix: [] } as const;

/** A row with the rows below it. Depths and guide lines follow from this nesting: see `flatten`. */
type Branch = { readonly row: TreeRow; readonly children: readonly Branch[] };

type InstanceRow = Extract<TreeRow, { readonly kind: 'instance' }>;

const instanceRows = ({ service, visibleInstances }: FilteredService): InstanceRow[] =>
  visibleInstances.map((instance) => ({
    kind: 'instance',
    id: `instance:${instance.id}`,
    ...PLAIN_ROOT,
    service,
    instance,
  }));

/** The first broken instances of a folded service. The one under the cursor stays when it recovers. */
const brokenInstanceRows = (
  candidate: FilteredService,
  { cluster, cursorId }: Layout,
): readonly InstanceRow[] => {
  const isBroken = (instance: InstanceState): boolean =>
    candidate.instances.length > 1 &&
    ['down', 'late', 'degraded'].includes(problemVerdict(instance)) &&
    cluster.nodes.get(instance.node)?.reachable === true &&
    cluster.causes.some((cause) => hasSubject(cause, instanceSubject(instance)));
  const broken = candidate.visibleInstances.filter(isBroken).slice(0, NODE_ROWS_MAX);
  const visibleInstances = candidate.visibleInstances.filter(
    (instance) => broken.includes(instance) || `instance:${instance.id}` === cursorId,
  );
  return instanceRows({ ...candidate, visibleInstances }).map((row) => ({ ...row, isAutomatic: true }));
};

/** Returns a row for each step of the service, on each node that has the step's unit. */
const serviceStepRows = ({ name }: Service, cluster: Cluster): readonly StepRow[] =>
  cluster.topology.firstBoot.steps
    .filter(({ service }) => service === name)
    .flatMap((step) =>
      [...cluster.nodes.values()].flatMap(({ name: node, steps }) => {
        const unit = unitOn(cluster, node, step.unit);
        return unit === undefined || isRemoved(unit) ? [] : stepRow(step, node, steps);
      }),
    );

const jobBranches = ({ cluster, filter }: TreeInput, areFolded: boolean): readonly Branch[] =>
  unwatchedJobs(cluster, filter, areFolded).map((job) => ({
    row: { kind: 'job', id: job.id, ...PLAIN_ROOT, job },
    children: [],
  }));

/** The heading of the jobs with its rows, if there are any. */
const jobsSection = (layout: Layout, services: readonly FilteredService[]): readonly Branch[] => {
  const children = [...services.map((one) => serviceBranch(one, layout)), ...jobBranches(layout, false)];
  return children.length === 0
    ? []
    : [{ row: { kind: 'jobs', id: JOBS_HEADING_ID, ...PLAIN_ROOT }, children }];
};

/** Returns the branch of a service, with its broken instances and steps and, when it is unfolded, all others. */
const serviceBranch = (candidate: FilteredService, layout: Layout, edge?: ServiceRow['edge']): Branch => {
  const { unfolded, steps, cluster } = layout;
  const { service, state, instances, visibleInstances, isUnfoldedByFilter } = candidate;
  const id = `service:${service.name}`;
  const foldable = visibleInstances.length > 0 && !isUnfoldedByFilter;
  const folded = foldable && !unfolded.has(id);
  const problemSteps = steps.filter(({ step }) => step.service === service.name);
  const otherSteps = folded || isUnfoldedByFilter ? [] : serviceStepRows(service, cluster);
  const childRows = [
    ...problemSteps,
    ...(folded ? brokenInstanceRows(candidate, layout) : instanceRows(candidate)),
    ...otherSteps.filter((row) => !problemSteps.some((problem) => problem.id === row.id)),
  ];
  const job = jobOfService(cluster, service);
  return {
    row: { kind: 'service', id, ...PLAIN_ROOT, foldable, folded, service, state, instances, edge, job },
    children: childRows.map((row) => ({ row, children: [] })),
  };
};

/** Nests the services by their dependencies. A hidden service passes its children on, so that no match is lost. */
const dependencyBranches = (layout: Layout, candidates: readonly FilteredService[]): readonly Branch[] => {
  const byName = new Map(candidates.map((candidate) => [candidate.service.name, candidate]));
  const nest = (nodes: readonly DependencyNode[], parent?: FilteredService): readonly Branch[] =>
    nodes.flatMap(({ service, edge, children }) => {
      const candidate = byName.get(service);
      if (candidate === undefined) return nest(children);
      const branch = serviceBranch(candidate, layout, parent && edge);
      return { ...branch, children: [...branch.children, ...nest(children, candidate)] };
    });
  return nest(dependencyForest(layout.cluster.topology));
};

/**
 * Lists the rows top to bottom. `above` holds the guide lines that pass by these branches; it is absent at the root.
 */
const flatten = (branches: readonly Branch[], mode: TreeInput['mode'], above?: readonly Guide[]): TreeRow[] =>
  branches.flatMap(({ row, children }, index) => {
    if (above === undefined) return [row, ...flatten(children, mode, [])];
    const isLast = index === branches.length - 1;
    // Among dependencies, only services are joined by lines, so that an instance does not look like a dependant.
    const isUnjoined = mode === 'dependencies' && row.kind !== 'service';
    const passingLine = branches.at(-1)?.row.kind === 'service' ? 'line' : 'blank';
    const joint = isLast ? 'corner' : 'tee';
    const prefix: readonly Guide[] = [...above, isUnjoined ? passingLine : joint];
    const descendants = flatten(children, mode, [...above, isLast ? 'blank' : 'line']);
    return [{ ...row, depth: prefix.length, prefix }, ...descendants];
  });

/** The input, with the rows of the steps that have a problem. */
type Layout = TreeInput & { readonly steps: readonly StepRow[] };

export type TreeInput = {
  readonly cluster: Cluster;
  /** `instances`: a flat list, for the caller to sort. */
  readonly mode: 'levels' | 'dependencies' | 'instances';
  /** Ids of unfolded rows; services start folded. */
  readonly unfolded: ReadonlySet<string>;
  /** Numbers of folded levels; levels start unfolded. */
  readonly foldedLevels?: ReadonlySet<number>;
  /** The id of the row under the cursor. A node or a step stays when it recovers, or keys would act on a neighbour. */
  readonly cursorId?: string;
  /** Filter text, parsed by filter.ts; empty shows all. */
  readonly filter: string;
  /** Further text by which the filter finds an instance. */
  readonly extraSearchText?: (instance: InstanceState) => string;
};

const serviceText = (service: Service, state: ServiceState): string =>
  `${service.name} ${service.title} ${state.verdict} ${reasonText(state.reason)}`;

const instanceText = (service: Service, instance: InstanceState): string =>
  `${service.name} ${service.title} ${instance.node} ${instance.verdict} ${reasonText(instance.reason)}`;

/** True if the filter is a prefix of the instance's id. Operators copy ids such as "chainfire@node02". */
const matchesId = ({ id }: InstanceState, filterText: string): boolean =>
  id.toLowerCase().startsWith(filterText.trim().toLowerCase());

/** Whether the topology gives the service this port, or its node has reported that the unit listens there. */
const listensOn = ({ facts }: Cluster, service: Service, { node }: InstanceState, port: number): boolean =>
  port > 0 &&
  [
    ...service.ports,
    ...service.checks,
    ...(facts.waits.get(node)?.listeners ?? []).filter(({ unit }) => hasUnit(service, unit)),
  ].some((one) => one.port === port);

/** With more instances than this, the unhealthy ones are listed first. */
const MAX_UNSORTED_INSTANCES = 12;

/** Applies the filter to a service and its instances; undefined if nothing of it matches. */
const filterService = (
  service: Service,
  input: TreeInput,
  tagsOf: ReadonlyMap<NodeName, readonly string[]>,
  matches: Filter | undefined,
): FilteredService | undefined => {
  const state = input.cluster.services.get(service.name);
  if (state === undefined) return undefined;
  const instances = instancesOf(input.cluster, service.name);
  const matchesService = matches === undefined || matches(serviceText(service, state));
  const matchingInstances = matchesService
    ? instances
    : instances.filter(
        (instance) =>
          matches(
            `${instanceText(service, instance)} ${input.extraSearchText?.(instance) ?? ''}`,
            tagsOf.get(instance.node),
          ) ||
          listensOn(input.cluster, service, instance, Number(input.filter.replace(':', ''))) ||
          matchesId(instance, input.filter),
      );
  if (!matchesService && matchingInstances.length === 0) return undefined;
  const { healthy = [], other = [] } = Object.groupBy(matchingInstances, ({ verdict }) =>
    verdict === 'ok' ? 'healthy' : 'other',
  );
  const visibleInstances =
    matchingInstances.length > MAX_UNSORTED_INSTANCES ? [...other, ...healthy] : matchingInstances;
  return { service, state, instances, visibleInstances, isUnfoldedByFilter: !matchesService };
};

const filteredServices = (input: TreeInput): readonly FilteredService[] => {
  const { topology, inventory } = input.cluster;
  const matches = filterOf(input.filter);
  const tagsOf = new Map(inventory.nodes.map(({ name, tags }) => [name, tags]));
  return topology.services.flatMap((service) => filterService(service, input, tagsOf, matches) ?? []);
};

const levelBranches = (layout: Layout, candidates: readonly FilteredService[]): readonly Branch[] =>
  layout.cluster.levels.flatMap((evaluatedLevel): Branch | [] => {
    const members = candidates.filter((candidate) => candidate.service.level === evaluatedLevel.number);
    const systemJobs = evaluatedLevel.number === SYSTEM_LEVEL ? jobBranches(layout, true) : [];
    if (members.length + systemJobs.length === 0) return [];
    const hasProblemStep = layout.steps.some(
      ({ step, state }) => state && evaluatedLevel.services.includes(step.service ?? ''),
    );
    const level: LevelState =
      evaluatedLevel.verdict === 'ok' && hasProblemStep
        ? { ...evaluatedLevel, verdict: 'degraded' }
        : evaluatedLevel;
    // A match of the filter is never hidden.
    const foldable = layout.filter === '';
    const folded = foldable && layout.foldedLevels?.has(level.number) === true;
    return {
      row: { kind: 'level', id: `level:${level.number}`, ...PLAIN_ROOT, foldable, folded, level },
      children: folded
        ? []
        : [...members.map((candidate) => serviceBranch(candidate, layout)), ...systemJobs],
    };
  });

/** The maximum number of node rows for one cause. The nodes view and the boot view list all nodes. */
const NODE_ROWS_MAX = 3;

/** Returns the causes and warnings that the header names, in its order. */
const namedCauses = ({ causes, warnings, headline }: Cluster): readonly Finding[] => [
  ...(headline.causes?.flatMap((listed) => causes.filter(({ id }) => id === listed.id)) ?? []),
  ...warnings,
];

/** Returns rows for nodes that are at fault or have a failed unwatched unit, as no service row leads to their page. */
const nodeRows = ({ cluster, filter, cursorId }: TreeInput): TreeRow[] => {
  if (filter !== '') return [];
  const nodes = [...cluster.nodes.values()];
  const faultyNodes = [
    ...namedCauses(cluster)
      .filter((finding) => !detectorOf(finding).isAboutJob)
      .map(({ subjects }) => subjects.flatMap((subject) => (subject.kind === 'node' ? subject.node : []))),
    nodes.flatMap(({ name, failedUnits }) => (cluster.verdict === 'ok' && failedUnits?.length ? name : [])),
  ].flatMap((names) => names.slice(0, NODE_ROWS_MAX));
  return nodes
    .filter(({ name }) => faultyNodes.includes(name) || `node:${name}` === cursorId)
    .map((node) => ({ kind: 'node', id: `node:${node.name}`, ...PLAIN_ROOT, node }));
};

type StepRow = Extract<TreeRow, { readonly kind: 'step' }>;

/** `problems` are the node's steps that have a problem. */
const stepRow = (step: Step, node: NodeName, problems: readonly StepState[]): StepRow => {
  const state = problems.find(({ unit }) => unit === step.unit);
  return { kind: 'step', id: `step:${step.name}@${node}`, ...PLAIN_ROOT, step, node, state };
};

/** Returns rows for steps that are a cause or wait for one. A step that only stopped with its service gets none. */
const problemStepRows = ({ cluster, filter, cursorId, unfolded, mode }: TreeInput): StepRow[] => {
  // A step below an unfolded service has its row there, and must not move when the cursor reaches it.
  const selectedStepName = /^step:([^@]*)/u.exec(cursorId ?? '')?.[1] ?? '';
  const service = stepByName(cluster.topology, selectedStepName)?.service;
  const isBelowUnfoldedService = mode !== 'instances' && filter === '' && unfolded.has(`service:${service}`);
  const pinnedId = isBelowUnfoldedService ? undefined : cursorId;
  const causes = cluster.causes.filter(({ subjects }) => subjects.every((one) => 'step' in one));
  if (causes.length === 0 && !pinnedId?.startsWith('step:')) return [];
  const matches = filterOf(filter);
  return cluster.topology.firstBoot.steps.flatMap((step) =>
    [...cluster.nodes.values()]
      .flatMap(({ name: node, steps }): StepRow[] => {
        const row = stepRow(step, node, steps);
        const { id, state } = row;
        // `state.by` is the unit that this step waits for.
        const isOrAwaitsCause = steps
          .filter((one) => one === state || one.unit === state?.by)
          .some((one) => causes.some((cause) => hasSubject(cause, stepSubject(one, node))));
        const isVisible = (isOrAwaitsCause || id === pinnedId) && (matches?.(`${step.name}@${node}`) ?? true);
        return isVisible ? [row] : [];
      })
      .filter(({ id }, index) => index < NODE_ROWS_MAX || id === pinnedId),
  );
};

/** Whether a level has no name that a person has given it. The demo's recording has generated titles for them. */
export const isUnnamedLevel = (
  { isDiscovered }: Topology,
  { number, title }: Pick<LevelState, 'number' | 'title'>,
): boolean => number !== SYSTEM_LEVEL && (title === '' || isDiscovered === true);

/**
 * Lists the rows of the levels. An unnamed one has neither a heading nor guide lines. Discovered levels begin with the
 * highest, which users call.
 */
const levelRows = (branches: readonly Branch[], topology: Topology): readonly TreeRow[] =>
  (topology.isDiscovered ? branches.toReversed() : branches).flatMap((branch) => {
    const rows = flatten([branch], 'levels');
    if (branch.row.kind !== 'level' || !isUnnamedLevel(topology, branch.row.level)) return rows;
    return rows.slice(1).map((row, index) => ({
      ...row,
      prefix: row.prefix.slice(1),
      ...(index === 0 && { beginsLevel: true }),
    }));
  });

/** All rows of the home view, top to bottom. Row ids are unique and do not depend on verdicts. */
export const treeRows = (input: TreeInput): readonly TreeRow[] => {
  const candidates = filteredServices(input);
  const steps = problemStepRows(input);
  const nodes = input.cluster.services.size === 0 ? [] : nodeRows(input);
  if (input.mode === 'instances') return [...candidates.flatMap(instanceRows), ...steps, ...nodes];
  const isSystemFolded = input.filter === '' && input.foldedLevels?.has(SYSTEM_LEVEL) === true;
  // The dependency tree has no level rows to fold, so it hides the healthy services of a folded system level instead.
  const visibleCandidates = candidates.filter(
    ({ service, state }) => !(isSystemFolded && isFolded(service) && state.verdict === 'ok'),
  );
  const layout = { ...input, steps };
  const { jobs = [], others = [] } = Object.groupBy(
    input.mode === 'levels' ? candidates : visibleCandidates,
    ({ service }) => (!isFolded(service) && jobOfService(input.cluster, service) ? 'jobs' : 'others'),
  );
  const branches =
    input.mode === 'levels' ? levelBranches(layout, others) : dependencyBranches(layout, others);
  // The operating system stays last.
  const { system = [], main = [] } = Object.groupBy(branches, ({ row }) =>
    row.kind === 'level' && row.level.number === SYSTEM_LEVEL ? 'system' : 'main',
  );
  const nested = [
    ...(input.mode === 'levels' ? levelRows(main, input.cluster.topology) : flatten(main, input.mode)),
    ...flatten([...jobsSection(layout, jobs), ...system], 'levels'),
  ];
  // A step whose service has no row stands at the end.
  return [...nested, ...steps.filter((step) => !nested.some(({ id }) => id === step.id)), ...nodes];
};

/** Returns the verdict, but `blocked` if the only problem is a lost dependency, because that is a symptom. */
const problemVerdict = ({ verdict, reason }: Pick<InstanceState, 'verdict' | 'reason'>): Verdict =>
  reason?.kind === 'lost-with' ? 'blocked' : verdict;

const rowVerdict = (row: TreeRow): Verdict | undefined => {
  switch (row.kind) {
    case 'service':
      return problemVerdict(row.state);
    case 'instance':
      return problemVerdict(row.instance);
    case 'node':
      return row.node.verdict === 'ok' && row.node.failedUnits?.length ? 'degraded' : row.node.verdict;
    case 'step':
      // A step with a problem has the lowest priority, unless `isCauseRow` puts it first.
      return row.state && 'blocked';
    case 'level':
      return row.folded ? row.level.verdict : undefined;
    case 'job':
      return row.job.verdict;
    case 'jobs':
      return undefined;
  }
};

/** True when the row shows a subject of a root cause, or the service of one. */
const isCauseRow = (row: TreeRow, causes: readonly Finding[]): boolean =>
  causes.some((cause) => {
    if (row.kind === 'service') return cause.services.includes(row.state.name);
    if (row.kind === 'job') return isFindingAbout(row.job, cause);
    if (row.kind === 'level')
      return row.folded && cause.services.some((name) => row.level.services.includes(name));
    return cause.subjects.some((subject) => row.id === `${subject.kind}:${subjectName(subject)}`);
  });

/**
 * `nextJumpTarget` among the rows of the home view, with the causes that the header names. From a healthy service, it
 * is the headline's own cause, because the next row below may be one of its victims.
 */
export const nextProblem = (
  rows: readonly TreeRow[],
  fromId: string | undefined,
  cluster?: Cluster,
): string | undefined => {
  const causes = cluster === undefined ? [] : namedCauses(cluster);
  const from = rows.find(({ id }) => id === fromId);
  const isOnHealthyService =
    from?.kind === 'service' && rowVerdict(from) === 'ok' && !isCauseRow(from, causes);
  const firstCause = cluster && isOnHealthyService ? causeRow(rows, cluster) : undefined;
  if (firstCause !== undefined) return firstCause.id;
  // An automatically shown instance is skipped, because the row of its service stands for the same problem.
  return nextJumpTarget(
    rows.map((row) =>
      row.kind === 'instance' && row.isAutomatic
        ? { id: row.id, verdict: undefined }
        : { id: row.id, verdict: rowVerdict(row), isCause: isCauseRow(row, causes) },
    ),
    fromId,
  );
};

/** The row of the cause that the headline names first: its node, or else its service. Undefined if there is none. */
export const causeRow = (
  rows: readonly TreeRow[],
  { causes, warnings, headline }: Cluster,
): TreeRow | undefined => {
  if (causes.length === 0) return rows.find((row) => isCauseRow(row, warnings.slice(0, 1)));
  // If the headline's problem has no known cause, the causes of other faults must not attract the cursor.
  if (headline.cause === undefined) return undefined;
  const firstCause = causes.filter(({ id }) => id === headline.causes?.[0]?.id);
  const causeRows = rows.filter((row) => isCauseRow(row, firstCause));
  return causeRows.find(({ kind }) => kind === 'node') ?? causeRows[0];
};
