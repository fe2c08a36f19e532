/** Compares the demo's shell parser with the quoting of the console and with a real sh. */
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseScript } from '../../../../src/demo/shell/parse-script.ts';
import { remoteCommand, remoteSequence } from '../../../../src/model/text/shell-quote.ts';

const parseArgvs = (script: string): readonly (readonly string[])[] => {
  const parsed = parseScript(script);
  if (!parsed.ok) throw new Error(parsed.message);
  return parsed.commands.map((command) => command.argv);
};

const arbitraryArgument = fc
  .string({ unit: 'binary', maxLength: 12 })
  .map((each) => each.replaceAll('\0', ''));

describe('parseScript', () => {
  test('recovers exactly the arguments that remoteSequence quoted', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.array(arbitraryArgument, { minLength: 1, maxLength: 4 }), { minLength: 1, maxLength: 4 }),
        (commands) => {
          expect(parseArgvs(remoteSequence(commands))).toEqual(commands);
        },
      ),
    );
  });

  test('splits words as a real sh does', async () => {
    const piece = fc.constantFrom(
      'a',
      'b c',
      "'",
      '"',
      '\\',
      ' ',
      "'x y'",
      '"q \\" r"',
      '\\ ',
      '\\;',
      "it\\'s",
      '#',
    );
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 6 }), (pieces) => {
        const line = pieces.join('');
        const parsed = parseScript(`printf "%s\\n" ${line}`);
        fc.pre(parsed.ok && parsed.commands.length === 1);
        // printf reuses its format, and prints it once without arguments.
        const args = parsed.ok ? (parsed.commands[0]?.argv.slice(2) ?? []) : [];
        const expectedOutput = args.length === 0 ? '\n' : `${args.join('\n')}\n`;
        expect(
          execFileSync('/bin/sh', ['-c', `printf "%s\\n" ${line}`], { encoding: 'utf8', stdio: 'pipe' }),
        ).toBe(expectedOutput);
      }),
      { numRuns: 60 },
    );
  });

  test('parses the operators &&, ||, ; and newline between commands', () => {
    const parsed = parseScript('true && echo yes || echo no; hostname\nuptime');
    expect(parsed.ok && parsed.commands.map(({ operator, argv }) => [operator, argv[0]])).toEqual([
      [';', 'true'],
      ['&&', 'echo'],
      ['||', 'echo'],
      [';', 'hostname'],
      [';', 'uptime'],
    ]);
  });

  test('parses redirections to /dev/null and 2>&1', () => {
    const parsed = parseScript('systemctl status x 2>/dev/null; cat y 2>&1; echo z >/dev/null');
    expect(parsed.ok && parsed.commands.map(({ stdout, stderr }) => [stdout, stderr])).toEqual([
      ['out', 'null'],
      ['out', 'out'],
      ['null', 'err'],
    ]);
  });

  test.each([
    'ls | wc',
    'echo $HOME',
    'echo `id`',
    '(true)',
    'sleep 1 &',
    'cat < x',
    'echo > y',
    '&& true',
    "echo 'a",
    'echo "a',
  ])('refuses %s with an error message of sh', (script) => {
    const parsed = parseScript(script);
    expect(parsed.ok).toBe(false);
    expect(!parsed.ok && parsed.message).toMatch(/^sh: 1: /u);
  });

  test('finds no command in an empty remoteCommand', () => {
    expect(parseArgvs(remoteCommand([]))).toEqual([]);
  });
});
