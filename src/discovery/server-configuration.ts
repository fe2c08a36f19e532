/** Adds the sites and upstreams from the configuration of web servers and load balancers to the units of a node. */

import { knownSoftware } from '../config/topology/known-software.ts';
import { HOST_NAME } from '../config/topology/names.ts';
import { isContainer } from '../model/containers.ts';
import { isLoaded, isRunning } from '../model/unit-state.ts';
import type { NodeShell } from '../observe/collect/shell.ts';
import { readConfiguration } from '../observe/servers/read-configuration.ts';
import type { Site } from '../observe/servers/types.ts';
import type { DraftService } from './draft.ts';
import type { FoundUnit } from './found-unit.ts';
import type { NodeFindings } from './node-findings.ts';

/**
 * A name that a client can request, unlike a wildcard, a pattern or an address. It also serves as the id of a check.
 */
export const isSiteName = (name: string): boolean =>
  name.length <= 63 && HOST_NAME.test(name) && /^[a-z0-9].*\.[a-z][a-z0-9-]*$/u.test(name);

/** nginx also writes `*.example.com` as `.example.com`. */
const WILDCARD = /^\*?\./u;

/** Leaves a site with the names that a client can request. */
export const withRequestableNames = (site: Site): Site => {
  const coveredName = site.names
    .filter((name) => WILDCARD.test(name))
    .map((name) => name.replace(WILDCARD, 'plasmatop.'))
    .find(isSiteName);
  return { ...site, names: site.names.filter(isSiteName), ...(coveredName && { coveredName }) };
};

const withConfiguration = async (shell: NodeShell, unit: FoundUnit): Promise<FoundUnit> => {
  const syntax =
    isLoaded(unit) && !isContainer(unit.unit)
      ? knownSoftware(unit.unit, unit.program)?.configuration
      : undefined;
  const startedMs = isRunning(unit) && unit.readyUs ? unit.readyUs / 1000 : undefined;
  const configuration =
    syntax && (await readConfiguration(shell, syntax, unit.unit, { startedMs })).configuration;
  if (configuration === undefined) return unit;
  const { upstreams, problems, listeners, upstreamGroups } = configuration;
  const sites = configuration.sites.map(withRequestableNames);
  return {
    ...unit,
    configuration: {
      sites,
      upstreams,
      problems,
      ...(listeners && { listeners }),
      ...(upstreamGroups && { upstreamGroups }),
    },
  };
};

/** Runs one command for each unit with a known syntax. A unit stays as it is if the node does not answer. */
export const withConfigurations = (
  shell: NodeShell,
  units: readonly FoundUnit[],
): Promise<readonly FoundUnit[]> => Promise.all(units.map((unit) => withConfiguration(shell, unit)));

/** The configuration of a service on one node; undefined if it was not read there. */
export const configurationOn = (nodes: readonly NodeFindings[], node: string, { unit }: DraftService) =>
  nodes.find((one) => one.node === node)?.units.find((one) => one.unit === unit.unit)?.configuration;
