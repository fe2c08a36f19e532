/** Checks that only its topology file, the demo and the examples in the help know PlasmaCloud. */
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { builtinTopology } from '../../src/config/topology/builtin.ts';

const src = fileURLToPath(new URL('../../src/', import.meta.url));

const { name, services, firstBoot, capabilities, outside = [] } = builtinTopology();

const OWN_WORDS = [
  name,
  // cloud-init is other software.
  'cloud(?!-init|-config|-final)',
  'VMs',
  ...[...services, ...firstBoot.steps, ...outside].map((one) => one.name),
  // The others are plain words, such as "dns" and "metrics", and well-known ports.
  ...capabilities.map(({ id }) => id).filter((id) => id.includes('-')),
  ...services.flatMap(({ ports }) => ports.map(({ port }) => port)).filter((port) => port > 1024),
];

const COMMENT = /\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gmu;
/** A command line in the help of a verb. */
const EXAMPLE = /['`]plasmatop .*$/gmu;

test("the code that judges, acts and draws has none of PlasmaCloud's names or ports", () => {
  const files = globSync('{lib,model,diagnose,observe,act,history,state,hooks,views,app}/**/*.{ts,tsx}', {
    cwd: src,
  });
  expect(files.length).toBeGreaterThan(100);
  const pattern = new RegExp(`\\b(?:${OWN_WORDS.join('|')})\\b`, 'giu');
  const found = files.flatMap((file) => {
    const code = readFileSync(`${src}${file}`, 'utf8').replace(COMMENT, '').replace(EXAMPLE, '');
    return (code.match(pattern) ?? []).map((word) => `${file}: ${word}`);
  });
  expect(found).toEqual([]);
});
