/** The nodes of one cluster, their tags, and the type of a check that is bound to a node. */

import type { ClusterNode, Inventory } from './inventory-schema.ts';
import {
  type CheckSpec,
  ENTRY_POINT_SERVICE,
  type EntryPoint,
  type ServiceName,
  type UnitName,
} from './topology.ts';

export type { ClusterNode, Inventory };

export type NodeName = string;
/** One service on one node: `chainfire@node02`. */
export type InstanceId = `${string}@${string}`;
/** One probe of an instance: `flashdns@node02#dns`. */
export type CheckId = `${InstanceId}#${string}`;

export { THIS_HOST } from './text/shell-quote.ts';

/** One check of the topology, bound to a node's address. */
export type CheckTarget = {
  readonly id: CheckId;
  readonly instance: InstanceId;
  readonly service: ServiceName;
  readonly node: NodeName;
  readonly spec: CheckSpec;
  readonly host: string;
  readonly port: number;
  /** Whether the check connects from this host or, over ssh, from the node. Absent until that has been detected. */
  readonly via?: ClusterNode['via'];
  readonly serverName: string;
  /** The node that listens at `host`, if that is known and is not `node`. */
  readonly holder?: NodeName;
  /** The units of the service. A command is assumed to call them. */
  readonly units?: readonly UnitName[];
  /** For a group check, whose own `node` is empty: the same check on each member that may be asked. */
  readonly members?: readonly CheckTarget[];
  /**
   * For a `line` check of a port with an unknown protocol: the lines are sent only if the service does not speak first
   * within this time, ms. The connection stays open until the service has answered.
   */
  readonly greetingMs?: number;
};

/** The default name of a cluster. */
export const DEFAULT_CLUSTER_NAME = 'cluster';

export const instanceId = (service: ServiceName, node: NodeName): InstanceId => `${service}@${node}`;
export const checkId = (instance: InstanceId, check: string): CheckId => `${instance}#${check}`;

/** Binds the check of an entry point to its address. The target's `node` is empty if the check runs from this host. */
export const entryPointTarget = ({ check: spec, from: node = '', holder }: EntryPoint): CheckTarget => {
  const { host = '', port } = spec;
  const instance = instanceId(ENTRY_POINT_SERVICE, node);
  const id = checkId(instance, spec.id);
  const via = node === '' ? 'direct' : 'ssh';
  return {
    id,
    instance,
    service: ENTRY_POINT_SERVICE,
    node,
    spec,
    host,
    port,
    via,
    serverName: spec.site ?? host,
    ...(holder && { holder: holder.node }),
  };
};

/** Returns the arguments of `ssh` for a command that is shown to the operator. */
export const sshArgumentsText = ({ name, ssh = name, sshOptions = [] }: Partial<ClusterNode>): string =>
  [...sshOptions.map((option) => `-o ${option}`), ssh].join(' ');

/** The tag in `@storage`, which means all nodes with the tag `storage`; undefined for any other word. */
export const parseTagArgument = (argument: string): string | undefined =>
  argument.startsWith('@') ? argument.slice(1) : undefined;

export const nodesTagged = ({ nodes }: Pick<Inventory, 'nodes'>, tag: string): readonly NodeName[] =>
  nodes.filter(({ tags }) => tags.includes(tag)).map(({ name }) => name);

/** Every tag once, written as `@tag`. */
export const allTagArguments = ({ nodes }: Pick<Inventory, 'nodes'>): readonly string[] => [
  ...new Set(nodes.flatMap(({ tags }) => tags.map((tag) => `@${tag}`))),
];
