/** Reads command lines from an ssh channel and runs them in order: for a login, and for the console's shared shell. */
import type { ServerChannel } from 'ssh2';

/** Called after a line has ended, and never synchronously. `exited` is true after `exit`. */
export type LineEnded = (code: number, exited: boolean) => void;
/** Starts a line, and returns a function that interrupts it. */
type RunLine = (line: string, onEnd: LineEnded) => () => void;

const ESCAPE_SEQUENCE = /\x1b(?:\[[0-?]*[ -/]*[@-~]|O?.)?/gu;
const CTRL_C = '\x03';
const CTRL_D = '\x04';

export const exit = (channel: ServerChannel, code: number): void => {
  channel.exit(code);
  channel.end();
};

/**
 * Runs each line until `exit` or the end of the input. Give a `prompt` if the client has a pty: its terminal is then
 * raw, so this function echoes, and handles backspace, Ctrl-C and Ctrl-D.
 */
export const runLines = (channel: ServerChannel, run: RunLine, prompt?: string): void => {
  const queuedLines: string[] = [];
  let currentLine = '';
  let lastCode = 0;
  let hasInputEnded = false;
  /** Set while a line runs. */
  let interrupt: (() => void) | undefined;
  const echo = (text = ''): void => {
    if (prompt) channel.write(text);
  };

  const runNext = (): void => {
    if (interrupt !== undefined || channel.writableEnded) return;
    const line = queuedLines.shift();
    if (line === undefined) {
      if (hasInputEnded) exit(channel, lastCode);
      return;
    }
    const interruptLine = run(line, (code, exited) => {
      if (interrupt !== interruptLine) return;
      if (exited) return exit(channel, code);
      interrupt = undefined;
      lastCode = code;
      echo(prompt);
      runNext();
    });
    interrupt = interruptLine;
  };
  const submit = (): void => {
    echo('\r\n');
    queuedLines.push(currentLine);
    currentLine = '';
    runNext();
  };
  const endInput = (): void => {
    if (currentLine !== '') submit();
    hasInputEnded = true;
    runNext();
  };
  const edit = (key: string): void => {
    if (key === CTRL_C) {
      interrupt?.();
      interrupt = undefined;
      currentLine = '';
      queuedLines.length = 0;
      echo(`^C\r\n${prompt}`);
    } else if (key === CTRL_D && currentLine === '') endInput();
    else if (key === '\x7f' || key === '\b') {
      if (currentLine !== '') echo('\b \b');
      currentLine = [...currentLine].slice(0, -1).join('');
    } else if (key >= ' ') {
      currentLine += key;
      echo(key);
    }
  };

  channel.setEncoding('utf8').on('data', (text: string) => {
    for (const key of prompt ? text.replace(ESCAPE_SEQUENCE, '').replaceAll('\r', '\n') : text) {
      if (channel.writableEnded) return;
      if (key === '\n') submit();
      else if (prompt) edit(key);
      else currentLine += key;
    }
  });
  channel.on('end', endInput);
  for (const event of ['close', 'error']) channel.on(event, () => interrupt?.());
  echo(prompt);
};
