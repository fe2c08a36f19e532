/** Runs the generated bash completion script in a real bash. */

import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { completionScripts } from '../../../../src/commands/completion.ts';
import { missingToolReason } from '../../../helpers/tool.ts';

it.skipIf(missingToolReason('bash') !== undefined)(
  'prints no error in a bash with set -u when there are no candidates',
  () => {
    const script = `
set -u
plasmatop() { :; }
${completionScripts.bash}
COMP_LINE='plasmatop sta' COMP_POINT=13 COMP_CWORD=1 COMP_WORDS=(plasmatop sta)
_plasmatop
echo "\${#COMPREPLY[@]}"
`;
    const { stdout, stderr, status } = spawnSync('bash', ['--norc', '--noprofile', '-c', script], {
      encoding: 'utf8',
    });
    expect({ stdout, stderr, status }).toEqual({ stdout: '0\n', stderr: '', status: 0 });
  },
);
