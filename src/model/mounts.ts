/** Finds the mount point of a path. Pure. */

import type { HostFacts } from './host.ts';

export const isWithin = (path: string, mount: string): boolean =>
  mount === '/' || path === mount || path.startsWith(`${mount}/`);

/** The longest mount point above a path, without following symbolic links. */
export const mountAbove = (
  path: string,
  { fileSystems, remoteMounts = [] }: Pick<HostFacts, 'fileSystems' | 'remoteMounts'>,
): string | undefined =>
  [...fileSystems.flatMap(({ mounts }) => mounts), ...remoteMounts]
    .filter((mount) => isWithin(path, mount))
    .toSorted((a, b) => b.length - a.length)[0];
