/** Tests a service that uses more memory than its limit, on a host with a kernel of its own, which then kills it. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { configDesk, lab } from '../hosts.ts';
import { labDirectory, labScript } from '../script.ts';

const node = 'node04';
/** The kernel is slow on a busy machine, and so are the logins there. */
const BOOT_MS = 150_000;

/** Why no host can have its own kernel here; empty if one can. */
const whyNot = (): string => {
  if (inject('whyNoLab') !== '') return inject('whyNoLab');
  const { status, stdout } = spawnSync(labScript, ['kernel', 'check'], { encoding: 'utf8' });
  const why = status === 0 ? '' : stdout.trim();
  if (process.env.CI === 'true' && why.includes('is missing')) throw new Error(why);
  if (why !== '') process.stderr.write(`plasmatop: no service can run out of memory here: ${why}\n`);
  return why;
};

describe.skipIf(whyNot() !== '')('a service that outgrows its memory', () => {
  let directory: string;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'plasmatop-memory-'));
    await lab('kernel', 'on', node);
  });
  afterAll(async () => {
    await lab('kernel', 'off', node);
    rmSync(directory, { recursive: true, force: true });
  });

  it(
    'is shown with its limit as the cause, without a key',
    async () => {
      const topology = join(directory, 'topology.yaml');
      writeFileSync(
        topology,
        'name: store\nservices: [{ name: cache, title: Cache, unit: cache.service }]\n',
      );
      const config = join(directory, 'plasmatop.yaml');
      writeFileSync(
        config,
        `cluster: store
topology: ${topology}
nodes: [${node}]
poll: { interval: 5s }
readOnly: true
ssh: { config: ${join(labDirectory(), 'ssh_config')}, options: [ConnectTimeout=30] }
audit: { file: ${join(directory, 'audit.jsonl')} }
`,
        { mode: 0o600 },
      );
      const session = await configDesk(config).open(80, 24);
      await session.until(/healthy/, BOOT_MS);
      // Both kernels see this file.
      writeFileSync(join(labDirectory(), 'nodes', node, 'merged', 'var', 'lib', 'lab', 'grow'), '');
      const screen = await session.until(/Cache is down on node04: failed, killed .*\d MiB/, 60_000);
      // systemd 252 does not tell how much it has used.
      expect(screen).toMatch(/killed (?:at its memory limit of|for lack of memory, limit) 32 MiB/);
      await session.until(/NEXT +1 raise MemoryMax=/, 30_000);
    },
    BOOT_MS + 90_000,
  );
});
