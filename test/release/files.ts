/** Names what `npm run release` has made. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../e2e/driver.ts';

export const { version } = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')) as {
  readonly version: string;
};

/** What the package formats call this machine. */
export const packageArchitecture =
  process.arch === 'arm64' ? { deb: 'arm64', rpm: 'aarch64' } : { deb: 'amd64', rpm: 'x86_64' };

export const releasePath = (name: string): string => join(repository, 'release', name);
