/** Compares the nodes on which a service fails with those on which it works. Pure. */

import type { RootCause } from '../../model/cause.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { membersOf, unitNameAt, unitOn } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isRunning } from '../../model/unit.ts';
import { unanimous } from '../causes/parts/instances.ts';
import { ABSENT, REPLACED, type Trait, traitsOf, type UnitOnNode } from './traits.ts';

/** The nodes of one side, as the subject of a sentence. */
type Side = { readonly name: string; readonly count: number };
type Sides = { readonly odd: Side; readonly sound: Side; readonly areAllCompared: boolean };

const verb = ({ count }: Side, one: string, many: string): string => (count === 1 ? one : many);
/** Undefined unless the trait has one value where the service works, and never that value where it fails. */
const traitText = ({ kind, name, values, paths }: Trait, sides: Sides): string | undefined => {
  const { odd, sound } = sides;
  const own = values.slice(0, odd.count);
  const usual = unanimous(values.slice(odd.count));
  // systemd tells of a drop-in that the account may not read.
  const isKnown = !own.includes(undefined) || (kind === 'drop-in' && usual === ABSENT);
  if (usual === undefined || own.includes(usual) || !isKnown) return undefined;
  const has = `${odd.name} ${verb(odd, 'has', 'have')}`;
  const only = (text: string): string =>
    sides.areAllCompared && sound.count > 1 ? `only ${text}` : `${text}, unlike ${sound.name}`;
  const value = unanimous(own);
  if (usual === ABSENT) return only(`${has} ${name}`);
  if (value === ABSENT) return only(`${odd.name} ${verb(odd, 'lacks', 'lack')} ${name}`);
  if (kind === 'program') return `${name} differs on ${odd.name}`;
  // Two nodes alone do not show whether such a thing differs between all nodes, as a file with an address does.
  const isTelling = sound.count > 1 || (odd.count > 1 && value !== undefined);
  if (paths !== undefined) return isTelling ? `${name} differs on ${odd.name}` : undefined;
  if (value === undefined) return kind === 'package' ? `the package differs on ${odd.name}` : undefined;
  if (kind === 'package') {
    const prefix = value.slice(0, value.indexOf(' ') + 1);
    return `${has} ${value}, ${sound.name} ${usual.startsWith(prefix) ? usual.slice(prefix.length) : usual}`;
  }
  if (kind === 'running') {
    const old = value === REPLACED ? odd : sound;
    return `${old.name} still ${verb(old, 'runs', 'run')} the old program`;
  }
  if (!isTelling) return undefined;
  return kind === 'kernel'
    ? `${has} kernel ${value}, ${sound.name} ${usual}`
    : `the unit is ${value} on ${odd.name}, ${usual} on ${sound.name}`;
};

/** What sets the nodes of the cause apart, the most telling first. */
export const differencesOf = (
  cause: RootCause,
  cluster: Cluster,
): readonly (Trait & { readonly text: string })[] => {
  // An older answer is about an earlier fault.
  const onsetMs = cause.rhythm ? (cause.rhythm.firstMs ?? 0) : cause.changed.fromMs;
  return cause.services.flatMap((service) => {
    const members = membersOf(cluster, service);
    const failing = members.filter(({ node, because }) => cause.nodes.includes(node) && because === cause.id);
    const unit = failing[0] && unitNameAt(cluster, failing[0]);
    // A member may be degraded only because the failing one is missing.
    const working = members.filter(
      ({ node, verdict, because, unit: facts }) =>
        verdict === 'ok' || (!cause.nodes.includes(node) && because === cause.id && isRunning(facts)),
    );
    const specimen = (member: InstanceState): readonly UnitOnNode[] => {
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
    const [odd, sound] = [failing.flatMap(specimen), working.flatMap(specimen)];
    if (odd.length === 0 || sound.length === 0) return [];
    const areAllCompared = odd.length + sound.length === members.length;
    const sideOf = (some: readonly UnitOnNode[]): Side => ({
      name: listNodes(some.map(({ node }) => node)),
      count: some.length,
    });
    const others = sound.length > 1 && { name: `${areAllCompared ? 'the' : sound.length} others` };
    const sides = { odd: sideOf(odd), sound: { ...sideOf(sound), ...others }, areAllCompared };
    return traitsOf([...odd, ...sound]).flatMap((trait) => {
      const text = traitText(trait, sides);
      return text === undefined ? [] : { ...trait, text };
    });
  });
};

/** "only node03 has override.conf"; undefined if nothing sets the nodes of the cause apart. */
export const differenceText = (cause: RootCause, cluster: Cluster): string | undefined =>
  differencesOf(cause, cluster)[0]?.text;
