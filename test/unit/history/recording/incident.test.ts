/** Tests which recordings `plasmatop demo --recording` refuses, and what it advises. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readIncident } from '../../../../src/commands/replay/incident.ts';
import { incidentNotice, incidentText } from '../../../../src/commands/replay/incident-text.ts';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { type World, worldOf } from '../../diagnose/world.ts';
import { recordingConsole } from './recording-console.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-incident-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const record = async (down: readonly string[], world?: World): Promise<void> => {
  const { poll, close } = recordingConsole({ directory }, world);
  for (let count = 0; count < 10; count += 1) poll();
  for (let count = 0; count < 10; count += 1) poll(down);
  await close();
};
const read = () => readIncident(directory, undefined, builtinTopology(), Date.now());

test('an empty directory, and a directory that does not exist', async () => {
  const remedy = expect.stringContaining('~/.local/state/plasmatop/recordings') as unknown;
  expect(await read()).toEqual({ problem: `${directory}: there is no recording`, remedy });
  const missing = await readIncident(join(directory, 'none'), undefined, builtinTopology(), Date.now());
  expect(missing).toMatchObject({ problem: expect.stringContaining('no such file') as unknown, remedy });
});

test('a recording of another version, and a damaged one', async () => {
  await record(['iam@node02']);
  const path = join(directory, readdirSync(directory)[0] ?? '');
  const text = gunzipSync(readFileSync(path)).toString();
  writeFileSync(path, gzipSync(text.replace('"version":1', '"version":9')));
  expect(await read()).toMatchObject({ problem: expect.stringContaining('another version') as unknown });
  writeFileSync(path, 'not packed');
  expect(await read()).toMatchObject({ problem: expect.stringContaining('it is damaged') as unknown });
});

test('a recording without a failure', async () => {
  await record([]);
  expect(await read()).toEqual({
    problem: `${directory}: nothing failed in this recording`,
    remedy: expect.stringContaining('plasmatop demo --scenario') as unknown,
  });
});

test('a recording of a failure that cannot be simulated', async () => {
  // Without ssh, nobody knows what became of the unit.
  await record(['iam@node02']);
  expect(await read()).toMatchObject({
    problem: expect.stringMatching(/can simulate nothing of this: iam on node02: /u) as unknown,
    remedy: `plasmatop replay ${directory} shows the recording`,
  });
});

test('a cluster of other services', async () => {
  const topology = builtinTopology();
  await record(
    ['iam@node02'],
    worldOf(3, undefined, { ...topology, services: topology.services.slice(0, 3) }),
  );
  expect(await read()).toMatchObject({
    problem: expect.stringMatching(
      /simulates only PlasmaCloud, and the services differ in plasmavmc/u,
    ) as unknown,
  });
});

test('what is left out is said at the start', () => {
  const scenario = { name: 'recorded', begins: 'settled', timeline: [], certificates: new Map() } as const;
  const incident = {
    ...{ scenario, nodes: ['node01'], began: '2026-12-24 03:00:12' },
    ...{ simulated: ['iam on node01: failed, exit 1'], leftOut: ['k8shost on node01: 503'] },
  };
  expect(incidentText(incident)).toBe(
    'The incident of 2026-12-24 03:00:12:\n  iam on node01: failed, exit 1\nLeft out:\n  k8shost on node01: 503\n',
  );
  expect(incidentNotice(incident)).toBe(
    'the incident of 2026-12-24 03:00:12, without k8shost on node01: 503',
  );
});
