// Ink splits every text into graphemes and measures it again in each frame, which is most of the work of an idle
// console. The build and the tests replace the three modules responsible with the faster ones in this folder. Each
// replacement returns the same results as the original (see test/unit/scripts/fast-ink.test.ts), and calls the original
// for anything but plain text. As a result, all importers also share one version of string-width, and agree on the
// width of every character.
import { join } from 'node:path';

const folder = import.meta.dirname;

/** The path of the module that replaces this import; undefined if it is not replaced. */
export const standIn = (specifier, importer = '') => {
  if (importer.includes(folder)) return undefined;
  if (specifier === 'string-width') return join(folder, 'string-width.mjs');
  if (specifier === '@alcalzone/ansi-tokenize') return join(folder, 'tokenize.mjs');
  if (specifier === './output.js' && importer.endsWith('/ink/build/renderer.js'))
    return join(folder, 'output.mjs');
  return undefined;
};

/**
 * Throws unless every replacement is among the paths of the bundled `modules`. A new version of Ink may import
 * different modules, and the console would then become much slower without any error.
 */
export const requireStandIns = (modules) => {
  const unused = ['string-width.mjs', 'tokenize.mjs', 'output.mjs'].filter(
    (file) => !modules.includes(join(folder, file)),
  );
  if (unused.length === 0) return;
  throw new Error(
    `scripts/fast-ink: ${unused.join(', ')} matched no import. Fit standIn in index.mjs to this version of Ink.`,
  );
};
