/** Tests how the command line is parsed into a command, flags and arguments, and the errors for invalid input. */

import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Refusal } from '../../../../src/commands/command.ts';
import { tokenise } from '../../../../src/commands/command-line/check-arguments.ts';
import { type Flags, InvalidValue } from '../../../../src/commands/command-line/flags.ts';
import { COMMANDS, loadCommand } from '../../../../src/commands/command-line/list.ts';
import { allFlags, parseCommandLine } from '../../../../src/commands/command-line/parse.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { refusalText } from '../../../helpers/refusal.ts';

const processTitles = () => [process.title, readFileSync('/proc/self/cmdline', 'utf8')];
const INITIAL_TITLES = process.platform === 'linux' ? processTitles() : undefined;

const parse = async (...argv: string[]) => {
  const { name, flags, args } = await parseCommandLine(argv);
  return { command: name, flags, args };
};
/** Returns the error message for these arguments, or "accepted". */
const parseError = (...argv: string[]): Promise<string> =>
  parseCommandLine(argv).then(() => 'accepted', refusalText);

/** The values that Node's parser reads from the arguments of `restart`. */
const expectedFor = (argv: readonly string[], definitions: Flags) => {
  const flags: Record<string, unknown> = {};
  const args: string[] = [];
  for (const token of tokenise(argv, definitions)) {
    if (token.kind === 'positional') args.push(token.value);
    if (token.kind !== 'option') continue;
    flags[token.name] =
      token.name === 'node' ? [flags.node ?? [], token.value].flat() : (token.value ?? true);
  }
  return { flags, args };
};

/** Asserts that a switch is read as true, and that the value 007 is read or refused as the flag's type says. */
const expectFlagIsRead = async (
  command: string,
  name: string,
  { type, many }: ReturnType<typeof allFlags>[string],
): Promise<void> => {
  if (type === undefined) expect((await parse(command, `--${name}`)).flags).toEqual({ [name]: true });
  else {
    const value = type.read('007');
    const argument = `--${name}=007`;
    if (value instanceof InvalidValue)
      expect(await parseError(command, argument)).toContain(`--${name} 007 is not`);
    else expect((await parse(command, argument)).flags).toEqual({ [name]: many ? [value] : value });
  }
};

describe('the command line parser', () => {
  it('a command line without a command selects the console (watch)', async () => {
    expect(await parse()).toEqual({ command: 'watch', flags: {}, args: [] });
    expect((await parse('--read-only')).flags).toEqual({ 'read-only': true });
  });

  it('the parser reads flags with and without =, short flags and arguments', async () => {
    expect(await parse('status', '--json', '-c', 'a.yaml')).toEqual({
      command: 'status',
      flags: { json: true, config: 'a.yaml' },
      args: [],
    });
    expect((await parse('demo', '--nodes=5')).flags).toEqual({ nodes: 5 });
    expect((await parse('logs', 'iam')).args).toEqual(['iam']);
  });

  it('the parser finds the command after flags and their values', async () => {
    expect((await parse('--config', '/tmp/demo.yaml', 'status')).command).toBe('status');
    expect(await parse('-c', 'status', 'status', '--json')).toEqual({
      command: 'status',
      flags: { config: 'status', json: true },
      args: [],
    });
    expect(await parse('--config', 'status')).toEqual({
      command: 'watch',
      flags: { config: 'status' },
      args: [],
    });
    expect((await parse('--ascii', 'logs', 'iam')).args).toEqual(['iam']);
    expect(await parse('--verb', 'stop', 'audit')).toMatchObject({
      command: 'audit',
      flags: { verb: 'stop' },
    });
    expect(await parseError('--nodes', 'a', 'trust')).toContain('unknown flag "--nodes"');
  });

  it('the parser refuses flags that a command does not have', async () => {
    expect(await parseError('demo', '--topology', 'x')).toContain('demo takes no --topology. Remove it');
    expect(await parseError('--config', 'x', 'completion', 'bash')).toContain(
      'completion takes no --config. Remove it',
    );
    expect(await parseError('demo', '--config', 'x')).toContain(
      'unknown flag "--config". Did you mean --config-out?',
    );
  });

  it('an unknown argument is treated as a node name, unless the argument resembles a command', async () => {
    expect(await parse('log1', '--read-only', 'ops@db')).toEqual({
      command: 'watch',
      flags: { nodes: 'log1,ops@db', 'read-only': true },
      args: [],
    });
    expect((await parse('watch', '--nodes', 'a', 'b')).flags).toEqual({ nodes: 'a,b' });
    expect(await parseError('mail')).toContain('If it is a node: plasmatop watch mail');
    expect((await parse('watch', 'mail')).flags).toEqual({ nodes: 'mail' });
    expect((await parse('watch', 'help')).flags).toEqual({ nodes: 'help' });
    expect(await parseError('node01', 'status')).toContain('the command status must come first');
  });

  it('a word with which other tools run a command is not taken for a node', async () => {
    for (const word of ['exec', 'ssh'])
      expect(await parseError(word, 'node02', 'id')).toContain('plasmatop run');
  });

  it('a misspelt command or flag is refused with the nearest match as a suggestion', async () => {
    expect(await parseError('--timeout', '5m', 'wiat')).toContain('unknown command "wiat"');
    expect(await parseError('statsu')).toContain('unknown command "statsu". Did you mean status?');
    expect(await parseError('--readonly')).toContain('unknown flag "--readonly". Did you mean --read-only?');
    expect(await parseError('demo', '--scenari', 'x')).toContain('Did you mean --scenario?');
  });

  it.each([
    ['rerun join@node01 --yes', 'plasmatop restart'],
    ['--timeout 5m bring-up node01', 'plasmatop start'],
    ['reset-failed node01', 'plasmatop systemctl reset-failed'],
    ['kill --help', 'plasmatop systemctl kill'],
  ])(
    'a verb that is not a command, as in "%s", is refused with the command to use instead',
    async (line, replacement) => {
      expect(await parseError(...line.split(' '))).toContain(replacement);
    },
  );

  it('the parser refuses an invalid positional argument, and suggests the nearest value', async () => {
    expect(await parseError('completion', 'fosh')).toBe(
      'fosh is not a shell with completion. did you mean fish?',
    );
  });

  it('the parser accepts a negative number as the value of --boot, but not of --lines', async () => {
    expect((await parse('logs', 'iam', '-b', '-1')).flags).toEqual({ boot: -1 });
    expect(await parseError('logs', 'iam', '-b', '--json')).toContain('--boot needs a value');
    expect(await parseError('logs', 'iam', '-n', '-5')).toContain('--lines needs a value');
  });

  it('the parser refuses missing, repeated and extra values', async () => {
    expect(await parseError('--config')).toContain('--config needs a value');
    expect(await parseError('--config', '--ascii')).toContain('--config needs a value');
    expect(await parseError('--ascii=yes')).toContain('--ascii takes no value');
    expect(await parseError('-c', 'a', '-c', 'b')).toContain('--config is given twice');
    expect(await parseError('completion', 'bash', 'flaredb')).toContain('"flaredb" is one argument too many');
  });

  it('the parser refuses a value for a switch, and a flag without its value', async () => {
    for (const value of ['yes', '1', 'TRUE', 'true', 'no', '']) {
      expect(await parseError('restart', 'iam', `--dry-run=${value}`)).toContain('--dry-run takes no value');
    }
    expect(await parseError('restart', 'iam', '--node')).toContain('--node needs a value');
    expect(await parseError('restart', 'iam', '--node', '--yes')).toContain('--node needs a value');
    expect(await parseError('restart', 'iam', '--no-yes')).toContain('unknown flag "--no-yes"');
  });

  it('the parser keeps flag values exactly as typed, and reads combined short flags', async () => {
    expect((await parse('discover', '--out', '-')).flags.out).toBe('-');
    expect((await parse('restart', 'iam', '--reason', '"a disk"')).flags.reason).toBe('"a disk"');
    expect((await parse('logs', 'iam', '-fn50')).flags).toEqual({ follow: true, lines: 50 });
  });

  it('the parser collects the values of a repeatable flag, and any number of targets', async () => {
    const { flags, args } = await parse('restart', 'iam', '--node', 'a', 'flaredb', '--node=b', '-y');
    expect(flags).toEqual({ node: ['a', 'b'], yes: true });
    expect(args).toEqual(['iam', 'flaredb']);
    expect((await parse('restart', 'iam', '--node', 'a')).flags.node).toEqual(['a']);
    expect(await parseError('restart', 'iam', '--node')).toContain('--node needs a value');
    expect(await parseError('restart', 'iam', '--timeout', '1s', '--timeout', '2s')).toContain(
      'is given twice',
    );
  });

  it('the parser does not mistake names of Object.prototype for flags or commands', async () => {
    expect((await parse('constructor')).flags).toEqual({ nodes: 'constructor' });
    expect(await parseError('--constructor')).toContain('unknown flag');
    expect(await parseError('--__proto__=1')).toContain('unknown flag');
  });

  it('the parser reads --no-color as a flag, not as a negation', async () => {
    expect((await parse('--no-color', '--ascii')).flags).toEqual({ 'no-color': true, ascii: true });
  });

  it('the parser passes on any value and any argument unchanged', async () => {
    const piece = fc.constantFrom(
      ...`- -- --x= = " ' "a" 'a' 007 1e3 0x10 -5 . , true false __proto__`.split(' '),
      '',
      ' ',
      '\n',
    );
    const trickyText = fc.oneof(
      piece,
      fc.array(piece, { maxLength: 4 }).map((pieces) => pieces.join('')),
      fc.string({ unit: 'binary' }),
    );
    const trickyTexts = fc.array(trickyText, { minLength: 1, maxLength: 3 });
    await fc.assert(
      fc.property(
        trickyText,
        trickyTexts,
        trickyTexts,
        fc.boolean(),
        async (reason, node, args, isValueSeparate) => {
          const flag = (name: string, value: string): string[] =>
            (isValueSeparate || /^(?:["']|$)/u.test(value)) && !/^-./su.test(value)
              ? [`--${name}`, value]
              : [`--${name}=${value}`];
          const flags = [
            ...flag('reason', reason),
            ...node.flatMap((nodeName) => flag('node', nodeName)),
            '--yes',
          ];
          expect(await parse('restart', ...flags, '--', ...args)).toEqual({
            command: 'restart',
            flags: { reason, node, yes: true },
            args,
          });
        },
      ),
      { numRuns: caseCount(1000) },
    );
  });

  it.each([
    ['restart iam --dry-run false', '--dry-run takes no value. Remove "false"'],
    ['restart iam -y true', '--yes takes no value. Remove "true"'],
    ['logs iam -perr', 'Write -p err'],
    ['status -c=a.yaml', 'Write -c a.yaml'],
    ['restart iam --reason="disk"', `write --reason '"disk"'`],
    ['restart iam --node=', '--node needs a value'],
    ['restart iam -', 'Remove the dash'],
    ['restart iam -y-', 'Remove the dash'],
    ['restart iam --dryRun', 'Did you mean --dry-run?'],
  ])(
    'a command line that the meow library would misread is refused with a correction: %s',
    async (line, args) => {
      expect(await parseError(...line.split(' '))).toContain(args);
    },
  );

  it("every accepted command line yields the same flags and arguments as with Node's parser", async () => {
    const definitions = allFlags(await loadCommand('restart'));
    const argument = fc.constantFrom(
      ...'-y -yy -y- -c -yc -c5 -yc007 -c-1 -cy -c=a -c- --dry-run --no-color --node --reason'.split(' '),
      ...'--node=a --node= --node=-- --reason=- --reason=a=-1 --reason="a" - -- -1 true false a 1e3 "a"'.split(
        ' ',
      ),
      '',
    );
    await fc.assert(
      fc.property(fc.array(argument, { maxLength: 5 }), async (argv) => {
        const result = await parseCommandLine(['restart', ...argv]).then(
          ({ flags, args }) => ({ flags, args }),
          (error: unknown) => error,
        );
        if (!(result instanceof Refusal)) expect(result).toEqual(expectedFor(argv, definitions));
      }),
      { numRuns: caseCount(2000) },
    );
  });

  it('the parser reads every flag of every command', async () => {
    for (const command of COMMANDS) {
      for (const [name, flag] of Object.entries(allFlags(await loadCommand(command)))) {
        await expectFlagIsRead(command, name, flag);
      }
    }
  });

  it.runIf(INITIAL_TITLES !== undefined)(
    'the parser does not change the process title that `ps` shows',
    async () => {
      await parse('--ascii');
      expect(processTitles()).toEqual(INITIAL_TITLES);
    },
  );

  it('the parser never crashes on arbitrary arguments', async () => {
    await fc.assert(fc.property(fc.array(fc.string()), async (argv) => (await parseError(...argv)) !== ''));
  });
});
