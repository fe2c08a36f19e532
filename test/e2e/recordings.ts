import { join } from 'node:path';
import { loadConfig } from '../../src/config/load.ts';

/** The folder in which a console with this configuration and this XDG_STATE_HOME records. */
export const recordingsOf = (file: string, stateHome: string): string => {
  const loaded = loadConfig({
    env: { XDG_STATE_HOME: stateHome },
    cwd: stateHome,
    home: join(stateHome, 'home'),
    file,
  });
  if (!loaded.ok) throw new Error(`${file} cannot be loaded`);
  return loaded.config.record.directory;
};
