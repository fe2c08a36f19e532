/** The scenario `web-site`, which is the recording of a real incident instead of a simulation. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The build inlines the files as JSON, because the bundle and the executable have no source files. */
declare const PLASMATOP_WEB_SITE: string | undefined;

/** Returns the contents of the recording's files in base64, by file name. */
export const webSiteFiles = (): Readonly<Record<string, string>> => {
  if (typeof PLASMATOP_WEB_SITE === 'string') return JSON.parse(PLASMATOP_WEB_SITE) as Record<string, string>;
  const folder = join(import.meta.dirname, 'web-site');
  return Object.fromEntries(
    readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'base64')]),
  );
};
