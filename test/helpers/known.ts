/** Looks up known software for tests. */
import { type KnownSoftware, knownSoftware } from '../../src/config/topology/known.ts';

/** The software of the unit with this name; throws if there is none. */
export const known = (name: string): KnownSoftware => {
  const software = knownSoftware(`${name}.service`);
  if (software === undefined) throw new Error(`${name} is not known`);
  return software;
};
