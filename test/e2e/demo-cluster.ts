/** Starts the simulated cluster headless with the built program, for tests that use it from outside. */
import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { program, repository } from './driver.ts';
import { runInProcess } from './in-process.ts';

export type DemoCluster = {
  readonly configFile: string;
  readonly sshConfigFile: string;
  /** Runs a command on a node with the plain ssh client; resolves with its exit code and output. */
  readonly ssh: (
    node: string,
    command: string,
  ) => Promise<{ readonly exitCode: number; readonly output: string }>;
  /** The lines of the audit file; none when there is no file. */
  readonly audit: () => Promise<readonly Record<string, unknown>[]>;
  /** Runs a subcommand to its end against this cluster, in this process. */
  readonly run: (...args: readonly string[]) => Promise<ProgramResult>;
  readonly stop: () => Promise<void>;
};

export type ProgramResult = { readonly exitCode: number; readonly stdout: string; readonly stderr: string };

/** Runs the built program without a terminal. */
export const runProgram = async (
  args: readonly string[],
  options: { readonly env?: Record<string, string>; readonly cwd?: string } = {},
): Promise<ProgramResult> => {
  const { exitCode, stdout, stderr } = await execa(process.execPath, [program, ...args], {
    reject: false,
    stdin: 'ignore',
    timeout: 120_000,
    cwd: options.cwd ?? repository,
    ...(options.env && { env: options.env }),
  });
  return { exitCode: exitCode ?? -1, stdout: String(stdout), stderr: String(stderr) };
};

/** The cluster that a configuration file leads to, whichever process serves it. */
export const clusterAt = (configFile: string): Omit<DemoCluster, 'stop'> => {
  const directory = dirname(configFile);
  const sshConfigFile = join(directory, 'ssh_config');
  return {
    configFile,
    sshConfigFile,
    ssh: async (node, command) => {
      const { exitCode, all } = await execa(
        'ssh',
        ['-F', sshConfigFile, '-o', 'BatchMode=yes', node, command],
        {
          reject: false,
          all: true,
          stdin: 'ignore',
          timeout: 60_000,
        },
      );
      return { exitCode: exitCode ?? -1, output: String(all) };
    },
    audit: async () => {
      const text = await readFile(join(directory, 'audit.jsonl'), 'utf8').catch(() => '');
      return text
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line) as Record<string, unknown>);
    },
    run: (...args) => runInProcess([...args, '--config', configFile]),
  };
};

/** Runs a command line that ends in `demo --headless …`, and resolves when it has printed where its files are. */
export const serveDemo = async (
  command: string,
  ...args: readonly string[]
): Promise<Pick<DemoCluster, 'configFile' | 'stop'>> => {
  const child = spawn(command, args, { cwd: repository, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  const configFile = await new Promise<string>((resolve, reject) => {
    const onOutput = (chunk: Buffer): void => {
      output += chunk.toString();
      const path = /^config\s+(\S+)$/mu.exec(output)?.[1];
      if (path && output.includes('Serving')) resolve(path);
    };
    child.stdout.on('data', onOutput);
    child.stderr.on('data', onOutput);
    child.once('error', reject);
    child.once('exit', (code) => reject(new Error(`the demo exited with ${code}: ${output}`)));
  });
  let stopping = false;
  child.once('exit', (code) => {
    if (!stopping) process.stderr.write(`the demo cluster exited with ${code}: ${output}\n`);
  });
  return {
    configFile,
    stop: async () => {
      stopping = true;
      if (child.exitCode !== null) return;
      const exited = new Promise((resolve) => child.once('exit', resolve));
      child.kill('SIGTERM');
      await exited;
    },
  };
};

/** Starts the simulated cluster with the built program. */
export const startDemoCluster = async (...args: readonly string[]): Promise<DemoCluster> => {
  const demo = await serveDemo(process.execPath, program, 'demo', '--headless', ...args);
  return { ...clusterAt(demo.configFile), ...demo };
};
