/**
 * Compares the nodes on which a service fails with those on which it works, and describes what differs: a unit file, a
 * drop-in, a package version or the kernel. Each such property is a "trait" (traits.ts). Pure.
 */

import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { causeOf, membersOf, unitNameAt, unitOn } from '../../model/lookup.ts';
import { unanimous } from '../../model/pick.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isRunning } from '../../model/unit.ts';
import { ABSENT, REPLACED, type Trait, traitsOf, type UnitOnNode } from './traits.ts';

/** The failing or the healthy nodes. `name` is the subject of a sentence. */
type Side = { readonly name: string; readonly count: number };
type Sides = { readonly faulty: Side; readonly healthy: Side; readonly areAllCompared: boolean };

const verb = ({ count }: Side, one: string, many: string): string => (count === 1 ? one : many);
/** Describes a difference. Undefined unless all healthy nodes share one value that no failing node has. */
const traitText = ({ kind, name, values, paths }: Trait, sides: Sides): string | undefined => {
  const { faulty, healthy } = sides;
  const faultyValues = values.slice(0, faulty.count);
  const healthyValue = unanimous(values.slice(faulty.count));
  // systemd reports a drop-in that the account may not read.
  const isKnown = !faultyValues.includes(undefined) || (kind === 'drop-in' && healthyValue === ABSENT);
  if (healthyValue === undefined || faultyValues.includes(healthyValue) || !isKnown) return undefined;
  const has = `${faulty.name} ${verb(faulty, 'has', 'have')}`;
  const only = (text: string): string =>
    sides.areAllCompared && healthy.count > 1 ? `only ${text}` : `${text}, unlike ${healthy.name}`;
  const value = unanimous(faultyValues);
  if (healthyValue === ABSENT) return only(`${has} ${name}`);
  if (value === ABSENT) return only(`${faulty.name} ${verb(faulty, 'lacks', 'lack')} ${name}`);
  if (kind === 'program') return `${name} differs on ${faulty.name}`;
  // Two nodes alone prove nothing: the trait may differ on every node, like a file that holds the node's address.
  const isSignificant = healthy.count > 1 || (faulty.count > 1 && value !== undefined);
  if (paths !== undefined) return isSignificant ? `${name} differs on ${faulty.name}` : undefined;
  if (value === undefined) return kind === 'package' ? `the package differs on ${faulty.name}` : undefined;
  if (kind === 'package') {
    const prefix = value.slice(0, value.indexOf(' ') + 1);
    return `${has} ${value}, ${healthy.name} ${healthyValue.startsWith(prefix) ? healthyValue.slice(prefix.length) : healthyValue}`;
  }
  if (kind === 'running') {
    const old = value === REPLACED ? faulty : healthy;
    return `${old.name} still ${verb(old, 'runs', 'run')} the old program`;
  }
  if (!isSignificant) return undefined;
  return kind === 'kernel'
    ? `${has} kernel ${value}, ${healthy.name} ${healthyValue}`
    : `the unit is ${value} on ${faulty.name}, ${healthyValue} on ${healthy.name}`;
};

/** The traits in which failing and healthy nodes differ, most relevant first: "only node03 has override.conf". */
export const differencesOf = (
  cause: Finding,
  cluster: Cluster,
): readonly (Trait & { readonly text: string })[] => {
  // A manifest that was read before this time belongs to an earlier fault.
  const onsetMs = cause.rhythm ? (cause.rhythm.firstMs ?? 0) : cause.changed.fromMs;
  return cause.services.flatMap((service) => {
    const members = membersOf(cluster, service);
    const affected = members.filter((member) => causeOf(cluster, member)?.id === cause.id);
    const failing = affected.filter(({ node }) => cause.nodes.includes(node));
    const unit = failing[0] && unitNameAt(cluster, failing[0]);
    // A member may be degraded only because the failing one is missing.
    const working = members.filter(
      (member) =>
        member.verdict === 'ok' ||
        (affected.includes(member) && !failing.includes(member) && isRunning(member.unit)),
    );
    const unitOnNode = (member: InstanceState): readonly UnitOnNode[] => {
      const { node } = member;
      const answer = cluster.facts.manifest.get(node);
      if (answer === undefined || answer.atMs < onsetMs) return [];
      const { units, kernel } = answer;
      // The instances of a template have another name on each node.
      const [manifest] = [unit, unitNameAt(cluster, member)].flatMap((name) =>
        units.filter((one) => one.unit === name),
      );
      if (manifest === undefined) return [];
      const now = unitOn(cluster, node, manifest.unit);
      // A later run has started with the program that is on disk.
      const isSameRun = manifest.invocation === now?.invocation;
      const parts = isSameRun ? manifest.parts : manifest.parts.map(({ isNewer: _, ...part }) => part);
      return [{ node, manifest: { ...manifest, parts }, kernel, enablement: now?.unitFile }];
    };
    const [faulty, healthy] = [failing.flatMap(unitOnNode), working.flatMap(unitOnNode)];
    if (faulty.length === 0 || healthy.length === 0) return [];
    const areAllCompared = faulty.length + healthy.length === members.length;
    const sideOf = (some: readonly UnitOnNode[]): Side => ({
      name: listNodes(some.map(({ node }) => node)),
      count: some.length,
    });
    const others = healthy.length > 1 && { name: `${areAllCompared ? 'the' : healthy.length} others` };
    const sides = { faulty: sideOf(faulty), healthy: { ...sideOf(healthy), ...others }, areAllCompared };
    return traitsOf([...faulty, ...healthy]).flatMap((trait) => {
      const text = traitText(trait, sides);
      return text === undefined ? [] : { ...trait, text };
    });
  });
};
