/** Reads what the health checks of single services present: HTTP headers, and TLS files beside those of `tls`. */
import type { ServiceName } from '../model/topology.ts';
import type { NamedFiles } from './named-files.ts';
import type { ConfigFile } from './schema.ts';
import { readPemFiles } from './tls.ts';
import type { Credentials } from './types.ts';

const MAX_KIB = 64;
const HEADER = /^([!#$%&'*+.^_`|~\w-]+):([\t\x20-\x7e]*)$/u;
/** They describe the connection, which is not the business of a file. */
const OF_CONNECTION = new Set([
  ...['connection', 'content-length', 'expect', 'keep-alive'],
  ...['te', 'trailer', 'transfer-encoding', 'upgrade'],
]);

/** Reads one `Name: value` per line, as `curl -H @FILE` does. No message contains text of the file. */
export const readHeaders = (
  file: string,
  path: readonly string[],
  { read, report }: NamedFiles,
): Credentials['headers'] => {
  const text = read(file, path, {
    maxKib: MAX_KIB,
    isSecret: true,
    remedy: 'name a readable file with "Name: value" lines',
  });
  if (text === undefined) return undefined;
  const headers = new Map<string, string>();
  text.split(/\r?\n/u).forEach((line, index) => {
    if (line.trim() === '' || line.startsWith('#')) return;
    const [, written = '', padded = ''] = HEADER.exec(line) ?? [];
    const value = padded.trim();
    const name = written.toLowerCase();
    const before = headers.get(name);
    // A list in one line means the same as several lines with one name.
    if (value !== '' && !OF_CONNECTION.has(name)) {
      headers.set(name, before === undefined ? value : `${before}, ${value}`);
      return;
    }
    const remedy = 'write it like Authorization: Bearer TOKEN';
    report(path, `line ${index + 1} of "${file}" is no header to send`, remedy);
  });
  return Object.fromEntries(headers);
};

/** Reads the files that the `services` block names. A service without any is not in the result. */
export const readCredentials = (
  services: NonNullable<ConfigFile['services']>,
  source: NamedFiles,
): ReadonlyMap<ServiceName, Credentials> =>
  new Map(
    Object.entries(services).flatMap(([name, { headers: file, ca, cert, key }]) => {
      if ((file ?? ca ?? cert ?? key) === undefined) return [];
      const path = ['services', name];
      const headers = file === undefined ? undefined : readHeaders(file, [...path, 'headers'], source);
      const credentials = { ...readPemFiles({ ca, cert, key }, path, source), ...(headers && { headers }) };
      return [[name, credentials] as const];
    }),
  );
