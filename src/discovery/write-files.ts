/** Writes what was found as a topology file and a configuration, with the source of each guess as a comment. Pure. */

import type { NodeEntry } from '../config/schema.ts';
import { type KnownSoftware, knownSoftware } from '../config/topology/known.ts';
import { inlineYaml } from '../config/topology/source.ts';
import { gapSentence, withRemedyText } from '../model/blind-spot.ts';
import { appliesTo } from '../model/checks/kinds.ts';
import { CLOUD_INIT_MAIN, isCloudInit } from '../model/cloud-init.ts';
import type { NodeName } from '../model/inventory.ts';
import { MANAGERS } from '../model/managers.ts';
import { plural } from '../model/text/durations.ts';
import { dataFolder, isDispensable } from '../model/topology/graph.ts';
import { isUserUnit, systemdName } from '../model/topology/service-units.ts';
import { PEER_PORT } from '../model/topology.ts';
import { isRunning } from '../model/unit.ts';
import { asWritten, type ChosenCheck, lastingPorts, readsRole } from './choose-checks.ts';
import type { Draft, DraftService, MinorUnit, NodeFindings } from './draft.ts';
import { isCandidate } from './intent.ts';
import { type FoundNeed, needsIn } from './needs.ts';
import type { SeenPort } from './node-answers.ts';
import type { DraftStep } from './steps.ts';
import { bootChain, relationsIn, type UnitRelations } from './unit-relations.ts';

export type DiscoveryResult = {
  readonly draft: Draft;
  /** By service; absent until its ports have been asked. */
  readonly checks: ReadonlyMap<string, readonly ChosenCheck[]>;
  readonly nodes: readonly NodeFindings[];
  readonly ports?: readonly SeenPort[];
  /** Whether the service ran on the node when it was last observed there, and is still meant to be watched. */
  readonly wasRunning?: (
    service: { readonly name: string; readonly unit: string },
    node: NodeName,
  ) => boolean;
  /** The nodes that have not answered yet, and whose services are therefore unknown. */
  readonly silent: readonly { readonly name: NodeName; readonly address: string }[];
};

/**
 * Returns the ports for the topology: those of the first node with the most ports. A node that shares no port with the
 * software's defaults or with another node comes last, so that an outlier does not decide the checks for all.
 */
const documentedPorts = ({ ports, known }: DraftService): readonly number[] => {
  const all = [...ports.values()];
  const listeners = Map.groupBy(
    [...all.flat(), ...new Set(known?.checks.map(({ port }) => port))],
    (port) => port,
  );
  const isCommon = (own: readonly number[]): boolean => own.some((port) => listeners.get(port)?.length !== 1);
  const common = all.filter(isCommon);
  return (common.length > 0 ? common : all).toSorted((a, b) => b.length - a.length)[0] ?? [];
};

/** The node from which the ports and the answers of a service are taken. */
export const modelNode = (service: DraftService): NodeName | undefined => {
  const documented = documentedPorts(service);
  return [...service.ports].find(([, ports]) => ports === documented)?.[0];
};

const tookText = ({ startMs }: DraftService['unit']): string | undefined =>
  startMs === undefined ? undefined : `${Math.max(1, Math.ceil(startMs / 1000))}s`;

/**
 * Returns the impact of losing a service: the `cutOff` text of dependants that need nothing else, or else the
 * software's known impact. Dependants are ignored for a cache, and so is a load balancer that has other backends.
 */
const losses = (service: DraftService, { services }: Draft): NonNullable<KnownSoftware['impact']> => {
  const own = service.known?.impact ?? [];
  if (isDispensable(own)) return own;
  const dependants = services.filter(
    (other) => other.needs.has(service.name) && other.known?.cutOff !== undefined,
  );
  const soleDependants = dependants.filter((other) => other.needs.size === 1);
  const cutOff = (soleDependants.length > 0 || own.length > 0 ? soleDependants : dependants).flatMap(
    (other) => other.known?.cutOff ?? [],
  );
  return cutOff.length === 0 ? own : [...new Set(cutOff)].map((text) => ({ severity: 'lost', text }));
};

const line = (key: string, value: unknown, source?: string): readonly string[] =>
  value === undefined || (Array.isArray(value) && value.length === 0)
    ? []
    : [`${key}: ${inlineYaml(value)}${source === undefined ? '' : ` # ${source}`}`];

const asListItem = (rows: readonly string[]): readonly string[] =>
  rows.map((row, index) => `${index === 0 ? '  - ' : '    '}${row}`);

const quorumLines = (
  { known, ports, peerPorts, isApart, isUnplaced, areAlone }: DraftService,
  chosen: readonly ChosenCheck[],
): readonly string[] => {
  if (isUnplaced)
    return [
      '# These members did not say to which group they belong: please add them to one of those with this unit.',
    ];
  if (ports.size < 2) return [];
  if (areAlone) return ['# Each of its members works for itself.'];
  const quorum = chosen.some(({ isVoter }) => isVoter) ? known?.votesIf?.quorum : known?.quorum;
  // If an external system elects the leader, the members need no connections to each other.
  if (quorum !== undefined && quorum.votes === undefined && isApart)
    return [
      '# Its members are not connected to each other, so each works for itself. If they vote: quorum: {}',
    ];
  if (quorum !== undefined || (known !== undefined && !known.isNew)) return line('quorum', quorum);
  // A program that reports its role is usually a member of a group that votes.
  const votes = chosen.some(({ check }) => readsRole(check)) ? {} : undefined;
  return votes === undefined && peerPorts.length > 0
    ? [`# Its members are connected to each other on port ${peerPorts.join(', ')}. If they vote: quorum: {}`]
    : line('quorum', votes, 'its answer reports a role; remove this if its members do not vote');
};

/** Returns the title of known software, with the group or instance if there are several: `Redis cart`. */
const titleOf = ({ known, unit, group }: DraftService, { services }: Draft): string | undefined => {
  if (known?.title === undefined) return undefined;
  if (group !== undefined) return `${known.title} ${group}`;
  if (services.filter((other) => other.known === known).length === 1) return known.title;
  const instance = /^[^@]*@(.+)\.service$/u.exec(unit.unit)?.[1];
  if (instance !== undefined) return `${known.title} ${instance}`;
  return knownSoftware(unit.unit) === known ? known.title : undefined;
};

/** Returns the peer ports on which most members listen. A member that lacks one must not hide that they are a group. */
const usualPeerPorts = ({ ports, peerPorts }: DraftService): readonly number[] =>
  peerPorts.filter(
    (port) => 2 * [...ports.values()].filter((open) => open.includes(port)).length > ports.size,
  );

/** Returns the service's stable TCP ports, as the topology lists them. */
const portsOf = (service: DraftService) =>
  [...new Set([...lastingPorts(service.ports, modelNode(service) ?? ''), ...usualPeerPorts(service)])].map(
    (port) => ({
      port,
      name: service.peerPorts.includes(port) && !service.areAlone ? PEER_PORT : 'open',
    }),
  );

/** A stage of cloud-init fails with the unit that does its work. */
const minorNeeds = ({ unit, nodes }: MinorUnit, all: readonly MinorUnit[]): object => {
  const main = all.find((one) => one.unit.unit === CLOUD_INIT_MAIN && one.unit !== unit);
  const isStage = isCloudInit(unit.unit) && nodes.every((node) => main?.nodes.includes(node));
  return isStage ? { needs: [{ service: main?.name, sameNode: true }] } : {};
};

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

const serviceLines = (
  service: DraftService,
  { requires, wants, after }: UnitRelations,
  needs: readonly FoundNeed[],
  { draft, checks }: DiscoveryResult,
): readonly string[] => {
  const { name, unit, known } = service;
  const chosen = checks.get(name) ?? [];
  const impact = losses(service, draft);
  const isReplicated = service.ports.size > 1 && !chosen.some(({ isVoter }) => isVoter);
  // PgBouncer runs as postgres, but the folder of that account holds the data of PostgreSQL.
  const isShared = draft.services.some(
    (other) =>
      other.name !== name &&
      other.unit.dataFolder === unit.dataFolder &&
      unit.dataFolder === dataFolder(other),
  );
  const data = isShared || unit.dataFolder === dataFolder({ name }) ? undefined : unit.dataFolder;
  const [problem] = unit.configuration?.problems ?? [];
  const rows = [
    ...line('name', name),
    ...line('title', titleOf(service, draft)),
    ...line('purpose', known?.purpose ?? (unit.description || undefined)),
    ...line('unit', systemdName(unit.unit)),
    ...line('scope', isUserUnit(unit.unit) ? 'user' : undefined, 'it belongs to the account that logs in'),
    ...line('start', known?.start),
    ...line('start', known?.start === undefined ? tookText(unit) : undefined, 'its last start took so long'),
    ...line('data', data, 'it belongs to the account of the unit'),
    ...line('requires', requires.map(systemdName), 'systemd stops and restarts both together'),
    ...line('wants', wants.map(systemdName), 'systemd starts both together'),
    ...line('after', after.map(systemdName)),
    ...line(
      'needs',
      needs.map(({ need }) => (need.guess || need.sameNode || need.backends ? need : need.service)),
      needs.map(({ need, source }) => `${need.service}: ${source}`).join('; '),
    ),
    ...line('ports', portsOf(service)),
    ...line('unanswered', [
      ...new Set(
        chosen.flatMap(({ isOff, isUntrusted, source }) => (isOff || isUntrusted ? source || [] : [])),
      ),
      ...(problem ? [withRemedyText('its sites may be unknown', problem.remedy)] : []),
    ]),
    ...line('unseen', [
      ...(known?.unseen === undefined ? [] : [known.unseen]),
      ...(known?.isUntested && known.tested === undefined ? [UNTESTED] : []),
    ]),
    ...quorumLines(service, chosen),
    ...line('replication', isReplicated ? known?.replication : undefined),
    ...(chosen.length === 0
      ? ['# No port could be checked, so its health comes from systemd alone.']
      : [
          // The key is commented out too if all its checks are, because a key without a value is an error.
          chosen.every(({ isOff }) => isOff) ? '# checks:' : 'checks:',
          ...chosen.map(
            ({ check, source, isOff }) =>
              `  ${isOff ? '# ' : ''}- ${inlineYaml(asWritten(check))} # ${source}`,
          ),
        ]),
    ...(impact.length === 0
      ? [
          '# What do users lose without it? impact: [{ severity: lost, text: Nobody can log in, capabilities: [login] }]',
        ]
      : ['impact:', ...impact.map((row) => `  - ${inlineYaml({ ...row, guess: true })}`)]),
  ];
  return asListItem(rows);
};

const stepLines = ({ name, unit, nodes, service }: DraftStep, relations: UnitRelations): readonly string[] =>
  asListItem([
    ...line('name', name),
    ...line('title', unit.description || name),
    ...line('unit', unit.unit),
    ...line('service', service),
    ...line('nodes', nodes),
    ...line('start', tookText(unit), 'its last run took so long'),
    ...line('remainAfterExit', unit.remains ? undefined : false),
    ...line('requires', relations.requires),
    ...line('wants', relations.wants),
    ...line('after', relations.after),
  ]);

const firstBootLines = (draft: Draft, relationsOf: (unit: string) => UnitRelations): readonly string[] => {
  const { steps = [] } = draft;
  if (steps.length === 0) return [];
  const rows = [
    ...line('chain', bootChain(draft, relationsOf)),
    ...line('ready', { unit: 'multi-user.target', title: 'Ready' }),
    'steps:',
    ...steps.flatMap((step) => stepLines(step, relationsOf(step.unit.unit))),
  ];
  return ['firstBoot:', ...rows.map((row) => `  ${row}`)];
};

/** Returns the YAML text of the topology, for a cluster with this `name`. */
export const topologyText = (found: DiscoveryResult, name: string): string => {
  const { draft, nodes } = found;
  const head = [
    `# Found on ${nodes.map(({ node }) => node).join(', ')}. Please correct what is wrong; docs/topology.md explains each key.`,
    ...gapsIn(found).map((gap) => `# ${gapSentence(gap)}`),
    `name: ${inlineYaml(name)}`,
    '# To name what users do: capabilities: [{ id: login, title: Logins }], and capabilities: [login] inside an impact.',
    'services:',
  ];
  const relationsOf = relationsIn(draft);
  const needs = needsIn(draft, nodes, ({ unit }) => relationsOf(unit.unit).requires);
  const services = draft.services.flatMap((service) =>
    serviceLines(service, relationsOf(service.unit.unit), needs.get(service.name) ?? [], found),
  );
  const minor = (draft.minor ?? []).map((one, _, all) => minorLine(one, minorNeeds(one, all)));
  return `${[...head, ...services, ...minor, ...firstBootLines(draft, relationsOf)].join('\n')}\n`;
};

/** The checks of a service that are not off, and apply to this node. */
export const checksUsedOn = (checks: DiscoveryResult['checks'], { name }: DraftService, node: NodeName) =>
  (checks.get(name) ?? []).flatMap(({ check, isOff }) => (!isOff && appliesTo(check, node) ? check : []));

/** Maps the topology's checked ports to those that replace them on this node; undefined if that is ambiguous. */
export const portsInstead = (
  service: DraftService,
  node: NodeName,
  checks: DiscoveryResult['checks'],
): ReadonlyMap<number, number> | undefined => {
  const [documented, own] = [documentedPorts(service), service.ports.get(node) ?? []];
  const lacking = documented.filter((port) => !own.includes(port));
  const others = own.filter((port) => !documented.includes(port));
  const asked = lacking.filter((port) =>
    checksUsedOn(checks, service, node).some((one) => one.port === port),
  );
  // A service without any port may be about to start.
  if (own.length === 0 || asked.length === 0) return new Map();
  const alike = [lacking, asked].find((ports) => ports.length === others.length);
  return (
    alike &&
    new Map(alike.flatMap((port, index) => (asked.includes(port) ? [[port, others[index] ?? port]] : [])))
  );
};

/** Returns true if the service runs on the node, but its port there is unknown, so that checks would fail falsely. */
const lacksPort = (
  service: DraftService,
  { node, sockets, units }: NodeFindings,
  checks: DiscoveryResult['checks'],
): boolean =>
  sockets !== undefined &&
  service.answering?.includes(node) !== true &&
  units.some((here) => here.unit === service.unit.unit && isRunning(here)) &&
  (sockets.listeners === undefined
    ? checksUsedOn(checks, service, node).some(
        ({ kind, port }) => kind !== 'dns' && kind !== 'command' && !sockets.open.has(port),
      )
    : portsInstead(service, node, checks) === undefined);

const listed = ([first = '', ...others]: readonly string[]): string =>
  others.length === 0 ? first : `${first} and ${others.length} more`;

/** Lists the services that are left out on a node because their port there is unknown. */
const servicesWithUnknownPort = ({ draft, nodes, checks }: DiscoveryResult) =>
  nodes.flatMap((findings) =>
    draft.services
      .filter((service) => service.ports.has(findings.node) && lacksPort(service, findings, checks))
      .map(({ name }) => ({ name, node: findings.node })),
  );

/** Lists the facts that could not be discovered, each with the reason, the most important first. */
export const gapsIn = (found: DiscoveryResult): readonly string[] => {
  const untrusted = found.draft.services.flatMap(({ name }) =>
    found.checks.get(name)?.some(({ isUntrusted }) => isUntrusted) ? [name] : [],
  );
  const unverified = [...found.checks.values()].flat().filter(({ check }) => check.anyAuthority);
  return [
    ...unverified.map(
      ({ check }) =>
        `a trusted CA for the certificate of ${check.site}. If your own CA signed it, set tls.ca to that CA's file`,
    ),
    ...found.draft.gaps,
    ...(untrusted.length === 0
      ? []
      : [`the health of ${listed(untrusted)}. Set tls.ca to the CA of their certificates`]),
    ...servicesWithUnknownPort(found).map(({ name, node }) => `the port of ${name} on ${node}`),
  ];
};

/**
 * The manager of the service runs on the node, and may move it there at any time. systemd does not list a disabled unit
 * that is stopped. A group that votes is left as it was found: each further node would count as a member.
 */
const mayMoveTo = (
  { name, unit, known }: DraftService,
  { units }: NodeFindings,
  checks: DiscoveryResult['checks'],
): boolean => {
  const own = unit.manager === undefined ? [] : MANAGERS[unit.manager].units;
  const votes = known?.quorum || checks.get(name)?.some(({ isVoter, check }) => isVoter || readsRole(check));
  return !votes && units.some((here) => own.includes(here.unit) && isCandidate(here));
};

/** Returns the nodes with their services and differing ports. A node that did not answer has only remembered ones. */
export const nodeEntries = ({ draft, nodes, silent, checks }: DiscoveryResult): readonly NodeEntry[] => {
  const unanswered = silent.map(({ name, address }): NodeFindings => ({ node: name, address, units: [] }));
  return [...nodes, ...unanswered].map((findings): NodeEntry => {
    const { node, address } = findings;
    const here = draft.services.filter((service) =>
      service.ports.has(node) ? !lacksPort(service, findings, checks) : mayMoveTo(service, findings, checks),
    );
    const others = here.flatMap((service) => [...(portsInstead(service, node, checks) ?? [])]);
    return {
      name: node,
      ...(address !== node && { address }),
      services: [...here, ...(draft.minor ?? []).filter((one) => one.nodes.includes(node))].map(
        ({ name }) => name,
      ),
      ...(others.length === 0 ? {} : { ports: new Map(others) }),
    };
  });
};

/** Returns the YAML text of the configuration for the file `topology`. The nodes keep their `written` settings. */
export const configurationText = (
  found: DiscoveryResult,
  topology: string,
  written: readonly NodeEntry[] = [],
): string => {
  const rows = nodeEntries(found).map(({ ports, ...entry }) => {
    const before = written.find(({ name }) => name === entry.name);
    const { services: _services, ports: _ports, ...own } = before ?? {};
    return `  - ${inlineYaml({ ...own, ...entry, ...(ports && { ports: Object.fromEntries(ports) }) })}`;
  });
  return [
    `# The ${plural(found.nodes.length, 'node')} on which the services of ${topology} were found.`,
    ...servicesWithUnknownPort(found).map(
      ({ name, node }) => `# ${name} runs on ${node}, too, but its port there is not known.`,
    ),
    ...found.silent.map(({ name }) => `# ${name} did not answer: please add its services.`),
    `topology: ${inlineYaml(topology)}`,
    'nodes:',
    ...rows,
    '',
  ].join('\n');
};
