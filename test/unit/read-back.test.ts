/** Texts are for people. Code that needs a reason reads the value behind the text and never parses the text. */
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const src = fileURLToPath(new URL('../../src/', import.meta.url));

/** Folders whose texts come from other programs, from files or from the simulated cluster. */
const ELSEWHERE = /^(?:config(?!\/discovery)|demo|lib|observe\/(?:checks|ssh|systemd\/dbus))\//u;

const CUT = String.raw`\.(?:startsWith|endsWith|split|replace|replaceAll|match|search)\(`;
const READ_BACK = new RegExp(
  [
    String.raw`\b(?:words|why|reason|cause|sentence|mitigation)\??${CUT}`,
    String.raw`\b(?:why|reason|sentence)\??\.includes\(`,
    String.raw`\b\w+(?:Text|Name|Words)\([^()]*\)${CUT}`,
    String.raw`\.(?:test|exec)\((?:\w+\.)*(?:words|why|reason|sentence)\)`,
  ].join('|'),
  'u',
);

test('no code parses texts that plasmatop wrote itself', () => {
  const found = globSync('**/*.{ts,tsx}', { cwd: src })
    .filter((file) => !ELSEWHERE.test(file) && READ_BACK.test(readFileSync(`${src}${file}`, 'utf8')))
    .toSorted();
  expect(found, 'look at `reason.kind`, see docs/architecture.md').toEqual([]);
});
