import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pagerArgs, showInPager } from '../../../../src/commands/console/pager.ts';
import type { ForegroundRun, ProgramArgv } from '../../../../src/commands/console/run-in-foreground.ts';

describe('the pager command', () => {
  it.each([
    ['most', ['most', '/tmp/f']],
    ['/opt/less', ['/opt/less', '/tmp/f']],
    ['less -S', ['sh', '-c', 'less -S "$@"', 'less -S', '/tmp/f']],
    ['cat -A | less', ['sh', '-c', 'cat -A | less "$@"', 'cat -A | less', '/tmp/f']],
    ['', ['less', '/tmp/f']],
    [undefined, ['less', '/tmp/f']],
  ])('is built from %j', (wanted, words) => {
    expect(pagerArgs(wanted, '/tmp/f')).toEqual(words);
  });
});

describe('a text in the pager', () => {
  let runtimeDir: string;
  beforeEach(() => {
    runtimeDir = mkdtempSync(join(tmpdir(), 'pt-page-test-'));
  });
  afterEach(() => rmSync(runtimeDir, { recursive: true, force: true }));

  it('is a private file, whatever its title, and is deleted afterwards', async () => {
    let seen = '';
    let isGone = false;
    const after = (): void => {
      isGone = !existsSync(dirname(seen));
    };
    const foregroundRunner = {
      run: async (words: ProgramArgv, loan?: ForegroundRun) => {
        seen = words.at(-1) ?? '';
        expect(readFileSync(seen, 'utf8')).toBe('one\n');
        expect(statSync(seen).mode & 0o777).toBe(0o600);
        expect(statSync(dirname(seen)).mode & 0o777).toBe(0o700);
        expect(loan?.env).toEqual({ LESSSECURE: '1' });
        const ended = { kind: 'exited', code: 0 } as const;
        await loan?.onEnd?.(ended);
        return ended;
      },
    };
    const title = "../../$(id) ';rm -rf' a@b";
    expect(
      await showInPager(
        { title, text: 'one\n' },
        { foregroundRunner, pager: 'less', runtimeDir, onEnd: after },
      ),
    ).toBeUndefined();
    expect(seen.slice(runtimeDir.length)).toMatch(/^\/plasmatop-page-\d+-\w+\/id-rm--rf-a@b$/);
    expect(isGone).toBe(true);
  });

  it('reports that its file cannot be written', async () => {
    const foregroundRunner = {
      run: async () => ({ kind: 'exited', code: 0 }) as const,
    };
    const problem = await showInPager(
      { title: 't', text: '' },
      { foregroundRunner, pager: 'less', runtimeDir: '/nowhere', onEnd: () => {} },
    );
    expect(problem).toMatch(/^cannot write the text for the pager: no such file/);
  });
});
