/** Tests a typed command that runs on one node at a time. The whole program runs in virtual time. */

import { expect, it } from 'vitest';
import { EXIT } from '../harness/exit-codes.ts';
import { openSimulated, simulate } from '../harness/simulated.ts';
import { confirmDialog, expectNoActionRan } from './helpers.ts';

it('a patch stops at the node on which its command fails, and shows the output of that node', async () => {
  const { screen, fakeSsh, audit } = await openSimulated({ columns: 120, rows: 50, speed: 4 });
  const reachedNodes: string[] = [];
  fakeSsh.intercept = ({ node, line }) => {
    if (!line.endsWith(' sh update')) return undefined;
    reachedNodes.push(node);
    return reachedNodes.length === 1
      ? { out: 'done\n', err: '', code: 0 }
      : { out: 'disk full\n', err: '', code: 100 };
  };
  await screen.press('g', '!', 'update', 'enter', 'ctrl-o');
  const [, name = ''] = /Type "(.+?)" to continue/u.exec(await screen.until(/Patch .*Type "/su)) ?? [];
  await screen.press(name);
  await confirmDialog(screen);

  const page = await screen.until('was not touched', 300_000);
  expect(reachedNodes).toHaveLength(2);
  expect(page).toMatch(new RegExp(`${reachedNodes[1]} \\(1\\): exit 100.*\\s+disk full`, 'u'));
  expect(audit().flatMap(({ outcome }) => outcome ?? [])).toEqual(['succeeded', 'failed', 'stopped']);
});

it('plasmatop run prints the output of each node, and needs the name for an unknown command', async () => {
  const simulation = simulate();
  const unconfirmed = await simulation.run('run', 'update', 'node02', '--yes');
  expect(unconfirmed.exitCode).toBe(EXIT.notPermitted);
  expectNoActionRan(simulation);

  const { exitCode, stdout } = await simulation.run(
    'run',
    'uname',
    'iam',
    '--all-at-once',
    '--yes',
    '--json',
  );
  const outputs = stdout.split('\n').flatMap((line) => {
    const { kind, node, text } = JSON.parse(line);
    return kind === 'output' ? `${node} ${text.trim()}` : [];
  });
  expect(outputs.toSorted()).toEqual(['node01 Linux', 'node02 Linux', 'node03 Linux']);
  expect(exitCode).toBe(0);
});

it.each([
  ['run', 'uname', 'node02'],
  ['run', 'uname', 'node02', '--rolling'],
  ['reboot', 'node02'],
  ['drain', 'node02'],
  ['undrain', 'node02'],
])('read-only mode refuses %s', async (...args) => {
  const simulation = simulate();
  const { exitCode } = await simulation.run(...args, '--read-only', '--confirm', 'node02');
  expect(exitCode).toBe(EXIT.notPermitted);
  expectNoActionRan(simulation);
});
