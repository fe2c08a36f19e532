/** Opens the ssh connections of a command that ends by itself. */
import type { Config } from '../config/types.ts';
import type { Links } from '../observe/ssh/control.ts';
import type { CommandContext } from './context.ts';

/** Undefined when ssh is off in the configuration. */
export const openLinks = async (
  { ssh, inventory }: Config,
  { clock }: CommandContext,
): Promise<Links | undefined> => {
  if (!ssh.enabled) return undefined;
  const [{ createLinks }, { tmpdir }] = await Promise.all([
    import('../observe/ssh/control.ts'),
    import('node:os'),
  ]);
  return createLinks({
    nodes: inventory.nodes.flatMap(({ name, ssh: target }) =>
      target === undefined ? [] : [{ name, target }],
    ),
    ssh,
    runtimeDir: tmpdir(),
    clock,
    onState: () => {},
  });
};
