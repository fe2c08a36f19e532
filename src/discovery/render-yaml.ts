/**
 * Renders the result of discovery as the YAML texts of a topology and a configuration, with the reason for each guess
 * as a comment. `service.software` is the description of a service's software from `known/`. Pure.
 */

import type { NodeEntry } from '../config/schema.ts';
import { type KnownSoftware, knownSoftware } from '../config/topology/known-software.ts';
import { inlineYaml } from '../config/topology/parse-yaml.ts';
import { gapSentence, withRemedyText } from '../model/blind-spot.ts';
import { CLOUD_INIT_MAIN, isCloudInit } from '../model/cloud-init.ts';
import { isContainer } from '../model/containers.ts';
import { plural, shortList } from '../model/text/phrases.ts';
import { dataFolder, isDispensable } from '../model/topology/graph.ts';
import { isAboutMembers } from '../model/topology/replication.ts';
import { isUserUnit, systemdName } from '../model/topology/service-units.ts';
import { PEER_PORT } from '../model/topology.ts';
import { type ChosenCheck, readsRole, toTopologyCheck } from './chosen-check.ts';
import type { DiscoveryResult } from './discovery-result.ts';
import { discoveryGaps, nodeEntries, referenceNode, servicesWithUnknownPort } from './discovery-result.ts';
import type { Draft, DraftService, MinorUnit } from './draft.ts';
import type { FoundUnit } from './found-unit.ts';
import { type FoundNeed, needsIn } from './needs.ts';
import { stablePorts } from './port-rules.ts';
import type { DraftStep } from './steps.ts';
import { bootChain, relationsIn, type UnitRelations } from './unit-relations.ts';

const MAX_LISTED_PEERS = 3;

const startDurationText = ({ startMs }: DraftService['unit']): string | undefined =>
  startMs === undefined ? undefined : `${Math.max(1, Math.ceil(startMs / 1000))}s`;

/**
 * Returns the impact of losing a service. A dispensable one, such as a cache, keeps its software's known impact.
 * Otherwise the first of these that exists is used:
 * 1. the `impactWithoutNeeds` texts of the dependants that need nothing else
 * 2. the software's known impact
 * 3. the `impactWithoutNeeds` texts of all dependants
 */
const impactOf = (service: DraftService, { services }: Draft): NonNullable<KnownSoftware['impact']> => {
  const knownImpact = service.software?.impact ?? [];
  if (isDispensable(knownImpact)) return knownImpact;
  const dependants = services.filter(
    (other) => other.needs.has(service.name) && other.software?.impactWithoutNeeds !== undefined,
  );
  const soleDependants = dependants.filter((other) => other.needs.size === 1);
  const dependantImpacts = (
    soleDependants.length > 0 || knownImpact.length > 0 ? soleDependants : dependants
  ).flatMap((other) => other.software?.impactWithoutNeeds ?? []);
  return dependantImpacts.length === 0
    ? knownImpact
    : [...new Set(dependantImpacts)].map((text) => ({ severity: 'lost', text }));
};

/** Renders `key: value # comment`, or nothing if the value is undefined or an empty list. */
const yamlLine = (key: string, value: unknown, comment?: string): readonly string[] =>
  value === undefined || (Array.isArray(value) && value.length === 0)
    ? []
    : [`${key}: ${inlineYaml(value)}${comment === undefined ? '' : ` # ${comment}`}`];

const asListItem = (rows: readonly string[]): readonly string[] =>
  rows.map((row, index) => `${index === 0 ? '  - ' : '    '}${row}`);

/** Returns the quorum of the service's software, for the kind of installation that its checks have shown. */
const knownQuorum = (software: KnownSoftware | undefined, choices: readonly ChosenCheck[]) =>
  (choices.some(({ isVoter }) => isVoter) ? software?.votesIf?.quorum : undefined) ?? software?.quorum;

/** Says why the votes of the service cannot be counted; undefined if they can. */
const unknownVotesReason = (
  { software, unwatchedPeers = [] }: DraftService,
  choices: readonly ChosenCheck[],
  silentNodeCount: number,
): string | undefined => {
  const checks = choices.flatMap(({ check, isOff }) => (isOff ? [] : check));
  const isReported = choices.some(({ isVoter }) => isVoter) || checks.some(readsRole);
  if (software?.checks.some(readsRole) && !isReported)
    return 'the check that reports its votes has no answer';
  // The safety checks allow for the nodes that have not answered, and for the members that a check counts or lists.
  const countsMembers = checks.some((check) => 'fields' in check && check.fields?.some(isAboutMembers));
  const needsMajority = knownQuorum(software, choices)?.votes === undefined;
  return needsMajority && !countsMembers && unwatchedPeers.length > silentNodeCount
    ? `it seems to have members that are not watched, at ${shortList(unwatchedPeers, MAX_LISTED_PEERS)}`
    : undefined;
};

/** Renders `quorum:` if the service's members need a majority, or else a comment on why it was left out. */
const quorumLines = (
  service: DraftService,
  choices: readonly ChosenCheck[],
  silentNodeCount: number,
): readonly string[] => {
  const { software, ports, peerPorts, hasUnconnectedMembers, isGroupUnknown, hasStandaloneMembers } = service;
  if (isGroupUnknown)
    return [
      '# These members did not say to which group they belong: please add them to one of those with this unit.',
    ];
  if (ports.size < 2) return [];
  if (hasStandaloneMembers) return ['# Each of its members works for itself.'];
  const quorum = knownQuorum(software, choices);
  const doubt = unknownVotesReason(service, choices, silentNodeCount);
  const guess = doubt === undefined ? {} : { guess: true };
  // If an external system elects the leader, the members need no connections to each other.
  const needsMajority = quorum !== undefined && quorum.votes === undefined;
  if (needsMajority && hasUnconnectedMembers)
    return [
      '# Its members are not connected to each other, so each works for itself. If they vote: quorum: {}',
    ];
  if (quorum !== undefined) return yamlLine('quorum', { ...quorum, ...guess }, doubt);
  // A shipped description would name the quorum if there were one. An operator's file may have omitted it.
  if (software !== undefined && !software.isOperatorDefined) return [];
  // A program that reports its role is usually a member of a group that votes.
  if (choices.some(({ check }) => readsRole(check)))
    return yamlLine(
      'quorum',
      guess,
      doubt ?? 'its answer reports a role; remove this if its members do not vote',
    );
  return peerPorts.length > 0
    ? [`# Its members are connected to each other on port ${peerPorts.join(', ')}. If they vote: quorum: {}`]
    : [];
};

/** Returns the title of known software, with the group or instance if there are several: `Redis cart`. */
const titleOf = ({ software, unit, group }: DraftService, { services }: Draft): string | undefined => {
  if (software?.title === undefined || isContainer(unit.unit)) return undefined;
  if (group !== undefined) return `${software.title} ${group}`;
  if (services.filter((other) => other.software === software).length === 1) return software.title;
  const instance = /^[^@]*@(.+)\.service$/u.exec(unit.unit)?.[1];
  if (instance !== undefined) return `${software.title} ${instance}`;
  return knownSoftware(unit.unit) === software ? software.title : undefined;
};

/** Returns the peer ports on which most members listen. A member that lacks one must not hide that they are a group. */
const usualPeerPorts = ({ ports, peerPorts }: DraftService): readonly number[] =>
  peerPorts.filter(
    (port) => 2 * [...ports.values()].filter((nodePorts) => nodePorts.includes(port)).length > ports.size,
  );

/** Returns the service's stable TCP ports, as the topology lists them. */
const portsOf = (service: DraftService) =>
  [...new Set([...stablePorts(service.ports, referenceNode(service) ?? ''), ...usualPeerPorts(service)])].map(
    (port) => ({
      port,
      name: service.peerPorts.includes(port) && !service.hasStandaloneMembers ? PEER_PORT : 'open',
    }),
  );

/** Returns `needs` for a stage of cloud-init, which fails with the unit that does its work; nothing for other units. */
const minorNeeds = ({ unit, nodes }: MinorUnit, minorUnits: readonly MinorUnit[]): object => {
  const main = minorUnits.find(
    (minorUnit) => minorUnit.unit.unit === CLOUD_INIT_MAIN && minorUnit.unit !== unit,
  );
  const isStage = isCloudInit(unit.unit) && nodes.every((node) => main?.nodes.includes(node));
  return isStage ? { needs: [{ service: main?.name, sameNode: true }] } : {};
};

/** Renders a unit that is watched but is no service, such as a system daemon or a job. */
const minorLine = ({ name, unit, isSystem, isJob }: MinorUnit, needs: object): string =>
  `  - ${inlineYaml({
    name,
    unit: systemdName(unit.unit),
    ...needs,
    ...(isUserUnit(unit.unit) && { scope: 'user' }),
    ...(isSystem && { system: true }),
    ...(isJob && { job: true }),
  })}`;

const UNTESTED = 'plasmatop was never tested against this program, so it may miss or misread its faults';

/** Returns the service's data folder, unless it is the default for this service or for another one. */
const customDataFolder = ({ name, unit }: DraftService, draft: Draft): string | undefined => {
  // PgBouncer runs as postgres, but the folder of that account holds the data of PostgreSQL.
  const isShared = draft.services.some(
    (other) =>
      other.name !== name &&
      other.unit.dataFolder === unit.dataFolder &&
      unit.dataFolder === dataFolder(other),
  );
  return isShared || unit.dataFolder === dataFolder({ name }) ? undefined : unit.dataFolder;
};

/** Explains each part of the service's health that cannot be checked, with its remedy. */
const unusableCheckReasons = ({ unit }: DraftService, choices: readonly ChosenCheck[]): readonly string[] => {
  const reasons = choices
    .filter(({ isOff, isUntrusted }) => isOff || isUntrusted)
    .flatMap(({ source }) => source || []);
  const [problem] = unit.configuration?.problems ?? [];
  return [
    ...new Set(reasons),
    ...(problem ? [withRemedyText('its sites may be unknown', problem.remedy)] : []),
  ];
};

/** Renders the checks. Disabled ones are commented out. */
const checkLines = (choices: readonly ChosenCheck[]): readonly string[] => {
  if (choices.length === 0) return ['# No port could be checked, so its health comes from systemd alone.'];
  return [
    // The key is commented out too if all its checks are, because a key without a value is an error.
    choices.every(({ isOff }) => isOff) ? '# checks:' : 'checks:',
    ...choices.map(
      ({ check, source, isOff }) =>
        `  ${isOff ? '# ' : ''}- ${inlineYaml(toTopologyCheck(check))} # ${source}`,
    ),
  ];
};

/** A start includes the wait for the dependencies, and for the first health check, which takes 30 s by default. */
const containerStart = ({ container, dependsOn = [] }: FoundUnit): string =>
  container?.hasHealthCheck || dependsOn.some(isContainer) ? '40s' : '10s';

const IMPACT_HINT =
  '# What do users lose without it? impact: [{ severity: lost, text: Nobody can log in, capabilities: [login] }]';

const impactLines = (impact: NonNullable<KnownSoftware['impact']>): readonly string[] =>
  impact.length === 0
    ? [IMPACT_HINT]
    : ['impact:', ...impact.map((row) => `  - ${inlineYaml({ ...row, guess: true })}`)];

const serviceLines = (
  service: DraftService,
  { requires, wants, after }: UnitRelations,
  needs: readonly FoundNeed[],
  { draft, checks, silent }: DiscoveryResult,
): readonly string[] => {
  const { name, unit, software } = service;
  const choices = checks.get(name) ?? [];
  const impact = impactOf(service, draft);
  const usualStart = unit.container ? containerStart(unit) : software?.start;
  const isReplicated = service.ports.size > 1 && !choices.some(({ isVoter }) => isVoter);
  const rows = [
    ...yamlLine('name', name),
    ...yamlLine('title', titleOf(service, draft)),
    ...yamlLine('purpose', software?.purpose ?? (unit.description || undefined)),
    ...yamlLine('unit', systemdName(unit.unit)),
    ...yamlLine(
      'scope',
      isUserUnit(unit.unit) ? 'user' : undefined,
      'it belongs to the account that logs in',
    ),
    ...yamlLine('composeProject', unit.composeProject, 'its command runs this project'),
    ...yamlLine('start', usualStart),
    ...yamlLine(
      'start',
      usualStart === undefined ? startDurationText(unit) : undefined,
      'its last start took so long',
    ),
    ...yamlLine('data', customDataFolder(service, draft), 'it belongs to the account of the unit'),
    ...yamlLine('requires', requires.map(systemdName), 'systemd stops and restarts both together'),
    ...yamlLine('wants', wants.map(systemdName), 'systemd starts both together'),
    ...yamlLine('after', after.map(systemdName)),
    ...yamlLine(
      'needs',
      needs.map(({ need }) => (need.guess || need.sameNode || need.backends ? need : need.service)),
      needs.map(({ need, source }) => `${need.service}: ${source}`).join('; '),
    ),
    ...yamlLine('ports', portsOf(service)),
    ...yamlLine('blindSpots', unusableCheckReasons(service, choices)),
    ...yamlLine('limitations', [
      ...(software?.limitations === undefined ? [] : [software.limitations]),
      ...(software?.isUntested && software.tested === undefined ? [UNTESTED] : []),
    ]),
    ...quorumLines(service, choices, silent.length),
    ...yamlLine('replication', isReplicated ? software?.replication : undefined),
    ...checkLines(choices),
    ...impactLines(impact),
  ];
  return asListItem(rows);
};

const stepLines = ({ name, unit, nodes, service }: DraftStep, relations: UnitRelations): readonly string[] =>
  asListItem([
    ...yamlLine('name', name),
    ...yamlLine('title', unit.description || name),
    ...yamlLine('unit', unit.unit),
    ...yamlLine('service', service),
    ...yamlLine('nodes', nodes),
    ...yamlLine('start', startDurationText(unit), 'its last run took so long'),
    ...yamlLine('remainAfterExit', unit.remains ? undefined : false),
    ...yamlLine('requires', relations.requires),
    ...yamlLine('wants', relations.wants),
    ...yamlLine('after', relations.after),
  ]);

const firstBootLines = (draft: Draft, relationsOf: (unit: string) => UnitRelations): readonly string[] => {
  const { steps = [] } = draft;
  if (steps.length === 0) return [];
  const rows = [
    ...yamlLine('chain', bootChain(draft, relationsOf)),
    ...yamlLine('ready', { unit: 'multi-user.target', title: 'Ready' }),
    'steps:',
    ...steps.flatMap((step) => stepLines(step, relationsOf(step.unit.unit))),
  ];
  return ['firstBoot:', ...rows.map((row) => `  ${row}`)];
};

/** Returns the YAML text of the topology, for a cluster with this `name`. */
export const topologyText = (discovery: DiscoveryResult, name: string): string => {
  const { draft, nodes } = discovery;
  const header = [
    `# Found on ${nodes.map(({ node }) => node).join(', ')}. Please correct what is wrong; docs/topology.md explains each key.`,
    ...discoveryGaps(discovery).map((gap) => `# ${gapSentence(gap)}`),
    `name: ${inlineYaml(name)}`,
    '# To name what users do: capabilities: [{ id: login, title: Logins }], and capabilities: [login] inside an impact.',
    'services:',
  ];
  const relationsOf = relationsIn(draft);
  const needs = needsIn(draft, nodes, ({ unit }) => relationsOf(unit.unit).requires);
  const services = draft.services.flatMap((service) =>
    serviceLines(service, relationsOf(service.unit.unit), needs.get(service.name) ?? [], discovery),
  );
  const minor = (draft.minor ?? []).map((minorUnit, _, minorUnits) =>
    minorLine(minorUnit, minorNeeds(minorUnit, minorUnits)),
  );
  return `${[...header, ...services, ...minor, ...firstBootLines(draft, relationsOf)].join('\n')}\n`;
};

/**
 * Returns the YAML text of the configuration for the file `topology`. The nodes keep their `configuredNodes` settings.
 */
export const configurationText = (
  discovery: DiscoveryResult,
  topology: string,
  configuredNodes: readonly NodeEntry[] = [],
): string => {
  const rows = nodeEntries(discovery).map(({ ports, ...entry }) => {
    const configuredNode = configuredNodes.find(({ name }) => name === entry.name);
    const { services: _services, ports: _ports, ...userSettings } = configuredNode ?? {};
    return `  - ${inlineYaml({ ...userSettings, ...entry, ...(ports && { ports: Object.fromEntries(ports) }) })}`;
  });
  return [
    `# The ${plural(discovery.nodes.length, 'node')} on which the services of ${topology} were found.`,
    ...servicesWithUnknownPort(discovery).map(
      ({ name, node }) => `# ${name} runs on ${node}, too, but its port there is not known.`,
    ),
    ...discovery.silent.map(({ name }) => `# ${name} did not answer: please add its services.`),
    `topology: ${inlineYaml(topology)}`,
    'nodes:',
    ...rows,
    '',
  ].join('\n');
};
