/**
 * Tests the software definitions in known/ against responses recorded from the real programs (test/fixtures/known).
 * A fixture states whether the program was unhealthy, whether the check cannot detect that, and whether the login
 * was refused.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { slowLoop } from '../../../../scripts/slow-patterns.ts';
import type { KnownSoftware } from '../../../../src/config/topology/known-software.ts';
import {
  knownSoftware,
  readKnownFolder,
  shippedSoftware,
  systemSoftware,
} from '../../../../src/config/topology/known-software.ts';
import { loadTopology } from '../../../../src/config/topology/load.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { interpretResponse } from '../../../../src/facts/health-response.ts';
import { knownSoftwareNamed, loadRecordedResponse, recordedResult } from '../../../helpers/known-software.ts';

const DEFINITIONS_FOLDER = new URL('../../../../known/', import.meta.url);
const FIXTURES_FOLDER = new URL('../../../fixtures/known/', import.meta.url);

/** By fixture name: the unit, the id of its check, the expected status text and the expected cluster role. */
const EXPECTED_READINGS: Readonly<
  Record<string, readonly [unit: string, check: string, expectedText: string, role?: string]>
> = {
  alertmanager: ['alertmanager', 'ready', 'ok'],
  'alertmanager-configuration': ['alertmanager', 'configuration', 'ok'],
  'alertmanager-configuration-old': [
    'alertmanager',
    'configuration',
    'runs with its old configuration, as a reload failed',
  ],
  'alertmanager-members': ['alertmanager', 'members', 'ok'],
  'alertmanager-members-alone': ['alertmanager', 'members', 'ok'],
  'alertmanager-reload-failed': ['alertmanager', 'ready', 'ok'],
  apache: ['apache2', 'web', 'ok'],
  'apache-no-php': ['apache2', 'web', '503 Service Unavailable'],
  'bind-name': ['named', 'name', 'ok'],
  'bind-name-fails': ['named', 'name', 'SERVFAIL'],
  caddy: ['caddy', 'web', 'ok'],
  'caddy-bad-gateway': ['caddy', 'web', '502 Bad Gateway'],
  chrony: ['chrony', 'sources', 'ok'],
  'chrony-never-synchronised': ['chrony', 'sources', 'no time server answers: 10.77.0.99'],
  'chrony-server-lost': ['chrony', 'sources', 'no time server answers: 127.0.0.1'],
  'chrony-stopped': ['chrony', 'sources', '506 Cannot talk to daemon'],
  'consul-no-token': ['consul', 'agent', '403 Forbidden'],
  'consul-client': ['consul', 'agent', 'ok', 'learner'],
  'consul-client-alone': ['consul', 'agent', 'knows no server', 'learner'],
  'consul-follower': ['consul', 'agent', 'ok', 'follower'],
  'consul-leader': ['consul', 'agent', 'ok', 'leader'],
  'consul-no-quorum': ['consul', 'agent', 'no leader', 'candidate'],
  'consul-server-alone': ['consul', 'agent', 'no leader', 'candidate'],
  'consul-separate-first': ['consul', 'agent', 'ok', 'leader'],
  'consul-separate-second': ['consul', 'agent', 'ok', 'leader'],
  corosync: ['corosync', 'quorum', 'ok'],
  'corosync-no-quorum': [
    'corosync',
    'quorum',
    'has no quorum: it sees 1 member; its own address is 10.77.0.11',
  ],
  couchdb: ['couchdb', 'up', 'ok'],
  'couchdb-maintenance': ['couchdb', 'up', '404 Not Found'],
  dnsmasq: ['dnsmasq', 'dns', 'ok'],
  'dnsmasq-localhost-as-ever': ['dnsmasq', 'dns', 'ok'],
  'dnsmasq-name': ['dnsmasq', 'name', 'ok'],
  'dnsmasq-name-fails': ['dnsmasq', 'name', 'REFUSED'],
  'etcd-3.5-full-health': ['etcd', 'health', 'rejects writes (ALARM NOSPACE)'],
  'etcd-3.5-health': ['etcd', 'health', 'ok'],
  'etcd-corrupt-health': ['etcd', 'health', 'rejects writes (ALARM CORRUPT)'],
  'etcd-follower': ['etcd', 'metrics', 'ok', 'follower'],
  'etcd-full': ['etcd', 'metrics', 'ok', 'leader'],
  'etcd-full-health': ['etcd', 'health', 'rejects writes'],
  'etcd-health': ['etcd', 'health', 'ok'],
  'etcd-leader': ['etcd', 'metrics', 'ok', 'leader'],
  'etcd-learner': ['etcd', 'metrics', 'ok', 'learner'],
  'etcd-no-quorum': ['etcd', 'metrics', 'no leader', 'candidate'],
  'etcd-no-quorum-health': ['etcd', 'health', 'rejects writes'],
  garage: ['garage', 'health', 'ok'],
  'garage-no-quorum': ['garage', 'health', 'some or all writes fail, as too few nodes store data'],
  'garage-peers-silent': ['garage', 'health', 'ok'],
  'garage-three-copies-one-down': ['garage', 'health', 'ok'],
  'garage-two-copies-one-down': ['garage', 'health', 'some or all writes fail, as too few nodes store data'],
  'hacluster-exporter': ['ha_cluster_exporter', 'quorum', 'ok'],
  'hacluster-exporter-1.4': ['ha_cluster_exporter', 'quorum', 'ok'],
  'hacluster-exporter-no-corosync': ['ha_cluster_exporter', 'quorum', 'Corosync does not answer it'],
  'hacluster-exporter-no-quorum': ['ha_cluster_exporter', 'quorum', 'Corosync has no majority'],
  haproxy: ['haproxy', 'web', 'ok'],
  'haproxy-3.2-stats-no-server': ['haproxy', 'backends', 'no server for api (1 DOWN, 1 MAINT)'],
  'haproxy-backends': ['haproxy', 'backends', 'ok'],
  'haproxy-backends-no-server': ['haproxy', 'backends', 'no server for pages'],
  'haproxy-no-server': ['haproxy', 'web', '503 Service Unavailable'],
  'haproxy-stats': ['haproxy', 'backends', 'ok'],
  'haproxy-stats-no-server': ['haproxy', 'backends', 'no server for api (1 DOWN, 1 MAINT)'],
  keepalived: ['keepalived', 'addresses', 'ok'],
  'keepalived-fault': ['keepalived', 'addresses', 'says "nobody answers for 10.77.0.100"'],
  knot: ['knot', 'dns', 'ok'],
  'knot-localhost-as-ever': ['knot', 'dns', 'ok'],
  'knot-name': ['knot', 'name', 'ok'],
  'knot-name-fails': ['knot', 'name', 'SERVFAIL'],
  'mariadb-full': ['mariadb', 'state', 'says "Too many connections"'],
  'mariadb-galera': ['mariadb', 'state', 'ok'],
  'mariadb-galera-11': ['mariadb', 'state', 'ok'],
  'mariadb-galera-drained': ['mariadb', 'state', 'is drained, and rejects all queries'],
  'mariadb-galera-holds': ['mariadb', 'state', 'all writes wait for it to apply them'],
  'mariadb-galera-inconsistent': ['mariadb', 'state', 'was voted out, as its data differ'],
  'mariadb-galera-off': ['mariadb', 'state', 'keeps its writes to itself, as wsrep_on is off'],
  'mariadb-galera-waits': ['mariadb', 'state', 'writes wait for another member'],
  'mariadb-galera-no-majority': ['mariadb', 'state', 'has no majority'],
  'mariadb-no-user': [
    'mariadb',
    'state',
    `says "Access denied for user 'plasmatop'@'db' (using password: NO)"`,
  ],
  'mariadb-asynchronous': ['mariadb', 'state', 'ok', 'leader'],
  'mariadb-semisynchronous': ['mariadb', 'state', 'ok', 'leader'],
  'mariadb-primary': ['mariadb', 'state', 'ok', 'leader'],
  'mariadb-replica': ['mariadb', 'state', 'ok', 'follower'],
  'mariadb-replica-cut-off': ['mariadb', 'state', 'no leader', 'candidate'],
  memcached: ['memcached', 'clients', 'ok'],
  'memcached-full': ['memcached', 'clients', 'says "ERROR Too many open connections"'],
  minio: ['minio', 'cluster', 'ok'],
  'minio-no-quorum': ['minio', 'cluster', '503 Service Unavailable'],
  'minio-one-down': ['minio', 'cluster', 'ok'],
  'minio-two-down': ['minio', 'cluster', '503 Service Unavailable'],
  mongodb: ['mongod', 'state', 'ok', 'leader'],
  'mongodb-arbiter': ['mongod', 'state', 'ok', 'follower'],
  'mongodb-no-primary': ['mongod', 'state', 'no leader', 'candidate'],
  'mongodb-not-initiated': ['mongod', 'state', 'is not a member of its group', 'removed'],
  'mongodb-primary': ['mongod', 'state', 'ok', 'leader'],
  'mongodb-recovering': ['mongod', 'state', 'status recovering', 'follower'],
  'mongodb-removed': ['mongod', 'state', 'is not a member of its group', 'removed'],
  'mongodb-secondary': ['mongod', 'state', 'ok', 'follower'],
  'mongodb-stopping': ['mongod', 'state', 'status stopping'],
  mosquitto: ['mosquitto', 'mqtt', 'ok'],
  'mosquitto-full': ['mosquitto', 'mqtt', 'says "not an MQTT answer"'],
  'mosquitto-open': ['mosquitto', 'mqtt', 'ok'],
  munge: ['munge', 'sign', 'ok'],
  'munge-killed': [
    'munge',
    'sign',
    'munge: Error: Failed to connect to "/run/munge/munge.socket.2": Connection refused',
  ],
  'munge-stopped': [
    'munge',
    'sign',
    'munge: Error: Failed to access "/run/munge/munge.socket.2": No such file or directory (Did you start munged?)',
  ],
  'mysql-full': ['mysql', 'state', 'says "Too many connections"'],
  'mysql-other-login': ['mariadb', 'state', 'ok', 'leader'],
  'mysql-asynchronous': ['mysqld', 'state', 'ok', 'leader'],
  'mysql-semisynchronous': ['mysqld', 'state', 'ok', 'leader'],
  'mysql-primary': ['mysqld', 'state', 'ok', 'leader'],
  'mysql-read-only': ['mysqld', 'state', 'ok', 'follower'],
  'mysql-replica-cut-off': ['mysql', 'state', 'ok', 'follower'],
  nats: ['nats-server', 'health', 'ok'],
  'nats-2.15': ['nats-server', 'health', 'ok'],
  'nats-clients': ['nats-server', 'clients', 'ok'],
  'nats-clients-full': ['nats-server', 'clients', 'refuses new clients, as it has reached max_connections'],
  'nats-clients-no-route': ['nats-server', 'clients', 'has no route to another member'],
  'nats-2.15-no-quorum': [
    'nats-server',
    'health',
    '503 status unavailable: JetStream has not established contact with a meta leader',
  ],
  'nfs-ganesha': ['nfs-ganesha', 'call', 'ok'],
  'nfs-ganesha-hangs': ['nfs-ganesha', 'call', 'rpcinfo did not end within 3 s'],
  'nfs-ganesha-killed': ['nfs-ganesha', 'call', 'rpcinfo: RPC: Remote system error - Connection refused'],
  'nfs-ganesha-no-export': ['nfs-ganesha', 'call', 'ok'],
  nginx: ['nginx', 'web', 'ok'],
  'nginx-bad-gateway': ['nginx', 'web', '502 Bad Gateway'],
  'nginx-to-https': ['nginx', 'web', 'ok'],
  'node-exporter': ['prometheus-node-exporter', 'page', 'ok'],
  'node-exporter-bad-web-config': ['node-exporter', 'page', '500 Internal Server Error'],
  'node-exporter-stuck': ['node-exporter', 'page', 'ok'],
  'nomad-client': ['nomad', 'agent', 'ok', 'learner'],
  'nomad-client-health': ['nomad', 'health', 'ok', 'learner'],
  'nomad-server-health': ['nomad', 'health', 'ok'],
  'nomad-peers': ['nomad', 'peers', 'ok'],
  'nomad-no-token': ['nomad', 'agent', '403 Forbidden'],
  'nomad-follower': ['nomad', 'agent', 'ok', 'follower'],
  'nomad-leader': ['nomad', 'agent', 'ok', 'leader'],
  'nomad-separate-first': ['nomad', 'agent', 'ok', 'leader'],
  'nomad-separate-second': ['nomad', 'agent', 'ok', 'leader'],
  'nomad-no-quorum': ['nomad', 'agent', 'no leader', 'candidate'],
  'nomad-no-quorum-health': ['nomad', 'health', '500 server is not ok: No cluster leader'],
  opensearch: ['opensearch', 'cluster', 'ok'],
  'opensearch-manager': ['opensearch', 'roles', 'ok'],
  'opensearch-data-node': ['opensearch', 'roles', 'ok', 'learner'],
  'opensearch-replicated': ['opensearch', 'cluster', 'ok'],
  'opensearch-unreplicated': ['opensearch', 'cluster', 'ok'],
  'opensearch-yellow': ['opensearch', 'cluster', 'ok'],
  'opensearch-alone': ['opensearch', 'cluster', 'has no cluster manager'],
  'opensearch-peers-silent': ['opensearch', 'cluster', 'ok'],
  'opensearch-red': ['opensearch', 'cluster', 'some of its data are missing'],
  'opensearch-no-cluster-manager': ['opensearch', 'cluster', 'has no cluster manager'],
  'patroni-4-no-etcd': ['patroni', 'role', 'ok', 'follower'],
  'patroni-4-primary': ['patroni', 'role', 'ok', 'leader'],
  'patroni-4-replica': ['patroni', 'role', 'ok', 'follower'],
  'patroni-no-etcd': ['patroni', 'role', 'ok', 'follower'],
  'patroni-paused-no-etcd': ['patroni', 'role', 'ok', 'leader'],
  'patroni-failsafe-demoted': ['patroni', 'role', 'ok', 'follower'],
  'patroni-failsafe-primary': ['patroni', 'role', 'ok', 'leader'],
  'patroni-failsafe-replica': ['patroni', 'role', 'ok', 'follower'],
  'patroni-paused-stopped-primary': ['patroni', 'role', 'is paused, and PostgreSQL does not run', 'leader'],
  'patroni-paused-stopped-replica': ['patroni', 'role', 'is paused, so no replica takes over', 'follower'],
  'patroni-three-primary': ['patroni', 'role', 'ok', 'leader'],
  'patroni-three-replica': ['patroni', 'role', 'ok', 'follower'],
  'patroni-unfed-idle-primary': ['patroni', 'role', 'ok', 'leader'],
  'patroni-unfed-idle-replica': ['patroni', 'role', 'ok', 'follower'],
  'patroni-unfed-primary': ['patroni', 'role', 'ok', 'leader'],
  'patroni-unfed-replica': ['patroni', 'role', 'ok', 'follower'],
  'patroni-primary': ['patroni', 'role', 'ok', 'leader'],
  'patroni-replica': ['patroni', 'role', 'ok', 'follower'],
  'patroni-stopped': ['patroni', 'role', 'is paused, and PostgreSQL does not run', 'follower'],
  postgresql: ['postgresql', 'clients', 'ok'],
  'postgresql-full': ['postgresql', 'clients', 'says "sorry, too many clients already"'],
  'postgresql-no-password': ['postgresql', 'clients', 'says "role "plasmatop" does not exist"'],
  'postgresql-no-reads': ['postgresql', 'clients', 'says "the database system is not accepting connections"'],
  prometheus: ['prometheus', 'ready', 'ok'],
  'prometheus-3': ['prometheus', 'ready', 'ok'],
  'prometheus-configuration': ['prometheus', 'configuration', 'ok'],
  'prometheus-configuration-old': [
    'prometheus',
    'configuration',
    'runs with its old configuration, as a reload failed',
  ],
  'prometheus-samples': ['prometheus', 'samples', 'ok'],
  'prometheus-samples-none': ['prometheus', 'samples', 'has stored no samples for minutes'],
  'prometheus-starting': ['prometheus', 'ready', '503 Service Unavailable'],
  rabbitmq: ['rabbitmq-server', 'alarms', 'ok'],
  'rabbitmq-4-mnesia': ['rabbitmq-server', 'alarms', 'ok'],
  'rabbitmq-4-no-majority': ['rabbitmq-server', 'alarms', 'ok'],
  'rabbitmq-memory-alarm': ['rabbitmq-server', 'alarms', 'takes no messages, as its memory is used up'],
  redis: ['redis-server', 'state', 'ok', 'leader'],
  'redis-allkeys-lru': ['redis-server', 'state', 'ok', 'leader'],
  'redis-busy': ['redis-server', 'state', 'rejects all commands, as a script keeps it busy'],
  'redis-limit-lifted': ['redis-server', 'state', 'ok', 'leader'],
  'redis-no-replicas': ['redis-server', 'state', 'rejects writes, as it has too few replicas', 'leader'],
  'redis-no-snapshot': ['redis-server', 'state', 'ok', 'leader'],
  'redis-noeviction': ['redis-server', 'state', 'rejects writes, as it has reached maxmemory', 'leader'],
  'redis-password': [
    'redis-server',
    'state',
    'says "-NOAUTH Authentication required. -NOAUTH Authentication required."',
  ],
  'redis-read-only': ['redis-server', 'state', 'rejects writes, as it cannot save its data', 'leader'],
  'redis-sentinel': ['redis-sentinel', 'sentinels', 'ok'],
  'redis-sentinel-tilt': ['redis-sentinel', 'sentinels', 'decides nothing for now'],
  'redis-wait': ['redis-server', 'state', 'ok', 'leader'],
  'redis-watcher': ['redis-server', 'state', 'ok', 'leader'],
  seaweedfs: ['seaweedfs-master', 'leader', 'ok'],
  'seaweedfs-no-quorum': ['seaweedfs-master', 'leader', '503 Service Unavailable'],
  slapd: ['slapd', 'ldap', 'ok'],
  'slapd-full': ['slapd', 'ldap', 'ok'],
  'slapd-no-anonymous': ['slapd', 'ldap', 'says "authentication required"'],
  'slapd-restricted': ['slapd', 'ldap', 'says "read operations restricted"'],
  slurmctld: ['slurmctld', 'nodes', 'ok'],
  'slurmctld-no-munge': ['slurmctld', 'nodes', 'slurm_load_partitions: Protocol authentication error'],
  'slurmctld-no-node': ['slurmctld', 'nodes', 'says "partition up, nodes down*:Not responding"'],
  'slurmctld-partition-down': ['slurmctld', 'nodes', 'says "partition down, nodes idle:none"'],
  'slurmctld-prolog-fails': ['slurmctld', 'nodes', 'says "partition up, nodes drained:Prolog error"'],
  slurmd: ['slurmd', 'daemon', 'ok'],
  'slurmd-controller': ['slurmd', 'controller', 'ok'],
  'slurmd-drained': ['slurmd', 'state', 'ok'],
  'slurmd-killed': ['slurmd', 'daemon', 'slurm_load_slurmd_status: Connection refused'],
  'slurmd-no-munge': [
    'slurmd',
    'controller',
    'scontrol: error: slurm_buffers_pack_msg: auth_g_create: REQUEST_PING has authentication error',
  ],
  'slurmd-not-responding': ['slurmd', 'state', 'says "down*: Not responding"'],
  'slurmd-prolog-fails': ['slurmd', 'state', 'says "drained: Prolog error"'],
  'slurmd-state': ['slurmd', 'state', 'ok'],
  slurmdbd: ['slurmdbd', 'query', 'ok'],
  'slurmdbd-no-database': [
    'slurmdbd',
    'query',
    'sacctmgr: error: Sending PersistInit msg: Unable to connect to database',
  ],
  squid: ['squid', 'proxy', 'ok'],
  'squid-no-backend': ['squid', 'proxy', '502 Bad Gateway'],
  'squid-no-dns': ['squid', 'proxy', 'ok'],
  sssd: ['sssd', 'lookup', 'ok'],
  'sssd-hangs': ['sssd', 'lookup', 'getent did not end within 3 s'],
  'sssd-offline': ['sssd', 'lookup', 'ok'],
  'sssd-stopped': ['sssd', 'lookup', 'ok'],
  tomcat: ['tomcat11', 'web', 'ok'],
  'tomcat-no-database': ['tomcat', 'web', '500 Internal Server Error'],
  'tomcat-no-site': ['tomcat11', 'web', 'ok'],
  'tomcat-site-failed': ['tomcat', 'web', 'ok'],
  traefik: ['traefik', 'web', 'ok'],
  'traefik-no-server': ['traefik', 'web', '503 Service Unavailable'],
  'traefik-other-host': ['traefik', 'web', 'ok'],
  unbound: ['unbound', 'dns', 'ok'],
  'unbound-localhost-as-ever': ['unbound', 'dns', 'ok'],
  'unbound-name': ['unbound', 'name', 'ok'],
  'unbound-name-fails': ['unbound', 'name', 'SERVFAIL'],
  'valkey-cluster': ['valkey-server', 'state', 'ok', 'leader'],
  'valkey-cluster-down': ['valkey-server', 'state', 'its cluster is incomplete', 'leader'],
  'valkey-demoted': ['valkey-server', 'state', 'ok', 'follower'],
  'valkey-loop-first': ['valkey-server', 'state', 'ok', 'follower'],
  'valkey-loop-second': ['valkey-server', 'state', 'ok', 'follower'],
  'valkey-orphan': ['valkey-server', 'state', 'no leader', 'candidate'],
  'valkey-paused': ['valkey-server', 'state', 'rejects writes, as its clients are paused', 'leader'],
  'valkey-primary': ['valkey-server', 'state', 'ok', 'leader'],
  'valkey-promoted': ['valkey-server', 'state', 'ok', 'leader'],
  'valkey-replica': ['valkey-server', 'state', 'ok', 'follower'],
  'valkey-replica-alone': ['valkey-server', 'state', 'no leader', 'candidate'],
  'traefik-routes': ['traefik', 'routes', 'ok'],
  'traefik-routes-none': ['traefik', 'routes', 'has no routes'],
  'traefik-services': ['traefik', 'services', 'ok'],
  'traefik-services-no-server': ['traefik', 'services', 'no server for pages@file'],
  varnish: ['varnish', 'web', 'ok'],
  'varnish-no-backend': ['varnish', 'web', '503 Service Unavailable'],
  'vault-active': ['vault', 'health', 'ok', 'leader'],
  'vault-joined': ['vault', 'health', 'ok', 'follower'],
  'vault-no-active': ['vault', 'health', '474 no leader', 'candidate'],
  'vault-not-initialised': ['vault', 'health', 'is not initialised'],
  'vault-sealed': ['vault', 'health', 'is sealed'],
  'vault-separate-first': ['vault', 'health', 'ok', 'leader'],
  'vault-separate-second': ['vault', 'health', 'ok', 'leader'],
  'vault-standby': ['vault', 'health', 'ok', 'follower'],
  'varnish-vinyl-cache-no-backend': ['vinyl-cache', 'web', '503 Service Unavailable'],
  'zookeeper-3.9-leader': ['zookeeper', 'state', 'ok', 'leader'],
  'zookeeper-3.9-no-quorum': ['zookeeper', 'state', 'no leader', 'candidate'],
  'zookeeper-follower': ['zookeeper', 'state', 'ok', 'follower'],
  'zookeeper-leader': ['zookeeper', 'state', 'ok', 'leader'],
  'zookeeper-line-follower': ['zookeeper', 'state', 'ok', 'follower'],
  'zookeeper-line-leader': ['zookeeper', 'state', 'ok', 'leader'],
  'zookeeper-line-no-quorum': ['zookeeper', 'state', 'no leader', 'candidate'],
  'zookeeper-line-read-only': ['zookeeper', 'state', 'is cut off from a majority, and serves only reads'],
  'zookeeper-read-only': ['zookeeper', 'state', 'is cut off from a majority, and serves only reads'],
  'zookeeper-no-quorum': ['zookeeper', 'state', 'no leader', 'candidate'],
};

/** Responses that no regular check reads. The tests of discovery and of the safety checks cover them. */
const DISCOVERY_ONLY_FIXTURES = [
  'minio-dispensable',
  'minio-needed',
  'mariadb-no-galera',
  'nats-jetstream',
  'nats-no-jetstream',
  'patroni-config',
  'patroni-config-strict',
];

/** The path, the command or the lines that the check sends. */
const requestOf = (check: KnownSoftware['checks'][number]): string => {
  if (check.kind === 'command') return check.run.join(' ');
  if ('send' in check) return [check.send].flat().join(', ');
  if (check.kind === 'mongodb') return 'hello';
  if (check.kind === 'dns') return check.query;
  if (check.kind === 'ldap') return 'root entry';
  if (check.kind === 'postgresql' || check.kind === 'mqtt') return 'login';
  if (check.kind === 'mariadb' || check.kind === 'mysql')
    return check.fields?.map(({ name }) => name).join(', ') ?? 'login';
  return ('path' in check ? check.path : undefined) ?? '/';
};

/** The answers of MariaDB and MySQL were recorded with several lists of their variables, and most of Redis without its statistics. */
const isSameRequest = (one: string, other: string): boolean =>
  one === other ||
  one === `${other}, INFO commandstats` ||
  ['wsrep_', 'role'].some((first) => one.startsWith(first) && other.startsWith(first));

/** Of several checks with the same id, a topology has only one: that of the request, or the last one. */
const uniqueChecks = ({ checks }: KnownSoftware, request?: string): KnownSoftware['checks'] => [
  ...new Map(
    checks
      .filter((check) => request === undefined || isSameRequest(requestOf(check), request))
      .map((check) => [check.id, check]),
  ).values(),
];

const topologyWith = ({ units, title, purpose, start, checks, quorum, impact }: KnownSoftware) =>
  loadTopology({
    text: stringify({
      name: 'known',
      services: units.map((unit) => ({
        name: unit,
        title,
        purpose,
        unit: `${unit}.service`,
        start,
        checks,
        quorum,
        impact,
      })),
    }),
  });

const allChecks = ({ checks, commands = [] }: KnownSoftware) => [...checks, ...commands];

const checkOf = (unit: string, id: string, request: string) => {
  const known = knownSoftware(`${unit}.service`);
  const loaded =
    known &&
    topologyWith({ ...known, checks: uniqueChecks({ ...known, checks: allChecks(known) }, request) });
  const check = loaded?.ok && loaded.topology.services[0]?.checks.find((candidate) => candidate.id === id);
  if (!check) throw new Error(`${unit} has no ${id}`);
  return check;
};

/** Runs the matching check on the recorded response, and interprets the result. */
const readingOf = async (name: string) => {
  const expected = EXPECTED_READINGS[name];
  if (expected === undefined) throw new Error(`Add the fixture ${name} to EXPECTED_READINGS.`);
  const [unit, id] = expected;
  const check = checkOf(unit, id, loadRecordedResponse(name).request.replace(/^GET https?:\/\/[^/]+/u, ''));
  return interpretResponse(check, await recordedResult(check, name));
};

const namesIn = (folder: URL): readonly string[] =>
  readdirSync(folder).flatMap((name) => /^(.+)\.[a-z]+$/u.exec(name)?.[1] ?? []);

/** `redis-sentinel-tilt` belongs to `redis-sentinel`, not to `redis`. */
const definitionFileOf = (fixture: string): string | undefined =>
  namesIn(DEFINITIONS_FOLDER)
    .filter((file) => `${fixture}-`.startsWith(`${file}-`))
    .toSorted((a, b) => b.length - a.length)[0];

const rawDefinitionIn = (file: string): Pick<KnownSoftware, 'units' | 'impact'> =>
  parse(readFileSync(new URL(`${file}.yaml`, DEFINITIONS_FOLDER), 'utf8'));

const softwareIn = (file: string): KnownSoftware => knownSoftwareNamed(rawDefinitionIn(file).units[0] ?? '');

/** Such a file claims only an impact. Its fixtures are what a client of the program got, and no check reads them. */
const hasOnlyPortChecks = (file: string): boolean =>
  allChecks(softwareIn(file)).every(({ kind }) => kind === 'tcp');

describe.each(namesIn(DEFINITIONS_FOLDER))('known/%s.yaml', (file) => {
  const software = softwareIn(file);
  const fixtures = namesIn(FIXTURES_FOLDER)
    .filter((name) => definitionFileOf(name) === file)
    .map((name) => ({ name, ...loadRecordedResponse(name) }));
  const hasHealthyAndUnhealthyFixtures =
    fixtures.some(({ unhealthy, refused }) => !unhealthy && !refused) &&
    fixtures.some(({ unhealthy, limitation }) => unhealthy && !limitation);

  it('a software definition lists tested versions and a user impact exactly when both healthy and unhealthy fixtures exist', () => {
    const versions = new Set(fixtures.map((one) => /(?<= )(?:RELEASE\.)?\d[^\s,]*/u.exec(one.software)?.[0]));
    expect(software.tested?.toSorted()).toEqual(
      hasHealthyAndUnhealthyFixtures ? [...versions].sort() : undefined,
    );
    expect(software.impact !== undefined || software.impactWithoutNeeds !== undefined).toBe(
      hasHealthyAndUnhealthyFixtures,
    );
  });

  // Without that impact, a restart on one of several nodes would need only a simple confirmation.
  it('a software definition that declares a per-node impact has both healthy and unhealthy fixtures', () => {
    expect(
      hasHealthyAndUnhealthyFixtures || !rawDefinitionIn(file).impact?.some(({ perNode }) => perNode),
    ).toBe(true);
  });

  it.each(fixtures.filter(({ name }) => !DISCOVERY_ONLY_FIXTURES.includes(name)))(
    'the health derived from a recorded response matches what the fixture declares: $name',
    async (fixture) => {
      const { name, unhealthy = false, limitation, refused = false } = fixture;
      if (hasOnlyPortChecks(file)) expect('exit' in fixture && fixture.exit !== 0).toBe(unhealthy);
      else expect((await readingOf(name)).reason !== undefined).toBe(refused || (unhealthy && !limitation));
    },
  );
});

describe('a recorded response', () => {
  it('every fixture belongs to a software definition, and every fixture that a check reads has an expected result in this file', () => {
    expect(namesIn(FIXTURES_FOLDER).filter((name) => definitionFileOf(name) === undefined)).toEqual([]);
    const checkedFixtures = namesIn(FIXTURES_FOLDER).filter(
      (name) => !hasOnlyPortChecks(definitionFileOf(name) ?? ''),
    );
    expect(checkedFixtures.sort()).toEqual(
      [...Object.keys(EXPECTED_READINGS), ...DISCOVERY_ONLY_FIXTURES].sort(),
    );
  });

  it.each(Object.entries(EXPECTED_READINGS))(
    'the recorded response %s yields the expected health reason and role: %j',
    async (name, [, , expectedText, role]) => {
      const reading = await readingOf(name);
      expect(reading.reason === undefined ? 'ok' : reasonText(reading.reason)).toBe(expectedText);
      expect(reading.memberRole).toBe(role);
    },
  );
});

describe('known software', () => {
  it.each(shippedSoftware().map((known) => [known.title, known] as const))(
    'the software definition %s makes a valid topology, with and without its checks',
    (_, known) => {
      for (const checks of [
        uniqueChecks(known),
        known.commands ?? [],
        ...known.checks.map((check) => [check]),
      ])
        expect(topologyWith({ ...known, checks })).toMatchObject({ ok: true });
      expect(topologyWith({ ...known, checks: [] })).toMatchObject({ ok: true });
    },
  );

  it('one software definition is loaded for each file in known/', () => {
    expect(shippedSoftware()).toHaveLength(namesIn(DEFINITIONS_FOLDER).length);
  });

  it('every check id that a software definition refers to is declared in the same definition', () => {
    for (const { checks, commands = [], blindSpots = {}, votesIf, group } of shippedSoftware()) {
      const groupCheck = group !== undefined && 'check' in group ? group.check : [];
      const referencedIds = Object.keys(blindSpots).concat(votesIf?.check ?? [], groupCheck);
      expect([...checks, ...commands].map(({ id }) => id)).toEqual(expect.arrayContaining(referencedIds));
    }
  });

  it('no shipped software definition has a regular expression with catastrophic backtracking', () => {
    const patterns = shippedSoftware().flatMap(({ checks, commands = [], group }) => [
      ...commands.flatMap((check) =>
        check.kind === 'command' ? [check.matches ?? '', check.fails ?? ''] : [],
      ),
      ...checks.flatMap((check) => ('matches' in check ? (check.matches ?? []) : [])),
      ...(group !== undefined && 'member' in group ? [group.member] : []),
    ]);
    expect(patterns.length).toBeGreaterThan(0);
    expect(patterns.filter((pattern) => slowLoop(pattern, 'u') !== undefined)).toEqual([]);
  });

  it('loading a folder with two invalid definitions throws an error that names the file and line of both mistakes', () => {
    const folder = mkdtempSync(join(tmpdir(), 'known-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const head = 'title: Mine\npurpose: works\nunits: [mine]\nchecks:\n';
    writeFileSync(join(folder, 'a.yaml'), `${head}  - { id: web, kind: htp, port: 80 }\n`);
    writeFileSync(join(folder, 'b.yaml'), `${head}  []\ngroup: { check: web }\n`);
    expect(() => readKnownFolder(folder)).toThrow(
      /a\.yaml:5:.*did you mean http\?.*b\.yaml:6:.*write check and field/su,
    );
  });

  it('each known unit name, with or without a template instance, identifies exactly one software definition', () => {
    const units = shippedSoftware().flatMap((known) => known.units.map((unit) => [unit, known] as const));
    for (const [unit, known] of units) {
      const lookUp = known.system ? systemSoftware : knownSoftware;
      expect(lookUp(`${unit}.service`)).toBe(known);
      expect(lookUp(`${unit}@15-main.service`)).toBe(known);
    }
    expect(knownSoftware('etcd-backup.service')).toBeUndefined();
  });
});
