/**
 * Tests the collector of unit relations (Requires=, BindsTo=, Wants=), with recorded and hand-built `systemctl show`
 * output.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { RunResult, SshConnection } from '../../../../src/observe/ssh/types.ts';
import { relationsCollector } from '../../../../src/observe/systemd/relations.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const readFixture = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/systemd/${name}.out`, import.meta.url), 'utf8');

/** The relations of a node that prints this text for these units. */
const relationsFrom = (stdout: string, ...units: readonly string[]) =>
  collectorOn(relationsCollector, { runLine: async () => ({ ok: true, exitCode: 0, stdout }) })({ units });

const NO_RELATIONS = { requires: [], bindsTo: [], wants: [] };

describe('the output of a real systemd', () => {
  test('the Wants= dependency and start limit of chainfire are read from a full recorded systemctl show output', async () => {
    expect(await relationsFrom(readFixture('show-full-chainfire'), 'chainfire.service')).toEqual([
      {
        ...NO_RELATIONS,
        unit: 'chainfire.service',
        wants: ['network-online.target'],
        startLimit: { starts: 5, withinMs: 300_000 },
      },
    ]);
  });

  test('the Requires= dependency of flaredb on chainfire is read from recorded systemctl output', async () => {
    const text = `Id=flaredb.service\n${readFixture('show-deps')}LoadState=loaded\n`;
    expect(await relationsFrom(text, 'flaredb.service')).toEqual([
      {
        ...NO_RELATIONS,
        unit: 'flaredb.service',
        requires: ['chainfire.service'],
      },
    ]);
  });
});

const unitText = (unit: string, load = 'loaded'): string =>
  `Id=${unit}\nRequires=chainfire.service\nAfter=chainfire.service\nLoadState=${load}\n`;

describe('the parser of unit dependencies', () => {
  test('the query for unit dependencies leaves out units that do not exist or were not requested', async () => {
    const text = [
      unitText('iam.service', 'not-found'),
      unitText('cron.service'),
      unitText('flaredb.service'),
    ].join('\n');
    const relations = await relationsFrom(text, 'iam.service', 'alias.service', 'flaredb.service');
    expect(relations?.map(({ unit }) => unit)).toEqual(['flaredb.service']);
  });
});

const connectionReturning = (result: RunResult): { connection: SshConnection; sent: string[] } => {
  const sent: string[] = [];
  const runLine: SshConnection['runLine'] = async (command) => {
    sent.push(command);
    return result;
  };
  const unexpectedCall = (): never => {
    throw new Error('unexpected call');
  };
  const connection: SshConnection = {
    node: 'node01',
    state: () => ({ state: 'up', sinceMs: 0 }),
    run: unexpectedCall,
    runLine,
    open: unexpectedCall,
    forward: unexpectedCall,
    isIndirect: async () => false,
    spareChannels: unexpectedCall,
  };
  return { connection, sent };
};

const runResult = (change: Partial<Extract<RunResult, { ok: true }>>): RunResult => ({
  ok: true,
  exitCode: 0,
  stdout: unitText('flaredb.service'),
  stderr: '',
  truncated: false,
  durationMs: 1,
  ...change,
});

const collectRelations = (connection: SshConnection, units: readonly string[] = ['flaredb.service']) =>
  collectorOn(relationsCollector, connection)({ units });

describe('the query for unit dependencies', () => {
  test('the query for unit dependencies runs a single systemctl show command', async () => {
    const { connection, sent } = connectionReturning(runResult({}));
    expect(await collectRelations(connection)).toEqual([
      {
        ...NO_RELATIONS,
        unit: 'flaredb.service',
        requires: ['chainfire.service'],
      },
    ]);
    expect(sent).toEqual([
      expect.stringMatching(/^echo plasmatop:begin; systemctl show -p \S+ -- flaredb\.service$/u),
    ]);
  });

  test('the query for unit dependencies returns nothing if systemctl fails or the output is truncated', async () => {
    const failed = runResult({ exitCode: 1, stdout: '' });
    const { connection } = connectionReturning(failed);
    expect(await collectRelations({ ...connection, runLine: async () => failed })).toBeUndefined();
    expect(
      await collectRelations(connectionReturning(runResult({ truncated: true })).connection),
    ).toBeUndefined();
  });

  test('the query for unit dependencies is not sent for an empty list of units', async () => {
    const { connection, sent } = connectionReturning(runResult({}));
    expect(await collectRelations(connection, [])).toEqual([]);
    expect(sent).toEqual([]);
  });
});
