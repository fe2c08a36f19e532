/**
 * Masks tokens that have no name, but look random. In text that is only viewed, a token must have mixed case: hashes
 * and the IDs of containers and requests are just as random, but have one case, and an operator needs them. In text
 * that may be stored, such an ID stays only if its label, its path or its form shows that it is one.
 */

/** A token in base64 may begin with a slash, but hardly with one of these. */
export const SYSTEM_FOLDER =
  /^\/(?:s?bin|boot|dev|etc|home|lib|mnt|nix|opt|proc|root|run|srv|sys|tmp|usr|var)\//u;

/** Kafka and Elasticsearch print their UUIDs as 22 characters of base64, which must stay. */
const TOKEN_CHARS = 24;
/** A token may have a prefix or separators, so fewer characters than that have to be in parts with mixed case. */
const MIXED_CHARS = 16;
/** The mean length of a word is about 2 in random text, and above 4 in names such as `ConnectionPoolTimeout`. */
const MEAN_WORD_CHARS = 3;
/** Half the letters of random text are capitals. */
const CAPITALS_SHARE = 0.22;

/** Characters of base64 and base64url, with the dots of file names and host names. */
const CANDIDATE = new RegExp(String.raw`(?<![\w+/.-])[\w+/.-]{${TOKEN_CHARS},}={0,2}`, 'gu');
const WORD = /[A-Z]?[a-z]+|[A-Z]{1,64}(?![a-z])|\d+/gu;
/** A label that marks the following value as public: `request_id=`, `SHA256:`, `"fingerprint": "`, `ssh-rsa `. */
const PUBLIC_LABEL =
  /(?:(?<![a-z])(?:u{0,2}id|Id|U{0,2}ID|h1)|[a-z]I[dD]|[Hh]ash|[Dd]igest|[Cc]hecksum|[Ff]ingerprint|[Ee][Tt]ag|(?:sha|SHA)-?\d{1,3}|[Pp]ub(?:lic)?[ _-]?[Kk]ey|PUBLIC_KEY|[Pp]eer|ssh-(?:rsa|ed25519)|nistp\d{3})[\\"':= ([]{1,6}$/u;
const LABEL_CHARS = 20;
/** A mangled symbol in a stack trace, a hash as Nix and npm print it, or a UUID of LVM. */
const PUBLIC_FORMAT = /^(?:_Z|_R[NI]|sha\d{1,3}-|(?:dm-uuid-)?LVM-|\w{6}(?:-\w{4}){5}-\w{6}$)/u;
/** A segment of a URL's path that is clearly no part of a token in base64: `/api`, `/v1`, `/sendMessage`. */
const PATH_WORD =
  /((?:^|\/)(?:[a-z\d_-]{3,128}|[A-Z\d]{8,64}|v\d|[A-Za-z][a-z]{2,20}(?:[A-Z][a-z]{2,20}){0,4})(?=\/|$)|^\/(?=.)|\.)/u;

const hasMixedCase = (text: string): boolean => /[A-Z]/u.test(text) && /[a-z]/u.test(text);
const countOf = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;

const isRandom = (text: string): boolean => {
  if (text.length < TOKEN_CHARS || PUBLIC_FORMAT.test(text)) return false;
  const mixedCaseText = text
    .split(/[+/=_-]/u)
    .filter(hasMixedCase)
    .join('');
  if (mixedCaseText.length < MIXED_CHARS) return false;
  const capitalsShare = countOf(mixedCaseText, /[A-Z]/gu) / countOf(mixedCaseText, /[A-Za-z]/gu);
  return (
    capitalsShare >= CAPITALS_SHARE && mixedCaseText.length / countOf(mixedCaseText, WORD) < MEAN_WORD_CHARS
  );
};

/** Masks the random parts, and keeps the host name and the words of a path around them. */
const maskParts = (candidate: string): string =>
  candidate
    .split(PATH_WORD)
    .map((part) => (isRandom(part) ? `${part.startsWith('/') ? '/' : ''}***` : part))
    .join('');

export const redactRandom = (text: string): string =>
  text.replace(CANDIDATE, (candidate, offset: number) => {
    if (!hasMixedCase(candidate) || SYSTEM_FOLDER.test(candidate)) return candidate;
    const isPublic = PUBLIC_LABEL.test(text.slice(Math.max(0, offset - LABEL_CHARS), offset));
    return isPublic ? candidate : maskParts(candidate);
  });

/** The pairs of letters that make up 96 % of those in the words of logs and manuals, but only half of all pairs. */
const COMMON_PAIR =
  /a[bcdfgiklmnprstuvwxy]|b[abcefhilorsuy]|c[acehikloprstuy]|d[abdegilmnorsuy]|e[abcdefgilmnopqrstuvwxyz]|f[aefiklorstu]|g[aehiklnorsu]|h[abefiortu]|i[abcdefgklmnoprstvxz]|j[eou]|k[bdegiknostuz]|l[adefiklostuy]|m[abdeimopsu]|n[abcdefgiklmnoprstuvy]|o[abcdefgiklmnoprstuvwx]|p[acdeghilmoprstu]|q[aklu]|r[abcdefgiklmnoprstuvwy]|s[acdeghiklmnopqstuwy]|t[acdefhilmopqrstuwy]|u[abcdefgiklmnoprstz]|v[aeio]|w[aehinors]|x[cefipt]|y[emnpst]|z[aek]/u;
/** The first character of a pair that names have: common letters, digits, the joint in `poolSize`, or a repeat. */
const USUAL_PAIR = new RegExp(
  String.raw`(?=${COMMON_PAIR.source}|${COMMON_PAIR.source.toUpperCase()}|[A-Z][aeiouhlrty]|\d\d|[a-z\d][A-Z][a-z]{2}|(?<=[a-z]{2})[a-z][A-Z][a-z]|(.)\1).`,
  'gu',
);
/** More than half of the pairs in a random text are unusual, and about a tenth of those in a name. */
const UNUSUAL_SHARE = 0.33;
/** A shorter text has too few pairs to tell. */
const MIN_JUDGED_CHARS = 10;

/** Whether letters and digits follow each other as they do not in words, names and numbers. */
export const looksRandom = (run: string): boolean =>
  run.length >= MIN_JUDGED_CHARS && 1 - countOf(run, USUAL_PAIR) / (run.length - 1) >= UNUSUAL_SHARE;

/** The parts of UUIDs and pod names, and the queue IDs of mail servers, are shorter. */
const RUN_CHARS = 16;
/** The IDs of etcd's members and of GPG keys, and memory addresses, have 16 digits. */
const HEX_CHARS = 20;
const WORD_WITH_RUN = new RegExp(String.raw`(?<![\w+/.@-])[\w+/.@-]{${RUN_CHARS},}`, 'gu');
const RUN = new RegExp(String.raw`[A-Za-z\d]{${RUN_CHARS},}`, 'gu');
/** The `+` and `/` of base64 divide one token into several runs, whereas a path has plain segments. */
const BASE64 = /^[A-Za-z\d+/]+$/u;
const PLAIN_SEGMENT = /(?:^|\/)(?:[a-z]{3,30}|v\d)(?:\/|$)/u;
const HEX = /^(?:0x)?([\da-f]+)$/iu;
/** The name of a file or a unit, or a number that is padded, as in the name of a WAL segment. */
const NAMED_THING =
  /\.(?:service|scope|slice|mount|socket|timer|device|log|conf|json|ya?ml|db|sql|so|js|css|py|php|jar|gz|tmp|pid|sock|lock)\.?$|0{6}/u;
/** These words name what an ID with one case identifies. */
const ID_LABEL =
  /(?:container(?: [a-z]{3,10})?|sandbox|image|layer|commit|revision|version|build|release|cluster|member|node|volume|snapshot|job|task|trace|request|invocation|replid2?|\bids?(?: is| are| to)?|md5)[\\"':= ([#]{1,10}$/iu;
const ID_LABEL_CHARS = 28;

const isRandomRun = (run: string): boolean => {
  const digits = HEX.exec(run)?.[1];
  return digits === undefined ? looksRandom(run) : digits.length >= HEX_CHARS && /[a-f]/iu.test(digits);
};

/** Masks the long runs of letters and digits that look random, whatever their case. */
export const redactRandomRuns = (text: string): string =>
  text.replace(WORD_WITH_RUN, (word, offset: number) => {
    const redacted = word.replace(RUN, (run) => (isRandomRun(run) ? '***' : run));
    if (redacted === word) return word;
    const before = text.slice(Math.max(0, offset - ID_LABEL_CHARS), offset);
    const isPublic =
      [SYSTEM_FOLDER, PUBLIC_FORMAT, NAMED_THING].some((pattern) => pattern.test(word)) ||
      [PUBLIC_LABEL, ID_LABEL].some((pattern) => pattern.test(before));
    if (isPublic) return word;
    return BASE64.test(word) && !PLAIN_SEGMENT.test(word) ? '***' : redacted;
  });
