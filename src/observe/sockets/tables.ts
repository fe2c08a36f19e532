/** Reads the two tables of a node's sockets, which several collectors and discovery share. No rights are needed. */

import type { Lines } from '../collect/parts.ts';
import { type NodeShell, type ShellOptions, TABLE } from '../collect/shell.ts';
import { isPlainPath } from '../software/unit-files.ts';
import { socketsIn } from './sockets.ts';

export const LISTENING_PARTS = { listeners: ['ss -H -n -l -t -x -e'.split(' ')] };

/** `ss -i` prints two lines for each connection. */
export const CONNECTIONS_PARTS = {
  lookups: ['ss -H -n -u -e state established dport :53'.split(' ')],
  connections: ['ss -H -n -t -e -i state established state syn-sent state close-wait'.split(' ')],
};

export type Listeners = ReturnType<typeof parseListeners>;

/** Parses the output of `LISTENING_PARTS`. `waiting` is the length of a socket's accept queue. */
export const parseListeners = (lines: Lines) => ({
  tcp: socketsIn(lines.filter((line) => line.startsWith('tcp'))),
  unix: lines.flatMap((line) => {
    const [, waiting, path = ''] = /^u_\w+ +LISTEN +(\d{1,10}) +\d+ +(\S+)/u.exec(line) ?? [];
    return isPlainPath(path) ? { path, waiting: Number(waiting) } : [];
  }),
});

/** Resolves with the listening TCP and Unix sockets; with undefined unless the node's answer is complete. */
export const readListeners = async (
  shell: NodeShell,
  options: ShellOptions = TABLE,
): Promise<Listeners | undefined> => {
  const { status, parts } = await shell.parts(LISTENING_PARTS, options);
  return status === 'complete' ? parseListeners(parts.listeners) : undefined;
};

/** Resolves with the lines of the open DNS queries and TCP connections. They are cut off after a few thousand. */
export const readConnections = (shell: NodeShell) => shell.parts(CONNECTIONS_PARTS, TABLE);

/** systemd holds the socket of a service that it starts on demand. */
export const serviceOfSocket = (unit: string | undefined): string | undefined =>
  unit?.replace(/\.socket$/u, '.service');
