import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { RunResult, SshConnection } from '../../../../src/observe/ssh/types.ts';
import { relationsCollector } from '../../../../src/observe/systemd/relations.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const recorded = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/systemd/${name}.out`, import.meta.url), 'utf8');

/** The relations of a node that prints this text for these units. */
const parsed = (stdout: string, ...units: readonly string[]) =>
  collectorOn(relationsCollector, { runLine: async () => ({ ok: true, exitCode: 0, stdout }) })({ units });

const NONE = { requires: [], bindsTo: [], wants: [] };

describe('the output of a real systemd', () => {
  test('gives the relations of chainfire, even among all other properties', async () => {
    expect(await parsed(recorded('show-full-chainfire'), 'chainfire.service')).toEqual([
      {
        ...NONE,
        unit: 'chainfire.service',
        wants: ['network-online.target'],
        startLimit: { starts: 5, withinMs: 300_000 },
      },
    ]);
  });

  test('gives the relations of flaredb', async () => {
    const text = `Id=flaredb.service\n${recorded('show-deps')}LoadState=loaded\n`;
    expect(await parsed(text, 'flaredb.service')).toEqual([
      {
        ...NONE,
        unit: 'flaredb.service',
        requires: ['chainfire.service'],
      },
    ]);
  });
});

const block = (unit: string, load = 'loaded'): string =>
  `Id=${unit}\nRequires=chainfire.service\nAfter=chainfire.service\nLoadState=${load}\n`;

describe('a partly unusable output', () => {
  test('leaves out units that do not exist or are not in the topology', async () => {
    const text = [block('iam.service', 'not-found'), block('cron.service'), block('flaredb.service')].join(
      '\n',
    );
    const relations = await parsed(text, 'iam.service', 'alias.service', 'flaredb.service');
    expect(relations?.map(({ unit }) => unit)).toEqual(['flaredb.service']);
  });
});

const linkThat = (result: RunResult): { connection: SshConnection; sent: string[] } => {
  const sent: string[] = [];
  const runLine: SshConnection['runLine'] = async (command) => {
    sent.push(command);
    return result;
  };
  const refuse = (): never => {
    throw new Error('not asked for');
  };
  const connection: SshConnection = {
    node: 'node01',
    state: () => ({ state: 'up', sinceMs: 0 }),
    run: refuse,
    runLine,
    open: refuse,
    forward: refuse,
    isIndirect: async () => false,
    spareChannels: refuse,
  };
  return { connection, sent };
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

const ask = (connection: SshConnection, units: readonly string[] = ['flaredb.service']) =>
  collectorOn(relationsCollector, connection)({ units });

describe('the question for relations', () => {
  test('is one command', async () => {
    const { connection, sent } = linkThat(said({}));
    expect(await ask(connection)).toEqual([
      {
        ...NONE,
        unit: 'flaredb.service',
        requires: ['chainfire.service'],
      },
    ]);
    expect(sent).toEqual([
      expect.stringMatching(/^echo plasmatop:begin; systemctl show -p \S+ -- flaredb\.service$/u),
    ]);
  });

  test('has no answer if systemctl fails or its output is cut', async () => {
    const failed = said({ exitCode: 1, stdout: '' });
    const { connection } = linkThat(failed);
    expect(await ask({ ...connection, runLine: async () => failed })).toBeUndefined();
    expect(await ask(linkThat(said({ truncated: true })).connection)).toBeUndefined();
  });

  test('is not sent for an empty list of units', async () => {
    const { connection, sent } = linkThat(said({}));
    expect(await ask(connection, [])).toEqual([]);
    expect(sent).toEqual([]);
  });
});
