/** Runs the script that counts requests on real files, with the machine's shell and each awk. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { remoteCommand } from '../../src/model/text/shell-quote.ts';
import { parseRanges, type Range, readCommand } from '../../src/observe/files/read-ranges.ts';
import { missingToolReason, toolPath } from './tool.ts';

/** The address from which the console has logged in. */
export const CONSOLE_ADDRESS = '192.0.2.1';
const AWKS = ['mawk', 'gawk', 'busybox'].filter((name) => missingToolReason(name) === undefined);

const temporaryFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'plasmatop-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
};

export const temporaryLogFile = (content: string | Buffer): string => {
  const path = join(temporaryFolder(), 'web.log');
  writeFileSync(path, content);
  return path;
};

/** The output on a node five hours behind UTC. Fails unless every awk prints the same lines. */
export const countScriptOutput = (ranges: readonly Range[], awks = AWKS): string => {
  const folder = temporaryFolder();
  const [first = '', ...others] = awks.map((awk) => {
    mkdirSync(join(folder, awk));
    symlinkSync(toolPath(awk) ?? '', join(folder, awk, 'awk'));
    const env = {
      PATH: `${folder}/${awk}:${process.env.PATH}`,
      SSH_CLIENT: `${CONSOLE_ADDRESS} 50000 22`,
      TZ: 'EST5',
    };
    return execFileSync('sh', ['-c', remoteCommand(readCommand(ranges))], {
      encoding: 'utf8',
      stdio: 'pipe',
      env,
    });
  });
  for (const other of others) expect(other.split('\n').toSorted()).toEqual(first.split('\n').toSorted());
  return first;
};

export const readRanges = (ranges: readonly Range[], awks = AWKS) =>
  parseRanges(countScriptOutput(ranges, awks), ranges);

/** Reads a log with this content from its start. */
export const readLog = (content: string | Buffer, range: Partial<Range> = {}) =>
  readRanges([
    { source: temporaryLogFile(content), from: 0, bytes: Buffer.byteLength(content), ...range },
  ])[0];
