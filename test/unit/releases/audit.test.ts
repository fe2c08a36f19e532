/** Opens the audit log of each release, and compares it with the records that are written today. */

import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { maintenanceIn } from '../../../src/act/audit/maintenance-windows.ts';
import { type AuditRecord, isOfCluster } from '../../../src/act/audit/records.ts';
import { openAudit } from '../../../src/act/audit-file/audit.ts';
import { readFullAudit } from '../../../src/act/audit-file/read.ts';
import { writeMaintenance } from '../../../src/app/write-maintenance.ts';
import { auditJson } from '../../../src/commands/audit.ts';
import { maintenanceJson } from '../../../src/commands/status/json.ts';
import { install, type Json, jsonLinesOf, RELEASES, storedText } from '../../releases/releases.ts';
import { simulate } from '../../sim/harness/simulated.ts';

const storedRecords = (release: string): readonly Json[] =>
  jsonLinesOf(storedText(release, 'state/plasmatop/audit.jsonl'));

describe.each(RELEASES)('the audit log of %s', (release) => {
  it('gives what audit --json printed, and belongs to its cluster', async () => {
    const { config } = install(release);
    const { entries, invalidLineCount } = await readFullAudit(config.audit.file);
    expect(jsonLinesOf(entries.map(auditJson).join('\n'))).toMatchObject(
      jsonLinesOf(storedText(release, 'output/audit.jsonl')),
    );
    expect(invalidLineCount).toBe(0);
    expect(entries.filter((entry) => !isOfCluster(entry, config.inventory))).toEqual([]);
  });

  it('gives the fields that audit --json leaves out', async () => {
    const { entries } = await readFullAudit(install(release).config.audit.file);
    for (const { id, isNamed, nodeId, pidStart, untilMs, cause, displayedVerb } of storedRecords(release)) {
      const entry = entries.find((one) => one.id === id);
      const { writer } = entry ?? {};
      expect([
        entry?.isNamed,
        entry?.nodeId,
        writer?.start,
        entry?.untilMs,
        entry?.cause,
        entry?.displayedVerb,
      ]).toEqual([isNamed, nodeId, pidStart, untilMs, cause, displayedVerb]);
    }
  });

  it('gives the maintenance that was listed, and the one that has not been ended', async () => {
    const { config } = install(release);
    const { entries } = await readFullAudit(config.audit.file);
    const { v: _v, state: _state, ...listed } = JSON.parse(storedText(release, 'output/maintenance.jsonl'));
    const untilListed = entries.slice(0, entries.findIndex(({ reason }) => reason === 'bad release') + 1);
    expect(maintenanceIn(untilListed, config).map(maintenanceJson)).toMatchObject([listed]);
    expect(maintenanceIn(entries, config).map(maintenanceJson)).toMatchObject([
      { target: 'node02', reason: 'new disk' },
    ]);
  });
});

type FieldOf<Record> = Record extends unknown ? keyof Record : never;

/** The simulated actions below do not have these fields, so only the type check fails if one is renamed. */
const RARE_FIELDS: readonly FieldOf<AuditRecord>[] = [
  'cause',
  'configTests',
  'customCommand',
  'displayedVerb',
  'drainCommands',
  'drains',
  'interrupted',
  'leftDrained',
  'notes',
  'retracted',
];

const fieldsOf = (records: readonly Json[]): ReadonlySet<string> =>
  new Set(
    records.flatMap((record) =>
      Object.keys(record)
        .filter((name) => !RARE_FIELDS.some((rare) => rare === name))
        .map((name) => `${record.phase}.${name}`),
    ),
  );

it('the records that are written today have every field that those of the releases have', async () => {
  const { run, audit, directory, clock } = simulate({ nodes: 2, speed: 20 });
  await run('restart', 'fiberlb', '--rolling', '--canary', '1s', '--confirm', 'fiberlb', '--reason', 'leak');
  const target = { kind: 'instance', service: 'fiberlb', node: 'node02' } as const;
  const request = { scopes: [{ target, runs: new Map([['fiberlb.service', 'a1']]) }], forMs: 60_000 };
  const policy = { readOnly: false };
  const log = openAudit(join(directory, 'audit.jsonl'));
  await clock.resolve(writeMaintenance(request, { policy, audit: log, cluster: 'demo', nowMs: clock.now() }));
  expect([...fieldsOf(RELEASES.flatMap(storedRecords)).difference(fieldsOf(audit()))]).toEqual([]);
});
