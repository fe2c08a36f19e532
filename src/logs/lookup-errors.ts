/** Recognises the errors with which programs report that a name does not resolve. Pure. */

import { isHostName } from '../model/name-resolution.ts';

/** The texts of glibc and musl, and those of nginx, curl, Go, Node.js and Java. */
export const LOOKUP_ERROR =
  /could not resolve|host not found|name or service not known|temporary failure in name resolution|no address associated with hostname|name does not resolve|no such host|\blookup \S{1,253} on \S{1,50}:53\b|\bENOTFOUND|EAI_AGAIN|UnknownHostException/iu;

/** The words after which libpq, nginx, curl, urllib3, Go, PHP, Node.js and Java print the name. */
const NAME_AFTER =
  /(?:host name|in upstream|resolve host(?:name)?|failed to resolve|\blookup|getaddrinfo for|ENOTFOUND|EAI_AGAIN|UnknownHostException):? ["'`]?([\w.-]{1,253})/iu;
/** Python's Redis client, and programs that begin their message with the subject, as `perror` does. */
const NAME_BEFORE =
  /(?:connecting to ([\w.-]{1,253}):\d{1,5}\.|(?<![\w.-])([\w-]{1,63}(?:\.[\w-]{1,63}){1,8}):) (?:name or service|temporary failure)/iu;

/** The name that such an error is about; undefined if it has none, or is another error. */
export const unresolvedNameIn = (text: string): string | undefined => {
  if (!LOOKUP_ERROR.test(text)) return undefined;
  const [, ...captures] = NAME_AFTER.exec(text) ?? NAME_BEFORE.exec(text) ?? [];
  const name = captures.find(Boolean)?.toLowerCase().replace(/\.$/u, '');
  return name !== undefined && name !== 'failed' && isHostName(name) ? name : undefined;
};
