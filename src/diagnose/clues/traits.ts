/**
 * Turns what is installed for a unit (its files, program, package and kernel) into a list of "traits". A trait has one
 * value for each node, so that the nodes can be compared. Pure.
 */

import type { NodeName } from '../../model/inventory.ts';
import type { ManifestPart, UnitManifest } from '../../model/manifest.ts';
import { fileName } from './changes.ts';

export type UnitOnNode = {
  readonly node: NodeName;
  readonly manifest: UnitManifest;
  readonly kernel: string | undefined;
  /** `UnitFileState`. */
  readonly enablement: string | undefined;
};

/** The kinds of traits, beginning with the most likely to explain a fault. */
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
/** The value of the trait `running` if the program on disk is newer than the process. */
export const RUNS_OLD_PROGRAM = 'runs the old program';

export type Trait = {
  readonly kind: (typeof KINDS)[number];
  /** "override.conf", "the program nginx", "kernel". */
  readonly name: string;
  /** One value per compared unit, in their order; undefined if not known. The value of a file is its hash. */
  readonly values: readonly (string | undefined)[];
  /** Only for a file: its path on each node. */
  readonly paths?: readonly (string | undefined)[];
};

/** The path with a star for each whole word that is the name of the node. */
const maskNodeName = (path: string, node: NodeName): string =>
  path.replaceAll(node, (name, offset: number) =>
    /[a-z\d]/iu.test(`${path[offset - 1]}${path[offset + name.length] ?? ''}`) ? name : '*',
  );

/**
 * One trait for each file that any of the nodes has. Files are matched across nodes by role and path, ignoring the
 * hash in a Nix store path and the name of the node.
 */
const fileTraits = (units: readonly UnitOnNode[]): readonly Trait[] => {
  const roleAndPath = ({ role, path }: ManifestPart): string =>
    `${role} ${path.replace(/^\/nix\/store\/\w{32}-/u, '')}`;
  const patternsPerNode = units.map(
    ({ manifest, node }) => new Set(manifest.parts.map((part) => maskNodeName(roleAndPath(part), node))),
  );
  const keyOf = (part: ManifestPart, node: NodeName): string => {
    if (part.role === 'unit' || part.role === 'program') return part.role;
    // A path counts as containing the node's name only if another node has the same path with its own name.
    const pattern = maskNodeName(roleAndPath(part), node);
    return patternsPerNode.filter((nodePatterns) => nodePatterns.has(pattern)).length > 1
      ? pattern
      : roleAndPath(part);
  };
  const filesPerNode = units.map(
    ({ manifest, node }) => new Map(manifest.parts.map((part) => [keyOf(part, node), part])),
  );
  return [...new Map(filesPerNode.flatMap((parts) => [...parts]))].map(([key, { role, path }]) => ({
    kind: role,
    name: role === 'program' ? `the program ${path.split('/').at(-1)}` : fileName(path),
    paths: filesPerNode.map((parts) => parts.get(key)?.path),
    values: units.map(({ manifest }, index) => {
      const part = filesPerNode[index]?.get(key);
      if (role === 'program') return manifest.isProgramMissing ? ABSENT : part?.hash;
      if (part !== undefined) return part.hash;
      return role === 'configuration' && manifest.isPartial ? undefined : ABSENT;
    }),
  }));
};

const TRAIT_NAMES: Readonly<Partial<Record<Trait['kind'], string>>> = {
  running: 'running version',
  enablement: 'start at boot',
};

export const traitsOf = (units: readonly UnitOnNode[]): readonly Trait[] => {
  const trait = (kind: Trait['kind'], read: (one: UnitOnNode) => string | undefined): Trait => ({
    kind,
    name: TRAIT_NAMES[kind] ?? kind,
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
        ? RUNS_OLD_PROGRAM
        : 'runs no old program',
    ),
    trait('enablement', ({ enablement }) => enablement),
    trait('kernel', ({ kernel }) => kernel),
  ].toSorted((one, other) => KINDS.indexOf(one.kind) - KINDS.indexOf(other.kind));
};
