/**
 * Runs the query for unmet unit conditions in a real shell. A fake systemd-analyze prints the output of version 252.
 */

import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { conditionsCommand, parseConditions } from '../../../../src/observe/systemd/conditions.ts';

/**
 * Runs the query as an unprivileged user, given systemd-analyze's output by unit. DIR/open is readable, and
 * DIR/closed is not.
 */
const unmetConditions = (
  outputByUnit: Readonly<Record<string, readonly string[]>>,
): ReadonlyMap<string, string> => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-conditions-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  chmodSync(directory, 0o755);
  mkdirSync(join(directory, 'closed', 'inner'), { recursive: true });
  mkdirSync(join(directory, 'open'));
  for (const [unit, lines] of Object.entries(outputByUnit)) {
    writeFileSync(join(directory, unit), lines.join('\n').replaceAll('DIR', directory));
  }
  chmodSync(join(directory, 'closed'), 0);
  const program = join(directory, 'systemd-analyze');
  const text = `#!/bin/sh\nfile="${directory}/\${2#--unit=}"\ncat "$file" >&2\n! grep -q "s failed" "$file"\n`;
  writeFileSync(program, text, { mode: 0o755 });
  const units = Object.keys(outputByUnit);
  const line = remoteCommand(conditionsCommand(units));
  const unprivilegedPrefix =
    process.getuid?.() === 0 ? ['setpriv', '--reuid=65534', '--clear-groups'] : ['env'];
  const [command = '', ...args] = [...unprivilegedPrefix, 'sh', '-c', line];
  const result = spawnSync(command, args, {
    encoding: 'utf8',
    env: { PATH: `${directory}:${process.env.PATH}` },
  });
  expect(result).toMatchObject({ status: 0, stderr: '' });
  return new Map(
    [...parseConditions(result.stdout, units)].map(([unit, text]) => [unit, text.replace(directory, 'DIR')]),
  );
};

it('names the condition or assertion for which systemd would not start a unit', () => {
  expect(
    unmetConditions({
      'healthy.service': [
        'healthy.service: ConditionPathExists=DIR/open succeeded.',
        'Conditions succeeded.',
        '',
      ],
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

it('does not report a path as missing if the account cannot access its directory', () => {
  const failedPathCondition = (path: string): readonly string[] => [
    `x.service: ConditionPathExists=${path} failed.`,
    'Conditions failed.',
    '',
  ];
  expect(
    unmetConditions({
      'direct.service': failedPathCondition('DIR/closed/file'),
      'deeper.service': failedPathCondition('DIR/closed/inner/file'),
      'trigger.service': failedPathCondition('|DIR/closed/file'),
      'there.service': failedPathCondition('!DIR/open'),
    }),
  ).toEqual(new Map([['there.service', 'ConditionPathExists=!DIR/open']]));
});

it('ignores ConditionUser, whose result depends on the querying account', () => {
  expect(
    unmetConditions({ 'x.service': ['x.service: ConditionUser=root failed.', 'Conditions failed.', ''] }),
  ).toEqual(new Map());
});

it('ignores text about units that were not asked for', () => {
  const text = 'plasmatop:unit x.service\nx.service: ConditionHost=a failed.\nConditions failed.\n';
  expect(parseConditions(text, ['y.service'])).toEqual(new Map());
  expect(parseConditions(`a login message\n${text}`, ['x.service']).size).toBe(1);
});
