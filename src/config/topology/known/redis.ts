import type { KnownSoftware } from './known-software.ts';
import { REDIS_CHECKS, REDIS_UNANSWERED } from './redis-checks.ts';

export const redis: KnownSoftware = {
  units: ['redis-server', 'redis'],
  programs: ['redis-server'],
  title: 'Redis',
  purpose: 'keeps sessions, queues and caches in memory',
  start: '2s',
  checks: REDIS_CHECKS,
  unanswered: REDIS_UNANSWERED,
  isCache: true,
  loss: 'Programs lose their sessions, queues and caches',
};
