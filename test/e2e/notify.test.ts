/** Tests that an operator who does not look is told, and that one question repairs one failure on several nodes. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { waitFor } from '../helpers/wait-for.ts';
import { sayYes } from './answer.ts';
import { type DemoCluster, startQuickCluster } from './demo-cluster.ts';
import { openConsole } from './driver.ts';
import { patient, type Variant, variantOf } from './variant.ts';

let cluster: DemoCluster;
let variant: Variant;
let told: string;

beforeAll(async () => {
  cluster = await startQuickCluster('--scenario', 'quorum-loss', '--speed', '4');
  variant = variantOf(cluster, {
    config: (text, directory) => {
      told = join(directory, 'told');
      const script = `printf '%s|%s|%s\\n' "$PLASMATOP_VERDICT" "$PLASMATOP_SENTENCE" "$PLASMATOP_CAUSE" >>${told}`;
      const command = JSON.stringify(['sh', '-c', script]);
      return `${patient(text, directory)}notify: { terminal: true, command: ${command} }\n`;
    },
  });
});
afterAll(async () => {
  variant?.remove();
  await cluster?.stop();
});

it('tells of a lost quorum, and ends it with one key and one yes', async () => {
  const session = openConsole({ args: ['--config', variant.configFile], columns: 100, rows: 30 });
  try {
    await session.until(/Chainfire has lost its quorum/);
    await waitFor(() =>
      expect(existsSync(told) && readFileSync(told, 'utf8')).toMatch(/^down\|Chainfire has lost/mu),
    );
    expect(session.output()).toContain('\u0007');
    expect(session.output()).toMatch(/\u001b\]9;demo: Chainfire has lost its quorum[^\u0007]*\u0007/u);

    // systemd may still be trying both.
    await session.until(/F fix/);
    session.type('F');
    await session.until(/Fix the cluster/);
    await sayYes(session);
    await session.until(/All 9 services on 3 nodes are healthy[\s\S]*nothing is down/, 90_000);
  } finally {
    session.dispose();
  }
});
