/** Tests how the flags that chose the cluster get into the commands that plasmatop prints. */
import { expect, it } from 'vitest';
import { clusterFlagsOf } from '../../../src/commands/command.ts';
import { withClusterFlags } from '../../../src/model/text/shell-quote.ts';

it.each([
  [{ json: true, ascii: true }, {}, ''],
  [{ inventory: 'my hosts', topology: 't.yaml' }, {}, "--topology t.yaml --inventory 'my hosts'"],
  [{ config: '-x.yaml', insecure: true }, {}, '--config=-x.yaml --insecure'],
  [{}, { PLASMATOP_CONFIG: 'b.yaml' }, '--config b.yaml'],
  [{ config: 'a.yaml' }, { PLASMATOP_CONFIG: 'b.yaml' }, '--config a.yaml'],
])('printed commands repeat the cluster flags %j and the environment %j as "%s"', (flags, env, expected) => {
  expect(clusterFlagsOf({ flags, env })).toBe(expected);
});

it('inserts flags such as --config into a suggested "plasmatop doctor" command, but not into "plasmatop trust" or a --help command', () => {
  const textWithoutClusterCommands = 'plasmatop: see plasmatop systemctl kill --help, or plasmatop trust';
  expect(withClusterFlags(textWithoutClusterCommands, '--nodes a')).toBe(textWithoutClusterCommands);
  expect(withClusterFlags('run: plasmatop doctor', "--config '$&'")).toBe(
    "run: plasmatop --config '$&' doctor",
  );
  expect(withClusterFlags('run: plasmatop doctor', '')).toBe('run: plasmatop doctor');
});
