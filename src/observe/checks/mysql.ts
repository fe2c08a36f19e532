/**
 * Logs in to MariaDB or MySQL as `plasmatop`, without a password, and reads variables. A plain TCP check is unsafe: the
 * server blocks a host after 100 connections in a row without a login (max_connect_errors).
 */
import { type Check, LOGGED_IN } from '../../model/checks/kinds.ts';
import { type Handshake, readText, refusalOutcome, type ServerRefusal } from './handshake.ts';

/** Builds a packet: a three-byte length, the sequence number, and the payload. */
const buildPacket = (sequence: number, body: Buffer): Buffer => {
  const head = Buffer.alloc(4);
  head.writeUIntLE(body.length, 0, 3);
  head.writeUInt8(sequence, 3);
  return Buffer.concat([head, body]);
};

/** CLIENT_LONG_PASSWORD, _PROTOCOL_41, _TRANSACTIONS, _SECURE_CONNECTION and _PLUGIN_AUTH. */
const CAPABILITIES = 0x0008_a201;
const UTF8 = 33;

/** The default authentication plugin of each server. With another one, the server first asks to switch plugins. */
const PLUGINS = { mariadb: 'mysql_native_password', mysql: 'caching_sha2_password' } as const;

/**
 * Builds the login packet. The login is sent without waiting for the server's greeting. If the server hangs and the
 * check times out, the server still reads the login later, and does not count the connection as aborted.
 */
const mysqlLogin = (kind: Check<'mysql'>['kind']): Buffer => {
  const head = Buffer.alloc(32);
  head.writeUInt32LE(CAPABILITIES, 0);
  head.writeUInt32LE(0xff_ffff, 4);
  head.writeUInt8(UTF8, 8);
  return buildPacket(1, Buffer.concat([head, Buffer.from(`plasmatop\0\0${PLUGINS[kind]}\0`)]));
};

const QUERY = '\x03';
const QUIT = buildPacket(0, Buffer.from([1]));

/** The variables from which `role` is derived. */
const ROLE_VARIABLES = ['read_only', 'wsrep_on', 'slave_running', 'slave_heartbeat_period'];

/** Builds the two queries for these server and status variables. Neither query needs a privilege. */
const queries = (names: readonly string[]): readonly Buffer[] => {
  const variables = [...new Set([...ROLE_VARIABLES, ...names.filter((name) => /^\w{1,64}$/u.test(name))])];
  const list = variables.map((name) => `'${name}'`).join(', ');
  return ['variables', 'status'].map((category) =>
    buildPacket(0, Buffer.from(`${QUERY}show global ${category} where variable_name in (${list})`)),
  );
};

type Packet = { readonly sequence: number; readonly body: Buffer };

/** A normal answer has about 20 packets. The limit keeps a flood of tiny ones from blocking the event loop. */
const PACKETS_MAX = 200;

const parsePackets = (received: Buffer): readonly Packet[] => {
  const packets: Packet[] = [];
  let offset = 0;
  while (offset + 4 <= received.length && packets.length < PACKETS_MAX) {
    const end = offset + 4 + received.readUIntLE(offset, 3);
    if (end > received.length) break;
    packets.push({ sequence: received.readUInt8(offset + 3), body: received.subarray(offset + 4, end) });
    offset = end;
  }
  return packets;
};

const isOk = ({ body }: Packet): boolean => body[0] === 0;
const isError = ({ body }: Packet): boolean => body[0] === 0xff;
/** An EOF packet ends the columns and the rows of a result set. Before the login, 0xfe is an AuthSwitchRequest. */
const isEof = ({ body }: Packet): boolean => body[0] === 0xfe;

type PacketsByPhase = {
  readonly loginPackets: readonly Packet[];
  /** Undefined until the login has succeeded. */
  readonly queryPackets?: readonly Packet[];
};

/** Splits the packets at the OK of the login. */
const splitAtLogin = (received: Buffer): PacketsByPhase => {
  const packets = parsePackets(received);
  const okIndex = packets.findIndex(isOk);
  if (okIndex === -1) return { loginPackets: packets };
  return { loginPackets: packets.slice(0, okIndex), queryPackets: packets.slice(okIndex + 1) };
};

/** Returns all packets that are due after the login request: an empty password for each switch, then the queries. */
const mysqlReplies = (received: Buffer, names: readonly string[]): readonly Buffer[] => {
  const { loginPackets, queryPackets } = splitAtLogin(received);
  const emptyPasswords = loginPackets
    .filter(isEof)
    .map(({ sequence }) => buildPacket((sequence + 1) % 256, Buffer.alloc(0)));
  return queryPackets === undefined ? emptyPasswords : [...emptyPasswords, ...queries(names), QUIT];
};

/** The answer has two result sets with two EOF packets each. */
const EXPECTED_EOF_PACKETS = 4;

const isResponseComplete = (received: Buffer): boolean => {
  const { loginPackets, queryPackets = [] } = splitAtLogin(received);
  return (
    [...loginPackets, ...queryPackets].some(isError) ||
    queryPackets.filter(isEof).length >= EXPECTED_EOF_PACKETS
  );
};

/** The error numbers that affect all clients: too many connections, shutdown, out of memory, and out of threads. */
const SERVER_WIDE_ERRORS = new Set([1040, 1053, 1037, 1038, 1041, 1135]);

/** Returns the server's error, such as "Too many connections"; undefined if the login and the queries succeeded. */
const mysqlError = (received: Buffer): ServerRefusal | undefined => {
  const { loginPackets, queryPackets } = splitAtLogin(received);
  const error = [...loginPackets, ...(queryPackets ?? [])].find(isError);
  if (error === undefined)
    return queryPackets === undefined
      ? { text: 'not a MariaDB or MySQL answer', affectsAllClients: false }
      : undefined;
  if (error.body.length < 3) return { text: 'an error without a message', affectsAllClients: false };
  // After the handshake, the message starts with "#" and a five-character SQLSTATE.
  const text = error.body.toString('utf8', 3).replace(/^#.{5}/u, '');
  return { text, affectsAllClients: SERVER_WIDE_ERRORS.has(error.body.readUInt16LE(1)) };
};

/** Reads the name and the value of a row. Each has a one-byte length prefix, which holds for up to 250 bytes. */
const cellsOf = ({ body }: Packet): readonly [string, string] => {
  const nameEnd = 1 + (body[0] ?? 0);
  return [
    body.toString('utf8', 1, nameEnd),
    body.toString('utf8', nameEnd + 1, nameEnd + 1 + (body[nameEnd] ?? 0)),
  ];
};

/** Derives the replication role from the variables; undefined in a Galera cluster, whose members are all equal. */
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
  const { queryPackets = [] } = splitAtLogin(received);
  // The rows of each result set lie between its first and its second EOF packet.
  let eofCount = 0;
  const rows = queryPackets.filter((packet) => {
    if (isEof(packet)) eofCount += 1;
    return eofCount % 2 === 1 && !isEof(packet);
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
    isComplete: isResponseComplete,
    read: (received) => {
      const error = mysqlError(received);
      if (error !== undefined) return refusalOutcome(error);
      const values = mysqlValues(received);
      const fieldValues = spec.fields.flatMap(({ name }) => {
        const value = values.get(name.toLowerCase());
        return value === undefined ? [] : [[name, value]];
      });
      const text = names.length === 0 ? LOGGED_IN : `has no ${names.join(', ')}`;
      return readText(spec, text, Object.fromEntries(fieldValues));
    },
  };
};
