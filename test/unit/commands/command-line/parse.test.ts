import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { InvalidValue } from '../../../../src/commands/command-line/flags.ts';
import { COMMANDS, loadCommand } from '../../../../src/commands/command-line/list.ts';
import { allFlags, parseCommandLine } from '../../../../src/commands/command-line/parse.ts';
import { cases } from '../../../helpers/cases.ts';
import { refusalText } from '../../../helpers/refusal.ts';

const shownByPs = () => [process.title, readFileSync('/proc/self/cmdline', 'utf8')];
const AT_START = process.platform === 'linux' ? shownByPs() : undefined;

const parsed = async (...argv: string[]) => {
  const { name, flags, args } = await parseCommandLine(argv);
  return { command: name, flags, message: args };
};
const refused = (...argv: string[]): Promise<string> =>
  parseCommandLine(argv).then(() => 'accepted', refusalText);

describe('the command line parser', () => {
  it('starts the console when there is no command', async () => {
    expect(await parsed()).toEqual({ command: 'watch', flags: {}, message: [] });
    expect((await parsed('--read-only')).flags).toEqual({ 'read-only': true });
  });

  it('reads flags with and without =, short flags and arguments', async () => {
    expect(await parsed('status', '--json', '-c', 'a.yaml')).toEqual({
      command: 'status',
      flags: { json: true, config: 'a.yaml' },
      message: [],
    });
    expect((await parsed('demo', '--nodes=5')).flags).toEqual({ nodes: 5 });
    expect((await parsed('logs', 'iam')).message).toEqual(['iam']);
  });

  it('finds the command behind flags and their values', async () => {
    expect((await parsed('--config', '/tmp/demo.yaml', 'status')).command).toBe('status');
    expect(await parsed('-c', 'status', 'status', '--json')).toEqual({
      command: 'status',
      flags: { config: 'status', json: true },
      message: [],
    });
    expect(await parsed('--config', 'status')).toEqual({
      command: 'watch',
      flags: { config: 'status' },
      message: [],
    });
    expect((await parsed('--ascii', 'logs', 'iam')).message).toEqual(['iam']);
    expect(await parsed('--verb', 'stop', 'audit')).toMatchObject({
      command: 'audit',
      flags: { verb: 'stop' },
    });
    expect(await refused('--nodes', 'a', 'trust')).toContain('unknown flag "--nodes"');
  });

  it('refuses flags that a command does not have', async () => {
    expect(await refused('demo', '--topology', 'x')).toContain('demo takes no --topology. Remove it');
    expect(await refused('--config', 'x', 'completion', 'bash')).toContain(
      'completion takes no --config. Remove it',
    );
    expect(await refused('demo', '--config', 'x')).toContain(
      'unknown flag "--config". Did you mean --config-out?',
    );
  });

  it('takes other words for nodes, unless they look like a command', async () => {
    expect(await parsed('log1', '--read-only', 'ops@db')).toEqual({
      command: 'watch',
      flags: { nodes: 'log1,ops@db', 'read-only': true },
      message: [],
    });
    expect((await parsed('status', '--nodes', 'a', 'b')).flags).toEqual({ nodes: 'a,b' });
    expect(await refused('mail')).toContain('If it is a node: plasmatop watch mail');
    expect((await parsed('watch', 'mail')).flags).toEqual({ nodes: 'mail' });
    expect((await parsed('watch', 'help')).flags).toEqual({ nodes: 'help' });
    expect(await refused('node01', 'status')).toContain('the command status must come first');
  });

  it('suggests the nearest command and flag', async () => {
    expect(await refused('--timeout', '5m', 'wiat')).toContain('unknown command "wiat"');
    expect(await refused('statsu')).toContain('unknown command "statsu". Did you mean status?');
    expect(await refused('--readonly')).toContain('unknown flag "--readonly". Did you mean --read-only?');
    expect(await refused('demo', '--scenari', 'x')).toContain('Did you mean --scenario?');
  });

  it.each([
    ['rerun join@node01 --yes', 'plasmatop restart'],
    ['--timeout 5m bring-up node01', 'plasmatop start'],
    ['reset-failed node01', 'plasmatop systemctl reset-failed'],
    ['kill --help', 'plasmatop systemctl kill'],
  ])('names what to use in place of %s', async (line, instead) => {
    expect(await refused(...line.split(' '))).toContain(instead);
  });

  it('checks arguments that have a type', async () => {
    expect(await refused('completion', 'fosh')).toBe(
      'fosh is not a shell with completion. did you mean fish?',
    );
  });

  it('takes a negative number only for a flag that may have one', async () => {
    expect((await parsed('logs', 'iam', '-b', '-1')).flags).toEqual({ boot: -1 });
    expect(await refused('logs', 'iam', '-b', '--json')).toContain('--boot needs a value');
    expect(await refused('logs', 'iam', '-n', '-5')).toContain('--lines needs a value');
  });

  it('refuses missing, repeated and extra values', async () => {
    expect(await refused('--config')).toContain('--config needs a value');
    expect(await refused('--config', '--ascii')).toContain('--config needs a value');
    expect(await refused('--ascii=yes')).toContain('--ascii takes no value');
    expect(await refused('-c', 'a', '-c', 'b')).toContain('--config is given twice');
    expect(await refused('completion', 'bash', 'flaredb')).toContain('"flaredb" is one argument too many');
  });

  it('refuses a value for a switch, and a flag without its value', async () => {
    for (const value of ['yes', '1', 'TRUE', 'true', 'no', '']) {
      expect(await refused('restart', 'iam', `--dry-run=${value}`)).toContain('--dry-run takes no value');
    }
    expect(await refused('restart', 'iam', '--node')).toContain('--node needs a value');
    expect(await refused('restart', 'iam', '--node', '--yes')).toContain('--node needs a value');
    expect(await refused('restart', 'iam', '--no-yes')).toContain('unknown flag "--no-yes"');
  });

  it('keeps values as they are typed, and reads combined short flags', async () => {
    expect((await parsed('discover', '--out', '-')).flags.out).toBe('-');
    expect((await parsed('restart', 'iam', '--reason="a disk"')).flags.reason).toBe('"a disk"');
    expect((await parsed('logs', 'iam', '-fn50')).flags).toEqual({ follow: true, lines: 50 });
  });

  it('collects the values of a repeatable flag, and any number of targets', async () => {
    const { flags, message } = await parsed('restart', 'iam', '--node', 'a', 'flaredb', '--node=b', '-y');
    expect(flags).toEqual({ node: ['a', 'b'], yes: true });
    expect(message).toEqual(['iam', 'flaredb']);
    expect((await parsed('restart', 'iam', '--node', 'a')).flags.node).toEqual(['a']);
    expect(await refused('restart', 'iam', '--node')).toContain('--node needs a value');
    expect(await refused('restart', 'iam', '--timeout', '1s', '--timeout', '2s')).toContain('is given twice');
  });

  it('does not mistake names of Object.prototype for flags or commands', async () => {
    expect((await parsed('constructor')).flags).toEqual({ nodes: 'constructor' });
    expect(await refused('--constructor')).toContain('unknown flag');
    expect(await refused('--__proto__=1')).toContain('unknown flag');
  });

  it('reads a switch that begins with no', async () => {
    expect((await parsed('--no-color', '--ascii')).flags).toEqual({ 'no-color': true, ascii: true });
  });

  it('passes on any value and any argument unchanged', async () => {
    const piece = fc.constantFrom(
      ...`- -- --x= = " ' "a" 'a' 007 1e3 0x10 -5 . , true false __proto__`.split(' '),
      '',
      ' ',
      '\n',
    );
    const odd = fc.oneof(
      piece,
      fc.array(piece, { maxLength: 4 }).map((pieces) => pieces.join('')),
      fc.string({ unit: 'binary' }),
    );
    const some = fc.array(odd, { minLength: 1, maxLength: 3 });
    await fc.assert(
      fc.asyncProperty(odd, some, some, fc.boolean(), async (reason, node, message, isApart) => {
        const flag = (name: string, value: string): string[] =>
          isApart && !/^-./su.test(value) ? [`--${name}`, value] : [`--${name}=${value}`];
        const flags = [...flag('reason', reason), ...node.flatMap((one) => flag('node', one)), '--yes'];
        expect(await parsed('restart', ...flags, '--', ...message)).toEqual({
          command: 'restart',
          flags: { reason, node, yes: true },
          message,
        });
      }),
      { numRuns: cases(1000) },
    );
  });

  it('reads every flag of every command', async () => {
    for (const command of COMMANDS) {
      for (const [name, { type, many }] of Object.entries(allFlags(await loadCommand(command)))) {
        if (type === undefined) expect((await parsed(command, `--${name}`)).flags).toEqual({ [name]: true });
        else {
          const value = type.read('007');
          const word = `--${name}=007`;
          if (value instanceof InvalidValue)
            expect(await refused(command, word)).toContain(`--${name} 007 is not`);
          else expect((await parsed(command, word)).flags).toEqual({ [name]: many ? [value] : value });
        }
      }
    }
  });

  it.runIf(AT_START !== undefined)('leaves the process as `ps` shows it', async () => {
    await parsed('--ascii');
    expect(shownByPs()).toEqual(AT_START);
  });

  it('accepts or refuses, whatever is typed', async () => {
    await fc.assert(fc.asyncProperty(fc.array(fc.string()), async (argv) => (await refused(...argv)) !== ''));
  });
});
