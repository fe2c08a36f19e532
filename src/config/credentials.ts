/**
 * Reads the certificates, keys and HTTP headers for the checks and for Prometheus. The files are read once, with the
 * configuration, so that an invalid one is reported before anything starts.
 */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { tryRead } from '../lib/try-read.ts';
import type { ServiceName } from '../model/topology.ts';
import type { Credentials } from '../observe/checks/dial.ts';
import type { PrometheusConfig, SeriesNames } from '../observe/prometheus/queries.ts';
import type { SafeFileReader } from './safe-file.ts';
import type { ConfigFile } from './schema.ts';

/** A bundle of all public authorities has about 250 KiB. */
const PEM_MAX_KIB = 2048;

type PemKind = 'ca' | 'cert' | 'key';

const PEM_LABELS: Readonly<Record<PemKind, string>> = {
  ca: 'PEM certificate',
  cert: 'PEM certificate',
  key: 'PEM private key without a passphrase',
};

const isPem = (kind: PemKind, text: string): boolean =>
  tryRead(() => (kind === 'key' ? createPrivateKey(text) : new X509Certificate(text))).ok;

type Pem = { readonly [K in PemKind]?: string };

/** Reads the PEM files of the block at `path` in the configuration. Invalid files are reported and left out. */
export const readPemFiles = (
  files: { readonly [K in PemKind]?: string | undefined },
  path: readonly string[],
  source: SafeFileReader,
): Pem => {
  const { report } = source;
  const read = (kind: PemKind): Pem => {
    const file = files[kind];
    if (file === undefined) return {};
    const settingPath = [...path, kind];
    const remedy = `name a readable ${PEM_LABELS[kind]}`;
    const requirements = { maxKib: PEM_MAX_KIB, isSecret: kind === 'key', allowsServiceOwner: true, remedy };
    const text = source.read(file, settingPath, requirements);
    if (text === undefined) return {};
    if (isPem(kind, text)) return { [kind]: text };
    report(
      settingPath,
      `"${file}" contains no ${PEM_LABELS[kind]}`,
      'convert it with openssl, or name another file',
    );
    return {};
  };
  if ((files.cert === undefined) !== (files.key === undefined)) {
    const [present, absent] = files.cert === undefined ? ['key', 'cert'] : ['cert', 'key'];
    report([...path, present], `"${present}" without "${absent}"`, `add "${absent}:" or remove "${present}"`);
  }
  return { ...read('ca'), ...read('cert'), ...read('key') };
};

const HEADERS_MAX_KIB = 64;
const HEADER = /^([!#$%&'*+.^_`|~\w-]+):([\t\x20-\x7e]*)$/u;
const HEADER_REMEDY = 'write it like Authorization: Bearer TOKEN';
/** These headers describe the connection, so a file may not set them. */
const CONNECTION_HEADERS = new Set([
  'connection',
  'content-length',
  'expect',
  'keep-alive',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** Reads one `Name: value` per line, as `curl -H @FILE` does. No message contains text of the file. */
const readHeaders = (
  file: string | undefined,
  path: readonly string[],
  { read, report }: SafeFileReader,
): Credentials['headers'] => {
  const remedy = 'name a readable file with "Name: value" lines';
  const text = file && read(file, path, { maxKib: HEADERS_MAX_KIB, isSecret: true, remedy });
  if (text === undefined) return undefined;
  const headers = new Map<string, string>();
  text.split(/\r?\n/u).forEach((line, index) => {
    if (line.trim() === '' || line.startsWith('#')) return;
    const [, rawName = '', rawValue = ''] = HEADER.exec(line) ?? [];
    const value = rawValue.trim();
    const name = rawName.toLowerCase();
    // A list in one line means the same as several lines with one name.
    const earlierValue = headers.get(name);
    if (value === '' || CONNECTION_HEADERS.has(name))
      report(path, `line ${index + 1} of "${file}" is not a valid HTTP header`, HEADER_REMEDY);
    else headers.set(name, earlierValue === undefined ? value : `${earlierValue}, ${value}`);
  });
  return Object.fromEntries(headers);
};

/** Reads the files that the `services` block names. A service without any is not in the result. */
export const readCredentials = (
  services: NonNullable<ConfigFile['services']>,
  source: SafeFileReader,
): ReadonlyMap<ServiceName, Credentials> =>
  new Map(
    Object.entries(services).flatMap(([name, { headers: file, ca, cert, key }]) => {
      if ((file ?? ca ?? cert ?? key) === undefined) return [];
      const path = ['services', name];
      const headers = readHeaders(file, [...path, 'headers'], source);
      const credentials = { ...readPemFiles({ ca, cert, key }, path, source), ...(headers && { headers }) };
      return [[name, credentials] as const];
    }),
  );

/** The names that most Prometheus servers use. */
export const DEFAULT_SERIES_NAMES: SeriesNames = {
  select: '',
  job: 'node',
  node: 'instance',
  scrapeMs: 60_000,
};

/** Reads the `prometheus` block and its files. */
export const readPrometheus = (
  settings: NonNullable<ConfigFile['prometheus']>,
  source: SafeFileReader,
): PrometheusConfig => {
  const { url, headers, ca, scrape, ...names } = settings;
  const path = ['prometheus'];
  return {
    url: url.replace(/(?<!\/)\/+$/u, ''),
    headers: readHeaders(headers, [...path, 'headers'], source) ?? {},
    ...readPemFiles({ ca }, path, source),
    ...DEFAULT_SERIES_NAMES,
    ...names,
    ...(scrape === undefined ? {} : { scrapeMs: scrape }),
  };
};
