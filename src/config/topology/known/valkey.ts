import type { KnownSoftware } from './known-software.ts';
import { REDIS_CHECKS, REDIS_UNANSWERED } from './redis-checks.ts';

export const valkey: KnownSoftware = {
  units: ['valkey-server', 'valkey'],
  programs: ['valkey-server'],
  title: 'Valkey',
  purpose: 'keeps sessions, queues and caches in memory',
  start: '2s',
  checks: REDIS_CHECKS,
  unanswered: REDIS_UNANSWERED,
  loss: 'Programs lose their sessions, queues and caches',
};
