/**
 * Checks that the core is generic: the built-in PlasmaCloud cluster appears only in its topology file, the demo and
 * the help's examples.
 */

import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { builtinTopology } from '../../src/config/topology/builtin.ts';

const src = fileURLToPath(new URL('../../src/', import.meta.url));

const { name, services, firstBoot, capabilities, external = [] } = builtinTopology();

const PLASMACLOUD_TERMS = [
  name,
  // cloud-init is other software, which keeps its state in /var/lib/cloud/instance.
  'cloud(?!-init|-config|-final|/instance)',
  'VMs',
  ...[...services, ...firstBoot.steps, ...external].map((item) => item.name),
  // Ordinary words, such as "dns" and "metrics", and well-known ports are left out.
  ...capabilities.map(({ id }) => id).filter((id) => id.includes('-')),
  ...services.flatMap(({ ports }) => ports.map(({ port }) => port)).filter((port) => port > 1024),
];

const COMMENT = /\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gmu;
/** A command line in the help of a verb. */
const EXAMPLE = /['`]plasmatop .*$/gmu;

test("the core folders of src/ contain none of PlasmaCloud's names or ports", () => {
  const files = globSync('{lib,model,diagnose,observe,act,history,state,hooks,views,app}/**/*.{ts,tsx}', {
    cwd: src,
  });
  expect(files.length).toBeGreaterThan(100);
  const pattern = new RegExp(`\\b(?:${PLASMACLOUD_TERMS.join('|')})\\b`, 'giu');
  const violations = files.flatMap((file) => {
    const code = readFileSync(`${src}${file}`, 'utf8').replace(COMMENT, '').replace(EXAMPLE, '');
    return (code.match(pattern) ?? []).map((term) => `${file}: ${term}`);
  });
  expect(violations).toEqual([]);
});
