/** Recognises a file that a manifest lists twice, because a link leads to it. Pure. */

import { groupsOf } from './collections.ts';
import type { ManifestPart } from './manifest.ts';

/** Keeps one of the parts that have the same name and content, such as a site of nginx and the link that enables it. */
export const withoutLinks = <Part extends ManifestPart>(parts: readonly Part[]): readonly Part[] =>
  groupsOf(parts, ({ path, hash }) => `${path.slice(path.lastIndexOf('/'))} ${hash ?? path}`).map(
    ([first]) => first,
  );
