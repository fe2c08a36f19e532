/** How Redis and Valkey are asked. */
import type { KnownSoftware } from './known-software.ts';

type Check = KnownSoftware['checks'][number];

const STATE = {
  id: 'state',
  kind: 'line',
  port: 6379,
  fields: [
    { name: 'loading', role: 'status', equals: '0', otherwise: 'still loads its data' },
    // After a snapshot that failed, it accepts no writes.
    {
      ...{ name: 'rdb_last_bgsave_status', role: 'status', equals: 'ok' },
      otherwise: 'takes no changes, as its last snapshot failed',
    },
    {
      ...{ name: 'aof_last_write_status', role: 'status', equals: 'ok' },
      otherwise: 'takes no changes, as it cannot write its log',
    },
    // Only a replica has it.
    { name: 'master_link_status', role: 'raft', roles: { down: 'candidate' } },
    { name: 'role', role: 'raft', roles: { master: 'leader', slave: 'follower' } },
  ],
} as const satisfies Omit<Extract<Check, { kind: 'line' }>, 'send'>;

const QUESTIONS = ['INFO persistence', 'INFO replication'] as const;

export const REDIS_CHECKS: readonly Check[] = [
  {
    ...STATE,
    send: ['CLUSTER INFO', ...QUESTIONS],
    // Without a cluster, this question would be counted as an error each time.
    matches: 'cluster_state:',
    fields: [
      { name: 'cluster_state', role: 'status', equals: 'ok', otherwise: 'its cluster is incomplete' },
      ...STATE.fields,
    ],
  },
  { ...STATE, send: [...QUESTIONS] },
  // For a user that may do nothing else, and so needs no password. Redis then accepts any.
  { ...STATE, send: ['AUTH plasmatop -', ...QUESTIONS] },
];

export const REDIS_UNANSWERED = {
  state:
    'its role, and whether it accepts writes, are unknown without "user plasmatop on nopass +info" in its configuration',
};
