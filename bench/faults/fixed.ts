/**
 * The trials of `--fixed`, which .ci/full runs. There is one for each kind of fault, except the traps and the kinds
 * `drop-in`, `upgrade` and `edit`. In about half of them, the console opens after the fault.
 */
import type { Kind } from './kinds.ts';
import type { Fault } from './score.ts';

const trial = (
  cluster: string,
  opened: 'before' | 'after',
  kind: Kind,
  nodes: string,
  unit?: string,
): { readonly cluster: string; readonly isLate: boolean; readonly faults: readonly [Fault] } => ({
  cluster,
  isLate: opened === 'after',
  faults: [{ kind, nodes: nodes.split(' '), ...(unit !== undefined && { unit: `${unit}.service` }) }],
});

export const FIXED = [
  trial('plasmacloud', 'before', 'new-connections', 'node01 node02 node03', 'iam'),
  trial('hpc', 'after', 'descriptors', 'node03', 'ssh'),
  trial('shop', 'after', 'port', 'node01 node02', 'haproxy'),
  trial('hpc', 'before', 'stop', 'node01', 'munge'),
  trial('hpc', 'after', 'kill', 'node01', 'slapd'),
  trial('hpc', 'after', 'freeze', 'node02', 'munge'),
  trial('hpc', 'before', 'configuration', 'node01', 'slurmdbd'),
  trial('hpc', 'after', 'full-folder', 'node01', 'mariadb'),
  trial('hpc', 'before', 'program', 'node03', 'slurmd'),
  trial('hpc', 'after', 'apart', 'node02'),
  trial('hpc', 'before', 'slow', 'node03'),
  trial('hpc', 'after', 'yank', 'node03'),
];
