/** Computes what a stop of the selected row's subject would do; cached per cluster state. */

import type { Stop, WhatIf } from '../diagnose/what-if/forecast-types.ts';
import { whatIf } from '../diagnose/what-if/what-if.ts';
import { subjectName } from '../model/finding.ts';
import { instanceAt } from '../model/lookup.ts';
import { parseResourceRef } from '../model/resource-ref.ts';
import { displayedCluster, oncePer } from './derived.ts';
import { type AppState, displayedData, type ResourceId } from './state.ts';

/** The stop of an existing instance, service or node; undefined for anything else. */
export const stopOf = (state: AppState, id: ResourceId | undefined): Stop | undefined => {
  const data = displayedData(state);
  const ref = parseResourceRef(id);
  if (ref?.kind === 'instance') return instanceAt(data.cluster, ref) && ref;
  if (ref?.kind === 'service' && data.cluster.services.has(ref.service)) return ref;
  return ref?.kind === 'node' && data.cluster.nodes.has(ref.node) ? ref : undefined;
};

const forecastCacheOf = oncePer(displayedCluster, () => new Map<string, WhatIf>());

export const whatIfOf = (state: AppState, stop: Stop): WhatIf => {
  const key = `${stop.kind} ${subjectName(stop)}`;
  const forecast = forecastCacheOf(state).get(key) ?? whatIf(displayedCluster(state), stop);
  forecastCacheOf(state).set(key, forecast);
  return forecast;
};
