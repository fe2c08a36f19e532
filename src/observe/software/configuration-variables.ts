/**
 * Finds out whether a configuration takes a value from the unit's environment. A configuration test runs through
 * sudo, which passes on no environment, so the test may reject such a configuration although it is correct.
 */

import type { ConfigTest } from '../../model/config-test.ts';
import type { UnitName } from '../../model/topology.ts';
import type { NodeShell } from '../collect/shell.ts';

/**
 * Takes the unit, the pattern, and the files and folders. Prints grep's exit code.
 * The environment and the configuration hold secrets, so neither leaves the node.
 */
const SCRIPT = [
  'unit=$1 pattern=$2; shift 2',
  'systemctl show -p Environment,EnvironmentFiles -- "$unit" | grep -q =. || { echo exit:1; exit; }',
  'for path; do shift; [ ! -e "$path" ] && [ -x "$(dirname "$path")" ] || set -- "$@" "$path"; done',
  'grep -rqE -e "$pattern" -- "$@" /dev/null 2>/dev/null; echo "exit:$?"',
].join('; ');

/**
 * `command` is the test, whose arguments name the configuration. Resolves with undefined if a file could not be read,
 * and no other has a variable. Never rejects.
 */
export const usesVariables = async (
  shell: NodeShell,
  unit: UnitName,
  { variables }: ConfigTest,
  command: readonly string[],
): Promise<boolean | undefined> => {
  if (variables === undefined) return false;
  const paths = command.slice(1).flatMap((word) => /^(?:-[\w-]{1,30}=?)?(\/.*)/u.exec(word)?.[1] ?? []);
  const lines = await shell.lines([
    ...['sh', '-c', SCRIPT, 'sh', unit, variables.pattern],
    ...paths,
    ...(variables.folders ?? []),
  ]);
  if (lines?.includes('exit:0')) return true;
  return lines?.includes('exit:1') ? false : undefined;
};
