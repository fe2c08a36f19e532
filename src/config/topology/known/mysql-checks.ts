/** How MariaDB and MySQL are asked. */
import type { KnownSoftware } from './known-software.ts';

export const mysqlChecks = (kind: 'mariadb' | 'mysql'): KnownSoftware['checks'] => {
  const login = { id: 'state', kind, port: 3306 };
  return [
    {
      ...login,
      fields: [
        // Off while it gets its data from another member, too.
        { name: 'wsrep_ready', role: 'status', equals: 'ON', otherwise: 'refuses all queries' },
        { name: 'wsrep_cluster_status', role: 'status', equals: 'Primary', otherwise: 'has no majority' },
      ],
    },
    {
      ...login,
      fields: [
        {
          name: 'role',
          role: 'raft',
          roles: { primary: 'leader', replica: 'follower', 'cut off': 'candidate' },
        },
      ],
    },
    // While it has too many connections, it does not say whether it belongs to a Galera cluster.
    login,
  ];
};

export const MYSQL_UNANSWERED = {
  state: 'its state is unknown without "create user plasmatop", which needs no password and no rights',
};

/**
 * Only members of a Galera cluster have no role. Those that leave in order are no longer counted, so that the last one
 * still works: whoever is healthy has the majority.
 */
export const GALERA_VOTES = { check: 'state', field: 'role', quorum: { votes: 1 } };
