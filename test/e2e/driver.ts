/**
 * Drives the built program in a real pty, and reads its screen through a terminal emulator. Tests wait for a state of
 * the screen; a wait that times out reports the whole screen.
 */

import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { type IPty, spawn } from '@lydell/node-pty';
import xterm from '@xterm/headless';
import { KEY_BYTES } from '../helpers/keys.ts';
import { newStateHome } from '../helpers/state-home.ts';
import { WAIT_TIMEOUT_MS } from '../helpers/timeouts.ts';

export const repository = fileURLToPath(new URL('../../', import.meta.url));
export const program = fileURLToPath(new URL('../../bin/plasmatop.js', import.meta.url));

export type Exit = { readonly code: number; readonly signal: number | undefined };

export type Session = {
  /** The visible lines, right-trimmed. */
  readonly screen: () => readonly string[];
  readonly text: () => string;
  /** True while the alternate screen is shown. */
  readonly isAlternateScreen: () => boolean;
  /** False while the cursor is hidden. */
  readonly isCursorVisible: () => boolean;
  /** Resolves with the screen's text as soon as it matches. */
  readonly until: (expected: RegExp | ((text: string) => boolean), timeoutMs?: number) => Promise<string>;
  /** Presses each key once, and resolves with the screen's text when the console has handled and drawn the last. */
  readonly press: (...keys: readonly string[]) => Promise<string>;
  /** Types without waiting: for a shell, a prompt, a child program, the screen reader, or keys that must come together. */
  readonly type: (...keys: readonly string[]) => void;
  readonly resize: (columns: number, rows: number) => void;
  readonly exited: Promise<Exit>;
  /** All bytes written so far. */
  readonly output: () => string;
  readonly dispose: () => void;
  /** The emulator itself, to read colours. */
  readonly terminal: xterm.Terminal;
};

/** A session whose program runs in its own process. */
export type ProcessSession = Session & {
  readonly pid: number;
  readonly kill: (signal?: string) => void;
  /** Closes the terminal, as a broken connection does. Nothing can be read or typed any more. */
  readonly hangUp: () => void;
  /** Calls the listener as soon as the program writes, before the emulator has read it. */
  readonly onOutput: IPty['onData'];
};

export type OpenOptions = {
  readonly args: readonly string[];
  readonly columns?: number;
  readonly rows?: number;
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
};

export type LaunchOptions = OpenOptions & {
  /** Any command line, to run instead of the program. */
  readonly command?: readonly [string, ...string[]];
};

const environment = (extra: Readonly<Record<string, string>>): Record<string, string> => {
  const inherited = Object.entries(process.env).filter(
    ([name, value]) =>
      value !== undefined && !/^(NO_COLOR|FORCE_COLOR|CI|VITEST.*|NODE_ENV|PLASMATOP_.*)$/.test(name),
  ) as [string, string][];
  return {
    ...Object.fromEntries(inherited),
    XDG_STATE_HOME: newStateHome(),
    TERM: 'xterm-256color',
    COLORTERM: 'truecolor',
    PLASMATOP_TEST_ACK_KEYS: '1',
    PLASMATOP_TEST_NO_STRETCH: '1',
    ...extra,
  };
};

/** The console sets this mode when it has handled and drawn the keys of one read. */
const KEYS_DRAWN_MODE = 7717;

/** The connection to the program's terminal. */
type PtyConnection = {
  readonly write: (text: string) => void;
  readonly resize: (columns: number, rows: number) => void;
};

/** A terminal emulator at the other end of a pty, with the functions that tests use. */
const emulate = (columns: number, rows: number) => {
  const terminal = new xterm.Terminal({ cols: columns, rows, allowProposedApi: true, scrollback: 1000 });
  // The console switches wrapping off. Here it stays on, so that tests find lines that are too long.
  terminal.parser.registerCsiHandler({ prefix: '?', final: 'l' }, ([mode]) => mode === 7);
  const listeners = new Set<() => void>();
  const notify = (): void => {
    for (const listener of [...listeners]) listener();
  };
  let acks = 0;
  terminal.parser.registerCsiHandler({ prefix: '?', final: 'h' }, ([mode]) => {
    if (mode === KEYS_DRAWN_MODE) acks += 1;
    return false;
  });
  let output = '';
  let isCursorHidden = false;
  let hasExited = false;
  /** Set when the emulator has processed the last output, too. */
  let ended: Exit | undefined;

  const screen = (): readonly string[] => {
    const buffer = terminal.buffer.active;
    return Array.from({ length: terminal.rows }, (_, row) =>
      (buffer.getLine(buffer.viewportY + row)?.translateToString(true, 0, terminal.cols) ?? '').trimEnd(),
    );
  };
  const text = (): string => screen().join('\n');

  const until: Session['until'] = (expected, timeoutMs = WAIT_TIMEOUT_MS) =>
    new Promise((resolve, reject) => {
      const matches = (): boolean => (expected instanceof RegExp ? expected.test(text()) : expected(text()));
      const finish = (settle: () => void): void => {
        listeners.delete(check);
        clearTimeout(timer);
        settle();
      };
      const check = (): void => {
        // The frame is incomplete while the program has synchronised output switched on.
        if (terminal.modes.synchronizedOutputMode && !ended) return;
        if (matches()) finish(() => resolve(text()));
        else if (ended) {
          const how = `exited with ${ended.code}`;
          finish(() =>
            reject(new Error(`the program ${how} while waiting for ${String(expected)}\n${text()}`)),
          );
        }
      };
      const timer = setTimeout(() => {
        finish(() =>
          reject(new Error(`not on the screen within ${timeoutMs} ms: ${String(expected)}\n${text()}`)),
        );
      }, timeoutMs);
      listeners.add(check);
      check();
    });

  return {
    hasExited: () => hasExited,
    /** Passes the program's output to the emulator. */
    write: (data: string): void => {
      output += data;
      for (const [, state] of data.matchAll(/\u001b\[\?25([hl])/g)) isCursorHidden = state === 'l';
      terminal.write(data, notify);
    },
    /** Resolves when the emulator has processed the last output, too. */
    end: (exit: Exit): Promise<Exit> => {
      hasExited = true;
      return new Promise((resolve) =>
        terminal.write('', () => {
          ended = exit;
          notify();
          resolve(exit);
        }),
      );
    },
    /** The functions for tests. They write to the program through `line`. */
    session: (line: PtyConnection) => {
      // The emulator answers the program's queries (device attributes, modes), as a real terminal does.
      terminal.onData((response) => {
        if (!hasExited) line.write(response);
      });
      return {
        terminal,
        screen,
        text,
        until,
        isAlternateScreen: () => terminal.buffer.active.type === 'alternate',
        isCursorVisible: () => !isCursorHidden,
        press: async (...keys: readonly string[]) => {
          for (const [index, key] of keys.entries()) {
            // The palette takes enter only for a list that was drawn, and the last ack may be that of a typed key.
            if (key === '\r' && keys[index - 2] === ':')
              await until((now) => now.includes(`: ${keys[index - 1]}`));
            const before = acks;
            line.write(KEY_BYTES[key] ?? key);
            // A key that quits, or hands the terminal to another program, leaves no screen to draw on.
            await until(
              () => acks > before || ended !== undefined || terminal.buffer.active.type === 'normal',
            );
          }
          return text();
        },
        type: (...keys: readonly string[]) => {
          for (const key of keys) line.write(KEY_BYTES[key] ?? key);
        },
        resize: (newColumns: number, newRows: number) => {
          terminal.resize(newColumns, newRows);
          line.resize(newColumns, newRows);
        },
        output: () => output,
      };
    },
    dispose: () => {
      listeners.clear();
      terminal.dispose();
    },
  };
};

/** Starts the built program, or any command line, in its own process and pty. */
export const launch = ({
  args,
  columns = 80,
  rows = 24,
  env = {},
  cwd = repository,
  command,
}: LaunchOptions): ProcessSession => {
  const emulator = emulate(columns, rows);
  const [file, ...commandArgs] = command ?? [process.execPath, program, ...args];
  const variables = environment(env);
  // The library sets TERM itself unless it is given a name.
  const name = variables.TERM ?? '';
  const pty: IPty = spawn(file, commandArgs, { cols: columns, rows, cwd, env: variables, name });
  pty.onData(emulator.write);
  return {
    ...emulator.session({ write: (text) => pty.write(text), resize: (...size) => pty.resize(...size) }),
    pid: pty.pid,
    onOutput: pty.onData,
    kill: (signal = 'SIGTERM') => pty.kill(signal),
    // The pty library has no function for this; its own destroy() also sends a signal.
    hangUp: () => (pty as unknown as { readonly _socket: Socket })._socket.destroy(),
    exited: new Promise((resolve) => {
      pty.onExit(({ exitCode, signal }) =>
        resolve(emulator.end({ code: exitCode, signal: signal || undefined })),
      );
    }),
    dispose: () => {
      if (!emulator.hasExited()) pty.kill('SIGKILL');
      emulator.dispose();
    },
  };
};
