/** Runs the script of the follow-ups on this machine, against real files and sockets, and explains what it finds. */

import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { deniedPathObstacle, programObstacle } from '../../../src/diagnose/follow-ups/paths.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { shellOn } from '../../../src/observe/collect/shell.ts';
import {
  accountIn,
  addressFactsIn,
  diskIn,
  pathFactsIn,
  portHolderIn,
} from '../../../src/observe/follow-ups/answers.ts';
import { ask } from '../../../src/observe/follow-ups/script.ts';
import { createLocalConnection } from '../../../src/observe/ssh/local-connection.ts';

const connection = createLocalConnection('here', 4, systemClock);
afterAll(connection.close);
const shell = shellOn(connection);

/** An account that owns none of the files. */
const STRANGER = { unit: 'app.service', paths: [], account: { uid: 54_321, gids: [54_321] } };

const newFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'pt-follow-ups-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  chmodSync(folder, 0o755);
  return folder;
};

const lookAt = async (path: string, startAgoMs = 0) => {
  const answers = await ask(shell, [
    ['path', path],
    ['program', path],
  ]);
  const facts = pathFactsIn(answers, path, startAgoMs);
  if (facts === undefined) throw new Error(`there is no answer about ${path}`);
  return { facts, lines: answers('program', path) };
};

it.each([
  ['#!/bin/sh\ntrue\n', 0o644, /^PATH is not executable \(mode 644, owner /u],
  ['#!/bin/sh\ntrue\n', 0o700, /may not run PATH \(mode 700/u],
  ['#!/bin/sh\r\ntrue\r\n', 0o755, /^PATH has Windows line endings$/u],
  ['#! /usr/bin/python1 -u\n', 0o755, /^\/usr\/bin\/python1, the interpreter of PATH, does not exist$/u],
  ['echo started\n', 0o755, /^PATH has no #! line$/u],
])('says why a program cannot be run: %j with the mode %i', async (text, mode, why) => {
  const path = join(newFolder(), 'start');
  writeFileSync(path, text);
  chmodSync(path, mode);
  expect(programObstacle(STRANGER, (await lookAt(path)).facts)?.why.replace(path, 'PATH')).toMatch(why);
});

it('prints the name of a missing interpreter on one line, whatever its backslashes mean to a shell', async () => {
  const path = join(newFolder(), 'start');
  writeFileSync(path, '#!/missing\\nname\n');
  expect((await lookAt(path)).lines).toContain('lacks </missing\\nname>');
});

it('names the first folder that is missing', async () => {
  const folder = newFolder();
  const { facts } = await lookAt(join(folder, 'releases', '7', 'run'));
  expect(programObstacle(STRANGER, facts)?.why).toMatch(`does not exist, nor does ${folder}/releases`);
});

it('allows a start only if a sound program has changed since the last one', async () => {
  const path = join(newFolder(), 'start');
  writeFileSync(path, '#!/bin/sh\ntrue\n', { mode: 0o755 });
  expect(programObstacle(STRANGER, (await lookAt(path)).facts)).toBeUndefined();
  expect(programObstacle(STRANGER, (await lookAt(path, 3_600_000)).facts)).toMatchObject({
    allowsStart: true,
  });
});

it('names the folder that an account may not enter, or write to', async () => {
  const folder = newFolder();
  mkdirSync(join(folder, 'private'), { mode: 0o700 });
  const whyDenied = async (...parts: string[]) =>
    deniedPathObstacle(STRANGER, (await lookAt(join(folder, ...parts))).facts)?.why;
  expect(await whyDenied('private', 'key')).toContain(`may not enter ${folder}/private (mode 700`);
  expect(await whyDenied('app.lock')).toContain(`may not write to ${folder} (mode 755`);
});

it.each([
  ['read or write to', 0o600, 'the access it needs to'],
  ['write to', 0o644, 'write to'],
  ['read', 0o622, 'read'],
])('says that an account may not %s a file', async (rights, mode, remedy) => {
  const path = join(newFolder(), 'dump');
  writeFileSync(path, '');
  chmodSync(path, mode);
  expect(deniedPathObstacle(STRANGER, (await lookAt(path)).facts)).toEqual({
    why: expect.stringContaining(`may not ${rights} ${path} (mode ${mode.toString(8)}`),
    remedy: expect.stringContaining(`${remedy} ${path}`),
  });
});

it.each([
  ['nohup ./server >log 2>&1 &', true],
  ['./server & echo $! >pid', true],
  ['cd /srv && ./server >log 2>&1', false],
  ['./server &>log', false],
  ['# ./server &', false],
])('sees whether a script starts a program in the background: %s', async (line, expected) => {
  const path = join(newFolder(), 'start');
  writeFileSync(path, `#!/bin/sh\n${line}\n`);
  expect((await lookAt(path)).lines?.includes('background')).toBe(expected);
});

it('prints nothing of the content of a file', async () => {
  const path = join(newFolder(), 'settings');
  writeFileSync(path, 'PASSWORD=swordfish\n');
  expect((await lookAt(path)).lines).toEqual(['text']);
});

it('does not send a subject with characters that the shell would interpret', async () => {
  const answers = await ask(shell, [
    ['path', '/tmp/a b'],
    ['path', '/tmp'],
  ]);
  expect(answers('path', '/tmp/a b')).toBeUndefined();
  expect(pathFactsIn(answers, '/tmp', 0)?.end).toBe('found');
});

it('finds out whether a user and a group exist', async () => {
  const answers = await ask(shell, [
    ['user', 'root'],
    ['user', 'no-such-user'],
    ['group', 'no-such-group'],
  ]);
  expect(accountIn(answers, 'root', [])).toMatchObject({ account: { uid: 0 } });
  expect(accountIn(answers, 'no-such-user', [])).toEqual({ isUserMissing: true });
  expect(accountIn(answers, 'root', ['no-such-group'])).toEqual({ isGroupMissing: true });
});

it('finds the holder of a port, and none once the port is free', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const lookAtPort = async () =>
    portHolderIn(await ask(shell, [['sockets', 'all']]), [port], { atMs: 0, units: [] });
  expect(await lookAtPort()).toMatchObject({ holder: { port, uid: process.getuid?.() } });
  await once(server.close(), 'close');
  expect(await lookAtPort()).toEqual({ candidates: [port] });
});

it('finds out whether the node has an address', async () => {
  expect(addressFactsIn(await ask(shell, [['addresses', 'all']]), ['127.0.0.1', '203.0.113.77'])).toEqual([
    { address: '127.0.0.1', exists: true },
    { address: '203.0.113.77', exists: false },
  ]);
});

it('finds the largest file, and the folder with the most files', async () => {
  const folder = newFolder();
  mkdirSync(join(folder, 'sessions'));
  for (const name of 'abcde') writeFileSync(join(folder, 'sessions', name), name);
  writeFileSync(join(folder, 'debug 1.log'), crypto.getRandomValues(new Uint8Array(65_536)));
  expect(diskIn(await ask(shell, [['disk', folder]]), folder)).toMatchObject({
    isFinished: true,
    largestFile: { path: join(folder, 'debug 1.log') },
    fullestFolder: { path: join(folder, 'sessions'), files: 5 },
  });
});
