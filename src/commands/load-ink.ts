/** Loads modules that import Ink, for the commands that need them. */

/**
 * Runs `load` without a global `fetch`. With it yoga-layout reads its wasm through `fetch('data:…')`, which loads Node's
 * whole HTTP client and slows the start; without it yoga-layout decodes the text itself.
 */
export const loadWithInk = async <Module>(load: () => Promise<Module>): Promise<Module> => {
  const { fetch } = globalThis;
  Reflect.deleteProperty(globalThis, 'fetch');
  try {
    return await load();
  } finally {
    globalThis.fetch = fetch;
  }
};
