/** Prepares the sudoers files of share/ as docs/rights.md describes, and installs them on a host. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type Node, onHost } from './hosts.ts';

const sharedPath = (name: string): string => fileURLToPath(new URL(`../../share/${name}`, import.meta.url));

export const allUnitsRules = (): string => readFileSync(sharedPath('sudoers.all-units'), 'utf8');

export const namedUnitsRules = (...units: readonly string[]): string =>
  readFileSync(sharedPath('sudoers.named-units'), 'utf8').replace(
    'example1[.]service|example2[.]service',
    units.join('|').replaceAll('.', '[.]'),
  );

export const exactRules = (...units: readonly string[]): string =>
  execFileSync(sharedPath('plasmatop-sudoers'), units, { encoding: 'utf8' });

/** Replaces the rules that the lab has installed. The file keeps its mode. */
export const installSudoers = (node: Node, rules: string): Promise<string> =>
  onHost(node, 'sh', '-c', 'printf %s "$0" >/etc/sudoers.d/plasmatop', rules);
