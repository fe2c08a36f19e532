/**
 * Computes the digest that a trust record stores. Every text in this file is part of that stored format, and is never
 * shown. Changing one would revoke the trust of existing configurations. The sentences for people are in trust.ts.
 */

import { hash } from 'node:crypto';
import { remoteCommand } from '../model/text/shell-quote.ts';
import type { CheckSpec } from '../model/topology.ts';

/** The stored form of each effect. `%` stands for the value. */
const STORED_EFFECTS = {
  'ssh-config': 'lets % run programs on this host',
  'ssh-options': 'gives ssh the options %',
  'local-command': 'runs % on this host',
  'node-command': 'runs % on the nodes',
  'user-request': 'runs % repeatedly',
  'audit-file': 'writes to %',
  retention: 'keeps only % hours of recordings',
  key: 'logs in with the key %',
  headers: 'sends the headers in %',
  'sent-line': 'sends % to a service',
} as const;

export type Effect = keyof typeof STORED_EFFECTS;

/** A setting that runs or sends something. `at` is its place in the configuration. */
export type Risk = {
  readonly at: readonly string[];
  readonly effect: Effect;
  readonly value: string;
  /** Set for a user's request, whose `value` is a text for people. */
  readonly check?: CheckSpec;
  /** A release has shipped this line or command as read-only, so it needs no trust. */
  readonly isShipped?: boolean;
};

const FIRST_SHIPPED_LINES: readonly string[] = [
  'PING',
  'INFO',
  'INFO sentinel',
  'CLUSTER INFO',
  'AUTH plasmatop -',
  'srvr',
  'version',
];

/**
 * A digest leaves out the lines and commands that its release shipped. These lists, newest first, do not follow the
 * known software, because a line that is added there must not change a digest. They have only those commands that are
 * no longer shipped.
 */
const OMITTED_VALUES: readonly (readonly string[])[] = [
  [...FIRST_SHIPPED_LINES, 'INFO commandstats'],
  FIRST_SHIPPED_LINES,
  [...FIRST_SHIPPED_LINES, 'chronyc -n tracking'],
];

/** The stored form of a user's request. The digest has the whole configuration too, so a new kind needs no case. */
const storedRequest = (check: CheckSpec): string => {
  const { host = '', port } = check;
  const address = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  switch (check.kind) {
    case 'http':
    case 'https':
      return `${check.kind}://${address}${check.path}${check.site ? ` as ${check.site}` : ''}`;
    case 'dns':
      return `dig @${host} -p ${port} ${check.query} ${check.type}`;
    case 'tcp':
      return `${check.tls ? 'openssl s_client -connect' : 'tcp'} ${address}`;
    case 'grpc': {
      const service = check.service === '' ? '' : ` -service ${check.service}`;
      return `grpc-health-probe -addr ${address}${check.tls ? ' -tls' : ''}${service}`;
    }
    case 'line':
      return `${check.send.join(', ')} to ${address}`;
    case 'mongodb':
      return `mongosh ${address} --eval 'db.hello()'`;
    case 'mariadb':
    case 'mysql':
      return `${check.kind} -h ${host} -P ${port} -u plasmatop -e 'show global status'`;
    case 'ldap':
      return `ldapsearch -x -H ldap://${address} -s base -b '' 1.1`;
    case 'mqtt':
      return `MQTT CONNECT to ${address}`;
    case 'postgresql':
      return `psql postgresql://plasmatop@${address}/postgres`;
    case 'command':
      return remoteCommand(check.run);
    default:
      return address;
  }
};

/** Returns the digests that stand for these files and risks. The first is the one to store. */
export const trustDigests = (
  texts: readonly (string | undefined)[],
  risks: readonly Risk[],
): readonly string[] =>
  OMITTED_VALUES.map((omittedValues) => {
    const storedRisks = risks
      .filter(({ isShipped, value }) => !(isShipped && omittedValues.includes(value)))
      .map(({ at, effect, value, check }) => ({
        at,
        does: STORED_EFFECTS[effect].replace('%', () => JSON.stringify(check ? storedRequest(check) : value)),
      }));
    return hash('sha256', JSON.stringify([texts, storedRisks]));
  });
