/**
 * Finds the lines of a configuration that take a value from the unit's environment. A configuration test runs through
 * sudo, which passes on no environment, so the test may reject such a configuration although it is correct.
 */

import type { ConfigTest } from '../../model/config-test.ts';
import type { UnitName } from '../../model/topology.ts';
import type { NodeShell } from '../collect/shell.ts';

/**
 * Takes the unit, the pattern, and the files and folders. Prints `FILE:LINE` for each match, and then grep's exit code.
 * The environment and the configuration hold secrets, so neither leaves the node.
 */
const SCRIPT = [
  'unit=$1 pattern=$2; shift 2',
  'systemctl show -p Environment,EnvironmentFiles -- "$unit" | grep -q =. || { echo exit:1; exit; }',
  'for path; do shift; [ ! -e "$path" ] && [ -x "$(dirname "$path")" ] || set -- "$@" "$path"; done',
  '{ grep -rnHE -e "$pattern" -- "$@" /dev/null 2>/dev/null; echo "exit:$?"; } | cut -d: -f1,2',
].join('; ');

export type VariableUses = {
  /** Each is `FILE:LINE`, and is not sanitised. */
  readonly places: readonly string[];
  /** False if a file could not be read. */
  readonly isComplete: boolean;
};

/** `command` is the test, whose arguments name the configuration. Never rejects. */
export const readVariableUses = async (
  shell: NodeShell,
  unit: UnitName,
  { variables }: ConfigTest,
  command: readonly string[],
): Promise<VariableUses> => {
  if (variables === undefined) return { places: [], isComplete: true };
  const paths = command.slice(1).flatMap((word) => /^(?:-[\w-]{1,30}=?)?(\/.*)/u.exec(word)?.[1] ?? []);
  const lines = await shell.lines([
    ...['sh', '-c', SCRIPT, 'sh', unit, variables.pattern],
    ...paths,
    ...(variables.folders ?? []),
  ]);
  return {
    places: lines?.filter((line) => line.startsWith('/')) ?? [],
    isComplete: lines?.some((line) => /^exit:[01]$/u.test(line)) ?? false,
  };
};
