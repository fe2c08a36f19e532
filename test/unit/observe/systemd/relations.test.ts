import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import type { Link, RunResult } from '../../../../src/observe/ssh/types.ts';
import {
  askRelations,
  knownUnits,
  parseRelations,
  relationsCommand,
} from '../../../../src/observe/systemd/relations.ts';

const known = knownUnits(builtinTopology());
const recorded = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/systemd/${name}.out`, import.meta.url), 'utf8');

const NONE = { requires: [], requisite: [], bindsTo: [], partOf: [], wants: [], after: [] };

describe('the output of a real systemd', () => {
  test('gives the relations of chainfire, even among all other properties', () => {
    expect(parseRelations(recorded('show-full-chainfire'), known)).toEqual([
      {
        ...NONE,
        unit: 'chainfire.service',
        wants: ['network-online.target'],
        after: ['network-online.target', 'basic.target'],
        startLimit: { starts: 5, withinMs: 300_000 },
      },
    ]);
  });

  test('gives the relations of flaredb', () => {
    const text = `Id=flaredb.service\n${recorded('show-deps')}LoadState=loaded\n`;
    expect(parseRelations(text, known)).toEqual([
      {
        ...NONE,
        unit: 'flaredb.service',
        requires: ['chainfire.service'],
        after: ['network-online.target', 'basic.target', 'chainfire.service'],
      },
    ]);
  });
});

const block = (unit: string, load = 'loaded'): string =>
  `Id=${unit}\nRequires=chainfire.service\nAfter=chainfire.service\nLoadState=${load}\n`;

describe('a partly unusable output', () => {
  test('leaves out units that do not exist or are not in the topology', () => {
    const text = [block('iam.service', 'not-found'), block('cron.service'), block('flaredb.service')].join(
      '\n',
    );
    expect(parseRelations(text, known).map(({ unit }) => unit)).toEqual(['flaredb.service']);
  });

  test('gives fewer units if it is cut, but never wrong ones', () => {
    const text = [block('flaredb.service'), block('iam.service')].join('\n');
    const whole = parseRelations(text, known);
    expect(whole).toHaveLength(2);
    for (let end = 0; end < text.length; end += 1) {
      for (const unit of parseRelations(text.slice(0, end), known)) expect(whole).toContainEqual(unit);
    }
  });
});

const linkThat = (result: RunResult): { link: Link; sent: string[] } => {
  const sent: string[] = [];
  const runLine: Link['runLine'] = async (command) => {
    sent.push(command);
    return result;
  };
  const refuse = (): never => {
    throw new Error('not asked for');
  };
  const link: Link = {
    node: 'node01',
    state: () => ({ state: 'up', sinceMs: 0 }),
    run: refuse,
    runLine,
    open: refuse,
    forward: refuse,
    isIndirect: async () => false,
    spareChannels: refuse,
  };
  return { link, sent };
};

const said = (change: Partial<Extract<RunResult, { ok: true }>>): RunResult => ({
  ok: true,
  exitCode: 0,
  stdout: block('flaredb.service'),
  stderr: '',
  truncated: false,
  durationMs: 1,
  ...change,
});

const ask = (link: Link, units: readonly string[] = ['flaredb.service']) =>
  askRelations(link, units, known, new AbortController().signal);

describe('the question for relations', () => {
  test('is one command', async () => {
    const { link, sent } = linkThat(said({}));
    expect(await ask(link)).toEqual([
      {
        ...NONE,
        unit: 'flaredb.service',
        requires: ['chainfire.service'],
        after: ['chainfire.service'],
      },
    ]);
    expect(sent).toEqual([`echo plasmatop:begin; ${relationsCommand(['flaredb.service']).join(' ')}`]);
  });

  test('has no answer if systemctl fails or its output is cut', async () => {
    const failed = said({ exitCode: 1, stdout: '' });
    const { link } = linkThat(failed);
    expect(await ask({ ...link, runLine: async () => failed })).toBeUndefined();
    expect(await ask(linkThat(said({ truncated: true })).link)).toBeUndefined();
  });

  test('is not sent for an empty list of units', async () => {
    const { link, sent } = linkThat(said({}));
    expect(await ask(link, [])).toEqual([]);
    expect(sent).toEqual([]);
  });
});
