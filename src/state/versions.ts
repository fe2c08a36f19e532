/** Looks up the versions of services, and which services and nodes wait for a restart or a reboot. Pure. */

import type { InstanceState } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { plural } from '../model/text/phrases.ts';
import { serviceByName } from '../model/topology/graph.ts';
import { unitsOf } from '../model/topology/service-units.ts';
import type { UnitName } from '../model/topology.ts';
import { isUp } from '../model/unit-state.ts';
import type { UnitVersion } from '../model/versions.ts';
import { upstreamVersion } from '../model/versions.ts';
import type { AppState } from './state.ts';
import { displayedData } from './state.ts';

export const NEEDS_RESTART = 'needs a restart';
export const NEEDS_REBOOT = 'needs a reboot';

/** The versions of the instance's units. A unit that was restarted since the reading has no pending change. */
export const unitVersionsOf = (state: AppState, { service, node }: InstanceState): readonly UnitVersion[] => {
  const nodeVersions = state.versions?.get(node)?.units;
  const spec = nodeVersions && serviceByName(state.topology, service);
  if (!nodeVersions || !spec) return [];
  return unitsOf(spec, displayedData(state).facts.units.get(node)).flatMap((unit) => {
    const version = nodeVersions.find((one) => one.unit === unit.unit);
    if (version === undefined) return [];
    return version.invocation === unit.invocation && isUp(unit) ? version : { ...version, changed: [] };
  });
};

export const needsRestart = (state: AppState, instance: InstanceState): boolean =>
  unitVersionsOf(state, instance).some(({ changed }) => changed.length > 0);

/** Why the node needs a reboot; undefined if nothing shows that, or if it has booted since the reading. */
export const rebootReasonOf = (state: AppState, node: NodeName): string | undefined => {
  const { bootId, rebootReason } = state.versions?.get(node) ?? {};
  return bootId === displayedData(state).facts.units.get(node)?.bootId ? rebootReason : undefined;
};

/**
 * True if the package and the unit have similar names. Otherwise the package may be a runtime such as podman or
 * gunicorn, whose version is not that of the service.
 */
const isNamedAfter = (packageName: string, unit: UnitName): boolean => {
  const stemOf = (name: string): string => /^[a-z]*/iu.exec(name)?.[0] || name;
  return unit.includes(stemOf(packageName)) || packageName.includes(stemOf(unit));
};

/** The version of the instance's first unit, unless its package is only a runtime. */
const packageVersionOf = (state: AppState, instance: InstanceState) =>
  unitVersionsOf(state, instance)
    .slice(0, 1)
    .flatMap(({ package: owner, unit, invocation }) => {
      const isOfProcess = isUp(instance.unit) && invocation === instance.unit?.invocation;
      return owner && isNamedAfter(owner.name, unit) ? { ...owner, isOfProcess } : [];
    });

/** The installed version of these instances: "1.22.1", or "mixed" if they differ. Empty if none is known. */
export const versionText = (state: AppState, instances: readonly InstanceState[]): string => {
  const packages = instances.flatMap((instance) => packageVersionOf(state, instance));
  // Without a process, only the unit's launcher is known, which may be from another package, as pg_ctlcluster is.
  const runningNames = new Set(packages.flatMap(({ name, isOfProcess }) => (isOfProcess ? name : [])));
  const [version = '', secondVersion] = new Set(
    packages.flatMap((one) => (runningNames.size === 0 || runningNames.has(one.name) ? one.version : [])),
  );
  return secondVersion === undefined ? upstreamVersion(version) : 'mixed';
};

/** Whether the filter asks for what needs a restart or a reboot. */
export const isFilteringForUpdates = ({ ui }: AppState): boolean =>
  /needs|restart|reboot/iu.test(ui.filter.text);

/** Warns that such a filter may miss rows: "2 nodes not read". Undefined if it does not. */
export const unreadVersionsText = (state: AppState): string | undefined => {
  if (!isFilteringForUpdates(state)) return undefined;
  const { length } = state.inventory.nodes.filter(({ name }) => !state.versions?.has(name));
  return length > 0 ? `${plural(length, 'node')} not read` : undefined;
};
