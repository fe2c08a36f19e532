/**
 * Compares the nodes on which a service fails with those on which it works, and describes what differs: a unit file, a
 * drop-in, a package version or the kernel. Each such property is a "trait" (traits.ts). Pure.
 */

import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { unanimous } from '../../model/collections.ts';
import type { Finding } from '../../model/finding.ts';
import { causeOf, membersOf, unitNameAt, unitOn } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isRunning } from '../../model/unit-state.ts';
import { ABSENT, RUNS_OLD_PROGRAM, type Trait, traitsOf, type UnitOnNode } from './traits.ts';

/** The failing or the healthy nodes. `name` is the subject of a sentence. */
type Side = { readonly name: string; readonly count: number };
type Sides = { readonly faulty: Side; readonly healthy: Side; readonly areAllCompared: boolean };

const conjugate = ({ count }: Side, singular: string, plural: string): string =>
  count === 1 ? singular : plural;
/** The values of one trait. `faultyValue` is undefined unless all failing nodes have the same one. */
type Contrast = Sides & { readonly faultyValue: string | undefined; readonly healthyValue: string };

const hasText = (side: Side): string => `${side.name} ${conjugate(side, 'has', 'have')}`;

/** Describes a file that exists on only one of the two sides. */
const presenceText = (name: string, { faulty, healthy, healthyValue, areAllCompared }: Contrast): string => {
  const text =
    healthyValue === ABSENT
      ? `${hasText(faulty)} ${name}`
      : `${faulty.name} ${conjugate(faulty, 'lacks', 'lack')} ${name}`;
  return areAllCompared && healthy.count > 1 ? `only ${text}` : `${text}, unlike ${healthy.name}`;
};

/** "node01 has nginx 1.24, node02 1.22". The name of the package is not repeated. */
const packageText = ({ faulty, healthy, faultyValue, healthyValue }: Contrast): string => {
  if (faultyValue === undefined) return `the package differs on ${faulty.name}`;
  const namePrefix = faultyValue.slice(0, faultyValue.indexOf(' ') + 1);
  const healthyVersion = healthyValue.startsWith(namePrefix)
    ? healthyValue.slice(namePrefix.length)
    : healthyValue;
  return `${hasText(faulty)} ${faultyValue}, ${healthy.name} ${healthyVersion}`;
};

/** Describes how a trait differs between the two sides; undefined if the difference proves too little. */
const contrastText = ({ kind, name, paths }: Trait, contrast: Contrast): string | undefined => {
  const { faulty, healthy, faultyValue, healthyValue } = contrast;
  if (healthyValue === ABSENT || faultyValue === ABSENT) return presenceText(name, contrast);
  if (kind === 'program') return `${name} differs on ${faulty.name}`;
  // Two nodes alone prove nothing: the trait may differ on every node, like a file that holds the node's address.
  const isSignificant = healthy.count > 1 || (faulty.count > 1 && faultyValue !== undefined);
  if (paths !== undefined) return isSignificant ? `${name} differs on ${faulty.name}` : undefined;
  if (kind === 'package') return packageText(contrast);
  if (faultyValue === undefined) return undefined;
  if (kind === 'running') {
    const outdatedSide = faultyValue === RUNS_OLD_PROGRAM ? faulty : healthy;
    return `${outdatedSide.name} still ${conjugate(outdatedSide, 'runs', 'run')} the old program`;
  }
  if (!isSignificant) return undefined;
  return kind === 'kernel'
    ? `${hasText(faulty)} kernel ${faultyValue}, ${healthy.name} ${healthyValue}`
    : `the unit is ${faultyValue} on ${faulty.name}, ${healthyValue} on ${healthy.name}`;
};

/** Describes a difference. Undefined unless all healthy nodes share one value that no failing node has. */
const traitText = (trait: Trait, sides: Sides): string | undefined => {
  // The values of the failing nodes come first.
  const faultyValues = trait.values.slice(0, sides.faulty.count);
  const healthyValue = unanimous(trait.values.slice(sides.faulty.count));
  // systemd reports a drop-in that the account may not read.
  const isKnown = !faultyValues.includes(undefined) || (trait.kind === 'drop-in' && healthyValue === ABSENT);
  if (healthyValue === undefined || faultyValues.includes(healthyValue) || !isKnown) return undefined;
  return contrastText(trait, { ...sides, faultyValue: unanimous(faultyValues), healthyValue });
};

/** What is installed for a member's unit; empty unless its node's manifest was read after `onsetMs`. */
const installedUnit = (
  member: InstanceState,
  failingUnit: string | undefined,
  onsetMs: number,
  cluster: Cluster,
): readonly UnitOnNode[] => {
  const { node } = member;
  const nodeManifest = cluster.facts.manifest.get(node);
  if (nodeManifest === undefined || nodeManifest.atMs < onsetMs) return [];
  const { units, kernel } = nodeManifest;
  // The instances of a template have another name on each node.
  const [manifest] = [failingUnit, unitNameAt(cluster, member)].flatMap((name) =>
    units.filter(({ unit }) => unit === name),
  );
  if (manifest === undefined) return [];
  const unitFacts = unitOn(cluster, node, manifest.unit);
  // A later run has started with the program that is on disk.
  const isSameRun = manifest.invocation === unitFacts?.invocation;
  const parts = isSameRun ? manifest.parts : manifest.parts.map(({ isNewer: _, ...part }) => part);
  return [{ node, manifest: { ...manifest, parts }, kernel, enablement: unitFacts?.unitFile }];
};

const sidesOf = (
  faulty: readonly UnitOnNode[],
  healthy: readonly UnitOnNode[],
  memberCount: number,
): Sides => {
  const areAllCompared = faulty.length + healthy.length === memberCount;
  const nodesText = (units: readonly UnitOnNode[]): string => listNodes(units.map(({ node }) => node));
  const othersText = areAllCompared ? 'the others' : `${healthy.length} others`;
  return {
    faulty: { name: nodesText(faulty), count: faulty.length },
    healthy: { name: healthy.length > 1 ? othersText : nodesText(healthy), count: healthy.length },
    areAllCompared,
  };
};

/** The traits in which failing and healthy nodes differ, most relevant first: "only node03 has override.conf". */
export const differencesOf = (
  cause: Finding,
  cluster: Cluster,
): readonly (Trait & { readonly text: string })[] => {
  // A manifest that was read before this time belongs to an earlier fault.
  const onsetMs = cause.recurrence ? (cause.recurrence.firstMs ?? 0) : cause.changeInterval.fromMs;
  return cause.services.flatMap((service) => {
    const members = membersOf(cluster, service);
    const affectedMembers = members.filter((member) => causeOf(cluster, member)?.id === cause.id);
    const failingMembers = affectedMembers.filter(({ node }) => cause.nodes.includes(node));
    const unit = failingMembers[0] && unitNameAt(cluster, failingMembers[0]);
    // A member may be degraded only because the failing one is missing.
    const workingMembers = members.filter(
      (member) =>
        member.verdict === 'ok' ||
        (affectedMembers.includes(member) && !failingMembers.includes(member) && isRunning(member.unit)),
    );
    const faulty = failingMembers.flatMap((member) => installedUnit(member, unit, onsetMs, cluster));
    const healthy = workingMembers.flatMap((member) => installedUnit(member, unit, onsetMs, cluster));
    if (faulty.length === 0 || healthy.length === 0) return [];
    const sides = sidesOf(faulty, healthy, members.length);
    return traitsOf([...faulty, ...healthy]).flatMap((trait) => {
      const text = traitText(trait, sides);
      return text === undefined ? [] : { ...trait, text };
    });
  });
};
