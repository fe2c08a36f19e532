/** Computes what a stop of the selected row's subject would do; cached per cluster state. */

import type { Stop, WhatIf } from '../diagnose/what-if/model.ts';
import { whatIf } from '../diagnose/what-if/what-if.ts';
import type { Cluster } from '../model/cluster.ts';
import { refOf } from '../model/resource-ref.ts';
import { instanceOfSubject } from './rows.ts';
import { type AppState, type ResourceId, shown } from './state.ts';

/** The stop of an existing instance, service or node; undefined for anything else. */
export const stopOf = (state: AppState, id: ResourceId | undefined): Stop | undefined => {
  if (id === undefined) return undefined;
  const now = shown(state);
  const instance = instanceOfSubject(now, id);
  if (instance !== undefined) return { kind: 'instance', service: instance.service, node: instance.node };
  const ref = refOf(id);
  if (ref?.kind === 'service' && now.cluster.services.has(ref.service)) return ref;
  return ref?.kind === 'node' && now.cluster.nodes.has(ref.node) ? ref : undefined;
};

const keyOf = (stop: Stop): string =>
  stop.kind === 'node' ? `node:${stop.node}` : `${stop.service}@${stop.kind === 'service' ? '' : stop.node}`;

const cache = new WeakMap<Cluster, Map<string, WhatIf>>();

/** The effect of the stop on the state that the screen shows. */
export const whatIfOf = (state: AppState, stop: Stop): WhatIf => {
  const { cluster } = shown(state);
  const known = cache.get(cluster) ?? new Map<string, WhatIf>();
  cache.set(cluster, known);
  const key = keyOf(stop);
  const found = known.get(key);
  if (found !== undefined) return found;
  const next = whatIf(cluster, stop);
  known.set(key, next);
  return next;
};
