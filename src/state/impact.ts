/** Computes the request path for the impact view, and the view's text for the clipboard. */

import { type RequestPath, requestPath } from '../diagnose/impact/request-path.ts';
import { capabilityWord } from '../diagnose/impact/words.ts';
import type { ClusterState } from '../model/cluster.ts';
import { type AppState, shown } from './state.ts';

/** Cached per cluster state, because both rendering the page and counting its lines need it. */
const cache = new WeakMap<ClusterState, RequestPath>();

/** The request path that the screen shows now. */
export const requestPathOf = (state: AppState): RequestPath => {
  const { cluster } = shown(state);
  const known = cache.get(cluster);
  if (known !== undefined) return known;
  const path = requestPath(state.topology, cluster);
  cache.set(cluster, path);
  return path;
};

/** "New VMs lost; Metrics lost. A create-VM request dies at …", to paste into a message. */
export const impactText = (state: AppState): string => {
  const touched = shown(state)
    .cluster.capabilities.filter((capability) => capability.state !== 'works')
    .map((capability) => `${capability.title} ${capabilityWord(capability.state)}`);
  const what = touched.length === 0 ? 'Everything works.' : `${touched.join('; ')}.`;
  return `${what} ${requestPathOf(state).sentence}`.trim();
};
