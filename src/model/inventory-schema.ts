/** The schema of an inventory. Import its types from inventory.ts, which does not load zod. */
import * as z from 'zod';
import { mapOf, type Shape } from './schema.ts';

const text = z.string();

const nodeSchema = z.object({
  name: text,
  /** A hash of the node's name and route, which config/identity.ts adds. */
  id: text.optional(),
  /** Host name or IP address that probes connect to. */
  address: text,
  /** The name handed to ssh: an alias of ssh_config, a host name or an address. Undefined: no ssh to this node. */
  ssh: text.optional(),
  /** `Key=value`, for ssh's -o. These options precede those for all nodes. */
  sshOptions: z.array(text).optional(),
  /** The services that run here, in topology order. */
  services: z.array(text),
  /** Documented port → the port to use on this node, for the few that differ. */
  ports: mapOf(z.number(), z.number()),
  /** The name that the node's certificate must carry; the address when absent. */
  serverName: text.optional(),
  tags: z.array(text),
  /** Whether checks connect from this host or, over ssh, from the node itself; absent if not configured. */
  via: z.enum(['direct', 'ssh']).optional(),
});
export type ClusterNode = Shape<typeof nodeSchema>;

export const inventorySchema = z.object({
  /** The display name. Several clusters may have the same one. */
  cluster: text,
  /** The name comes from a configuration file. Two such clusters with different names are different clusters. */
  isNamed: z.boolean().optional(),
  /** The id that distinguishes this cluster from others, which config/identity.ts adds. */
  id: text.optional(),
  nodes: z.array(nodeSchema),
  /** The configured nodes that `--nodes` leaves out; absent if there are none. Unknown `services` are empty. */
  omittedNodes: z.array(nodeSchema.pick({ name: true, services: true })).optional(),
});
export type Inventory = Shape<typeof inventorySchema>;
