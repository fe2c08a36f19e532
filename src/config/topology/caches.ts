/** Says of caches that programs go on without them, only worse, where a topology says nothing of their loss. */

import type { Service, Topology } from '../../model/topology.ts';
import { softwareIn } from './known/known-software.ts';
import { memcached } from './known/memcached.ts';
import { redis } from './known/redis.ts';

const CACHES = [memcached, redis];

const describeLoss = (service: Service): Service => {
  const text = service.impact.length > 0 ? undefined : softwareIn(CACHES, service.unit)?.loss;
  return text === undefined
    ? service
    : { ...service, impact: [{ severity: 'degraded', text, capabilities: [] }] };
};

export const withCaches = (topology: Topology): Topology => ({
  ...topology,
  services: topology.services.map(describeLoss),
});
