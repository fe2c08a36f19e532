/** Gives a test a state directory in place of the user's own. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

let stateHomes: string | undefined;

/**
 * Creates an empty state directory. Each console needs a separate one, because all simulated clusters have the same
 * name, and a console would display the recordings of the others.
 */
export const newStateHome = (): string => {
  if (stateHomes === undefined) {
    const parent = mkdtempSync(join(tmpdir(), 'pt-state-'));
    process.once('exit', () => rmSync(parent, { recursive: true, force: true }));
    stateHomes = parent;
  }
  const directory = mkdtempSync(join(stateHomes, 'home-'));
  mkdirSync(join(directory, 'plasmatop'), { mode: 0o700 });
  return directory;
};
