/** Writes the cluster's state as the JSON of `plasmatop status --json`: see docs/status.schema.json. Pure. */

import { plannedSteps } from '../../act/plan/steps.ts';
import { listBlindSpots } from '../../diagnose/blind-spots.ts';
import { cluesOf } from '../../diagnose/clues/clues.ts';
import { evidenceChainOf } from '../../diagnose/clues/evidence.ts';
import { gradeOf } from '../../diagnose/detectors/list.ts';
import { splitIn } from '../../diagnose/health/split.ts';
import { requestPath } from '../../diagnose/impact/request-path.ts';
import { claimOf } from '../../diagnose/link/claims.ts';
import { causeText, evidenceName } from '../../diagnose/reasons/cause-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import type { NextStep } from '../../diagnose/steps/proposal.ts';
import {
  reportedVerdict,
  reportedVerdictWithoutMaintenance,
} from '../../diagnose/summary/reported-verdict.ts';
import { actionCommand } from '../../model/actions/action-name.ts';
import type {
  CapabilityState,
  Cluster,
  InstanceState,
  NodeState,
  QuorumState,
  ServiceState,
} from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import { type Finding, subjectName } from '../../model/finding.ts';
import { ownCondition } from '../../model/health-conditions.ts';
import { causeOf, checkRouteOf } from '../../model/lookup.ts';
import type { Maintenance } from '../../model/maintenance-schema.ts';
import { activeMaintenance } from '../../model/maintenance-windows.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { shownHealthIn } from '../../state/shown-health.ts';
import { jobsJson } from './jobs.ts';
import type { Selection } from './services.ts';

const capabilityJson = (capability: CapabilityState) => ({
  ...pick(capability, 'id', 'title', 'state'),
  services: capability.because,
  causes: capability.causes.map((cause) => pick(cause, 'service', 'message', 'risk')),
  mitigation: capability.mitigation,
});

const pathJson = (cluster: Cluster) => {
  const path = requestPath(cluster);
  return {
    ...pick(path, 'state', 'failsAt', 'workingDownstream', 'fallbacks'),
    summary: path.sentence,
    hops: path.hops.map((hopState) => ({
      ...pick(hopState.hop, 'from', 'to', 'kind', 'label'),
      ...pick(hopState, 'state', 'reached'),
      reason: hopState.why,
    })),
  };
};

const causeJson = (cause: Finding, cluster: Cluster) => ({
  ...pick(cause, 'id', 'kind', 'verdict', 'summary', 'nodes', 'services'),
  location: cause.where,
  subjects: cause.subjects.map(subjectName),
  reason: causeText(cause),
  claim: claimOf(cause),
  grade: gradeOf(cause),
  clues: cluesOf(cause, cluster).map(({ observation: _, ...clue }) => clue),
  chain: evidenceChainOf(cluster, cause).map((step) => ({
    subject: evidenceName(step),
    evidence: step.message,
    basis: step.basis,
  })),
  causedBy: cause.causedBy.map(({ id }) => id),
  suspects: cause.suspects,
  ...pick(cause, 'log', 'obstacle', 'sinceMs', 'changeInterval', 'sharedTag', 'recurrence', 'explains'),
  predatesConsole: cause.predatesConsole || undefined,
  inMaintenance: cause.inMaintenance || undefined,
});

export const maintenanceJson = (maintenance: Maintenance) => ({
  target: subjectName(maintenance.target),
  ...pick(maintenance, 'by', 'reason', 'untilMs'),
});

const stepJson = (step: NextStep, { options }: Cluster) => ({
  ...pick(step, 'id', 'cause', 'message', 'lastResort', 'nodes', 'expectedMs'),
  action: step.action && pick(step.action, 'verb', 'target'),
  reason: step.why,
  restoresQuorum: step.regains,
  command: step.action && actionCommand(step.action, options.clusterFlags),
});

const quorumJson = (quorum: QuorumState) => ({
  ...pick(
    quorum,
    'service',
    'members',
    'nonVoting',
    'expected',
    'needed',
    'votes',
    'status',
    'everHeld',
    'leader',
  ),
  faults: quorum.faults.map((fault) =>
    fault.kind === 'size-disagreement' ? { kind: fault.kind, sizes: Object.fromEntries(fault.sizes) } : fault,
  ),
});

const serviceJson = (service: ServiceState) => ({
  ...pick(
    service,
    'name',
    'verdict',
    'blockedBy',
    'partlyBlockedBy',
    'missingDependency',
    'instances',
    'sinceMs',
  ),
  reason: reasonText(service.reason),

  quorum: service.quorum && quorumJson(service.quorum),
});

const unitEndJson = (end: UnitFacts['failedRun']) =>
  end && pick(end, 'result', 'type', 'exitCode', 'execMainCode', 'failedCommand');

const unitJson = (unit: UnitFacts) => ({
  ...pick(unit, 'unit', 'load', 'active', 'sub', 'result', 'type', 'unitFile', 'needsReload', 'job'),
  ...pick(unit, 'restarts', 'exitCode', 'execMainCode', 'mainPid', 'statusText', 'invocation'),
  ...pick(unit, 'inactiveExitMs', 'activeEnterMs', 'activeExitMs', 'inactiveEnterMs', 'stateChangeMs'),
  ...pick(unit, 'timeoutStartMs', 'restartMs', 'nextRestartMs'),
  failedRun: unitEndJson(unit.failedRun),
  crashes: unit.crashes && { ...unit.crashes, end: unitEndJson(unit.crashes.end) },
  ...pick(unit, 'condition', 'conditionMs', 'assertion'),
  triggers: unit.triggers?.map((trigger) => pick(trigger, 'unit', 'active', 'lastMs', 'nextMs', 'nextDate')),
});

/** How the member contradicts its group, if that is its only fault. */
const splitKindOf = (instance: InstanceState, { services }: Cluster) => {
  const service = services.get(instance.service);
  return service && instance.conditions.group && ownCondition(instance).verdict === 'ok'
    ? splitIn(service)?.kind
    : undefined;
};

const instanceJson = (instance: InstanceState, cluster: Cluster) => ({
  ...pick(instance, 'id', 'service', 'node', 'verdict', 'label'),
  reason: reasonText(instance.reason),
  blockedBy: instance.blockedBy,
  split: splitKindOf(instance, cluster),
  stoppedWith: instance.stoppedWith?.after,
  missingStep: instance.missingStep,
  cause: causeOf(cluster, instance)?.id,
  ...pick(instance, 'sinceMs', 'downSinceMs', 'ageMs', 'stale', 'latencyMs', 'healthyRunStartMs'),
  ...pick(
    instance,
    'memberRole',
    'nonVoting',
    'roleSinceMs',
    'clusterSize',
    'certificateNotAfterMs',
    'insecure',
  ),
  checks: instance.checks.map((check) => ({
    ...pick(check, 'id', 'name', 'verdict'),
    reason: reasonText(check.reason),
  })),
  unit: instance.unit && unitJson(instance.unit),
});

const connectionJson = ({ connection }: NodeState) => {
  if (connection.state !== 'connecting') return connection;
  const { after, ...fields } = connection;
  return { ...fields, previousFailure: after };
};

const nodeJson = (node: NodeState, cluster: Cluster) => {
  const { facts } = cluster;
  const host = facts.hosts.get(node.name)?.now;
  return {
    ...pick(node, 'name', 'verdict', 'reachable', 'sinceMs', 'overdue', 'hostFaults', 'failedUnits'),
    reason: reasonText(node.reason),
    connection: connectionJson(node),
    steps: node.steps.map((step) => ({
      ...pick(step, 'name', 'unit', 'service', 'state', 'sinceMs'),
      requiredUnit: step.by,
      reason: reasonText(step.reason),
    })),
    host: host && {
      ...pick(host, 'atMs', 'fileSystems', 'remoteMounts', 'hangingPaths', 'linkedFolders'),
      ...pick(host, 'changedUnits', 'shutdown'),
      softReboots: facts.units.get(node.name)?.softReboots,
      ...pick(host, 'memoryKib', 'swapKib', 'load', 'pressure', 'oomKills', 'failedUnits'),
      clockOffsetMs: host.clockMs,
    },
    via: checkRouteOf(node.name, facts),
    blindSpots: listBlindSpots(cluster, node.name).map(({ subject, why, remedy }) => ({
      subject,
      reason: why,
      remedy,
    })),
  };
};

/** Returns the whole state. Times are ms since the epoch; durations are ms. `schema` counts breaking changes. */
const statusDocument = (cluster: Cluster) => {
  const { inventory, headline } = cluster;
  return {
    schema: 1,
    cluster: inventory.cluster,
    atMs: cluster.atMs,
    verdict: reportedVerdict(cluster),
    verdictWithoutMaintenance: reportedVerdictWithoutMaintenance(cluster),
    headline: {
      summary: headline.sentence,
      userImpact: headline.users,
      ...pick(headline, 'verdict', 'localProblem', 'evidenceLimits'),
      ...pick(headline, 'cause', 'causeLabel', 'isUnexplained', 'remedy'),
    },
    counts: cluster.counts,
    insecure: cluster.insecure,
    capabilities: cluster.capabilities.map(capabilityJson),
    path: pathJson(cluster),
    causes: cluster.causes.map((cause) => causeJson(cause, cluster)),
    warnings: cluster.warnings.map((warning) => causeJson(warning, cluster)),
    maintenance: activeMaintenance(cluster).map(maintenanceJson),
    notices: cluster.findings.flatMap(({ role, summary }) => (role === 'notice' && summary) || []),
    services: [...cluster.services.values()].map(serviceJson),
    instances: [...cluster.instances.values()].map((instance) => instanceJson(instance, cluster)),
    jobs: jobsJson(cluster),
    nodes: [...cluster.nodes.values()].map((node) => nodeJson(node, cluster)),
    next: plannedSteps(cluster).map((step) => stepJson(step, cluster)),
  };
};

export type StatusDocument = ReturnType<typeof statusDocument>;

/** Limits the services, the instances and the verdict to a selection. The rest still describes the whole cluster. */
const limitedTo = (document: StatusDocument, { instances, verdict }: Selection): StatusDocument => ({
  ...document,
  verdict,
  verdictWithoutMaintenance: undefined,
  services: document.services.filter(({ name }) => instances.some(({ service }) => service === name)),
  instances: document.instances.filter(({ id }) => instances.some((instance) => instance.id === id)),
});

/** Formats the whole state, or a selection of it, as indented JSON with a final newline. */
export const statusJson = (cluster: Cluster, selection?: Selection): string => {
  // The verdict of a selection follows the tree, so its entries must do so too.
  const document = selection
    ? limitedTo(statusDocument({ ...cluster, ...shownHealthIn(cluster) }), selection)
    : statusDocument(cluster);
  return `${JSON.stringify(document, undefined, 2)}\n`;
};
