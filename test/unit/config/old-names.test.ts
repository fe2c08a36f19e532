/** Tests how files that were written before the renames of 0.1.0 are read. */
import { expect, test } from 'vitest';
import { readAudit } from '../../../src/act/audit/read.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { parseYaml } from '../../../src/config/topology/parse-yaml.ts';
import { topologySchema } from '../../../src/config/topology/schema.ts';

test('an audit record with old names, such as takesAlong and the cause "cut", is read as propagatesTo and "network-partition"', () => {
  const line = JSON.stringify({
    v: 1,
    id: 'a',
    ts: '2026-11-23T09:00:00.000Z',
    phase: 'outcome',
    words: 'closed',
    own: 'drain',
    takesAlong: ['web.service'],
    before: { 'db.service': 'run1' },
    left: true,
    cause: 'cut',
  });
  expect(readAudit([line]).entries).toMatchObject([
    {
      customCommand: 'drain',
      propagatesTo: ['web.service'],
      previousRuns: new Map([['db.service', 'run1']]),
      cause: 'network-partition',
      end: { message: 'closed', interrupted: true },
    },
  ]);
});

test('names the replacement of an old configuration key', () => {
  expect(parseYaml({ text: 'ssh: { sudoAsks: true }', schema: configSchema })).toMatchObject({
    problems: [{ message: 'unknown key "sudoAsks"', remedy: 'rename it to "sudoNeedsPassword"' }],
  });
});

test('names the replacement of an old topology key', () => {
  const text = '{ name: shop, services: [{ name: db, unit: db.service, unseen: [lag] }] }';
  expect(parseYaml({ text, schema: topologySchema })).toMatchObject({
    problems: [{ remedy: 'rename it to "limitations"' }],
  });
});
