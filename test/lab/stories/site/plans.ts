/** Installs units on the site's hosts, and reads the plans of actions on them. */

import { expect } from 'vitest';
import { EXIT_NOT_CONFIRMED, type Node, type OperatorHost, onHost, unwrapText } from '../../hosts.ts';

export const addUnit = (node: Node, name: string, ...lines: readonly string[]): Promise<string> =>
  onHost(
    node,
    'sh',
    '-c',
    'printf "%s\\n" "$@" >"$0"; systemctl daemon-reload',
    `/etc/systemd/system/${name}`,
    ...lines,
  );

export const ENABLED = ['[Install]', 'WantedBy=multi-user.target'];

/** Expects that `--yes` is not enough for the action, and returns the text of its plan. */
export const refusedPlan = async (operator: OperatorHost, ...argv: readonly string[]): Promise<string> => {
  const { exitCode, stdout } = await operator.run(...argv, '--yes');
  expect({ exitCode, audit: operator.audit() }, stdout).toEqual({ exitCode: EXIT_NOT_CONFIRMED, audit: [] });
  return unwrapText(stdout);
};
