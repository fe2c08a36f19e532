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
type Sides = { readonly failing: Side; readonly healthy: Side; readonly areAllCompared: boolean };

const conjugate = ({ count }: Side, singular: string, plural: string): string =>
  count === 1 ? singular : plural;
/** The values of one trait. `failingValue` is undefined unless all failing nodes have the same one. */
type Contrast = Sides & { readonly failingValue: string | undefined; readonly healthyValue: string };

const hasText = (side: Side): string => `${side.name} ${conjugate(side, 'has', 'have')}`;

/** Describes a file that exists on only one of the two sides. */
const presenceText = (name: string, { failing, healthy, healthyValue, areAllCompared }: Contrast): string => {
  const text =
    healthyValue === ABSENT
      ? `${hasText(failing)} ${name}`
      : `${failing.name} ${conjugate(failing, 'lacks', 'lack')} ${name}`;
  return areAllCompared && healthy.count > 1 ? `only ${text}` : `${text}, unlike ${healthy.name}`;
};

/** "node01 has nginx 1.24, node02 1.22". The name of the package is not repeated. */
const packageText = ({ failing, healthy, failingValue, healthyValue }: Contrast): string => {
  if (failingValue === undefined) return `the package differs on ${failing.name}`;
  const namePrefix = failingValue.slice(0, failingValue.indexOf(' ') + 1);
  const healthyVersion = healthyValue.startsWith(namePrefix)
    ? healthyValue.slice(namePrefix.length)
    : healthyValue;
  return `${hasText(failing)} ${failingValue}, ${healthy.name} ${healthyVersion}`;
};

/** Describes how a trait differs between the two sides; undefined if the difference proves too little. */
const contrastText = ({ kind, name, paths }: Trait, contrast: Contrast): string | undefined => {
  const { failing, healthy, failingValue, healthyValue } = contrast;
  if (healthyValue === ABSENT || failingValue === ABSENT) return presenceText(name, contrast);
  if (kind === 'program') return `${name} differs on ${failing.name}`;
  // Two nodes alone prove nothing: the trait may differ on every node, like a file that holds the node's address.
  const isSignificant = healthy.count > 1 || (failing.count > 1 && failingValue !== undefined);
  const isFile = paths !== undefined;
  if (isFile) return isSignificant ? `${name} differs on ${failing.name}` : undefined;
  if (kind === 'package') return packageText(contrast);
  if (failingValue === undefined) return undefined;
  if (kind === 'running') {
    const outdatedSide = failingValue === RUNS_OLD_PROGRAM ? failing : healthy;
    return `${outdatedSide.name} still ${conjugate(outdatedSide, 'runs', 'run')} the old program`;
  }
  if (!isSignificant) return undefined;
  return kind === 'kernel'
    ? `${hasText(failing)} kernel ${failingValue}, ${healthy.name} ${healthyValue}`
    : `the unit is ${failingValue} on ${failing.name}, ${healthyValue} on ${healthy.name}`;
};

/** Describes a difference. Undefined unless all healthy nodes share one value that no failing node has. */
const traitText = (trait: Trait, sides: Sides): string | undefined => {
  // The values of the failing nodes come first.
  const failingValues = trait.values.slice(0, sides.failing.count);
  const healthyValue = unanimous(trait.values.slice(sides.failing.count));
  // An undefined value could not be read. An unreadable drop-in still differs from none, because systemd lists it.
  const isKnown = !failingValues.includes(undefined) || (trait.kind === 'drop-in' && healthyValue === ABSENT);
  if (healthyValue === undefined || failingValues.includes(healthyValue) || !isKnown) return undefined;
  return contrastText(trait, { ...sides, failingValue: unanimous(failingValues), healthyValue });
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
  // `isNewer` marks a file that is newer than the process. A later run has read that file, so the mark is dropped.
  const isSameRun = manifest.invocation === unitFacts?.invocation;
  const parts = isSameRun ? manifest.parts : manifest.parts.map(({ isNewer: _, ...part }) => part);
  return [{ node, manifest: { ...manifest, parts }, kernel, enablement: unitFacts?.unitFile }];
};

const sidesOf = (
  failing: readonly UnitOnNode[],
  healthy: readonly UnitOnNode[],
  memberCount: number,
): Sides => {
  const areAllCompared = failing.length + healthy.length === memberCount;
  const nodesText = (units: readonly UnitOnNode[]): string => listNodes(units.map(({ node }) => node));
  const othersText = areAllCompared ? 'the others' : `${healthy.length} others`;
  return {
    failing: { name: nodesText(failing), count: failing.length },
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
    const healthyMembers = members.filter(
      (member) =>
        member.verdict === 'ok' ||
        (affectedMembers.includes(member) && !failingMembers.includes(member) && isRunning(member.unit)),
    );
    const failing = failingMembers.flatMap((member) => installedUnit(member, unit, onsetMs, cluster));
    const healthy = healthyMembers.flatMap((member) => installedUnit(member, unit, onsetMs, cluster));
    if (failing.length === 0 || healthy.length === 0) return [];
    const sides = sidesOf(failing, healthy, members.length);
    return traitsOf([...failing, ...healthy]).flatMap((trait) => {
      const text = traitText(trait, sides);
      return text === undefined ? [] : { ...trait, text };
    });
  });
};
