/**
 * Runs `plasmatop doctor` against a demo cluster with the real ssh client and real TLS. Its checks on the nodes are
 * tested in test/sim.
 */

import { chmodSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { runInProcess } from '../../e2e/in-process.ts';
import { startTestCluster } from '../../e2e/test-resources.ts';
import { copyClusterFiles } from '../../e2e/variant.ts';

/** The shape in docs/scripts.md. It is strict, so that an undocumented field fails the test. */
const findings = z.array(
  z.strictObject({
    check: z.string(),
    state: z.enum(['ok', 'warning', 'failed', 'skipped']),
    message: z.string().min(1),
    ms: z.number().optional(),
    remedy: z.string().min(1).optional(),
  }),
);
const reportSchema = z.strictObject({
  schema: z.literal(1),
  cluster: z.string(),
  verdict: z.enum(['ok', 'warning', 'failed']),
  local: findings,
  nodes: z.array(z.strictObject({ name: z.string(), findings })),
});

type Edits = NonNullable<Parameters<typeof copyClusterFiles>[1]>;

/**
 * Runs doctor on a demo scenario with edited files. Each finding is one line: `node check: state: message; remedy`.
 */
const runDoctor = async (scenario: string, edits: Edits = {}, configFileMode = 0o600) => {
  const { configFile, remove } = copyClusterFiles(await startTestCluster('--scenario', scenario), {
    ...edits,
    config: (text, directory) =>
      (edits.config?.(text, directory) ?? text).replace('interval: 2s', 'interval: 60s, timeout: 30s'),
  });
  onTestFinished(remove);
  chmodSync(configFile, configFileMode);
  const { exitCode, stdout } = await runInProcess(['doctor', '--json', '--config', configFile]);
  const { local, nodes } = reportSchema.parse(JSON.parse(stdout));
  const lines = [{ name: 'local', findings: local }, ...nodes].flatMap(({ name, findings }) =>
    findings.map(
      ({ check, state, message, remedy = '' }) => `${name} ${check}: ${state}: ${message}; ${remedy}`,
    ),
  );
  return { exitCode, text: lines.join('\n') };
};

it('doctor shows the ssh host key, and whether certificates are valid, expiring or expired', async () => {
  const { text } = await runDoctor('cert-expiry');
  expect(text).not.toMatch(/^(?:local|node01) [\w .]+: (?!ok)/mu);
  for (const line of [
    /^node01 ssh: ok: ops@127\.0\.0\.1:\d+;/mu,
    /^node01 host key: ok: ssh-ed25519 SHA256:\S+, known from \S+known_hosts:1;/mu,
    /^node01 chainfire: ok: health, port \d+, certificate valid for \d{2,} more days;/mu,
    /^node02 chainfire: failed: .*certificate expired.*renew the certificate/mu,
    /^node03 chainfire: warning: .*certificate valid for \d more days/mu,
  ])
    expect(text).toMatch(line);
});

it('doctor gives a remedy for each failed ssh login, and still runs the health checks', async () => {
  const { exitCode, text } = await runDoctor('steady', {
    ssh: (config) => config.replace('Host node01\n', 'Host node01\n  PubkeyAuthentication no\n'),
    // node02 gets the key of node03, which then has none.
    knownHosts: (known) => known.replace(/^node02 .*\nnode03 /mu, 'node02 '),
  });
  expect(exitCode).toBe(2);
  expect(text).toMatch(/^node01 ssh: failed: .*; install your key there: ssh-copy-id -F/mu);
  expect(text).toMatch(/^node02 host key: failed: .*ssh-keygen -f \S+known_hosts -R 'node02'/mu);
  expect(text).toMatch(/^node03 host key: failed: .*ssh -F \S+ssh_config node03/mu);
  expect(text).toMatch(/^node02 chainfire: ok/mu);
  expect(text).not.toContain(' sudo:');
});

it('gives a remedy for each configuration error, and accepts a node without ssh', async () => {
  const config = (text: string): string =>
    text
      .replace(/(- name: node01\n {4}address: )\S+/u, '$1nowhere.invalid')
      .replace(/(- name: node02[\s\S]*?ports: \{ 2379: )\d+/u, '$11')
      .replace('ssh: node03', 'ssh: false')
      .replace(/tls: \{ ca: \S+ /u, 'tls: { ')
      .replace(/audit: .*/u, 'audit: { file: /dev/null/audit.jsonl }');
  const { text } = await runDoctor('steady', { config }, 0o664);
  for (const line of [
    /^local config: warning: .*; chmod go-w /mu,
    /^local audit: failed/mu,
    /^node01 name: failed: cannot resolve nowhere\.invalid.*correct "address:" of node01/mu,
    /^node01 endpoints: skipped/mu,
    /^node02 chainfire: failed: .*nothing listens there/mu,
    /^node03 ssh: ok: not used/mu,
    /^node03 chainfire: failed: .*tls\.ca/mu,
  ])
    expect(text).toMatch(line);
});
