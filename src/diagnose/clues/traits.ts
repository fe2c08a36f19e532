/** Turns what a unit is made of into traits, which can be compared from node to node. Pure. */

import type { NodeName } from '../../model/inventory.ts';
import type { ManifestPart, UnitManifest } from '../../model/manifest.ts';
import { fileName } from './changes.ts';

/** One unit on one node. */
export type UnitOnNode = {
  readonly node: NodeName;
  readonly manifest: UnitManifest;
  readonly kernel: string | undefined;
  /** `UnitFileState`. */
  readonly enablement: string | undefined;
};

/** In the order in which they are likely to explain a fault. */
const KINDS = [
  'drop-in',
  'unit',
  'package',
  'program',
  'configuration',
  'running',
  'enablement',
  'kernel',
] as const;

/** The value of a file that a node does not have. */
export const ABSENT = 'absent';
export const REPLACED = 'runs the old program';

export type Trait = {
  readonly kind: (typeof KINDS)[number];
  /** "override.conf", "the program nginx", "kernel". */
  readonly name: string;
  /** For each of the compared units, in their order. Undefined: not known. The value of a file is its hash. */
  readonly values: readonly (string | undefined)[];
  /** Only for a file: its path on each node. */
  readonly paths?: readonly (string | undefined)[];
};

/** The same file may have the name of its node in its path, or a hash of Nix. */
const keyOf = ({ role, path }: ManifestPart, node: NodeName): string =>
  role === 'unit' || role === 'program'
    ? role
    : `${role} ${path.replace(/^\/nix\/store\/\w{32}-/u, '').replaceAll(node, '*')}`;

const fileTraits = (units: readonly UnitOnNode[]): readonly Trait[] => {
  const files = units.map(
    ({ manifest, node }) => new Map(manifest.parts.map((part) => [keyOf(part, node), part])),
  );
  return [...new Map(files.flatMap((parts) => [...parts]))].map(([key, { role, path }]) => ({
    kind: role,
    name: role === 'program' ? `the program ${path.split('/').at(-1)}` : fileName(path),
    paths: files.map((parts) => parts.get(key)?.path),
    values: units.map(({ manifest }, index) => {
      const part = files[index]?.get(key);
      if (role === 'program') return manifest.isProgramMissing ? ABSENT : part?.hash;
      if (part !== undefined) return part.hash;
      return role === 'configuration' && manifest.isPartial ? undefined : ABSENT;
    }),
  }));
};

export const traitsOf = (units: readonly UnitOnNode[]): readonly Trait[] => {
  const trait = (kind: Trait['kind'], read: (one: UnitOnNode) => string | undefined): Trait => ({
    kind,
    name: kind,
    values: units.map(read),
  });
  return [
    ...fileTraits(units),
    trait(
      'package',
      ({ manifest }) => manifest.package && `${manifest.package.name} ${manifest.package.version}`,
    ),
    trait('running', ({ manifest }) =>
      manifest.parts.some(({ role, isNewer }) => role === 'program' && isNewer)
        ? REPLACED
        : 'runs no old program',
    ),
    trait('enablement', ({ enablement }) => enablement),
    trait('kernel', ({ kernel }) => kernel),
  ].toSorted((one, other) => KINDS.indexOf(one.kind) - KINDS.indexOf(other.kind));
};
