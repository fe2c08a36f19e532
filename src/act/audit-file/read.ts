/** Reads audit records from the audit file and its rotated predecessors, and reports what cannot be read. */
import { open, readdir, stat } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { codeOf, reasonIn } from '../../lib/error-code.ts';
import { isOutOfReach } from '../../lib/state-folder.ts';
import { reportUnreadable } from '../../lib/unreadable-data.ts';
import { type ParsedAudit, readAudit } from '../audit/read.ts';

const decompress = promisify(gunzip);

/** Limit for the unpacked size of a compressed file. */
const MAX_BYTES = 1024 ** 3;
/** How often to list the files again because a rotation came between listing and reading them. */
const MAX_ATTEMPTS = 5;

/**
 * Suffix of a rotated file: `.1` from plasmatop; `-20261123`, `-2026112309`, `-20261123-1795427400` and the like from
 * logrotate.
 */
const ROTATION_SUFFIX = /^(?:\.\d{1,6}|[.-]\d{4}-?\d\d-?\d\d(?:-?\d{1,10})?)$/u;

/** Whether `candidate` is a rotated file of `name`. The suffix comes last or, with logrotate, before the extension. */
const isRotatedFile = (candidate: string, name: string): boolean => {
  const uncompressedName = candidate.replace(/\.gz$/u, '');
  if (uncompressedName.startsWith(name)) return ROTATION_SUFFIX.test(uncompressedName.slice(name.length));
  const extension = extname(name);
  const stem = basename(name, extension);
  return (
    uncompressedName.startsWith(stem) &&
    uncompressedName.endsWith(extension) &&
    ROTATION_SUFFIX.test(uncompressedName.slice(stem.length, -extension.length))
  );
};

type AuditFile = { readonly path: string; readonly ino: number; readonly mtimeMs: number };

/** Lists the audit file first, and then the rotated ones. */
const listAuditFiles = async (file: string): Promise<readonly AuditFile[]> => {
  const directory = dirname(file);
  const name = basename(file);
  const names = await readdir(directory).catch(() => []);
  const rotatedNames = names.filter((candidate) => isRotatedFile(candidate, name));
  const files: AuditFile[] = [];
  for (const path of [file, ...rotatedNames.map((one) => join(directory, one))]) {
    const stats = await stat(path).catch(() => undefined);
    if (stats === undefined || files.some((one) => one.ino === stats.ino)) continue;
    files.push({ path, ino: stats.ino, mtimeMs: stats.mtimeMs });
  }
  return files;
};

/**
 * Whether logrotate may still be writing this compressed file, whose source then has its records. Such a file is read if
 * it can be, because plasmatop's own rotation may have given the source's name to newer records.
 */
const mayBeHalfWritten = (path: string, files: readonly AuditFile[]): boolean =>
  files.some((source) => `${source.path}.gz` === path);

/** Resolves with the file's text; undefined if a rotation has moved or deleted the file since it was listed. */
const readIfUnmoved = async ({ path, ino }: Pick<AuditFile, 'path' | 'ino'>): Promise<string | undefined> => {
  const handle = await open(path, 'r').catch((error: unknown) => {
    if (codeOf(error) !== 'ENOENT') throw error;
  });
  if (handle === undefined) return undefined;
  try {
    if ((await handle.stat()).ino !== ino) return undefined;
    const bytes = await handle.readFile();
    const content = path.endsWith('.gz') ? await decompress(bytes, { maxOutputLength: MAX_BYTES }) : bytes;
    return content.toString('utf8');
  } finally {
    await handle.close();
  }
};

const reportFailedRead = (path: string, error: unknown): void =>
  reportUnreadable(
    'audit',
    path,
    codeOf(error).startsWith('Z_') ? { kind: 'damaged' } : { kind: 'inaccessible', reason: reasonIn(error) },
  );

type FileLines = { readonly path: string; readonly lines: readonly string[] };

/** Returns the number of a line in a file, of which only the end may have been read. */
const lineNumberIn = async (path: string, line: string): Promise<number | undefined> => {
  const text = await stat(path)
    .then(({ ino }) => readIfUnmoved({ path, ino }))
    .catch(() => undefined);
  const index = text?.split('\n').indexOf(line) ?? -1;
  return index < 0 ? undefined : index + 1;
};

/** Parses the lines of these files, which come oldest first, and reports the first line that cannot be read. */
const parseFiles = async (
  files: readonly FileLines[],
  isOmitted?: (line: string) => boolean,
): Promise<ParsedAudit> => {
  const audit = readAudit(
    files.flatMap(({ lines }) => lines),
    isOmitted,
  );
  if (audit.unreadableLine === undefined) return audit;
  const { text, kind } = audit.unreadableLine;
  const { path = '' } = files.find(({ lines }) => lines.includes(text)) ?? {};
  reportUnreadable(
    'audit',
    path,
    kind === 'newer' ? { kind } : { kind, line: await lineNumberIn(path, text) },
  );
  return audit;
};

type FileText = { readonly path: string; readonly text: string };

/** Puts the oldest file first. The first record decides, because the numbering depends on who rotated the files. */
const inOrder = (files: readonly FileText[]): readonly FileLines[] =>
  files
    .map((file) => ({ ...file, first: /"ts":"([^"]*)"/u.exec(file.text)?.[1] ?? '' }))
    .toSorted((one, other) => one.first.localeCompare(other.first, 'en'))
    .map(({ path, text }) => ({ path, lines: text.split('\n') }));

/** Reads all audit files that can be read. Rejects only when there is no audit, with ENOENT. */
export const readFullAudit = async (file: string): Promise<ParsedAudit> => {
  const contents = new Map<number, FileText>();
  for (let tries = 0; tries < MAX_ATTEMPTS; tries += 1) {
    const listedFiles = await listAuditFiles(file);
    const unreadFiles = listedFiles.filter(({ ino }) => !contents.has(ino));
    if (unreadFiles.length === 0) break;
    for (const { path, ino } of unreadFiles) {
      const text = await readIfUnmoved({ path, ino }).catch((error: unknown) => {
        if (mayBeHalfWritten(path, listedFiles)) return undefined;
        reportFailedRead(path, error);
        return '';
      });
      if (text !== undefined) contents.set(ino, { path, text });
    }
  }
  if (contents.size === 0) {
    await stat(file).catch((error: unknown) => {
      if (codeOf(error) === 'ENOENT') throw error;
      reportFailedRead(file, error);
    });
  }
  return parseFiles(inOrder([...contents.values()]));
};

const RECENT_BYTES = 1024 ** 2;
const DEFAULT_MAX_BYTES = 32 * RECENT_BYTES;
/** The console skips compressed files above this size to save memory; `plasmatop audit` reads them. */
const RECENT_UNPACKED_BYTES = 64 * 1024 ** 2;

/** Decodes the end of a file. Unless the bytes are the whole file, the first line may be partial and is dropped. */
const tailOf = (bytes: Buffer, isCompleteFile: boolean): string => {
  const text = bytes.toString('utf8');
  return isCompleteFile ? text : text.slice(text.indexOf('\n') + 1);
};

/** Resolves with the complete lines in the last `bytes` of the file; empty for an oversized compressed file. */
const readTail = async (path: string, bytes: number): Promise<string> => {
  const handle = await open(path, 'r');
  try {
    const { size } = await handle.stat();
    if (path.endsWith('.gz')) {
      if (size > RECENT_UNPACKED_BYTES) return '';
      const content = await decompress(await handle.readFile(), { maxOutputLength: RECENT_UNPACKED_BYTES });
      return tailOf(content.subarray(-bytes), content.length <= bytes);
    }
    const offset = Math.max(0, size - bytes);
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(size - offset), 0, size - offset, offset);
    return tailOf(buffer.subarray(0, bytesRead), offset === 0);
  } finally {
    await handle.close();
  }
};

/**
 * Reads the records since `sinceMs`, `maxBytes` at most. Never rejects: `problem` explains why records may be missing.
 * A missing file is not a problem. `isReported`: the operator is already told about the problem.
 */
export const readAuditSince = async (
  file: string,
  sinceMs: number,
  maxBytes = DEFAULT_MAX_BYTES,
): Promise<ParsedAudit & { readonly problem?: string; readonly isReported?: true }> => {
  const listedFiles = await listAuditFiles(file);
  // Rotation keeps a file's modification time, which is the time of its last record.
  const rotatedFiles = listedFiles
    .filter(({ path, mtimeMs }) => path !== file && mtimeMs >= sinceMs)
    .toSorted((one, other) => other.mtimeMs - one.mtimeMs);
  const files: FileLines[] = [];
  let remainingBytes = maxBytes;
  let problem: string | undefined;
  let isReported: true | undefined;
  const isOld = (line: string): boolean => Date.parse(/"ts":"([^"]*)"/u.exec(line)?.[1] ?? '') < sinceMs;
  for (const path of [file, ...rotatedFiles.map((one) => one.path)]) {
    const text = await readTail(path, remainingBytes).catch((error: unknown) => {
      if (['ENOENT', 'ENOTDIR'].includes(codeOf(error)) || mayBeHalfWritten(path, listedFiles)) return '';
      problem = `${path} cannot be read (${codeOf(error)})`;
      // A file that is too large for the console is intact.
      if (isOutOfReach(path) || codeOf(error) === 'ERR_BUFFER_TOO_LARGE') return '';
      reportFailedRead(path, error);
      isReported = true;
      return '';
    });
    const lines = text.split('\n');
    files.unshift({ path, lines });
    remainingBytes -= Buffer.byteLength(text);
    if (lines.some(isOld)) break;
    // A tail lacks its first line, so `remainingBytes` never quite reaches 0. A small rest counts as used up.
    if (remainingBytes < maxBytes / 32)
      return { ...(await parseFiles(files, isOld)), problem: 'the audit is too long' };
  }
  return { ...(await parseFiles(files, isOld)), problem, isReported };
};

/** Whether a file that has failed to be read no longer does, or is gone. Its lines are not checked. Never rejects. */
export const hasRecovered = (path: string): Promise<boolean> =>
  readTail(path, RECENT_BYTES).then(
    () => true,
    (error: unknown) => codeOf(error) === 'ENOENT',
  );

/** Reads the newest records, 1 MiB at most. Never rejects. */
export const readRecentAudit = (file: string): Promise<ParsedAudit> => readAuditSince(file, 0, RECENT_BYTES);
