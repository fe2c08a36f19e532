/** Tests that the terminal is as it was before, however the console ends. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runProgram, startDemoCluster } from './demo-cluster.ts';
import { launch, type ProcessSession, program } from './driver.ts';
import { childOf } from './processes.ts';
import { steady } from './steady.ts';

describe('the end of the console', () => {
  const open = async (env: Record<string, string> = {}): Promise<ProcessSession> => {
    const session = launch({ args: ['--config', steady.configFile], env });
    await session.until(/SERVICE/);
    expect(session.alternate()).toBe(true);
    return session;
  };
  const expectRestored = (session: ProcessSession): void => {
    expect(session.alternate()).toBe(false);
    expect(session.cursorShown()).toBe(true);
    // Bracketed paste and mouse reports are off when they were ever on.
    for (const mode of ['2004', '1000', '1006']) {
      const last = [...session.output().matchAll(new RegExp(`\\u001b\\[\\?${mode}([hl])`, 'g'))].at(-1)?.[1];
      expect(last ?? 'l').toBe('l');
    }
    // Long lines wrap again.
    expect([...session.output().matchAll(/\u001b\[\?7([hl])/g)].at(-1)?.[1]).toBe('h');
  };

  it('by Ctrl-C restores the terminal', async () => {
    const session = await open();
    session.type('ctrl-c');
    expect((await session.exited).code).toBe(0);
    expectRestored(session);
  });

  it.each([
    ['SIGTERM', 143],
    ['SIGHUP', 129],
    ['SIGINT', 130],
  ])('by %s restores the terminal', async (signal, code) => {
    const session = await open();
    session.kill(signal);
    expect((await session.exited).code).toBe(code);
    expectRestored(session);
  });

  it('in any way restores the terminal modes that the shell had before', async () => {
    const session = launch({
      args: [],
      command: ['bash', '--norc', '--noprofile', '-i'],
      env: { PS1: 'shell> ', PROGRAM: program, CONFIG: steady.configFile, NODE: process.execPath },
    });
    try {
      await session.until(/shell>/);
      session.type('cooked=$(stty -a)\r');
      for (const [end, how] of ['q', 'ctrl-c', 'SIGTERM', 'SIGHUP', 'SIGINT'].entries()) {
        session.type('"$NODE" "$PROGRAM" --config "$CONFIG"\r');
        await session.until((text) => session.alternate() && /SERVICE/.test(text));
        if (how.startsWith('SIG')) process.kill(await childOf(session.pid), how);
        else session.type(how);
        await session.until((text) => !session.alternate() && text.trimEnd().endsWith('shell>'));
        session.type(`[ "$cooked" = "$(stty -a)" ] && echo same modes"" ${end}\r`);
        await session.until(new RegExp(`^same modes ${end}`, 'm'));
        expect(session.alternate()).toBe(false);
        expect(session.cursorShown()).toBe(true);
      }
    } finally {
      session.dispose();
    }
  });

  it.each([
    ['while the screen is loaded behind its first frame', 1],
    ['as soon as the screen is there', 2],
  ])('by a crash %s restores the terminal and keeps the error', async (_when, entry) => {
    const bomb = `const { stdout } = process, write = stdout.write.bind(stdout);
      let entries = 0;
      stdout.write = (text, ...rest) => {
        if (String(text).includes('\\u001b[?1049h') && ++entries === ${entry})
          setImmediate(() => { throw new Error('the bomb of the test'); });
        return write(text, ...rest);
      };`;
    const session = launch({
      args: ['--config', steady.configFile],
      env: { NODE_OPTIONS: `--import data:text/javascript,${encodeURIComponent(bomb)}` },
    });
    expect((await session.exited).code).toBe(1);
    expectRestored(session);
    expect(session.text()).toContain('the bomb of the test');
  });

  it('leaves no ssh client behind', async () => {
    const session = await open();
    await session.until(/healthy/);
    session.type('q');
    await session.exited;
    const { execa } = await import('execa');
    const { stdout } = await execa('ps', ['-eo', 'pid,args']);
    expect(stdout.split('\n').filter((line) => line.includes(`plasmatop-${session.pid}-`))).toEqual([]);
  });
});

describe('plasmatop without a terminal', () => {
  it('writes lines, not escape codes', async () => {
    const cluster = await startDemoCluster('--scenario', 'quorum-loss', '--speed', '10');
    try {
      const { spawn } = await import('node:child_process');
      const child = spawn(process.execPath, [program, '--config', cluster.configFile], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      let output = '';
      await new Promise<void>((resolve) => {
        child.stdout.on('data', (chunk: Buffer) => {
          output += chunk.toString();
          if (/lost its quorum/.test(output)) resolve();
        });
      });
      const code = new Promise((resolve) => child.once('exit', resolve));
      child.kill('SIGTERM');
      expect(await code).toBe(143);
      expect(output).not.toContain('\u001b');
      expect(output).toMatch(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d {2}\S/m);
    } finally {
      await cluster.stop();
    }
  });

  it('refuses wrong arguments with an exit code and the remedy', async () => {
    const flag = await runProgram(['--readonly']);
    expect(flag).toMatchObject({ exitCode: 64, stdout: '' });
    expect(flag.stderr).toContain('Did you mean --read-only?');
    expect((await runProgram(['statsu'])).exitCode).toBe(64);
    expect((await runProgram(['demo', '--scenario', 'quorumloss'])).stderr).toContain('quorum-loss');
    expect((await runProgram(['explain', 'chainfir'])).stderr).toContain('chainfire');
    const config = await runProgram(['--config', '/nonexistent/plasmatop.yaml']);
    expect(config.exitCode).toBe(78);
    expect(config.stderr).toContain('/nonexistent/plasmatop.yaml');
    expect(config.stderr).toContain('remedy');
  });

  it('prints its version, and explains a service offline', async () => {
    expect((await runProgram(['--version'])).stdout).toMatch(/^plasmatop \d+\.\d+\.\d+$/);
    const explained = await runProgram(['explain', 'iam']);
    expect(explained.exitCode).toBe(0);
    expect(explained.stdout).toContain('flaredb.service');
    expect(explained.stdout).toContain('If it stops, with everything else healthy on 3 nodes');
    const directory = mkdtempSync(join(tmpdir(), 'pt-explain-'));
    try {
      const config = join(directory, 'five.yaml');
      const nodes = [1, 2, 3, 4, 5].map((number) => `  - { name: n${number}, address: 192.0.2.${number} }`);
      writeFileSync(config, ['topology: plasmacloud', 'nodes:', ...nodes, ''].join('\n'));
      expect((await runProgram(['explain', 'chainfire', '--config', config])).stdout).toContain(
        'on one node  Safe: quorum stays 4 of 5, no user impact.',
      );
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
    expect((await runProgram(['--help'])).stdout).toContain('More commands');
  });
});
