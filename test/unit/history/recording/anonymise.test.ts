/** A copy of a recording for strangers: nothing in it names anybody, and it is judged as the original was. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type * as z from 'zod';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { publicNames } from '../../../../src/config/topology/public-names.ts';
import { createAnonymiser } from '../../../../src/history/recording/anonymise/anonymise.ts';
import { createNames, type Names } from '../../../../src/history/recording/anonymise/names.ts';
import { scrub } from '../../../../src/history/recording/anonymise/scrub.ts';
import { headerOf, headerSchema, startSchema } from '../../../../src/history/recording/decode.ts';
import { momentsOf } from '../../../../src/history/recording/play.ts';
import { observationSchema } from '../../../../src/model/observation.ts';
import { meaningOf } from '../../../../src/model/schema.ts';
import { formatAge } from '../../../../src/model/text/durations.ts';
import { cases, deepTest } from '../../../helpers/cases.ts';
import { histories } from '../../diagnose/arbitrary.ts';
import { START } from '../../diagnose/world.ts';
import { type Batch, linesOf, recorded, withoutNames } from './replayed.ts';

const SCHEMAS: readonly z.ZodType[] = [headerSchema, startSchema, observationSchema];
const known = publicNames();
const namesFor = (nodes: readonly string[]): Names =>
  createNames({ isPublic: (text) => known.has(text), nodes, called: [], isJudged: () => true, recorded: [] });

/** All texts in these schemas that nobody has classified, by their place. */
const untold = (schema: z.core.$ZodType, place: string): readonly string[] => {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  switch (def.type) {
    case 'string':
    case 'template_literal':
      return meaningOf(schema) === undefined ? [place] : [];
    case 'optional':
    case 'default':
      return untold(def.innerType, place);
    case 'pipe':
      return untold(def.in, place);
    case 'array':
      return untold(def.element, `${place}[]`);
    case 'tuple':
      return def.items.flatMap((item, index) => untold(item, `${place}[${index}]`));
    case 'record':
      return [...untold(def.keyType, `${place}{}`), ...untold(def.valueType, `${place}{}`)];
    case 'union':
      return def.options.flatMap((option) => untold(option, place));
    case 'object':
      return Object.entries(def.shape).flatMap(([name, inner]) => untold(inner, `${place}.${name}`));
    default:
      return [];
  }
};

const SECRET = 'qzx';
/** Forms that texts may have; `X` stands for something that nobody may see. */
const FORMS = [
  ...['X', 'x-X', 'X.service', 'backup@X.service', 'X.timer', '/srv/X/data', 'X.X.example', '*.X.example'],
  ...['ops@X', 'X@X', 'X@X#X', 'CN=X, O=X', 'ConditionPathExists=/srv/X', 'ConditionHost=!X', 'X=X'],
  ...['sudo -n systemctl restart -- X.service', "ssh X -- sh -c 'X'", '257.9 X', 'Thu 2026-12-24 06:00:00 X'],
  ...['503 X', 'connect ECONNREFUSED X:443', 'X: No space left on device: /srv/X', 'error: X', 'leader X'],
];

/** A value that fits the schema, with a secret in every text. `seed` chooses the forms and the members of unions. */
const hostile = (schema: z.core.$ZodType, seed: number, next: () => number): unknown => {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  const inner = (one: z.core.$ZodType): unknown => hostile(one, seed, next);
  switch (def.type) {
    case 'string':
      return (FORMS[(next() + seed) % FORMS.length] ?? '').replaceAll('X', () => `${SECRET}${next()}`);
    case 'template_literal':
      return `${SECRET}${next()}@${SECRET}${next()}#${SECRET}${next()}`;
    case 'number':
      return [1, 200].find((number) => (schema as z.ZodNumber).safeParse(number).success);
    case 'boolean':
      return true;
    case 'literal':
      return def.values[0];
    case 'enum':
      return Object.values(def.entries)[0];
    case 'optional':
    case 'default':
      return inner(def.innerType);
    case 'pipe':
      return inner(def.in);
    case 'array':
      return [inner(def.element), inner(def.element)];
    case 'tuple':
      return def.items.map(inner);
    case 'record':
      return { [String(inner(def.keyType))]: inner(def.valueType) };
    case 'union': {
      const option = def.options[(seed + next()) % def.options.length];
      return option && inner(option);
    }
    case 'object':
      return Object.fromEntries(Object.entries(def.shape).map(([name, one]) => [name, inner(one)]));
    default:
      return null;
  }
};

test('a service, its title and its unit keep belonging together', () => {
  const called = [{ name: 'ledger', as: 'service', also: ['Acme Ledger', 'acme-ledger'] }];
  const { replace } = createNames({
    ...{
      isPublic: (text) => known.has(text),
      nodes: ['b2', 'a1'],
      called,
      isJudged: () => true,
      recorded: [],
    },
  });
  expect(replace('Acme Ledger', { means: 'name', as: 'text' })).toBe('service-a');
  expect(replace('acme-ledger.service', { means: 'unit' })).toBe('service-a.service');
  expect(replace('ledger@b2', { means: 'instance' })).toBe('service-a@node-b');
  expect(replace('/var/lib/ledger', { means: 'path' })).toBe('/var/lib/service-a');
  expect(replace('b2.acme.example', { means: 'host' })).toBe('node-b.domain-a.domain-b');
  expect(replace('etcd.service', { means: 'unit' })).toBe('etcd.service');
  expect(replace('postgresql@shop.service', { means: 'unit' })).toBe('postgresql@instance-a.service');
});

test('a detail keeps an error code or a status, and nothing that only looks like one', () => {
  const { replace } = namesFor([]);
  const details = ['ENGINEERING.CORP: ECONNRESET', '172.16.0.1 is ENGINEERING', '503 Busy'];
  expect(details.map((text) => replace(text, { means: 'detail' }))).toEqual([
    'ECONNRESET text-a',
    'text-b',
    '503 text-c',
  ]);
});

test('the dates of certificates are as far away as the screen says, but their minutes and seconds are gone', () => {
  const [HOUR, DAY] = [3_600_000, 24 * 3_600_000];
  const recorded = [{ fromMs: START, toMs: START + HOUR }];
  const { replace } = createNames({
    isPublic: () => true,
    nodes: [],
    called: [],
    isJudged: () => true,
    recorded,
  });
  const copied = (awayMs: number): number =>
    Number(replace(`${START + awayMs}`, { means: 'certificate-end' })) - START;
  for (const awayMs of [12.3 * DAY, 12.9 * DAY, 5.1 * HOUR, -3.7 * DAY, -30.2 * HOUR]) {
    const copy = copied(awayMs);
    expect(formatAge(Math.abs(copy))).toBe(formatAge(Math.abs(awayMs)));
    expect([Math.sign(copy), copy % (HOUR / 2)]).toEqual([Math.sign(awayMs), expect.closeTo(0)]);
  }
  expect(copied(12.3 * DAY)).toBe(copied(12.9 * DAY));
  // The changes tell it as well.
  expect(copied(0.4 * HOUR)).toBe(0.4 * HOUR);
});

describe('a copy for strangers', () => {
  test('knows what every text of the schemas means', () => {
    expect(SCHEMAS.flatMap((schema) => untold(schema, ''))).toEqual([]);
  });

  deepTest('has nothing of what a cluster with secrets in every text says', () => {
    for (const schema of SCHEMAS) {
      for (let seed = 0; seed < 400; seed += 1) {
        let count = 0;
        const value = hostile(schema, seed, () => {
          count += 1;
          return count;
        });
        expect(schema.safeParse(value).error).toBeUndefined();
        expect(JSON.stringify(value)).toContain(SECRET);
        const copy = scrub(schema, value, namesFor([`${SECRET}1`]).replace);
        expect(JSON.stringify(copy).toLowerCase()).not.toContain(SECRET);
        expect(schema.safeParse(copy).error).toBeUndefined();
      }
    }
  });
});

/** The same recording of a cluster whose services nobody else has. */
const privateOf = (file: string): string =>
  builtinTopology().services.reduce(
    (text, { name, title }, index) =>
      text.replaceAll(name, `acme-${index}`).replaceAll(title, `Acme ${index}`),
    file,
  );

test('a copy is judged as the original, and its changes are told in the same order', () => {
  fc.assert(
    fc.property(histories, ({ world, batches }) => {
      const seen = batches.map(
        (observations, index): Batch => ({
          nowMs: world.nowMs + 2000 * (index + 1),
          observations,
        }),
      );
      const { files } = recorded(world, seen, [0, 3]);
      const original = files.map((file) => linesOf(privateOf(file)));
      const names = namesFor(headerOf(original[0]?.[0] ?? '').inventory.nodes.map(({ name }) => name));
      const { copy } = createAnonymiser(names.replace);
      for (const lines of original) {
        const { lines: copied, problem } = copy(lines);
        expect(problem).toBeUndefined();
        expect(copied.join('\n')).not.toMatch(/acme|node0|10\.0\.0/iu);
        const [before, after] = [[...momentsOf(lines)], [...momentsOf(copied)]];
        expect(after.map(({ cluster }) => withoutNames(cluster))).toEqual(
          before.map(({ cluster }) => withoutNames(cluster)),
        );
        const order = before.map(({ changes }) => changes.map(({ to, atMs }) => [to, atMs]));
        expect(after.map(({ changes }) => changes.map(({ to, atMs }) => [to, atMs]))).toEqual(order);
      }
    }),
    { numRuns: cases(30, 5) },
  );
});
