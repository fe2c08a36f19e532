/** Copies audit records to the system log with the `logger` command. */
import { execFile } from 'node:child_process';
import { sanitiseLine } from '../../model/text/sanitise.ts';

const MAX_BYTES = 1024;
const LOGGER_MS = 3000;

/** Cuts the text to `MAX_BYTES` of UTF-8 without splitting a character. */
const cutBytes = (text: string): string => {
  const bytes = Buffer.from(text);
  if (bytes.length <= MAX_BYTES) return text;
  return `${bytes
    .subarray(0, MAX_BYTES - 3)
    .toString('utf8')
    .replace(/\uFFFD{1,3}$/u, '')}…`;
};

/** Resolves with the reason if the text could not be logged, else with undefined. Never rejects. */
export const sendToSyslog = (text: string): Promise<string | undefined> =>
  new Promise((resolve) => {
    const words = ['-t', 'plasmatop', '-p', 'authpriv.notice', '--', cutBytes(text)];
    execFile('logger', words, { timeout: LOGGER_MS, killSignal: 'SIGKILL' }, (error, _stdout, stderr) => {
      if (error === null) resolve(undefined);
      else if (error.code === 'ENOENT') resolve('there is no logger on this machine');
      else if (error.killed === true) resolve('logger does not answer');
      else resolve(sanitiseLine(stderr === '' ? `logger ended with ${error.code}` : stderr, 120));
    }).stdin?.end();
  });
