/**
 * Publishes every input of the analysis and the diagnosis, in order, so that a lab trial can be replayed. plasmatop
 * itself never subscribes: the recorder is in bench/traces/, and is loaded with Node's `--import`.
 */
import { channel } from 'node:diagnostics_channel';
import type { Cluster, ConsoleLoad } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { Measurement } from '../model/measurement-schema.ts';
import type { Observation } from '../model/observation.ts';

export type TraceEvent =
  /** The console has started, or has applied a configuration. */
  | { readonly kind: 'configured'; readonly cluster: Cluster }
  | { readonly kind: 'measured'; readonly node: NodeName; readonly measurement: Measurement }
  /** A collector has ended, and its result goes into the next evaluation. */
  | { readonly kind: 'collected'; readonly observation: Observation }
  | {
      readonly kind: 'evaluated';
      readonly observations: readonly Observation[];
      readonly load: ConsoleLoad | undefined;
      readonly cluster: Cluster;
    };

export const traceChannel = channel('plasmatop:trace');

export const trace = (event: TraceEvent): void => traceChannel.publish(event);

/** While this holds, collectors also read what only a suspicion calls for, because a later diagnosis may need it. */
export const isTracing = (): boolean => traceChannel.hasSubscribers;
