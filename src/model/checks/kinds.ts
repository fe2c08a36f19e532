/** Lists the kinds of health checks. */
import type { CheckKind } from './check-kind.ts';
import { type DnsAnswer, type DnsCheck, dns } from './dns.ts';
import { type GrpcAnswer, type GrpcCheck, grpc } from './grpc.ts';
import { type BodyField, type HttpAnswer, type HttpCheck, http, type JsonScalar } from './http.ts';
import { type LdapCheck, ldap } from './ldap.ts';
import { type LineCheck, line, type TextAnswer } from './line.ts';
import { type MongodbCheck, mongodb } from './mongodb.ts';
import { type MqttCheck, mqtt } from './mqtt.ts';
import { type MysqlCheck, mysql } from './mysql.ts';
import { type PostgresqlCheck, postgresql } from './postgresql.ts';
import { type TcpAnswer, type TcpCheck, tcp } from './tcp.ts';

export type AnyCheck =
  | HttpCheck
  | DnsCheck
  | TcpCheck
  | GrpcCheck
  | LdapCheck
  | LineCheck
  | MongodbCheck
  | MqttCheck
  | MysqlCheck
  | PostgresqlCheck;
/** The answer, whether or not it was the expected one. All text is sanitised and bounded. */
export type Answer = HttpAnswer | DnsAnswer | TcpAnswer | GrpcAnswer | TextAnswer;

const KINDS = {
  http,
  https: http,
  dns,
  tcp,
  grpc,
  ldap,
  line,
  mongodb,
  mqtt,
  mariadb: mysql,
  mysql,
  postgresql,
};

export const kindOf = ({ kind }: AnyCheck): CheckKind<AnyCheck, Answer> =>
  KINDS[kind] as CheckKind<AnyCheck, Answer>;

export const isHttp = (check: AnyCheck): check is HttpCheck => 'path' in check;

/** The fields that the check expects in the answer. */
export const fieldsOf = (check: AnyCheck): readonly BodyField[] => ('fields' in check ? check.fields : []);

/** The values of these fields, if the answer has any. */
export const valuesOf = (answer: Answer | undefined): Readonly<Record<string, JsonScalar>> | undefined =>
  answer !== undefined && 'json' in answer ? answer.json : undefined;
