/** Chooses the nodes of an inspection, and builds the request for its page. */

import type { CustomCommand } from '../model/actions/custom-command.ts';
import { DISK_USAGE, type InspectionName, programInspection, UPDATES } from '../model/inspections.ts';
import { membersOf } from '../model/lookup.ts';
import type { RemotePageRequest } from '../model/remote-page.ts';
import { nodeRanges } from '../model/text/name-lists.ts';
import type { Service } from '../model/topology.ts';
import { newCommandLine } from './ad-hoc.ts';
import { remotePageSubject } from './remote-page.ts';
import { markedTargets } from './resolve-target.ts';
import type { AppState } from './state.ts';

/** Why no inspection can run, by the source of the data. */
const NOT_LIVE = {
  past: 'a recording is shown, so no command can run',
  demo: "the demo's nodes have no real disks, packages or databases",
};

const pageRequest = (
  subject: string,
  customCommand: CustomCommand,
  nodes: readonly string[],
  { needsRoot = true } = {},
): RemotePageRequest => ({
  kind: 'inspection',
  service: `${customCommand.name} ${subject}`,
  node: undefined,
  run: { customCommand, nodes, needsRoot },
});

/** Returns the request for the nodes on which a typed command would run, or why there is none. */
export const diskUsageRequest = (state: AppState): RemotePageRequest | string => {
  if (state.mode.source !== 'live') return NOT_LIVE[state.mode.source];
  const input = newCommandLine(state);
  if (typeof input === 'string') return input;
  const nodes = input.targets.map(({ node }) => node);
  return pageRequest(`on ${nodeRanges(nodes)}`, DISK_USAGE, nodes);
};

/** Returns the request for the marked nodes, or else for all nodes, or why there is none. */
export const updatesRequest = (state: AppState): RemotePageRequest | string => {
  if (state.mode.source !== 'live') return NOT_LIVE[state.mode.source];
  const markedNodes = [...new Set(markedTargets(state).map(({ node }) => node))];
  const nodes = markedNodes.length > 0 ? markedNodes : state.inventory.nodes.map(({ name }) => name);
  return pageRequest(`on ${nodeRanges(nodes)}`, UPDATES, nodes, { needsRoot: false });
};

export const servicesWithInspection = ({ topology }: AppState, name: InspectionName): readonly Service[] =>
  topology.services.filter(({ inspections }) => inspections?.[name] !== undefined);

/** The port of the check that the inspections name, or else the only port of all checks. */
const portOf = ({ checks, inspections }: Service): number | undefined => {
  const namedChecks = checks.filter(({ id }) => id === inspections?.check);
  const [port, ...otherPorts] = new Set(
    (namedChecks.length > 0 ? namedChecks : checks).flatMap((check) =>
      check.kind === 'command' ? [] : check.port,
    ),
  );
  return otherPorts.length === 0 ? port : undefined;
};

/**
 * Returns the request for all nodes of a service, or why there is none. If only one service has the inspection, it
 * need not be selected.
 */
export const inspectionRequest = (state: AppState, name: InspectionName): RemotePageRequest | string => {
  if (state.mode.source !== 'live') return NOT_LIVE[state.mode.source];
  const services = servicesWithInspection(state, name);
  const subject = remotePageSubject(state);
  const selectedName = typeof subject === 'string' ? undefined : subject.service;
  const service = services.length === 1 ? services[0] : services.find((one) => one.name === selectedName);
  if (service?.inspections === undefined)
    return `select ${services.map((one) => one.name).join(' or ')} first`;
  const port = portOf(service);
  if (port === undefined) return `the checks of ${service.name} do not say which port it uses`;
  const nodes = membersOf(state.cluster, service.name).map(({ node }) => node);
  return pageRequest(`of ${service.name}`, programInspection(name, service.inspections, port), nodes);
};
