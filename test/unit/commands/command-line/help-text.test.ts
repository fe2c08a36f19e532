/** Tests the help texts of the program and of each command, and that their examples can be parsed. */

import { describe, expect, it } from 'vitest';
import { commandHelp, programHelp } from '../../../../src/commands/command-line/help.ts';
import { COMMANDS, type CommandName, loadCommand } from '../../../../src/commands/command-line/list.ts';
import { parseCommandLine } from '../../../../src/commands/command-line/parse.ts';
import { splitShellCommands } from '../../../helpers/split-shell-commands.ts';

const helpFor = async (name: CommandName): Promise<string> => commandHelp(name, await loadCommand(name));

it('plasmatop has at most 24 commands', () => {
  expect(COMMANDS.length).toBeLessThanOrEqual(24);
});

describe('the help text', () => {
  it('the main help describes eight commands, names the others, and fits 80×24 with a prompt', () => {
    const text = programHelp();
    const lines = text.split('\n');
    expect(lines.filter((line) => /^ {2}[a-z]/u.test(line))).toHaveLength(8);
    expect(text.split(/[\s,]+/u)).toEqual(expect.arrayContaining([...COMMANDS]));
    expect(lines.length).toBeLessThanOrEqual(24);
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80);
  });

  it('the help of a command lists its possible targets, scenarios or goals', async () => {
    expect(await helpFor('restart')).toContain('STEP@NODE');
    expect(await helpFor('stop')).not.toContain('STEP@NODE');
    expect(await helpFor('demo')).toContain('quorum-loss');
    expect(await helpFor('wait')).toContain('SERVICE@NODE');
  });
});

describe.each(COMMANDS)('plasmatop %s', async (name) => {
  const spec = await loadCommand(name);

  it('has a help text in 80 columns, with every flag and example', async () => {
    const text = await helpFor(name);
    expect(Math.max(...text.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80);
    for (const flag of Object.keys(spec.flags)) expect(text).toContain(`--${flag}`);
    for (const [line, description] of spec.examples)
      expect(text).toContain(`  ${line}\n      ${description}\n`);
  });

  it.each(spec.examples)('accepts the example: %s', async (line) => {
    const plasmatopCommands = splitShellCommands(line).filter(([program]) => program === 'plasmatop');
    expect(plasmatopCommands).not.toEqual([]);
    for (const [, ...args] of plasmatopCommands) {
      const parsed = await parseCommandLine(args);
      expect(parsed).toMatchObject({ name });
    }
  });
});
