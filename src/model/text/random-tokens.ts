/**
 * Masks tokens that have no name, but look random. Only text with mixed case counts. Hashes, UUIDs, container IDs, Nix
 * store paths and pod names are just as random, but have one case, and an operator needs them.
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
