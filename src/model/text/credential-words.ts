/**
 * Masks what follows a word for a credential in a sentence: "wrong password: …", "API key provided: …", "the password
 * for app is …". The value stays only if it is recognised as something else, such as a state, a path or an error.
 */
import { isOrdinaryWord } from './ordinary-words.ts';
import { looksRandom } from './random-tokens.ts';
import { KEY_KINDS } from './secret-names.ts';

/**
 * The group of a word says how likely a secret follows it. A `password` may be any word. A `token` is often followed by
 * the name of one, or by an error. The remaining words mostly have other meanings.
 */
const CREDENTIAL_WORD = new RegExp(
  [
    '(?:(?<password>pass(?:word|phrase|code)|(?<![a-z])(?:pwd|pin|otp))',
    `(?<token>secret(?:[_-]?id)?|token|cred(?:ential)?|(?:${KEY_KINDS}|app|join|unseal)[ _.-]?key|sess(?:ion)?[ _-]?id|(?<![a-z])(?:pass(?=[= ])|pw|psk|community))`,
    '(?:verification|security|recovery|reset|access|login) code',
    '(?<!pub|public[ _-]?|host[ _-]?|gpg )key|auth(?:orization)?|bearer|cookie|session|signature|salt|licen[cs]e)s?(?![a-z])',
  ].join('|'),
  'giu',
);

const FILLER =
  ' (?:is|was|has|been|now|to|you|value|header|provided|given|supplied|used|sent|received|entered|generated|created|issued|(?:re)?set|changed|updated|rotated|invalid|incorrect|wrong|rejected|expired|revoked|mismatch)';
const OWNER = String.raw` (?:for|of) (?:user |account )?(?!user\b|account\b)[^\s:=]{1,64}(?:(?:${FILLER}){1,4}|(?=:))`;
/** Matches from the end of a credential's word to the end of the value. */
const VALUE = new RegExp(
  [
    `(?:${FILLER}){0,4}(?<owner>${OWNER})?`,
    String.raw`(?:(?<assignment>(?:\\?["'])?(?: ?=>?|:| : ) {0,8})| )[\[(<{]?`,
    String.raw`(?:\\?(?<quote>["'\x60])(?<quoted>(?:(?!\\?\k<quote>).){1,512})|(?<bare>(?:(?![&;,]\w{1,40}=)[^\s"'\x60\\]){1,512}))`,
  ].join(''),
  'diuy',
);
const CLOSING_PUNCTUATION = /[.,;:!?)\]}>]{1,4}$/u;

/** The word ends a path, as in `/run/secrets/db_password: …`. */
const IN_PATH = /(?<=\/[\w.-]{0,64})/uy;
/** A further word follows, and not one with which a sentence goes on after a value. */
const CONTINUES_SENTENCE =
  / (?!(?:and|as|at|but|by|did|does|failed|for|from|has|in|is|not|on|rejected|to|user|was|with)\b)[a-z]{2,20}(?![\w=])/uy;
/** The remaining words of a passphrase. */
const FURTHER_WORDS = /(?: (?!(?:for|from|is|was)\b)[a-z]{2,20}(?![\w=])){0,8}/uy;

const NO_SECRET = new RegExp(
  [
    // Nothing but punctuation, a value that is masked already, a small number, or a variable.
    String.raw`^\W{0,8}$|\*{3}|^\d{1,3}$|^\$\{?[A-Z_]{1,60}\}?$`,
    // A path, a URL, an option, a time, a fingerprint.
    String.raw`^[.~]?/[a-z]{2,20}(?:/|$)|^[a-z]{2,12}://|^--[a-z]|^\d{4}-\d\d-\d\d|^(?:SHA256|MD5):`,
    // The name or the code of an error.
    String.raw`^E[A-Z]{3,14}$|^[\w.]{1,100}(?:Error|Exception)$|^0x[\da-fA-F]{1,16}$|^x509$`,
  ].join('|'),
  'u',
);
const NAME_PART = /^(?:[A-Za-z]{0,40}\d{0,3}|\d{1,5}[a-z]{0,2})$/u;
const INFLECTED_WORD = /^[A-Za-z][a-z]{3,20}(?:ed|ing|[st]ion|ly|[ai]ble|ment)$/u;
/** This is the form of a weak password. The names of nodes and algorithms mostly have fewer letters. */
const WORD_WITH_DIGITS = /[A-Za-z]{5}\d/u;
const ERROR_CODE = /^[A-Z]{2,10}-?\d{3,8}$/u;
const SETTING = /^[\w.-]{1,40}=[^=]/u;
/** A shorter value is more likely a code or a count, unless a password is announced. */
const MIN_TOKEN_CHARS = 6;

/** Whether the text consists of words and small numbers, as `db-credentials`, `node02:5432` and `v1.2` do. */
const isName = (text: string): boolean =>
  text.split(/[^A-Za-z\d]/u).every((part) => NAME_PART.test(part) && !looksRandom(part));

const matchAt = (pattern: RegExp, text: string, index: number): RegExpExecArray | null => {
  pattern.lastIndex = index;
  return pattern.exec(text);
};

type Candidate = {
  readonly kind: 'password' | 'token' | 'other';
  readonly value: string;
  /** `=` or `:` comes before the value. */
  readonly isAssigned: boolean;
  /** "for app" comes before the value. */
  readonly hasOwner: boolean;
  /** The value is followed by more words, or by the colon of an error's prefix. */
  readonly beginsSentence: boolean;
};

const isSecret = ({ kind, value, isAssigned, hasOwner, beginsSentence }: Candidate): boolean => {
  if (NO_SECRET.test(value) || (!isAssigned && SETTING.test(value))) return false;
  if (beginsSentence && ERROR_CODE.test(value)) return false;
  const mayBeWord = kind === 'password' || (kind === 'token' && isAssigned);
  if (!isName(value)) return mayBeWord || value.length >= MIN_TOKEN_CHARS;
  if (kind === 'token' && WORD_WITH_DIGITS.test(value)) return true;
  if (!mayBeWord || isOrdinaryWord(value.split(/[^A-Za-z\d]/u, 1)[0] ?? '')) return false;
  if (kind === 'password' && isAssigned && !hasOwner) return true;
  return !INFLECTED_WORD.test(value) && !(beginsSentence && !/\d/u.test(value));
};

/** Returns where the secret after a credential's word begins and ends; undefined if none follows. */
const secretAfter = (text: string, word: RegExpExecArray): readonly [number, number] | undefined => {
  const match = matchAt(VALUE, text, word.index + word[0].length);
  const [start] = match?.indices?.groups?.quoted ?? match?.indices?.groups?.bare ?? [];
  if (start === undefined) return undefined;
  const { owner, assignment, quoted, bare = '' } = match?.groups ?? {};
  const value = quoted ?? bare.replace(CLOSING_PUNCTUATION, '');
  const end = start + value.length;
  const isAssigned = assignment !== undefined;
  const { password, token } = (!matchAt(IN_PATH, text, word.index) && word.groups) || {};
  const candidate: Candidate = {
    kind: (password && 'password') || (token && 'token') || 'other',
    value,
    isAssigned,
    hasOwner: owner !== undefined,
    beginsSentence: (isAssigned && text[end] === ':') || matchAt(CONTINUES_SENTENCE, text, end) !== null,
  };
  if (!isSecret(candidate)) return undefined;
  const isPhrase = /phrase/iu.test(word[0]);
  return [start, isPhrase ? end + (matchAt(FURTHER_WORDS, text, end)?.[0].length ?? 0) : end];
};

export const redactAfterWords = (text: string): string => {
  let redacted = '';
  let copiedUpTo = 0;
  for (const word of text.matchAll(CREDENTIAL_WORD)) {
    const secret = word.index < copiedUpTo ? undefined : secretAfter(text, word);
    if (secret === undefined) continue;
    redacted += `${text.slice(copiedUpTo, secret[0])}***`;
    copiedUpTo = secret[1];
  }
  return redacted + text.slice(copiedUpTo);
};
