/** The current processes and I/O of a node. They are read only while on screen, and are never evaluated or recorded. */

import type { NodeName } from './inventory.ts';

/** All texts are sanitised, and known kinds of secrets are removed from the command line. */
export type ProcessInfo = {
  readonly pid: number;
  /** The first letter of the state that `ps` reports: R, S, D, T, Z or I. */
  readonly state: string;
  /** The resident set size. */
  readonly bytes: number;
  /** The unit of the account's own systemd if there is one, and otherwise that of the system. */
  readonly unit: string;
  readonly command: string;
  /** Percent of one core since the previous reading; undefined at the first one. */
  readonly cpu?: number;
};

/** The bytes per second that a network interface has received and sent, or that a disk has read and written. */
export type Throughput = { readonly device: string; readonly input: number; readonly output: number };

/** A port on which a unit listens. */
export type OpenPort = {
  readonly unit: string;
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
  /** Empty if the unit listens on all addresses. */
  readonly addresses: readonly string[];
  /** The established connections by the address of their client, the most first. Absent if they were not counted. */
  readonly clients?: readonly { readonly address: string; readonly count: number }[];
};

export type NodeActivity = {
  readonly ports: readonly OpenPort[];
  readonly processes: readonly ProcessInfo[];
  readonly uptimeMs?: number;
  readonly kernel?: string;
  /** The busiest first; empty at the first reading. */
  readonly network: readonly Throughput[];
  readonly disks: readonly Throughput[];
};

/** For each node that has been asked: its activity, or the reason why that could not be read. */
export type Activities = ReadonlyMap<NodeName, NodeActivity | string>;
