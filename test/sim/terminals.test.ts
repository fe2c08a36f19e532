import { expect, it } from 'vitest';
import { NO_QUORUM } from '../helpers/screen-text.ts';
import { openSimulated } from './harness/simulated.ts';

const SMALL = { columns: 80, rows: 24 };

/** The parameters of all codes for a foreground or background colour: basic, bright, one of 256, or true colour. */
const coloursIn = (output: string): readonly string[] =>
  [...output.matchAll(/\u001b\[((?:[34][0-8]|9[0-7]|10[0-7])(?:;[\d;]+)?)m/gu)].map(([, code]) => code ?? '');

const TERM = 'xterm-256color';

it.each<[Record<string, string>, string[], RegExp | undefined]>([
  [{ TERM, COLORTERM: 'truecolor' }, [], /^[34]8;2;/u],
  [{ TERM: 'screen-256color' }, [], /^[34]8;5;/u],
  [{ TERM: 'screen.xterm-256color', COLORTERM: 'truecolor', STY: '1.jump' }, [], /^[34]8;5;/u],
  [{ TERM: 'vt100' }, ['--ascii', '--no-color'], undefined],
  [{ TERM: 'linux' }, [], /^[39]\d$/u],
  [{ TERM, NO_COLOR: '1' }, [], undefined],
  [{ TERM, FORCE_COLOR: '4' }, ['--no-color'], undefined],
])('%j with %j shows the same facts, in the colours that it has', async (env, args, colour) => {
  const { screen } = await openSimulated({ ...SMALL, scenario: 'quorum-loss', env, args });
  const isAscii = args.includes('--ascii') || env.TERM === 'linux';
  const [down, blocked] = isAscii ? 'X#' : '✖⊘';
  await screen.until(
    new RegExp(`chainfire +${down} ${NO_QUORUM}.*flaredb +${blocked} blocked +by chainfire`, 'su'),
  );
  await screen.press('right', 'down', 'enter', '2', '4', '?');
  const colours = coloursIn(screen.output());
  expect(colours.length > 0).toBe(colour !== undefined);
  expect(colours.filter((code) => !colour?.test(code))).toEqual([]);
  expect(/\P{ASCII}/u.test(screen.output())).toBe(!isAscii);
});

it.each([
  ['dumb', 'TERM=dumb'],
  ['', 'TERM is not set'],
])('TERM=%j gets lines of text, and the reason why there is no screen', async (TERM, says) => {
  const { screen } = await openSimulated({ env: { TERM } });
  expect(screen.output()).toContain(`${says}: this terminal cannot show the screen`);
  expect(screen.output()).toMatch(/^[\d-]+ \d\d:\d\d:\d\d {2}ok {2}All 9 services/mu);
  expect(screen.output()).not.toContain('\u001b');
});
