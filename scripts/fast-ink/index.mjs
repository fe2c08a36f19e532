// Ink cuts every text into graphemes and measures it anew in each frame, which is most of the console's work at rest.
// The build and the tests put these modules in the place of the three that do it. Each gives what the published one
// gives (test/unit/scripts/fast-ink.test.ts), and calls it for all that is not plain text. All importers so share
// our version of string-width, and agree on the width of every character.
import { join } from 'node:path';

const here = import.meta.dirname;

/** The path of the module that stands in for this import, if there is one. */
export const standIn = (specifier, importer = '') => {
  if (importer.includes(here)) return undefined;
  if (specifier === 'string-width') return join(here, 'string-width.mjs');
  if (specifier === '@alcalzone/ansi-tokenize') return join(here, 'tokenize.mjs');
  if (specifier === './output.js' && importer.endsWith('/ink/build/renderer.js'))
    return join(here, 'output.mjs');
  return undefined;
};

/**
 * Throws unless each stand-in is among these paths of bundled modules. A new Ink may import other modules; the console
 * would then work, but much slower, and nobody would notice.
 */
export const requireStandIns = (modules) => {
  const unused = ['string-width.mjs', 'tokenize.mjs', 'output.mjs'].filter(
    (file) => !modules.includes(join(here, file)),
  );
  if (unused.length === 0) return;
  throw new Error(
    `scripts/fast-ink: ${unused.join(', ')} matched no import. Fit standIn in index.mjs to this version of Ink.`,
  );
};
