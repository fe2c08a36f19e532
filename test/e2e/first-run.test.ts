/**
 * Tests the hint for new users. It is shown once per account, disappears at the first key, and does no harm where its
 * marker file cannot be written.
 */
import { chmod, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { launch, type Session } from './driver.ts';
import { steady } from './steady.ts';

const HEALTHY = /All 9 services on 3 nodes are\s+healthy/u;
const HINT = 'To begin: ? shows all keys, : finds anything by name, enter opens a row';
const SHORT = '? help  : palette  enter opens a row';

describe('the first console of an account', () => {
  let home: string;
  let session: Session;
  beforeEach(async () => {
    home = await mkdtemp(join(tmpdir(), 'pt-new-'));
  });
  afterEach(async () => {
    session?.dispose();
    await chmod(home, 0o700);
    await rm(home, { recursive: true, force: true });
  });

  const open = async (state: string, size: { readonly columns?: number; readonly rows?: number } = {}) => {
    session = launch({ args: ['--config', steady.configFile], env: { XDG_STATE_HOME: state }, ...size });
    await session.until(HEALTHY);
  };
  const leave = async (): Promise<void> => {
    session.type('q');
    expect(await session.exited).toEqual({ code: 0, signal: undefined });
  };

  it('shows a hint until a key is pressed, and the next console does not show it', async () => {
    const state = join(home, 'state');
    await open(state);
    expect(session.text()).toContain(HINT);
    // A key without a function counts, too.
    session.type('%');
    await session.until((text) => !text.includes('To begin'));
    expect(session.text()).toMatch(HEALTHY);
    await leave();
    const marker = await stat(join(state, 'plasmatop', 'hint-shown'));
    expect(marker.mode & 0o777).toBe(0o600);
    for (const directory of [state, join(state, 'plasmatop')]) {
      expect((await stat(directory)).mode & 0o777).toBe(0o700);
    }

    await open(state);
    expect(session.output()).not.toContain('To begin');
    await leave();
  });

  it('shows a short hint on a small terminal, without hiding a row', async () => {
    await open(home, { columns: 40, rows: 15 });
    expect(session.screen().at(-1)).toBe(` ${SHORT}`);
    // The last service is still in the last row.
    expect(session.screen().at(-2)).toContain('k8shost');
    session.type('%');
    await session.until(/L logs.*\? help$/u);
    expect(session.screen().at(-2)).toContain('k8shost');
    await leave();
  });

  it('runs without the hint, and without an error, when the marker file cannot be written', async () => {
    // Root may write anywhere but below a file.
    const file = join(home, 'file');
    await writeFile(file, 'mine');
    await chmod(home, 0o500);
    for (const state of [file, join(home, 'state')].slice(0, process.getuid?.() === 0 ? 1 : 2)) {
      await open(state);
      expect(session.text()).not.toContain('To begin');
      expect(session.text()).not.toMatch(/hint-shown|EACCES|ENOTDIR|EEXIST/u);
      await leave();
    }
    expect(await readFile(file, 'utf8')).toBe('mine');
    expect(await readdir(home)).toEqual(['file']);
  });

  it('shows the hint in every demo, and the demo writes no marker file', async () => {
    for (const _ of [1, 2]) {
      session = launch({ args: ['demo'], env: { XDG_STATE_HOME: home } });
      await session.until((text) => HEALTHY.test(text) && text.includes(HINT));
      session.type('j');
      await session.until((text) => !text.includes('To begin'));
      await leave();
    }
    expect(await readdir(home)).toEqual([]);
  });
});
