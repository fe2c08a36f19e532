/** Runs the search for certificate files with the real find and awk, in a folder of its own. */

import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readCertificate } from '../../../../src/observe/checks/certificate.ts';
import {
  CERTIFICATES_SCRIPT,
  parseCertificateFiles,
} from '../../../../src/observe/files/certificate-files.ts';
import { createTestCa } from '../../../helpers/tls.ts';

it('finds a certificate and its renewal, ignores those of others, and prints no key', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'pt-certificate-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [ca, otherCa] = await Promise.all([createTestCa(), createTestCa('Other CA')]);
  const names = ['shop.example'];
  const expired = await ca.issue({ names, notBefore: new Date(0), notAfter: new Date(1000) });
  const renewed = await ca.issue({ names });
  const files = {
    'expired.crt': expired.cert,
    'with key.pem': [renewed.key, renewed.cert, ca.cert].join('\n'),
    'other-ca.pem': (await otherCa.issue({ names })).cert,
    'other-name.pem': (await ca.issue()).cert,
    'cut-off.pem': `-----BEGIN CERTIFICATE-----\n${renewed.key}-----END CERTIFICATE-----\n`,
    'damaged.pem': '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);

  const script = CERTIFICATES_SCRIPT.replace(/find \/etc .*? -xdev/u, `find ${folder} -xdev`);
  const stdout = execFileSync('sh', ['-c', script], { encoding: 'utf8' });
  const presented = readCertificate(new X509Certificate(expired.cert).toLegacyObject());
  const found = parseCertificateFiles(stdout, presented ? [presented] : []);
  expect(
    found.map(({ path, presented, fingerprint }) => [basename(path), presented === fingerprint]).toSorted(),
  ).toEqual([
    ['expired.crt', true],
    ['with key.pem', false],
  ]);
  expect(stdout).not.toContain(renewed.key.split('\n')[1]);
});
