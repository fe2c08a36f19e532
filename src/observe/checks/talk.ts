/** What the checks of services say that speak a protocol of their own, and how they read the answer. */
import { HAS_ROOT_ENTRY, type LdapCheck } from '../../model/checks/ldap.ts';
import type { LineCheck, TextAnswer } from '../../model/checks/line.ts';
import type { MongodbCheck } from '../../model/checks/mongodb.ts';
import { ANSWERS_LOGINS, type MqttCheck } from '../../model/checks/mqtt.ts';
import { LOGGED_IN, type MysqlCheck } from '../../model/checks/mysql.ts';
import { ASKS_FOR_PASSWORD, type PostgresqlCheck } from '../../model/checks/postgresql.ts';
import { sanitiseBlock, sanitiseLine } from '../../model/text/sanitise.ts';
import { type ProbeFailure, probeFailure } from './failure.ts';
import {
  BODY_KEPT_CHARS,
  type BodySpec,
  bodyFailure,
  hasOwnPattern,
  isBodyIgnored,
  valuesIn,
} from './http-answer.ts';
import { isWholeSearch, ldapError, ldapRequest } from './ldap-search.ts';
import { helloRequest, isWholeMessage, readHello } from './mongodb-hello.ts';
import { isWholeConnack, mqttError, mqttRequest } from './mqtt-connect.ts';
import { isWholeMysql, mysqlError, mysqlLogin, mysqlReplies, mysqlValues } from './mysql-login.ts';
import { isWholeLogin, loginError, loginRequest } from './postgresql-login.ts';

export type Talk = {
  readonly request: Buffer;
  /** All that the service should have got by now, after the request. */
  readonly replies?: (received: Buffer) => readonly Buffer[];
  /** Whether the answer is complete. Without it, the service closes the connection after its answer. */
  readonly isWhole?: (received: Buffer) => boolean;
  /** `read` applies a pattern of the topology. */
  readonly hasOwnPattern?: boolean;
  readonly read: (received: Buffer) => { readonly answer: TextAnswer; readonly failure?: ProbeFailure };
};

const EXCERPT_CHARS = 50;

const SEPARATOR = /^[:=\s]\s*/u;

type Values = Readonly<Record<string, unknown>>;

/** The values behind these names, each at the beginning of a line: `role:master`, `Mode: leader`. */
const lineValues = (text: string, names: readonly string[]): Values => {
  const lines = text.split(/\r?\n/u);
  return Object.fromEntries(
    names.flatMap((name) => {
      const rest = lines.find((one) => one.startsWith(name) && SEPARATOR.test(one.slice(name.length)));
      return rest === undefined ? [] : [[name, rest.slice(name.length).replace(SEPARATOR, '').trim()]];
    }),
  );
};

const says = (text: string, kind: 'body' | 'status' = 'body'): ProbeFailure =>
  probeFailure(kind, `says "${sanitiseLine(text, EXCERPT_CHARS)}"`);

/** Keeps only the values that the check reads: others, such as counters, would differ in each answer. */
const readText = (spec: BodySpec, text: string, values: Values): ReturnType<Talk['read']> => {
  const json = valuesIn(spec, text, values) ?? {};
  const lines = Object.entries(json).map(([name, value]) => `${name} ${value}`);
  const body = sanitiseBlock(lines.length === 0 ? text : lines.join('\n'), BODY_KEPT_CHARS);
  const answer: TextAnswer = { kind: 'text', body, json };
  if (isBodyIgnored(spec) || bodyFailure(spec, text, values, json) === undefined) return { answer };
  // An error instead of the expected values, such as "NOAUTH", says more than their names.
  return { answer, failure: says(text) };
};

type Refusal = { readonly text: string; readonly isForAll: boolean };

/** An error that meets everybody has a kind of its own. */
const refusal = ({ text, isForAll }: Refusal) => ({
  answer: { kind: 'text', body: sanitiseBlock(text, BODY_KEPT_CHARS) } as const,
  failure: says(text, isForAll ? 'status' : 'body'),
});

/** For a service that only has to answer: `healthy` is what that shows. */
const readError =
  (errorIn: (received: Buffer) => Refusal | undefined, healthy: string): Talk['read'] =>
  (received) => {
    const error = errorIn(received);
    return error === undefined ? { answer: { kind: 'text', body: healthy } } : refusal(error);
  };

/** How services are asked that only have to answer. */
const TALKS: Readonly<Record<(LdapCheck | MqttCheck | PostgresqlCheck)['kind'], Talk>> = {
  ldap: { request: ldapRequest, isWhole: isWholeSearch, read: readError(ldapError, HAS_ROOT_ENTRY) },
  mqtt: { request: mqttRequest, isWhole: isWholeConnack, read: readError(mqttError, ANSWERS_LOGINS) },
  postgresql: {
    request: loginRequest,
    isWhole: isWholeLogin,
    read: readError(loginError, ASKS_FOR_PASSWORD),
  },
};

const mysqlTalk = (spec: MysqlCheck): Talk => {
  const names = spec.fields.map(({ name }) => name.toLowerCase());
  return {
    request: mysqlLogin(spec.kind),
    replies: (received) => mysqlReplies(received, names),
    isWhole: isWholeMysql,
    read: (received) => {
      const error = mysqlError(received);
      if (error !== undefined) return refusal(error);
      const values = mysqlValues(received);
      const wanted = spec.fields.flatMap(({ name }) => {
        const value = values.get(name.toLowerCase());
        return value === undefined ? [] : [[name, value]];
      });
      const text = names.length === 0 ? LOGGED_IN : `has no ${names.join(', ')}`;
      return readText(spec, text, Object.fromEntries(wanted));
    },
  };
};

const lineTalk = (spec: LineCheck): Talk => ({
  request: Buffer.from(spec.send.map((one) => `${one}\r\n`).join('')),
  hasOwnPattern: hasOwnPattern(spec),
  read: (received) => {
    const text = received.toString('utf8');
    const names = spec.fields.map(({ name }) => name);
    return readText(spec, text, lineValues(text, names));
  },
});

export type TalkSpec = LdapCheck | LineCheck | MongodbCheck | MqttCheck | MysqlCheck | PostgresqlCheck;

export const talkOf = (spec: TalkSpec): Talk => {
  if (spec.kind === 'ldap' || spec.kind === 'mqtt' || spec.kind === 'postgresql') return TALKS[spec.kind];
  if (spec.kind === 'mongodb') {
    return {
      request: helloRequest,
      isWhole: isWholeMessage,
      read: (received) => {
        const hello = readHello(received);
        const values = spec.fields.flatMap(({ name }) =>
          Object.hasOwn(hello, name) ? [[name, hello[name]]] : [],
        );
        return readText(spec, JSON.stringify(hello), Object.fromEntries(values));
      },
    };
  }
  if (spec.kind === 'line') return lineTalk(spec);
  return mysqlTalk(spec);
};
