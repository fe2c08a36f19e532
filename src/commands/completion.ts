/** `plasmatop completion SHELL`: prints a script that calls `plasmatop __complete` whenever tab is pressed. */

import { defineCommand, exitCode, refusal } from './command.ts';
import { CLUSTER_ONLY_FLAGS, choice } from './command-line/flags.ts';

const BASH = `# bash completion of plasmatop: source <(plasmatop completion bash)
_plasmatop() {
  mapfile -t COMPREPLY < <(plasmatop __complete "\${COMP_LINE:0:COMP_POINT}" "\${2-}" 2>/dev/null </dev/null)
}
complete -o default -F _plasmatop plasmatop
`;

const ZSH = `#compdef plasmatop
# zsh completion of plasmatop: save it as _plasmatop in a directory of $fpath, or source <(plasmatop completion zsh)
_plasmatop() {
  compadd -- \${(f)"$(plasmatop __complete "\${words[1,CURRENT-1]} $PREFIX" 2>/dev/null </dev/null)"} || _files
}
if [[ $funcstack[1] == _plasmatop ]]; then
  _plasmatop "$@"
else
  compdef _plasmatop plasmatop
fi
`;

const FISH = `# fish completion of plasmatop: plasmatop completion fish | source
function __plasmatop_complete
    plasmatop __complete (commandline -cp | string collect) 2>/dev/null </dev/null | string match '*'
    or __fish_complete_path (commandline -ct)
end
complete -c plasmatop -f -a '(__plasmatop_complete)'
`;

export const completionScripts = { bash: BASH, zsh: ZSH, fish: FISH } as const;

const SHELLS = ['bash', 'zsh', 'fish'] as const;

export const command = defineCommand({
  args: { usage: 'SHELL', type: choice('SHELL', 'a shell with completion', SHELLS) },
  flags: {},
  without: CLUSTER_ONLY_FLAGS,
  sections: [
    {
      title: 'Where to save it',
      rows: [
        ['bash', '~/.local/share/bash-completion/completions/plasmatop, or a line in ~/.bashrc'],
        ['zsh', '_plasmatop in a directory of $fpath, before compinit'],
        ['fish', '~/.config/fish/completions/plasmatop.fish'],
      ],
      after:
        'It completes commands, flags, their values, and the names of your clusters and of their nodes, ' +
        'services and steps. It contacts no node.',
    },
  ],
  examples: [
    ['source <(plasmatop completion bash)', 'for this shell; put it in ~/.bashrc for all'],
    ['plasmatop completion zsh > _plasmatop', 'put the file in a directory of $fpath, before compinit'],
    ['plasmatop completion fish > plasmatop.fish', 'put the file in ~/.config/fish/completions'],
  ],
  run: async ({ args: [shell], stdout }) => {
    if (shell === undefined)
      throw refusal('completion needs the name of a shell', `Choose one of: ${SHELLS.join(', ')}.`);
    stdout.write(completionScripts[shell]);
    return exitCode.ok;
  },
});
