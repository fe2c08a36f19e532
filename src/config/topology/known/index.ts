/** Lists the known software. */

import { agents } from './agents.ts';
import { alertmanager } from './alertmanager.ts';
import { apache } from './apache.ts';
import { bind } from './bind.ts';
import { caddy } from './caddy.ts';
import { cephMon } from './ceph-mon.ts';
import { cephOsd } from './ceph-osd.ts';
import { consul } from './consul.ts';
import { containerd } from './containerd.ts';
import { corosync } from './corosync.ts';
import { couchdb } from './couchdb.ts';
import { dnsmasq } from './dnsmasq.ts';
import { docker } from './docker.ts';
import { etcd } from './etcd.ts';
import { garage } from './garage.ts';
import { gluster } from './gluster.ts';
import { haclusterExporter } from './hacluster-exporter.ts';
import { haproxy } from './haproxy.ts';
import { keepalived } from './keepalived.ts';
import { knot } from './knot.ts';
import { type KnownSoftware, softwareIn } from './known-software.ts';
import { libvirt } from './libvirt.ts';
import { mariadb } from './mariadb.ts';
import { memcached } from './memcached.ts';
import { minio } from './minio.ts';
import { mongodb } from './mongodb.ts';
import { mosquitto } from './mosquitto.ts';
import { mysql } from './mysql.ts';
import { nats } from './nats.ts';
import { nginx } from './nginx.ts';
import { nodeExporter } from './node-exporter.ts';
import { nomad } from './nomad.ts';
import { opensearch } from './opensearch.ts';
import { pacemaker } from './pacemaker.ts';
import { patroni } from './patroni.ts';
import { pgbouncer } from './pgbouncer.ts';
import { phpFpm } from './php-fpm.ts';
import { postfix } from './postfix.ts';
import { postgresql } from './postgresql.ts';
import { prometheus } from './prometheus.ts';
import { rabbitmq } from './rabbitmq.ts';
import { redis } from './redis.ts';
import { redisSentinel } from './redis-sentinel.ts';
import { seaweedfs } from './seaweedfs.ts';
import { slapd } from './slapd.ts';
import { squid } from './squid.ts';
import { tomcat } from './tomcat.ts';
import { traefik } from './traefik.ts';
import { unbound } from './unbound.ts';
import { valkey } from './valkey.ts';
import { varnish } from './varnish.ts';
import { vault } from './vault.ts';
import { zookeeper } from './zookeeper.ts';

export const KNOWN: readonly KnownSoftware[] = [
  agents,
  alertmanager,
  apache,
  bind,
  caddy,
  cephMon,
  cephOsd,
  consul,
  containerd,
  corosync,
  couchdb,
  dnsmasq,
  docker,
  etcd,
  garage,
  gluster,
  haclusterExporter,
  haproxy,
  keepalived,
  knot,
  libvirt,
  mariadb,
  memcached,
  minio,
  mongodb,
  mosquitto,
  mysql,
  nats,
  nginx,
  nodeExporter,
  nomad,
  opensearch,
  pacemaker,
  patroni,
  phpFpm,
  pgbouncer,
  postfix,
  postgresql,
  prometheus,
  rabbitmq,
  redis,
  redisSentinel,
  seaweedfs,
  slapd,
  squid,
  tomcat,
  traefik,
  unbound,
  valkey,
  varnish,
  vault,
  zookeeper,
];

/** By the name of its unit, else by the program that the unit runs. */
export const knownSoftware = (unit: string, program = ''): KnownSoftware | undefined =>
  softwareIn(KNOWN, unit) ?? KNOWN.find(({ programs = [] }) => programs.includes(program));
