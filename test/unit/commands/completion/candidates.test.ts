/** Tests the candidates for shell completion, with configuration files in a temporary directory. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { completionLines } from '../../../../src/commands/command-line/complete.ts';
import { COMMANDS, loadCommand } from '../../../../src/commands/command-line/list.ts';
import { caseCount } from '../../../helpers/cases.ts';

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-complete-'));
  writeFileSync(
    join(directory, 'plasmatop.yaml'),
    'cluster: a\nnodes:\n  - name: alpha\n  - name: beta\n    services: [iam]\n  - { name: "Gamma:1", address: 10.0.0.3 }\n',
  );
  writeFileSync(join(directory, 'other.yaml'), 'nodes: [omega]\n');
  writeFileSync(join(directory, 'wrong.yaml'), 'nodes: [{ name: "$(touch /tmp/pwned)" }]\nnonsense: 1\n');
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const completionOutput = (...argv: string[]): Promise<string> =>
  completionLines(argv, { env: {}, cwd: directory, home: directory });

/** Returns the candidates for the last of these arguments. */
const candidatesFor = async (...args: string[]): Promise<readonly string[]> =>
  (await completionOutput(['plasmatop', ...args].join(' '))).split('\n').slice(0, -1);

describe('shell completion', () => {
  it('shell completion offers commands for the first argument, even after flags', async () => {
    expect(await candidatesFor('')).toEqual(COMMANDS);
    expect(await candidatesFor('re')).toEqual(['restart', 'reload', 'reboot', 'report', 'replay', 'record']);
    expect(await candidatesFor('--config', 'other.yaml', '--ascii', 'st')).toEqual([
      'status',
      'start',
      'stop',
    ]);
  });

  it("shell completion offers the command's flags after --", async () => {
    for (const name of COMMANDS) {
      const spec = await loadCommand(name);
      const flags = await candidatesFor(name, '--');
      for (const flag of Object.keys(spec.flags)) expect(flags).toContain(`--${flag}`);
      for (const flag of spec.without ?? [])
        if (!(flag in spec.flags)) expect(flags).not.toContain(`--${flag}`);
    }
  });

  it('shell completion offers the values of the preceding flag', async () => {
    expect(await candidatesFor('demo', '--scenario', 'quo')).toEqual(['quorum-loss']);
    expect(await candidatesFor('audit', '--outcome', 'not')).toEqual(['not-healthy']);
    expect(await candidatesFor('audit', '--verb', 'bri')).toEqual(['bring-up']);
    expect(await candidatesFor('logs', 'iam', '-p', 'warn')).toEqual(['warning']);
    expect(await candidatesFor('logs', 'iam', '--node', '')).toEqual(['alpha', 'beta', 'Gamma:1']);
    expect(await candidatesFor('wait', '--for', 'hea')).toEqual(['healthy']);
    expect(await candidatesFor('wait', '--timeout', '')).toEqual([]);
    expect(await candidatesFor('status', '--config', 'o')).toEqual([]);
  });

  it("shell completion offers targets, and a service's nodes after @", async () => {
    expect(await candidatesFor('stop', 'i')).toEqual(['iam', 'iam-initial-setup']);
    expect(await candidatesFor('restart', 'chainfire@')).toEqual(['chainfire@alpha', 'chainfire@Gamma:1']);
    expect(await candidatesFor('restart', 'iam', 'al')).toEqual(['alpha']);
    expect(await candidatesFor('systemctl', 're')).toEqual(['reload', 'reset-failed']);
    expect(await candidatesFor('systemctl', 'daemon-reload', 'al')).toEqual(['alpha']);
    expect(await candidatesFor('maintenance', '')).toEqual(['add', 'list', 'remove']);
    expect(await candidatesFor('restart', 'chainfire-cluster-join@')).toContain(
      'chainfire-cluster-join@alpha',
    );
    expect(await candidatesFor('completion', 'bash', '')).toEqual([]);
    expect(await candidatesFor('status', '')).toEqual(await candidatesFor('logs', ''));
    expect((await candidatesFor('status', '')).slice(-3)).toEqual(['alpha', 'beta', 'Gamma:1']);
  });

  it('shell completion prints the part of the word that bash replaces, not the whole word', async () => {
    expect(await completionOutput('plasmatop stop iam@al', '@al')).toBe('@alpha\n');
    expect(await completionOutput('plasmatop stop iam@Gamma:', '')).toBe('1\n');
  });

  it('shell completion takes the nodes from the configuration that the command would use', async () => {
    expect(await candidatesFor('status', '--config', 'other.yaml', 'o')).toEqual(['omega']);
    expect(await candidatesFor('--config=other.yaml', 'status', 'o')).toEqual(['omega']);
    expect((await candidatesFor('status', '--nodes', 'one,two', '')).slice(-2)).toEqual(['one', 'two']);
    // The errors of a configuration are reported when the command runs.
    expect(await candidatesFor('status', '--config', 'wrong.yaml', '')).toEqual([]);
    expect(await candidatesFor('status', '--config', '/dev/stdin', '')).toEqual([]);
    expect(await candidatesFor('logs', '--config', 'wrong.yaml', 'chainfire')).toEqual([]);
  });
});

describe('completion of arbitrary input', () => {
  it('for arbitrary input, completion never throws, and every candidate is shell-safe and begins with the last word', async () => {
    const argument = fc.oneof(
      fc.string(),
      fc.constantFrom('--for', '--nodes', '--', '-', '--for=', 'restart', 'logs'),
    );
    await fc.assert(
      fc.property(fc.array(argument, { maxLength: 5 }), async (args) => {
        const last = args.join(' ').split(/\s/u).at(-1) ?? '';
        for (const candidate of await candidatesFor(...args)) {
          expect(candidate).toMatch(/^[\w.:@-]+$/u);
          expect(candidate.startsWith(last)).toBe(true);
        }
      }),
      { numRuns: caseCount(60) },
    );
  });
});
