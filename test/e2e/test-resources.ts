/** Starts clusters, programs and directories that end with the running test, and checks what a program leaves behind. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { healthyPattern } from '../helpers/screen-text.ts';
import { waitFor } from '../helpers/wait-for.ts';
import { type DemoCluster, startDemoCluster } from './demo-cluster.ts';
import { type LaunchOptions, launch, type ProcessSession, program } from './driver.ts';
import { isAlive, socketDirectoriesOf, sshClientsOf } from './processes.ts';

export const HEALTHY = healthyPattern({ services: 9, nodes: 3 });

export const createTestDirectory = (): string => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-own-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
};

export const startTestCluster = async (...args: readonly string[]): Promise<DemoCluster> => {
  const cluster = await startDemoCluster(...args);
  onTestFinished(cluster.stop);
  return cluster;
};

export const launchTestSession = (options: Partial<LaunchOptions>): ProcessSession => {
  const session = launch({ args: [], ...options });
  onTestFinished(session.dispose);
  return session;
};

type Configured = Pick<DemoCluster, 'configFile'>;

/** The command line of a console on this cluster. */
export const consoleArgv = ({ configFile }: Configured) =>
  [process.execPath, program, '--config', configFile] as const;

/**
 * Opens a console, and resolves when it shows the cluster as healthy. With `script`, sh runs that, and "$@" in it is the
 * console.
 */
export const openTestConsole = async (
  cluster: Configured,
  { script, ...options }: Partial<LaunchOptions> & { readonly script?: string } = {},
): Promise<ProcessSession> => {
  const argv = consoleArgv(cluster);
  const session = launchTestSession({
    command: script ? ['sh', '-c', script, 'sh', ...argv] : argv,
    ...options,
  });
  await session.until(HEALTHY);
  return session;
};

/** Opens bash, with job control. `$CONSOLE` is the command line of a console on this cluster. */
export const openTestBash = async (cluster: Configured) => {
  const session = launchTestSession({
    command: ['bash', '--norc', '--noprofile', '-i'],
    env: { PS1: 'shell> ', CONSOLE: consoleArgv(cluster).join(' ') },
  });
  const untilPrompt = () => session.until((text) => text.trimEnd().endsWith('shell>'));
  await untilPrompt();
  session.type('cooked=$(stty -g); echo modes"" kept\r');
  await session.until(/^modes kept\nshell>/mu);
  let checks = 0;
  /** Waits for the prompt, and returns the last exit code. The terminal must have the modes that it had at first. */
  const untilRestored = async (): Promise<number> => {
    await untilPrompt();
    checks += 1;
    session.type(`echo "${checks}: $? $([ "$cooked" = "$(stty -g)" ] && echo same || echo other)"\r`);
    const resultPattern = new RegExp(`^${checks}: (\\d+) (\\w+)\\nshell>`, 'mu');
    const [, code, modes] = resultPattern.exec(await session.until(resultPattern)) ?? [];
    expect(modes).toBe('same');
    return Number(code);
  };
  return { ...session, untilRestored };
};

/** The normal screen and the cursor are shown, long lines wrap, the mouse is free, and pasted text is not bracketed. */
export const expectNormalScreen = (session: ProcessSession): void => {
  expect([session.isAlternateScreen(), session.isCursorVisible()]).toEqual([false, true]);
  const lastSwitch = (mode: number) =>
    [...session.output().matchAll(new RegExp(`\\u001b\\[\\?${mode}([hl])`, 'gu'))].at(-1)?.[1];
  expect(lastSwitch(7)).not.toBe('l');
  expect([lastSwitch(1000), lastSwitch(1006)]).not.toContain('h');
  // bash brackets pasted text itself.
  if (!session.text().includes('shell>')) expect(lastSwitch(2004)).not.toBe('h');
};

/** Waits until the program with this pid, its ssh clients and their sockets are gone. */
export const untilProcessesAndSocketsGone = (pid: number): Promise<void> =>
  waitFor(async () => {
    expect(isAlive(pid)).toBe(false);
    expect([...(await sshClientsOf(pid)), ...socketDirectoriesOf(pid)]).toEqual([]);
  });
