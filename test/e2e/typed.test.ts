/**
 * Types text that was meant for an input, or for another program, while the console reads keys. The audit file shows
 * whether anything ran.
 */
import { existsSync, mkdirSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import fc from 'fast-check';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { sayYes, untilHeard } from './answer.ts';
import { type DemoCluster, startQuickCluster } from './demo-cluster.ts';
import { openConsole, type Session } from './driver.ts';
import { askRestart, selectInstance } from './select.ts';
import { type Variant, variantOf } from './variant.ts';

const HEALTHY = /All 9 services on 3 nodes are healthy/;

describe('typed text', () => {
  let cluster: DemoCluster;
  let files: Variant;
  let session: Session;
  beforeAll(async () => {
    cluster = await startQuickCluster('--speed', '20');
  });
  afterAll(() => cluster?.stop());
  afterEach(() => {
    session.dispose();
    files.remove();
  });
  const open = async (): Promise<void> => {
    files = variantOf(cluster);
    // Saved logs go to the working directory. A pager that stays open would take the rest of the text.
    session = openConsole({
      args: ['--config', files.configFile],
      cwd: files.directory,
      env: { PAGER: 'true' },
    });
    await session.until(HEALTHY);
  };
  /** Whether an action or a shell was started: each writes its record first. */
  const hasSent = (): boolean => existsSync(files.auditFile);

  it('starts no action when its input was never open, in any parts and at any speed', async () => {
    await open();
    await selectInstance(session, 'fiberlb', 'node02');
    // Without q, which leaves the console. No other letter may have an effect.
    const text = fc
      .oneof(
        fc.constantFrom('recovery\r', 'ry', 'Sry\r', 'restart yes\r', 'xy\r', 'llry\r', 'RySy', 'uy\r'),
        fc.stringMatching(/^[a-pr-zA-Z0-9 /:!.-]{1,12}$/u),
      )
      .map((words) => words.replaceAll('q', ''));
    const part = fc.record({ text, gapMs: fc.constantFrom(0, 0, 60, 450) });
    for (const { text: words, gapMs } of fc.sample(part, { seed: 7, numRuns: 60 })) {
      for (const piece of gapMs === 0 ? [words] : words) {
        session.type(piece);
        // This is the speed of typing, not a wait for the screen.
        await pause(gapMs);
      }
    }
    session.type('ctrl-c');
    expect((await session.exited).code).toBe(0);
    expect(hasSent()).toBe(false);
  });

  it('goes into the filter when the / arrives together with an Esc before it', async () => {
    await open();
    await askRestart(session, 'fiberlb', 'node02');
    session.type('\u001b/recovery');
    // The text is appended to the filter.
    await session.until(/^ \/ fiberlbrecovery/m);
    expect(hasSent()).toBe(false);
  });

  it('is ignored after a shell that could not be opened, until there is a pause', async () => {
    await open();
    mkdirSync(files.auditFile);
    await selectInstance(session, 'fiberlb', 'node02');
    session.type('S');
    await sayYes(session);
    await session.until(/^ typing is ignored until you pause +no shell: the audit/m);
    await untilHeard(session);
    session.type('?');
    await session.until(/HELP/);
  });
});
