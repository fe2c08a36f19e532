/** Looks on the nodes for the services that a new configuration shall describe. */

import { UNNAMED } from '../../config/discovery/describe.ts';
import { gapsIn, nodeEntries, topologyText } from '../../config/discovery/write-files.ts';
import type { NamedNode } from '../../config/node-sources.ts';
import type { Config } from '../../config/types.ts';
import type { CommandContext } from '../context.ts';
import { findAll, isBuiltin } from '../discover/find-services.ts';

export type Described = {
  readonly nodes: readonly NamedNode[];
  /** The text of the topology file. */
  readonly topology: string;
};

/** `built-in` when that topology is the right one; undefined, after it has said so, when no node could be asked. */
export const describeNodes = async (
  config: Config,
  nodes: readonly NamedNode[],
  context: CommandContext,
): Promise<Described | 'built-in' | undefined> => {
  const found = await findAll(config, context);
  if (context.stopped.aborted) return undefined;
  if (found === undefined || isBuiltin(found)) {
    const why =
      found === undefined
        ? 'no node could be asked over ssh, so no service is described; plasmatop doctor says why'
        : 'the nodes run PlasmaCloud, whose topology is built in';
    context.stderr.write(`plasmatop: ${why}\n`);
    return found && 'built-in';
  }
  for (const gap of gapsIn(found)) context.stderr.write(`plasmatop: not found: ${gap}\n`);
  const entries = new Map(nodeEntries(found).map((entry) => [entry.name, entry]));
  return {
    topology: topologyText(found, UNNAMED),
    nodes: nodes.map((node) => {
      const { services, ports } = entries.get(node.name) ?? {};
      return {
        ...node,
        ...(services === undefined ? {} : { services }),
        ...(ports === undefined ? {} : { ports }),
      };
    }),
  };
};
