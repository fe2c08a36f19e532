/** Tests shell quoting and the displayed ssh command lines, using a real /bin/sh to split them again. */

import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  remoteCommand,
  remoteSequence,
  shellQuote,
  sshCommandLine,
} from '../../../../src/model/text/shell-quote.ts';

/** The words that a real shell passes to printf for this line. */
const splitWithShell = (line: string): string[] =>
  execFileSync('/bin/sh', ['-c', `printf '%s\\0' ${line}`], { encoding: 'utf8' })
    .split('\0')
    .slice(0, -1);

const arbitraryArgv = fc.array(
  fc
    .oneof(
      fc.string({ unit: 'grapheme' }),
      fc.string({ unit: fc.constantFrom(...`'"\\$\`;&|<>(){}[]*?!#~= \t\n-a`) }),
      fc.constantFrom(
        '$(id)',
        '`id`',
        '; rm -rf /',
        "'",
        "''",
        '~',
        '~root',
        '#',
        '=',
        'a=b',
        '-n',
        '*',
        '',
        '\\',
      ),
    )
    .map((word) => word.replaceAll('\0', '')),
  { minLength: 1, maxLength: 6 },
);

describe('shellQuote', () => {
  it('leaves safe words unquoted', () => {
    for (const word of ['systemctl', 'chainfire.service', '--', '-p', 'a@b:/c,d+e%f', '--lines=5']) {
      expect(shellQuote(word)).toBe(word);
    }
  });

  it('quotes words that a shell would change', () => {
    expect(shellQuote('')).toBe("''");
    expect(shellQuote("it's")).toBe(`'it'\\''s'`);
    expect(shellQuote('a\\x2db.service')).toBe(`'a\\x2db.service'`);
    expect(shellQuote('K=V')).toBe("'K=V'");
  });

  it('keeps any words intact in a real /bin/sh', async () => {
    await fc.assert(
      fc.property(arbitraryArgv, (argv) => {
        expect(splitWithShell(remoteCommand(argv))).toEqual(argv);
      }),
      { numRuns: 150 },
    );
  });
});

describe('remoteSequence', () => {
  it('runs every command, even after one that fails', () => {
    const line = remoteSequence([['false'], ['printf', '%s.', "a;b'c"], ['printf', '%s.', '$HOME']]);
    expect(execFileSync('/bin/sh', ['-c', line], { encoding: 'utf8' })).toBe("a;b'c.$HOME.");
  });
});

describe('sshCommandLine', () => {
  it('formats a plain command without quotes, as an operator would type it', () => {
    expect(
      sshCommandLine({ name: 'node02' }, ['sudo', '-n', 'systemctl', 'restart', '--', 'chainfire.service']),
    ).toBe('ssh node02 -- sudo -n systemctl restart -- chainfire.service');
  });

  it('includes the ssh settings of the console', () => {
    const settings = { configFile: '/etc/plasmatop/ssh_config', user: 'ops', options: ['Port=2222'] };
    expect(
      sshCommandLine(
        { name: 'node02' },
        ['sudo', '-n', 'systemctl', 'restart', '--', 'chainfire.service'],
        settings,
      ),
    ).toBe(
      'ssh -F /etc/plasmatop/ssh_config -l ops -oPort=2222 node02 -- sudo -n systemctl restart -- chainfire.service',
    );
    const spaced = { configFile: '/home/o ps/ssh_config', options: ['SetEnv=A="b c"'] };
    expect(splitWithShell(sshCommandLine({ name: 'node02' }, ['true'], spaced))).toEqual([
      'ssh',
      '-F',
      '/home/o ps/ssh_config',
      '-oSetEnv=A="b c"',
      'node02',
      '--',
      'true',
    ]);
  });

  it('quotes twice, for the local and the remote shell', () => {
    const argv = ['systemctl', 'restart', '--', 'a\\x2db.service'];
    const line = sshCommandLine({ name: 'node02' }, argv);
    const [, , , remote] = splitWithShell(line);
    expect(splitWithShell(remote ?? '')).toEqual(argv);
  });
});

it('sshCommandLine includes the ProxyJump option of a node', () => {
  const node = { name: 'db', ssh: '10.0.0.5', sshOptions: ['ProxyJump=gate'] };
  expect(sshCommandLine(node, ['true'], { options: ['Port=2'] })).toBe(
    'ssh -oProxyJump=gate -oPort=2 10.0.0.5 -- true',
  );
});
