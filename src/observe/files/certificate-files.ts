/**
 * Looks for the file of an expired certificate that a service presents, and for a renewed one. That decides between a
 * renewal and a reload. The search needs no rights, and runs only while a check fails on the dates of a certificate.
 */

import { X509Certificate } from 'node:crypto';
import { certificateNames } from '../../facts/health-response.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { CertificateFile } from '../../model/certificate-files.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Certificate } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { readCertificate } from '../checks/certificate.ts';
import { defineCollector } from '../collect/collector.ts';
import { linesOf } from '../collect/parts.ts';
import { SCRIPT_TIMEOUT_MS, scriptCommand } from '../collect/scripts.ts';
import { asOneLine } from './awk-programs.ts';

const MAX_FILES = 300;
const PATH_CHARS = 200;
/** The operator may renew a file at any time, but the search is costly, ms. */
const REPEAT_MS = 30_000;

/**
 * Reads paths, and prints `BASE64 PATH` for the first certificate of each file. Nothing else leaves the node, although
 * the same file may hold a private key.
 */
const FIRST_CERTIFICATES = `
  { path = $0; text = ""; isInside = 0;
    while ((getline line < path) > 0) {
      if (line ~ /^-----BEGIN CERTIFICATE-----/) { isInside = 1; text = "" }
      else if (isInside && line ~ /^-----END CERTIFICATE-----/) { gsub(/[^A-Za-z0-9+=\\/]/, "", text); print text, path; break }
      else if (line ~ /^-----/) isInside = 0;
      else if (isInside) text = text line;
    }
    close(path) }`;

/** The links and folders of the system's CAs are left out. The time limit allows for a dead mount. */
export const CERTIFICATES_SCRIPT = asOneLine(`
  renice -n 19 -p $$ >/dev/null 2>&1; export LC_ALL=C;
  timeout -s KILL 3 find /etc /usr/local/etc /opt /srv /var/lib -xdev -maxdepth 6
    "(" -name .git -o -name node_modules -o -name site-packages -o -name ca-trust ")" -prune -o
    "(" -name "*.pem" -o -name "*.crt" -o -name "*.cer" -o -name "*.cert" ")"
    -not -lname "/usr/share/*" -not -size +64k -xtype f -readable -print 2>/dev/null |
  grep "^/" | head -n ${MAX_FILES} | timeout -s KILL 3 awk '${FIRST_CERTIFICATES}'`);

const parseLine = (line: string) => {
  const [, base64, path] = /^([A-Za-z0-9+/=]+) (\/.*)$/u.exec(line) ?? [];
  if (base64 === undefined || path === undefined) return [];
  const parsed = tryRead(() =>
    readCertificate(new X509Certificate(Buffer.from(base64, 'base64')).toLegacyObject()),
  );
  return parsed.ok && parsed.value ? { ...parsed.value, path: sanitiseLine(path, PATH_CHARS) } : [];
};

/** A public CA signs with several intermediates in turn, which share their organisation. */
const authorityOf = ({ issuer }: Certificate): string => /\bO=[^,]+/u.exec(issuer)?.[0] ?? issuer;

/** Whether the candidate is a later issue of the same certificate. Other services of the node may have the same name. */
const isSuccessor = (candidate: Certificate, presented: Certificate): boolean =>
  candidate.subject === presented.subject &&
  authorityOf(candidate) === authorityOf(presented) &&
  candidate.notBeforeMs >= presented.notBeforeMs &&
  certificateNames(presented).every((name) => certificateNames(candidate).includes(name));

/** Picks the files that concern the `presented` certificates from the output of `CERTIFICATES_SCRIPT`. */
export const parseCertificateFiles = (
  stdout: string,
  presented: readonly Certificate[],
): readonly CertificateFile[] => {
  const files = linesOf(stdout).slice(0, MAX_FILES).flatMap(parseLine);
  return presented.flatMap((certificate) => {
    const { fingerprint = '' } = certificate;
    return files
      .filter((file) => file.fingerprint === fingerprint || isSuccessor(file, certificate))
      .map(({ path, notBeforeMs, notAfterMs, fingerprint: own = '' }) => ({
        presented: fingerprint,
        path,
        fingerprint: own,
        notBeforeMs,
        notAfterMs,
      }));
  });
};

const expiredCertificatesOn = (cluster: Cluster | undefined, node: NodeName): readonly Certificate[] => {
  const certificates = [...(cluster?.facts.checks.values() ?? [])].flatMap(({ target, last }) =>
    target.node === node && last?.ok === false && last.failure.kind === 'tls-expired'
      ? (last.certificate ?? [])
      : [],
  );
  return [...new Map(certificates.map((one) => [one.fingerprint, one])).values()];
};

export const certificateFilesCollector = defineCollector({
  name: 'certificateFiles',
  dueAt: ['fault'],
  repeatsWhile: (cluster, { name }) =>
    cluster.causes.some(({ kind, nodes }) => kind === 'certificate-invalid' && nodes.includes(name)),
  priority: 0,
  newState: () => ({ key: '', dueMs: 0 }),
  read: async ({ shell, cluster, node, clock }, state) => {
    const presented = expiredCertificatesOn(cluster, node.name);
    const key = presented.map(({ fingerprint }) => fingerprint).join();
    if (presented.length === 0 || (key === state.key && clock.monotonic() < state.dueMs)) return undefined;
    Object.assign(state, { key, dueMs: clock.monotonic() + REPEAT_MS });
    const stdout = await shell.stdout(scriptCommand(CERTIFICATES_SCRIPT), { timeoutMs: SCRIPT_TIMEOUT_MS });
    return parseCertificateFiles(stdout, presented);
  },
});
