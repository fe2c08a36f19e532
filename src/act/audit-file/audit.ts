/**
 * Writes the audit log, an append-only file of JSON lines. Every action has one record on disk before it runs, and one
 * after it has ended. Each record can also be copied to the system log.
 */

import { execFile } from 'node:child_process';
import { accessSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { hostname, userInfo } from 'node:os';
import { dirname, resolve } from 'node:path';
import { type Clock, systemClock } from '../../lib/clock.ts';
import { codeOf, reasonIn } from '../../lib/error-code.ts';
import { processStart } from '../../lib/process-alive.ts';
import type { Inventory } from '../../model/inventory.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { AUDIT_VERSION, type AuditRecord, identityIn, type Operator, type Writer } from '../audit/records.ts';
import { type AuditLocation, appendLine, checkAppendable, UnsafeLocation } from './append.ts';
import { withLock } from './lock.ts';
import { lockPathOf, type Rotation } from './rotate.ts';

const SYSLOG_BYTES = 1024;
const LOGGER_TIMEOUT_MS = 3000;

/** Cuts the text to `SYSLOG_BYTES` of UTF-8 without splitting a character. */
const truncateForSyslog = (text: string): string => {
  const bytes = Buffer.from(text);
  if (bytes.length <= SYSLOG_BYTES) return text;
  return `${bytes
    .subarray(0, SYSLOG_BYTES - 3)
    .toString('utf8')
    .replace(/\uFFFD{1,3}$/u, '')}…`;
};

/** Copies a record to the system log. Resolves with the reason if that failed, else with undefined. Never rejects. */
const sendToSyslog = (text: string): Promise<string | undefined> =>
  new Promise((resolve) => {
    const args = ['-t', 'plasmatop', '-p', 'authpriv.notice', '--', truncateForSyslog(text)];
    execFile(
      'logger',
      args,
      { timeout: LOGGER_TIMEOUT_MS, killSignal: 'SIGKILL' },
      (error, _stdout, stderr) => {
        if (error === null) resolve(undefined);
        else if (error.code === 'ENOENT') resolve('there is no logger on this machine');
        else if (error.killed === true) resolve('logger does not answer');
        else resolve(sanitiseLine(stderr === '' ? `logger ended with ${error.code}` : stderr, 120));
      },
    ).stdin?.end();
  });

export type AuditResult =
  { readonly ok: true } | { readonly ok: false; readonly problem: string; readonly remedy: string };

export type Audit = ReturnType<typeof openAudit>;

const REMEDIES: Readonly<Record<string, string>> = {
  ENOSPC: 'free space on that disk, or set audit.file to another',
  EDQUOT: 'your quota is used up: free space, or set audit.file to another disk',
  EACCES: 'make it writable for you, or set audit.file to a writable place',
  EPERM: 'make it writable for you, or set audit.file to a writable place',
  EROFS: 'that file system is read-only: set audit.file to another',
  EISDIR: 'audit.file names a directory: name a file',
  ENOTDIR: 'a part of its path is not a directory: correct audit.file',
  ELOOP: 'set audit.file to the file that it leads to',
  EINVAL: 'name a plain file',
};

const reasonOf = (error: unknown): string =>
  codeOf(error) === 'ELOOP' ? 'it is a symbolic link' : reasonIn(error);

const remedyOf = (error: unknown): string =>
  error instanceof UnsafeLocation
    ? error.remedy
    : (REMEDIES[codeOf(error)] ?? 'set audit.file to a file that can be written');

const writeFailure = (file: string, error: unknown): AuditResult => ({
  ok: false,
  // The path comes last because a narrow terminal cuts off the end of the line.
  problem: sanitiseLine(`the audit cannot be written: ${reasonOf(error)}: ${file}`, 300),
  remedy: remedyOf(error),
});

const sanitiseDeep = (value: unknown): unknown => {
  if (typeof value === 'string') return sanitiseLine(value, 1000);
  if (Array.isArray(value)) return value.map(sanitiseDeep);
  if (typeof value === 'object' && value !== null) {
    return Object.fromEntries(Object.entries(value).map(([key, entry]) => [key, sanitiseDeep(entry)]));
  }
  return value;
};

/** Formats a record as one JSON line, with control characters removed from its texts. */
export const auditLine = (record: AuditRecord, user: Operator, { host, pid, start }: Writer): string =>
  `${JSON.stringify(sanitiseDeep({ v: AUDIT_VERSION, ...record, user, host, pid, pidStart: start }))}\n`;

const quoteIfNeeded = (text: string): string => (/^[\w@.:/-]+$/u.test(text) ? text : JSON.stringify(text));

/** Formats a record for the system log, most important fields first because the end may be cut off. */
const syslogText = (record: AuditRecord, { name, sudoUser }: Operator): string => {
  const isEnd = record.phase === 'outcome' || record.phase === 'rollout-end';
  const pairs: readonly (readonly [string, string | undefined])[] = [
    ['user', name],
    ['sudo_user', sudoUser],
    ['outcome', isEnd ? record.outcome : undefined],
    ['cluster', record.cluster],
    ['id', record.id],
    ['reason', 'reason' in record ? record.reason : undefined],
    ['message', isEnd ? record.message : undefined],
    ['targets', record.phase === 'rollout-begin' ? record.targets.join(' ') : undefined],
    [
      'commands',
      record.phase === 'intent' ? record.commands.map((argv) => argv.join(' ')).join('; ') : undefined,
    ],
  ];
  const fields = pairs.flatMap(([key, value]) =>
    value === undefined ? [] : `${key}=${quoteIfNeeded(sanitiseLine(value, 1000))}`,
  );
  return [record.phase, record.verb, record.target, ...fields].join(' ');
};

export const thisProcess = (): Writer => ({
  host: hostname(),
  pid: process.pid,
  start: processStart(process.pid),
});

/** The user who runs this process, with the sudo caller and the SSH connection if there are any. */
export const currentOperator = (env: Readonly<Record<string, string | undefined>>): Operator => {
  const accountName = (): string => {
    try {
      return userInfo().username;
    } catch {
      // The uid has no entry in passwd, as happens in containers.
      return `uid ${process.getuid?.() ?? 'unknown'}`;
    }
  };
  return {
    name: accountName(),
    ...(env.SUDO_USER ? { sudoUser: env.SUDO_USER } : {}),
    ...(env.SSH_CONNECTION ? { sshConnection: env.SSH_CONNECTION } : {}),
  };
};

export type AuditSettings = Rotation & {
  /** Each record gets the ids of this cluster and of its node. */
  readonly inventory?: Inventory;
  /** Also send each record to the system log. */
  readonly syslog: boolean;
  readonly clock: Clock;
  /** Called when a rotation or the copy to the system log fails. The action still runs. */
  readonly onProblem: (message: string) => void;
};

const LOCK_WAIT_MS = 2000;

/** Returns the user ids, besides root, that may own the audit file: this process's user and the caller of sudo. */
const ownerIds = (sudoUid = process.env.SUDO_UID): readonly number[] => [
  ...(process.geteuid === undefined ? [] : [process.geteuid()]),
  ...(sudoUid !== undefined && /^\d{1,10}$/u.test(sudoUid) ? [Number(sudoUid)] : []),
];

/**
 * Opens the audit in `file`. Its directory (mode 0700) and the file (mode 0600) are created at the first record,
 * because watching must not need a writable disk. Where they cannot be written, only actions are refused.
 */
export const openAudit = (
  file: string,
  user: Operator = currentOperator(process.env),
  settings: Partial<AuditSettings> = {},
) => {
  const { maxSize = 10 * 1024 * 1024, keep = 10, clock = systemClock } = settings;
  const { syslog = false, onProblem = () => {}, inventory } = settings;
  const location: AuditLocation = { maxSize, keep, clock, file: resolve(file), owners: ownerIds() };
  const writer: Writer = thisProcess();

  let syslogQueue: Promise<void> = Promise.resolve();
  const copyToSyslog = (record: AuditRecord): void => {
    const text = syslogText(record, user);
    // Nothing waits for the copy, because the file is the authoritative record. The copies keep their order.
    syslogQueue = syslogQueue
      .then(() => sendToSyslog(text))
      .then((problem) => {
        if (problem !== undefined) onProblem(`not in the system log: ${problem}`);
      });
  };

  const append = async (record: AuditRecord, destination: AuditLocation = location): Promise<AuditResult> => {
    try {
      const recordWithIds = { ...record, ...(inventory && identityIn(inventory, record)) };
      const rotationError = await appendLine(destination, auditLine(recordWithIds, user, writer));
      if (rotationError !== undefined) onProblem(`the audit was not rotated: ${reasonOf(rotationError)}`);
    } catch (error) {
      return writeFailure(location.file, error);
    }
    if (syslog) copyToSyslog(record);
    return { ok: true };
  };

  let hasCreatedDirectory = false;
  /** Is tried again after a failure, because the operator may have removed the obstacle. The write reports the error. */
  const createDirectory = async (): Promise<void> => {
    hasCreatedDirectory ||= await mkdir(dirname(location.file), { recursive: true, mode: 0o700 }).then(
      () => true,
      () => false,
    );
  };
  let writeQueue: Promise<unknown> = Promise.resolve();
  const enqueue = <T>(work: () => Promise<T>): Promise<T> => {
    // One write at a time: the check for an incomplete last line and the write must not be interleaved.
    const result = writeQueue.then(createDirectory).then(work);
    writeQueue = result.catch(() => {});
    return result;
  };
  return {
    file: location.file,
    /** Predicts whether a record can be written, and creates nothing. A write can still fail, as at a quota. */
    check: (): AuditResult => {
      try {
        // A directory that has disappeared is not created a second time.
        if (hasCreatedDirectory) accessSync(dirname(location.file));
        checkAppendable(location);
        return { ok: true };
      } catch (error) {
        return writeFailure(location.file, error);
      }
    },
    /** Resolves when the line is on the disk, or with the reason why it is not. Never rejects. */
    write: (record: AuditRecord) => enqueue(() => append(record)),
    /**
     * Takes a lock that is shared with other processes, and writes the record if `condition` then resolves with true.
     * Resolves with `condition-not-met` if it does not, and with `busy` if the lock is not free. Never rejects.
     */
    writeIf: (record: AuditRecord, condition: () => Promise<boolean>) =>
      enqueue(async (): Promise<AuditResult | 'condition-not-met' | 'busy'> => {
        try {
          // Rotation needs the lock that is already held here, so it is switched off.
          const withoutRotation = { ...location, maxSize: Number.POSITIVE_INFINITY };
          return await withLock(lockPathOf(location.file), location.clock, LOCK_WAIT_MS, async () =>
            (await condition()) ? append(record, withoutRotation) : 'condition-not-met',
          );
        } catch (error) {
          return writeFailure(location.file, error);
        }
      }),
    /** Resolves when the copy of every record has reached the system log or failed to. Never rejects. */
    settled: () => syslogQueue,
  };
};
