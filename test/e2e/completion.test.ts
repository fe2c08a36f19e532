/** Tests completion in real shells: types a prefix in a pty, presses tab, and reads the line from the screen. */
import { existsSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, it } from 'vitest';
import { missingToolReason } from '../helpers/tool.ts';
import { program } from './driver.ts';
import { createTestDirectory, launchTestSession } from './test-resources.ts';

const BASH_COMPLETION = '/usr/share/bash-completion/bash_completion';
const BASH = ['bash', '--norc', '--noprofile', '-i'] as const;
const BASH_SET_UP = "source <(plasmatop completion bash); PS1='> '";

const SHELLS = [
  { name: 'bash', command: BASH, setUp: BASH_SET_UP },
  { name: 'bash-completion', command: BASH, setUp: `source ${BASH_COMPLETION}; ${BASH_SET_UP}` },
  {
    name: 'zsh',
    command: ['zsh', '-f', '-i'],
    setUp: "autoload -U compinit; compinit -u -D; source <(plasmatop completion zsh); PS1='> '",
  },
  {
    name: 'fish',
    command: ['fish', '--no-config', '-i'],
    setUp: "plasmatop completion fish | source; function fish_prompt; echo -n '> '; end",
  },
] as const;

/** What is typed before tab, and the line after it. Shells split words at different characters. */
const CASES = [
  ['doc', 'doctor'],
  ['restart chainfire@Gam', 'restart chainfire@Gamma:1'],
  ['doctor --node al', 'doctor --node alpha'],
  ['status --config hos', 'status --config hostile.yaml'],
];

it.for(SHELLS)(
  '$name completes arguments, and does not execute shell code in node names',
  async ({ name, command, setUp }, { skip }) => {
    if (name !== 'bash-completion' || !existsSync(BASH_COMPLETION))
      skip(missingToolReason(name) !== undefined);
    const cwd = createTestDirectory();
    for (const [file, text] of Object.entries({
      plasmatop: `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`,
      'plasmatop.yaml': 'nodes: [alpha, { name: "Gamma:1", address: 10.0.0.3 }]',
      'hostile.yaml':
        'nodes: [{ name: "$(touch pwned)", address: a }, { name: "`touch pwned`", address: b }]',
    }))
      writeFileSync(join(cwd, file), text, { mode: 0o700 });
    const env = { PATH: `${cwd}${delimiter}${process.env.PATH}`, HOME: cwd, XDG_CONFIG_HOME: cwd };
    const session = launchTestSession({ command, columns: 100, cwd, env });
    await session.until(/\S/u);
    session.type(`${setUp}; clear\r`);
    for (const [typed, line] of CASES) {
      await session.until((text) => text.trimEnd() === '>');
      session.type(`plasmatop ${typed}`, 'tab');
      await session.until((text) => text.startsWith(`> plasmatop ${line}`));
      // Ctrl-U clears the line.
      session.type('\u0015');
    }
    session.type('plasmatop --config hostile.yaml start ', 'tab', 'xy');
    await session.until(/start xy/u);
    expect(existsSync(join(cwd, 'pwned'))).toBe(false);
  },
);
