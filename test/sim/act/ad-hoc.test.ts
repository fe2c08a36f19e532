/** Tests the key `!` in the whole program. test/io/app/ad-hoc.test.ts has the real shells. */
import { expect, it } from 'vitest';
import { LOST_QUORUM } from '../../helpers/screen-text.ts';
import { openSimulated, type Screen } from '../harness/simulated.ts';
import { expectUntouched, plain, sayYes } from './helpers.ts';

const SMALL = { columns: 80, rows: 24 };

/** Types and confirms a command. Returns the text of its confirmation. */
const run = async (screen: Screen, line: string): Promise<string> => {
  await screen.press('!', line);
  const text = await screen.press('enter');
  await screen.press(/Type (.+?) to continue/u.exec(text)?.[1] ?? '');
  await sayYes(screen);
  return plain(text.slice(text.indexOf('Run `')));
};

it('groups the output at once during an outage, although the command fails on some nodes', async () => {
  const { screen, audit } = await openSimulated({ ...SMALL, scenario: 'quorum-loss' });
  await screen.until(LOST_QUORUM);
  const line = `echo ${'x'.repeat(80)} >/dev/null; uname -r; systemctl is-active chainfire >/dev/null`;
  const confirmation = await run(screen, line);
  expect(confirmation).toMatch(/effect of this command is unknown.*node\[01-03\], all at once/u);
  expect(confirmation).not.toMatch(/restart|quorum|impact/u);
  await screen.until(/node\[02-03\] \(2\): exit 3\s+6\.1\.0\S+\s+node01 \(1\): exit 0/u, 1000);
  await screen.until('ended with errors', 1000);
  const intents = audit().filter(({ phase }) => phase === 'intent');
  expect(intents.map(({ commands }) => commands)).toEqual(
    Array(3).fill([['timeout', '-k', '2', '30', 'sh', '-c', line]]),
  );
});

it('shows the other nodes while one is unreachable and one does not finish', async () => {
  const { screen, wires, clock } = await openSimulated({ scenario: 'node-loss' });
  await clock.advance(60_000);
  wires.intercept = ({ node, line }) =>
    node === 'node01' && line.endsWith('-c uname') ? { out: '', err: '' } : undefined;
  await screen.press('g');
  expect(await run(screen, 'uname')).toMatch(/on 2 of 3 nodes.*skips node02/u);
  await screen.until(
    /node01 \(1\): no result yet\s+node02 \(1\): not run.*node03 \(1\): exit 0\s+Linux/su,
    1000,
  );
  await screen.until('node01 (1): no result in time');
});

it('runs on the selected node, or else only on the marked nodes', async () => {
  const { screen } = await openSimulated(SMALL);
  await screen.press('2');
  await run(screen, 'uname');
  await screen.until(/node01 \(1\): exit 0\s+Linux/u, 1000);
  await screen.press('esc', 'j', ' ', 'j', ' ', 'g');
  await run(screen, 'uname');
  await screen.until(/node\[02-03\] \(2\): exit 0\s+Linux/u, 1000);
  expect(await screen.press('esc', '!')).toContain('Run a command on node[02-03]');
});

it('runs nothing without a command, with a line that is too long, or without the name', async () => {
  const simulation = await openSimulated(SMALL);
  const { screen, clock } = simulation;
  expect(await screen.press('!', 'enter')).toContain('Type a command first');
  expect(await screen.press('x'.repeat(1001), 'enter')).toContain('at most 1000 characters');
  await screen.press('esc', '!', 'uname', 'enter');
  await clock.advance(2000);
  expect(await screen.press('ctrl-y')).toMatch(/type 3 nodes/iu);
  expectUntouched(simulation);
});

it('leaves out the nodes that the filter hides, and refuses to paste a part of a command', async () => {
  const { screen } = await openSimulated(SMALL);
  expect(await screen.press('/', 'node02', 'enter', '!')).toContain('Run a command on node02');
  const text = await screen.press('\u001b[200~ls /srv\t/tmp\u001b[201~');
  expect(text).toContain('Nothing was pasted');
  expect(text).not.toContain('ls /srv');
});
