/** Tests how a text is handed to the user's pager through a temporary file. The pager itself is a fake. */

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
  ])(
    'the pager defaults to less, and a pager setting with arguments runs through a shell (setting: %j)',
    (pagerSetting, argv) => {
      expect(pagerArgs(pagerSetting, '/tmp/f')).toEqual(argv);
    },
  );
});

describe('a text in the pager', () => {
  let runtimeDir: string;
  beforeEach(() => {
    runtimeDir = mkdtempSync(join(tmpdir(), 'pt-page-test-'));
  });
  afterEach(() => rmSync(runtimeDir, { recursive: true, force: true }));

  it('the text for the pager is written to a private file with a sanitised name, which is deleted afterwards', async () => {
    let pagedFile = '';
    let isDeleted = false;
    const checkDeleted = (): void => {
      isDeleted = !existsSync(dirname(pagedFile));
    };
    const foregroundRunner = {
      run: async (argv: ProgramArgv, runOptions?: ForegroundRun) => {
        pagedFile = argv.at(-1) ?? '';
        expect(readFileSync(pagedFile, 'utf8')).toBe('one\n');
        expect(statSync(pagedFile).mode & 0o777).toBe(0o600);
        expect(statSync(dirname(pagedFile)).mode & 0o777).toBe(0o700);
        expect(runOptions?.env).toEqual({ LESSSECURE: '1' });
        const exit = { kind: 'exited', code: 0 } as const;
        await runOptions?.onEnd?.(exit);
        return exit;
      },
    };
    const title = "../../$(id) ';rm -rf' a@b";
    expect(
      await showInPager(
        { title, text: 'one\n' },
        { foregroundRunner, pager: 'less', runtimeDir, onEnd: checkDeleted },
      ),
    ).toBeUndefined();
    expect(pagedFile.slice(runtimeDir.length)).toMatch(/^\/plasmatop-page-\d+-\w+\/id-rm--rf-a@b$/);
    expect(isDeleted).toBe(true);
  });

  it('showInPager fails with "cannot write the text for the pager" if the directory for its temporary file does not exist', async () => {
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
