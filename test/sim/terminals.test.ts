/**
 * Tests which colours and characters the console uses on different terminal types. The whole program runs against the
 * simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { NO_QUORUM } from '../helpers/screen-text.ts';
import { openSimulated } from './harness/simulated.ts';

const SMALL_TERMINAL = { columns: 80, rows: 24 };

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
])(
  'the environment %j with the flags %j shows an outage using only supported colours and characters',
  async (env, args, allowedColourCodes) => {
    const { screen } = await openSimulated({ ...SMALL_TERMINAL, scenario: 'quorum-loss', env, args });
    const isAscii = args.includes('--ascii') || env.TERM === 'linux';
    const [down, blocked] = isAscii ? 'X#' : '✖⊘';
    await screen.until(
      new RegExp(
        `chainfire +${down} ${NO_QUORUM}.*flaredb +chainfire +${blocked} blocked +by chainfire`,
        'su',
      ),
    );
    await screen.press('right', 'down', 'enter', '2', '4', '?');
    const colours = coloursIn(screen.output());
    expect(colours.length > 0).toBe(allowedColourCodes !== undefined);
    expect(colours.filter((code) => !allowedColourCodes?.test(code))).toEqual([]);
    expect(/\P{ASCII}/u.test(screen.output())).toBe(!isAscii);
  },
);

it.each([
  ['dumb', 'TERM=dumb'],
  ['', 'TERM is not set'],
])(
  'with TERM=%j, the console prints plain lines and explains why it cannot draw the screen',
  async (TERM, reason) => {
    const { screen } = await openSimulated({ env: { TERM } });
    expect(screen.output()).toContain(`${reason}: this terminal cannot show the screen`);
    expect(screen.output()).toMatch(/^[\d-]+ \d\d:\d\d:\d\d {2}ok {2}All 9 services/mu);
    expect(screen.output()).not.toContain('\u001b');
  },
);
