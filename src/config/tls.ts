/**
 * Reads the certificates and keys that the configuration names. They are read once, at loading, so that an invalid one
 * is reported before anything starts.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { NamedFiles } from './named-files.ts';
import type { ConfigFile } from './schema.ts';
import type { TlsConfig } from './types.ts';

/** A bundle of all public authorities has about 250 KiB. */
const MAX_KIB = 2048;

/** Default for how many days before its end a certificate is reported. */
const DEFAULT_WARN_DAYS = 14;

type Kind = 'ca' | 'cert' | 'key';

const NAMES: Readonly<Record<Kind, string>> = {
  ca: 'PEM certificate',
  cert: 'PEM certificate',
  key: 'PEM private key without a passphrase',
};

const isPem = (kind: Kind, text: string): boolean => {
  try {
    if (kind === 'key') createPrivateKey(text);
    else new X509Certificate(text);
    return true;
  } catch {
    return false;
  }
};

type Pem = { readonly [K in Kind]?: string };

/** Reads the files of these keys, which are at `path` in the configuration. */
export const readPemFiles = (
  files: { readonly [K in Kind]?: string | undefined },
  path: readonly string[],
  source: NamedFiles,
): Pem => {
  const { report } = source;
  const read = (kind: Kind): Pem => {
    const file = files[kind];
    if (file === undefined) return {};
    const at = [...path, kind];
    const remedy = `name a readable ${NAMES[kind]}`;
    const text = source.read(file, at, {
      maxKib: MAX_KIB,
      isSecret: kind === 'key',
      isOfService: true,
      remedy,
    });
    if (text === undefined) return {};
    if (isPem(kind, text)) return { [kind]: text };
    report(at, `"${file}" holds no ${NAMES[kind]}`, 'convert it with openssl, or name another file');
    return {};
  };
  if ((files.cert === undefined) !== (files.key === undefined)) {
    const [there, absent] =
      files.cert === undefined ? (['key', 'cert'] as const) : (['cert', 'key'] as const);
    report([...path, there], `"${there}" without "${absent}"`, `add "${absent}:" or remove "${there}"`);
  }
  return { ...read('ca'), ...read('cert'), ...read('key') };
};

/** Reads the `tls` block and its files. `insecure`: the flag of that name. */
export const readTls = (
  tls: NonNullable<ConfigFile['tls']>,
  insecure: boolean,
  files: NamedFiles,
): TlsConfig => ({
  ...readPemFiles(tls, ['tls'], files),
  warnDays: tls.warnDays ?? DEFAULT_WARN_DAYS,
  insecure: insecure || (tls.insecure ?? false),
  ...(tls.serverName === undefined ? {} : { serverName: tls.serverName }),
});
