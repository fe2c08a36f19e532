/** Extracts the message from the text of a log line: the part that an operator wants to read. Pure. */

const LEVEL = 'error|err|fatal|emerg|alert|critical|crit|severe|panic|warning|warn|notice|note|info|debug';
const LEVEL_IN_CAPITALS = `(?:${LEVEL.toUpperCase()}|TRACE)`;
const CLOCK = String.raw`\d\d?:\d\d:\d\d(?:[.,]\d+)?`;

/** Prefixes that name the logger, which only its position distinguishes from the first word of a message. */
const WITH_LOGGER = [
  // oslo.log: "1191 ERROR keystone".
  String.raw`\d+ ${LEVEL_IN_CAPITALS} [a-z_][\w.-]*(?= |$)`,
  // Python's default format, "ERROR:root:", and its usual one, "app - ERROR -".
  String.raw`${LEVEL_IN_CAPITALS}:[a-z_][\w.]*:|[\w.]+ - ${LEVEL_IN_CAPITALS} -`,
  // Log4j and Logback: "[main] ERROR com.example.App -". Spring: "ERROR 7 --- [main] o.s.boot.App :".
  String.raw`(?:\[[^\]]{1,60}\] )?${LEVEL_IN_CAPITALS} +(?:\d+ --- )?(?:\[[^\]]{1,60}\] +){0,2}[\w$]+(?:\.[\w$]+)+ +[:-](?= )`,
  // glog: "E1231 07:54:44.123456 7 main.go:12]".
  String.raw`[EFWI]\d{4} ${CLOCK} +\d+ [\w.-]+:\d+\]`,
  // Redis: "7:M 31 Dec 2026 07:54:44.123 #". etcd before 3.5: "C |".
  String.raw`\d+:[A-Z] \d\d \w{3} \d{4} ${CLOCK} [#*.-]|[CEWNID] \|`,
  // Ceph: "7f06f2a1e440 -1", and "log_channel(cluster) log [ERR] :". Open vSwitch: "ovs|00026|reconnect|WARN|".
  String.raw`7[\da-f]{11} +-?\d\d?(?= )|log_channel\(\w+\) log \[[A-Z]{3}\]|(?:ovs)?\|?\d{5}\|[\w()-]+\|[A-Z]{3,4}\|`,
  // CUPS: "E [31/Dec/2026:07:54:44 +0000]".
  String.raw`[EWID] \[\d\d/\w{3}/\d{4}:${CLOCK} [+-]\d{4}\]`,
  // The ordinary level of PostgreSQL, and that of PgBouncer.
  'LOG(?=:  | [CS]-0x| [a-z])',
];

/** The time, level, process and request context, which programs write before the message in any order. */
const SINGLE_FIELDS = [
  String.raw`\[?\d{4}[-/]\d\d[-/]\d\d[T ] ?${CLOCK}(?:Z| UTC| ?[+-]\d\d:?\d\d)?\]?|${CLOCK}`,
  String.raw`(?:\d+ (?=\[))?[[(<]?(?:${LEVEL}|E|F)[\])>]?(?=[\s:]|$)`,
  String.raw`\[\d+\]|\(\d+\)|\d+#\d+|\*\d+ |<\d+\.\d+\.\d+>|\[\w*:[a-z]+\]|\[pid [\w: ]+\]`,
  String.raw`\[-\]|\[[^\]]{0,60}[\da-f]{8}(?:-?[\da-f]{4}){3}[^\]]{0,300}\]`,
  String.raw`[^\s@]{1,64}@\S{1,64}(?= [A-Z]+: {2})|FastCGI sent in stderr: "|PHP message:`,
  // The time of PHP-FPM, and that of HAProxy after its client.
  String.raw`(?:\S{1,50}:\d{1,5} )?\[\d\d[-/][a-z]{3}[-/]\d{4}[ :]${CLOCK}\]`,
  // Apache's client and its wrapping of PHP's errors, and the module of Ceph with its folder.
  String.raw`\[client \S{1,60}\]|AH01071: Got error '|[a-z]{1,20}\((?:0x[\da-f]{6,16} )?\/[\w/.-]{1,100}\)(?= \S+ \S)`,
  // The address of a connection in memory. That of a client is followed by the client, who changes with each line.
  String.raw`C-0x[\da-f]{6,16}: \S{1,200}@\S{1,100}(?= )|(?:[a-z]-)?0x[\da-f]{6,16}:`,
  // The tag of a process or a session: "lmtp(alice)<98>:".
  String.raw`[\w/.-]{1,40}[([<]\S{0,120}[)\]>]:(?= \S+ \S)`,
  `Exception in thread "[^"]{0,80}"|Caused by:|PHP (?:Fatal|Parse) error: +(?:Uncaught )?`,
];

const PREFIXES = [
  new RegExp(`^(?:${WITH_LOGGER.join('|')})[\\s:|-]*`, 'u'),
  new RegExp(`^(?:${SINGLE_FIELDS.join('|')})[\\s:|-]*`, 'iu'),
];

/** systemd's prefix of a message about a program that it could not run. */
const SYSTEMD_PREFIX = /^\S+\.service: (?:Failed at step EXEC spawning )?/u;

/** The text after the time, level, process, logger and request context; empty if the line has nothing else. */
export const withoutPrefix = (text: string): string => {
  let remainder = text.replace(SYSTEMD_PREFIX, '');
  for (;;) {
    const prefix = PREFIXES[0]?.exec(remainder) ?? PREFIXES[1]?.exec(remainder);
    if (!prefix) return remainder;
    remainder = remainder.slice(prefix[0].length);
  }
};

/** Whether the line is JSON, or pairs such as `level=error msg="cannot start" err="port in use"`. */
export const hasFields = (text: string): boolean => /^(?:\{"|[a-z]+=\S)/u.test(text);

/**
 * Matches a field's value, which is quoted or is one word in a pair. The closing quote is missing if the line was cut.
 */
const fieldPattern = (names: string): RegExp =>
  new RegExp(
    `\\b(?:${names})(?:"?[=:] ?"((?:[^"\\\\]|\\\\.)+)(?:"|$)|=(?!<?(?:nil|null|none)\\b)([^\\s"]+))`,
    'u',
  );

const FIELDS = {
  message: fieldPattern('msg|message'),
  error: fieldPattern('err|error|exception'),
  peer: fieldPattern('target|endpoint|addr|address'),
};

const fieldOf = (text: string, name: keyof typeof FIELDS): string | undefined => {
  const [, quoted, unquoted] = (hasFields(text) && FIELDS[name].exec(text)) || [];
  return quoted?.replaceAll(/\\(["\\nt])/gu, (_, char) => ('nt'.includes(char) ? ' ' : char)) ?? unquoted;
};

/** Whether a structured line has an error beside its message. */
export const hasErrorField = (text: string): boolean => fieldOf(text, 'error') !== undefined;

/** The message and the error of a structured line, and the address if the error lacks it; empty for other lines. */
const structuredMessage = (text: string): string => {
  const error = fieldOf(text, 'error');
  const message = [fieldOf(text, 'message'), error].filter(Boolean).join(': ');
  const [address] = (error && /[\w.-]{1,100}:\d{1,5}\b/u.exec(fieldOf(text, 'peer') ?? '')) || [];
  return address === undefined || message.includes(address) ? message : `${message} (${address})`;
};

/** Parts that push the reason out of a clipped line: request ids, the package of an exception, and gRPC's wrapping. */
const NOISE =
  /\b(?:(?:req(?:uest)?|trace|span|correlation)[_-]?id[=:] ?[\w-]{8,64}|req-[\da-f-]{36})[,:]? ?|^(?:[a-z_]\w*\.)+(?=[A-Z][\w$]*(?:: |$))|\((?:[a-z_]\w*\.)+[A-Z]\w*\) |rpc error: code = \w+ desc = /gu;

/** The message of a line or a record. Of a structured line, that is its message and its error. Never empty. */
export const messageOf = (text: string): string =>
  (structuredMessage(text) || withoutPrefix(text)).replace(NOISE, '').trim() || text;
