/**
 * Tests the key `!`, which runs a typed shell command on nodes. The whole program runs against the simulated demo
 * cluster in virtual time. test/io/app/ad-hoc.test.ts uses real shells.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import { LOST_QUORUM } from '../../helpers/screen-text.ts';
import { newStateHome } from '../../helpers/state-home.ts';
import { HANGING_COMMAND } from '../harness/fake-ssh.ts';
import { openSimulated, type Screen } from '../harness/simulated.ts';
import { confirmDialog, expectNoActionRan, withoutLayout } from './helpers.ts';

const SMALL_TERMINAL = { columns: 80, rows: 24 };

/** Types and confirms a command. Returns the text of its confirmation. */
const runAdHocCommand = async (screen: Screen, line: string): Promise<string> => {
  await screen.press('!', line);
  const text = await screen.press('enter');
  const name = /Type "(.+?)" to continue/u.exec(text)?.[1];
  if (name !== undefined) await screen.press(name);
  await confirmDialog(screen);
  return withoutLayout(text.slice(text.indexOf('Run `')));
};

it('an ad hoc command runs during an outage, and groups the nodes by output and exit code', async () => {
  const { screen, audit } = await openSimulated({ ...SMALL_TERMINAL, scenario: 'quorum-loss' });
  await screen.until(LOST_QUORUM);
  const line = `echo ${'x'.repeat(80)} >/dev/null; /bin/uname -r; systemctl is-active chainfire >/dev/null`;
  const confirmation = await runAdHocCommand(screen, line);
  expect(confirmation).toMatch(/cannot tell what this command does.*node\[01-03\], all at once/u);
  expect(confirmation).not.toMatch(/restart|quorum|Users /u);
  await screen.until(/node\[02-03\] \(2\): exit 3\s+6\.1\.0\S+\s+node01 \(1\): exit 0/u, 1000);
  await screen.until(/node02: exit 3; 1 other step did not succeed/u, 1000);
  const intents = audit().filter(({ phase }) => phase === 'intent');
  expect(intents.map(({ commands }) => commands)).toEqual(
    Array(3).fill([['sh', '-c', line.replace(/x{80}/u, '***')]]),
  );
});

it('the result of an ad hoc command is its exit code, and makes no claim about health', async () => {
  const { screen, audit } = await openSimulated({ scenario: 'quorum-loss' });
  await screen.until(LOST_QUORUM);
  await runAdHocCommand(screen, 'uname');
  await screen.until('have ended with exit 0');
  const messages = audit().flatMap(({ message }) => message ?? []);
  expect(messages).toEqual([...Array(3).fill('exit 0'), 'node01, node02 and node03 have ended with exit 0']);
});

it('shows the result of a finished node while a second node is unreachable and a third hangs', async () => {
  const { screen, fakeSsh, clock } = await openSimulated({ scenario: 'node-loss' });
  await clock.advance(60_000);
  fakeSsh.intercept = ({ node, line }) =>
    node === 'node01' && line.endsWith(' sh uname') ? HANGING_COMMAND : undefined;
  await screen.press('g');
  expect(await runAdHocCommand(screen, 'uname')).toMatch(/on 2 of 3 nodes.*Skips node02/u);
  await screen.until(/node01 \(1\): running\s+node02 \(1\): not run.*node03 \(1\): exit 0\s+Linux/su, 1000);
  await clock.advance(45_000);
  expect(screen.text()).toContain('node01 (1): running');
  await screen.press(...paletteKeys('cancel'));
  await confirmDialog(screen);
  await screen.until('node01 (1): no exit after SIGTERM');
});

it('runs the command on the marked nodes, or on the selected node if none is marked', async () => {
  const { screen } = await openSimulated(SMALL_TERMINAL);
  await screen.press('2');
  await runAdHocCommand(screen, 'uname');
  await screen.until(/node01 \(1\): exit 0\s+Linux/u, 1000);
  await screen.press('esc', 'j', ' ', 'j', ' ', 'g');
  await runAdHocCommand(screen, 'uname');
  await screen.until(/node\[02-03\] \(2\): exit 0\s+Linux/u, 1000);
  expect(await screen.press('esc', '!')).toContain('Run a command on node[02-03]');
});

it('runs nothing if the command is empty or too long, or the confirmation text is not typed', async () => {
  const simulation = await openSimulated(SMALL_TERMINAL);
  const { screen, clock } = simulation;
  expect(await screen.press('!', 'enter')).toContain('Type a command first');
  expect(await screen.press('x'.repeat(1001), 'enter')).toContain('at most 1000 characters');
  await screen.press('esc', '!', 'uname >kernel', 'enter');
  await clock.advance(2000);
  expect(await screen.press('ctrl-y')).toMatch(/type "3 nodes"/iu);
  expectNoActionRan(simulation);
});

it('a command that only reads needs no typed name, and is audited like any other', async () => {
  const { screen, audit } = await openSimulated(SMALL_TERMINAL);
  const confirmation = await runAdHocCommand(screen, 'uname -r');
  expect(confirmation).toContain('only reads');
  expect(confirmation).not.toMatch(/Type "|unknown/u);
  await screen.until(/node\[01-03\] \(3\): exit 0/u, 1000);
  expect(audit().filter(({ phase }) => phase === 'intent')).toHaveLength(3);
});

it('a new filter replaces the old one, which the up arrow recalls', async () => {
  const { screen } = await openSimulated(SMALL_TERMINAL);
  await screen.press('/', 'node02', 'enter');
  expect(await screen.press('/', 'node03', 'enter', '!')).toContain('Run a command on node03');
  expect(await screen.press('esc', '/', 'up', 'up', 'enter', '!')).toContain('Run a command on node02');
});

it('skips nodes that the filter hides, and rejects a pasted command that contains a tab', async () => {
  const { screen } = await openSimulated(SMALL_TERMINAL);
  expect(await screen.press('/', 'node02', 'enter', '!')).toContain('Run a command on node02');
  const text = await screen.press('\u001b[200~ls /srv\t/tmp\u001b[201~');
  expect(text).toContain('Nothing was pasted');
  expect(text).not.toContain('ls /srv');
});

it('sends a password to the nodes, but keeps it out of the audit log and the recording', async () => {
  const stateHome = newStateHome();
  const { screen, fakeSsh, audit, clock } = await openSimulated({ env: { XDG_STATE_HOME: stateHome } });
  await runAdHocCommand(screen, "mysql -p'swordfish' shop");
  await screen.until('2 other steps did not succeed');
  await clock.advance(5000);
  await screen.stop();
  expect(fakeSsh.sent.filter(({ line }) => line.includes('swordfish'))).toHaveLength(3);
  const recording = readdirSync(stateHome, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => {
      const bytes = readFileSync(join(parentPath, name));
      return name.endsWith('.gz') ? gunzipSync(bytes) : bytes;
    })
    .join('\n');
  for (const stored of [JSON.stringify(audit()), recording]) {
    expect(stored.match(/mysql -p\*{3} \*{3}/u)).not.toBeNull();
    expect(stored.match(/.{0,40}swordfish/u)?.[0]).toBeUndefined();
  }
});
