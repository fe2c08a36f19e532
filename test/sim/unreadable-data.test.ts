/** Tests what the commands and the console do with stored data that are damaged, or from a newer version. */

import {
  appendFileSync,
  chmodSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { loadConfig } from '../../src/config/load.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { RELEASES_FOLDER } from '../releases/releases.ts';
import { selectOnNode02, withoutLayout } from './act/helpers.ts';
import { EXIT } from './harness/exit-codes.ts';
import { simulate } from './harness/simulated.ts';

const DAMAGED = 'is damaged, or has an unknown format';
const NEWER = 'is from a newer version of plasmatop: upgrade plasmatop, or move away';

const withDamagedHistory = () => {
  const simulation = simulate({ speed: 10 });
  const { directory, stateHome } = simulation;
  const file = join(directory, 'plasmatop.yaml');
  const loaded = loadConfig({ env: { XDG_STATE_HOME: stateHome }, cwd: directory, home: directory, file });
  const path = loaded.ok ? loaded.config.record.historyFile : '';
  mkdirSync(dirname(path), { mode: 0o700 });
  writeFileSync(path, '[{"name":', { mode: 0o600 });
  const stderr = `plasmatop: the history of replicas ${DAMAGED}: restore or move away ${path}`;
  return { ...simulation, stderr };
};

it('status prints its verdict and one sentence, and keeps the exit code of a fault', async () => {
  const { run, onNode, stderr } = withDamagedHistory();
  expect(await run('status')).toEqual({
    exitCode: EXIT.noInput,
    stdout: expect.stringMatching(HEALTHY),
    stderr,
  });
  await onNode('node02', 'sudo systemctl stop fiberlb');
  const { stdout, ...result } = await run('status', '--json');
  expect([JSON.parse(stdout).verdict, result]).toEqual(['degraded', { exitCode: 1, stderr }]);
});

it('the console opens, keeps saying what it cannot read, and asks for the name before an action', async () => {
  const { open, clock } = withDamagedHistory();
  const screen = await open([], { columns: 80, rows: 24 });
  await screen.until(HEALTHY);
  await clock.advance(30_000);
  expect(screen.text()).toContain('UNREADABLE DATA');
  expect(screen.text()).toContain('the history of replicas is damaged');
  await selectOnNode02(screen, 'fiberlb');
  await screen.press('r');
  expect(withoutLayout(await screen.until('Type "fiberlb"'))).toMatch(
    /the history of replicas could not be read/iu,
  );
  expect(await screen.stop()).toBe(EXIT.noInput);
});

it('a state folder that others may change gets one warning, and fails neither status nor a plain yes', async () => {
  const { run, stateHome } = withDamagedHistory();
  chmodSync(stateHome, 0o777);
  const stderr = `plasmatop: what earlier runs have stored is not used, because everybody may write to the folder ${stateHome}: chmod o-w ${stateHome}, or set XDG_STATE_HOME to a folder of your own`;
  expect(await run('status')).toMatchObject({ exitCode: 0, stderr });
  expect(await run('restart', 'fiberlb@node02', '--yes')).toMatchObject({ exitCode: 0, stderr });
});

it('the console ends its alarm when a file of the audit log no longer fails to be read', async () => {
  const { open, directory } = simulate({ speed: 10 });
  const path = join(directory, 'audit.jsonl.1');
  mkdirSync(path);
  const screen = await open([]);
  await screen.until('UNREADABLE DATA');
  rmdirSync(path);
  writeFileSync(path, '');
  await screen.until(/^(?!.*UNREADABLE DATA)/su);
  expect(await screen.stop()).toBe(0);
});

it('a torn record of the audit log is no alarm, but a damaged one fails each reader and a plain yes', async () => {
  const { run, directory } = simulate({ speed: 10 });
  const path = join(directory, 'audit.jsonl');
  writeFileSync(path, '{"v":1,"phase":"int', { mode: 0o600 });
  expect(await run('restart', 'fiberlb@node02', '--yes')).toMatchObject({ exitCode: 0, stderr: '' });
  expect(await run('audit')).toMatchObject({
    exitCode: 0,
    stderr: 'plasmatop: 1 line of the audit log is not valid and was skipped',
  });

  appendFileSync(path, 'nonsense\n');
  const stderr = `plasmatop: the audit log ${DAMAGED}: repair or remove line 4 of ${path}`;
  const failure = { exitCode: EXIT.noInput, stderr };
  expect(await run('audit')).toEqual({
    ...failure,
    stdout: expect.stringContaining('restart fiberlb@node02'),
  });
  expect(await run('maintenance', 'list')).toMatchObject(failure);
  expect(await run('status')).toMatchObject(failure);
  expect(await run('restart', 'fiberlb@node01', '--yes')).toMatchObject({
    exitCode: EXIT.notPermitted,
    stdout: expect.stringMatching(/the audit log could not be read/iu),
    stderr: expect.stringContaining(stderr),
  });
});

it.each([
  ['of a newer version', (text: string) => text.replace(/"version":\d+/u, '"version":99'), NEWER],
  [
    'with an unknown shape',
    (text: string) => text.replace('"facts":', '"data":'),
    `${DAMAGED}: restore or move away`,
  ],
])('report and replay fail with one sentence on a recording %s', async (_, change, sentence) => {
  const { start, run, clock, stateHome } = simulate();
  const recorder = start('record');
  await clock.advance(10_000);
  await recorder.stop();
  const [path = ''] = globSync(join(stateHome, 'plasmatop/recordings/*/*.gz'));
  writeFileSync(path, gzipSync(change(gunzipSync(readFileSync(path)).toString())));
  const failure = {
    exitCode: EXIT.noInput,
    stdout: '',
    stderr: `plasmatop: the recording ${sentence} ${path}`,
  };
  expect(await run('report')).toEqual(failure);
  expect(await run('report', dirname(path))).toEqual(failure);
  expect(await run('replay')).toEqual(failure);
});

it('a report of the readable part of a recording says that it may be incomplete, and fails', async () => {
  const { start, run, clock, onNode, stateHome } = simulate();
  const recorder = start('record');
  await clock.advance(10_000);
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await clock.advance(10_000);
  await recorder.stop();
  const [path = ''] = globSync(join(stateHome, 'plasmatop/recordings/*/*.gz'));
  writeFileSync(path.replace(/_[\w-]+_\d+\./u, '_other_9.'), 'nonsense');
  expect(await run('report', '--since', '1h')).toMatchObject({
    exitCode: EXIT.noInput,
    stdout: expect.stringMatching(
      /This report may be incomplete, because the recording is damaged.*FiberLB/su,
    ),
  });
});

it('a replay leaves the history of replicas alone', async () => {
  const { open, stateHome } = simulate();
  const [folder = ''] = globSync(join(RELEASES_FOLDER, '0.1.0/state/plasmatop/recordings/*/'));
  const screen = await open(['replay', folder, '--speed', '10']);
  await screen.until(/redis-server .*primary node03/u);
  expect(await screen.stop()).toBe(0);
  expect(globSync(join(stateHome, 'plasmatop/clusters/*'))).toEqual([]);
});
