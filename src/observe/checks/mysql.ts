/**
 * Logs in to MariaDB or MySQL as `plasmatop`, without a password, and reads variables. A plain TCP check is unsafe: the
 * server blocks a host after 100 connections in a row without a login (max_connect_errors).
 */
import { type Check, LOGGED_IN } from '../../model/checks/kinds.ts';
import { type Handshake, type Refusal, readText, refusal } from './handshake.ts';

/** Builds a packet: a three-byte length, the sequence number, and the payload. */
const message = (number: number, body: Buffer): Buffer => {
  const head = Buffer.alloc(4);
  head.writeUIntLE(body.length, 0, 3);
  head.writeUInt8(number, 3);
  return Buffer.concat([head, body]);
};

/** CLIENT_LONG_PASSWORD, _PROTOCOL_41, _TRANSACTIONS, _SECURE_CONNECTION and _PLUGIN_AUTH. */
const CAPABILITIES = 0x0008_a201;
const UTF8 = 33;

/** The default authentication plugin of each server. With another one, the server first asks to switch plugins. */
const PLUGINS = { mariadb: 'mysql_native_password', mysql: 'caching_sha2_password' } as const;

/**
 * The login is sent without waiting for the server's greeting. If the server hangs and the check times out, the server
 * still reads the login later, and does not count the connection as aborted.
 */
const mysqlLogin = (kind: Check<'mysql'>['kind']): Buffer => {
  const head = Buffer.alloc(32);
  head.writeUInt32LE(CAPABILITIES, 0);
  head.writeUInt32LE(0xff_ffff, 4);
  head.writeUInt8(UTF8, 8);
  return message(1, Buffer.concat([head, Buffer.from(`plasmatop\0\0${PLUGINS[kind]}\0`)]));
};

const QUERY = '\x03';
const QUIT = message(0, Buffer.from([1]));

/** The variables from which `role` is derived. */
const ROLE_VARIABLES = ['read_only', 'wsrep_on', 'slave_running', 'slave_heartbeat_period'];

/** Neither query needs a privilege. */
const queries = (names: readonly string[]): readonly Buffer[] => {
  const wanted = [...new Set([...ROLE_VARIABLES, ...names.filter((name) => /^\w{1,64}$/u.test(name))])];
  const list = wanted.map((name) => `'${name}'`).join(', ');
  return ['variables', 'status'].map((which) =>
    message(0, Buffer.from(`${QUERY}show global ${which} where variable_name in (${list})`)),
  );
};

type Message = { readonly number: number; readonly body: Buffer };

/** A normal answer has about 20 packets. The limit keeps a flood of tiny ones from blocking the event loop. */
const MESSAGES_MAX = 200;

const messagesIn = (received: Buffer): readonly Message[] => {
  const messages: Message[] = [];
  let at = 0;
  while (at + 4 <= received.length && messages.length < MESSAGES_MAX) {
    const end = at + 4 + received.readUIntLE(at, 3);
    if (end > received.length) break;
    messages.push({ number: received.readUInt8(at + 3), body: received.subarray(at + 4, end) });
    at = end;
  }
  return messages;
};

const isOk = ({ body }: Message): boolean => body[0] === 0;
const isError = ({ body }: Message): boolean => body[0] === 0xff;
/** An EOF packet ends the columns and the rows of a result set. Before the login, 0xfe is an AuthSwitchRequest. */
const isEnd = ({ body }: Message): boolean => body[0] === 0xfe;

/** Splits the packets at the OK of the login. The second part is undefined until the login has succeeded. */
const parts = (received: Buffer): readonly [readonly Message[], readonly Message[] | undefined] => {
  const messages = messagesIn(received);
  const at = messages.findIndex(isOk);
  return at === -1 ? [messages, undefined] : [messages.slice(0, at), messages.slice(at + 1)];
};

/** Returns all packets that are due after the login request: an empty password for each switch, then the queries. */
const mysqlReplies = (received: Buffer, names: readonly string[]): readonly Buffer[] => {
  const [before, after] = parts(received);
  const empty = before.filter(isEnd).map(({ number }) => message((number + 1) % 256, Buffer.alloc(0)));
  return after === undefined ? empty : [...empty, ...queries(names), QUIT];
};

/** The answer has two result sets with two EOF packets each. */
const ENDS = 4;

const isWholeMysql = (received: Buffer): boolean => {
  const [before, after = []] = parts(received);
  return [...before, ...after].some(isError) || after.filter(isEnd).length >= ENDS;
};

/** The error numbers that affect all clients: too many connections, shutdown, out of memory, and out of threads. */
const FOR_ALL = new Set([1040, 1053, 1037, 1038, 1041, 1135]);

/** Returns the server's error, such as "Too many connections"; undefined if the login and the queries succeeded. */
const mysqlError = (received: Buffer): Refusal | undefined => {
  const [before, after] = parts(received);
  const error = [...before, ...(after ?? [])].find(isError);
  if (error === undefined)
    return after === undefined ? { text: 'not a MariaDB or MySQL answer', isForAll: false } : undefined;
  if (error.body.length < 3) return { text: 'an error without a message', isForAll: false };
  // After the handshake, the message starts with "#" and a five-character SQLSTATE.
  const text = error.body.toString('utf8', 3).replace(/^#.{5}/u, '');
  return { text, isForAll: FOR_ALL.has(error.body.readUInt16LE(1)) };
};

/** Reads the name and the value of a row. Each has a one-byte length prefix, which holds for up to 250 bytes. */
const cellsOf = ({ body }: Message): readonly [string, string] => {
  const split = 1 + (body[0] ?? 0);
  return [body.toString('utf8', 1, split), body.toString('utf8', split + 1, split + 1 + (body[split] ?? 0))];
};

/** A member of a Galera cluster has no role: all are equal. */
const roleOf = (values: ReadonlyMap<string, string>): string | undefined => {
  // A member on which somebody has turned wsrep_on off stays in its cluster.
  if (values.get('wsrep_on') === 'ON' || values.get('wsrep_cluster_status') === 'Primary') return undefined;
  if (values.get('slave_running') === 'ON') return 'replica';
  const isReadOnly = values.get('read_only') !== 'OFF';
  // On MariaDB, a heartbeat period shows that the server was a replica. A promoted one is no longer read-only.
  if (Number(values.get('slave_heartbeat_period') ?? 0) > 0) return isReadOnly ? 'cut off' : 'unknown';
  return isReadOnly ? 'replica' : 'primary';
};

/**
 * Returns the variables by their lower-case names, and the `role` of a server outside a Galera cluster. The `wsrep_`
 * variables of such a server are dropped, because MariaDB would report "Disconnected" in them.
 */
const mysqlValues = (received: Buffer): ReadonlyMap<string, string> => {
  const [, after = []] = parts(received);
  let ends = 0;
  const rows = after.filter((one) => {
    if (isEnd(one)) ends += 1;
    return ends % 2 === 1 && !isEnd(one);
  });
  const values = new Map(rows.map(cellsOf).map(([name, value]) => [name.toLowerCase(), value]));
  const role = roleOf(values);
  if (role === undefined) return values;
  return new Map([...values, ['role', role] as const].filter(([name]) => !name.startsWith('wsrep_')));
};

export const handshake = (spec: Check<'mysql'>): Handshake => {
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
