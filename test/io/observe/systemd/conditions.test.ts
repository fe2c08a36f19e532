/** Runs the question for unmet conditions in a real shell, with answers as systemd-analyze 252 gives them. */
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { conditionsCommand, parseConditions } from '../../../../src/observe/systemd/conditions.ts';

/** Runs the question as an account without rights; `answers` are the texts of systemd-analyze by unit. */
const ask = (answers: Readonly<Record<string, readonly string[]>>): ReadonlyMap<string, string> => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-conditions-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  chmodSync(directory, 0o755);
  mkdirSync(join(directory, 'closed', 'inner'), { recursive: true });
  mkdirSync(join(directory, 'open'));
  for (const [unit, lines] of Object.entries(answers)) {
    writeFileSync(join(directory, unit), lines.join('\n').replaceAll('DIR', directory));
  }
  chmodSync(join(directory, 'closed'), 0);
  const program = join(directory, 'systemd-analyze');
  const text = `#!/bin/sh\nfile="${directory}/\${2#--unit=}"\ncat "$file" >&2\n! grep -q "s failed" "$file"\n`;
  writeFileSync(program, text, { mode: 0o755 });
  const units = Object.keys(answers);
  const line = remoteCommand(conditionsCommand(units));
  const user = process.getuid?.() === 0 ? ['setpriv', '--reuid=65534', '--clear-groups'] : ['env'];
  const [command = '', ...args] = [...user, 'sh', '-c', line];
  const ran = spawnSync(command, args, {
    encoding: 'utf8',
    env: { PATH: `${directory}:${process.env.PATH}` },
  });
  expect(ran).toMatchObject({ status: 0, stderr: '' });
  return new Map(
    [...parseConditions(ran.stdout, units)].map(([unit, text]) => [unit, text.replace(directory, 'DIR')]),
  );
};

it('names the condition or assertion for which systemd would not start a unit', () => {
  expect(
    ask({
      'well.service': ['well.service: ConditionPathExists=DIR/open succeeded.', 'Conditions succeeded.', ''],
      'none.service': [],
      'unknown.service': ['Unit unknown.service not found.', ''],
      'gone.service': [
        'gone.service: AssertPathExists=DIR/open succeeded.',
        'Asserts succeeded.',
        'gone.service: ConditionPathExists=DIR/open/a file failed.',
        'Conditions failed.',
        '',
      ],
      'assert.service': ['assert.service: AssertHost=other failed.', 'Asserts failed.', ''],
    }),
  ).toEqual(
    new Map([
      ['gone.service', 'ConditionPathExists=DIR/open/a file'],
      ['assert.service', 'AssertHost=other'],
    ]),
  );
});

it('does not take a path for missing that the account may not see', () => {
  const about = (path: string): readonly string[] => [
    `x.service: ConditionPathExists=${path} failed.`,
    'Conditions failed.',
    '',
  ];
  expect(
    ask({
      'direct.service': about('DIR/closed/file'),
      'deeper.service': about('DIR/closed/inner/file'),
      'trigger.service': about('|DIR/closed/file'),
      'there.service': about('!DIR/open'),
    }),
  ).toEqual(new Map([['there.service', 'ConditionPathExists=!DIR/open']]));
});

it('does not take a condition for unmet that depends on the account', () => {
  expect(ask({ 'x.service': ['x.service: ConditionUser=root failed.', 'Conditions failed.', ''] })).toEqual(
    new Map(),
  );
});

it('ignores text about units that were not asked for', () => {
  const text = 'plasmatop:unit x.service\nx.service: ConditionHost=a failed.\nConditions failed.\n';
  expect(parseConditions(text, ['y.service'])).toEqual(new Map());
  expect(parseConditions(`a login message\n${text}`, ['x.service']).size).toBe(1);
});
