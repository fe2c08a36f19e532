/** Tests the copy of a recording in which a command fails. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { copyAnonymised } from '../../../../src/commands/replay/anonymise.ts';
import { fileName } from '../../../../src/history/recording/format.ts';
import { momentsOf } from '../../../../src/history/recording/play.ts';
import { linesOf } from '../../../../src/history/recording/spans.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { topologyOf } from '../../../unit/diagnose/shop.ts';
import { fail, START, worldOf } from '../../../unit/diagnose/world.ts';
import { recorded } from '../../../unit/history/recording/replayed.ts';

it('keeps the exit code of a command, but neither its words nor its output', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-copy-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const topology = topologyOf(
    'name: t\nservices: [{ name: a, unit: a.service, checks: [{ id: c, kind: command, run: [id, acme] }] }]',
  );
  const batches = [START + 1000, START + 2000].map((nowMs) => {
    const result = {
      ...fail(nowMs, 'status'),
      ok: false,
      answer: { kind: 'text', body: 'EACME', json: { exit: 3 } },
      failure: { kind: 'status', detail: 'EACME' },
    } as const;
    return { nowMs, observations: [{ kind: 'probe', check: 'a@node01#c', result } satisfies Observation] };
  });
  const name = fileName({ startMs: START, writer: 'w', number: 1 });
  const { files } = recorded(worldOf(1, undefined, topology), batches);
  writeFileSync(join(directory, name), gzipSync(files.join('')));
  await copyAnonymised(directory, join(directory, 'copy'));
  const { lines } = await linesOf(join(directory, 'copy', name));
  expect(lines.join()).not.toMatch(/acme/iu);
  const [instance] = [...momentsOf(lines)].at(-1)?.cluster.instances.values() ?? [];
  expect(instance?.checks[0]?.reason).toMatchObject({ code: 'exit 3' });
});
