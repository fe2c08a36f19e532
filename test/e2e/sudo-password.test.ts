/** The console asks for the password of sudo outside its screen, once, and shows it nowhere. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { sayYes } from './answer.ts';
import { startQuickCluster } from './demo-cluster.ts';
import { launch } from './driver.ts';
import { variantOf } from './variant.ts';

it('asks before the first action, and keeps the password for the next one', async () => {
  const cluster = await startQuickCluster();
  const { configFile, auditFile, remove } = variantOf(cluster, {
    config: (text) => text.replace('sudo: true', 'sudo: true, sudoAsks: true'),
  });
  const session = launch({ args: ['--config', configFile] });
  try {
    await session.until(/All 9 services on 3 nodes are healthy/);
    session.type('2', 'down', 'l');
    await session.until(/❯node02/);
    session.type('r');
    await session.until(/Restart chainfire on node02/);
    await sayYes(session);
    await session.until(/sudo on node02 asks for your password: *$/m);
    expect(session.alternate()).toBe(false);
    session.type(...'hunter2', 'enter');
    await session.until(/restart chainfire@node02[\s\S]*recovered in/);
    expect(session.alternate()).toBe(true);

    session.type('r');
    await session.until(/Restart chainfire on node02/);
    await sayYes(session);
    await session.until((text) => !text.includes('Go on?'));
    await session.until(/restart chainfire@node02[\s\S]*recovered in/);
    expect(session.output().match(/asks for your password/gu)).toHaveLength(1);
    expect(session.output()).not.toContain('hunter2');
    expect(readFileSync(auditFile, 'utf8')).not.toContain('hunter2');
  } finally {
    session.dispose();
    remove();
    await cluster.stop();
  }
});
