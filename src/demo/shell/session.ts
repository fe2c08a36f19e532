/** Runs one script on a simulated node: its commands one after the other, each until it ends. */
import { SUPERVISOR, TERMINATE_REQUEST } from '../../observe/ssh/supervised.ts';
import { runCommand } from './commands.ts';
import { parseScript, type ShellCommand, unrollUnitLoop } from './parse-script.ts';
import type { Output, Reply, Shell } from './reply.ts';

const EXIT = new Set(['exit', 'logout']);
const EXIT_BY_SIGTERM = 143;

export class ScriptRun {
  readonly #shell: () => Shell | undefined;
  readonly #commands: ShellCommand[];
  #current: { readonly command: ShellCommand; readonly reply: Reply } | undefined;
  #exitCode = 0;
  #syntaxError: string | undefined;
  /** True once the script has run `exit`, which also ends an interactive shell. */
  exited = false;

  /** `shell` is called for each command: since the last one the node may have rebooted or lost its power. */
  constructor(script: string, shell: () => Shell | undefined) {
    const parsed = parseScript(script);
    this.#shell = shell;
    this.#commands = parsed.ok ? [...parsed.commands] : [];
    this.#syntaxError = parsed.ok ? undefined : `${parsed.message}\n`;
  }

  /** Receives text on stdin. Only the supervisor of an ad hoc command reads it, and then terminates the command. */
  input(text: string): void {
    if (text !== TERMINATE_REQUEST || this.#current?.command.argv[2] !== SUPERVISOR) return;
    this.#current = undefined;
    this.#exitCode = EXIT_BY_SIGTERM;
  }

  /** Everything written since the last call; `code` is given once, when the script has ended. */
  poll(): Output {
    if (this.#syntaxError !== undefined) return { out: '', err: this.#syntaxError, code: 2 };
    let out = '';
    let err = '';
    for (;;) {
      if (this.#current === undefined && !this.#startNextCommand()) return { out, err, code: this.#exitCode };
      if (this.#current === undefined) return { out, err };
      const { command, reply } = this.#current;
      const output: Output = reply.kind === 'done' ? reply : reply.poll();
      if (command.stdout === 'out') out += output.out;
      if (command.stderr === 'err') err += output.err;
      else if (command.stderr === 'out' && command.stdout === 'out') out += output.err;
      if (output.code === undefined) return { out, err };
      this.#exitCode = output.code;
      this.#current = undefined;
    }
  }

  /** Starts a command. `sh -c SCRIPT` runs as a script of its own. */
  #startCommand(shell: Shell, argv: readonly string[]): Reply {
    // flock needs no lock here: its command ends before any other begins.
    if (argv[0] === 'flock') return this.#startCommand(shell, argv.slice(argv[1] === '-w' ? 4 : 2));
    // `timeout -k 2 SECONDS COMMAND` wraps the operator's commands. Its limit is not simulated.
    if (argv[0] === 'timeout' && argv[1] === '-k') return this.#startCommand(shell, argv.slice(4));
    const [name, flag, script, , ...args] = argv;
    if (name !== 'sh' || flag !== '-c' || script === undefined) return runCommand(shell, argv);
    const inner = new ScriptRun(
      script === SUPERVISOR ? (args[0] ?? '') : unrollUnitLoop(script, args),
      this.#shell,
    );
    return { kind: 'pending', poll: () => inner.poll() };
  }

  /**
   * Starts the next command whose `&&` or `||` lets it run; false at the end of the script. While the node has no
   * power, it returns true and starts nothing.
   */
  #startNextCommand(): boolean {
    for (let command = this.#commands.shift(); command !== undefined; command = this.#commands.shift()) {
      if (
        (command.operator === '&&' && this.#exitCode !== 0) ||
        (command.operator === '||' && this.#exitCode === 0)
      )
        continue;
      if (EXIT.has(command.argv[0] ?? '')) {
        this.exited = true;
        this.#exitCode = command.argv[1] === undefined ? this.#exitCode : Number(command.argv[1]) & 255;
        return false;
      }
      const shell = this.#shell();
      // A node without power sends nothing more: its connections hang until the other side gives up.
      if (shell === undefined) {
        this.#commands.unshift(command);
        return true;
      }
      this.#current = { command, reply: this.#startCommand(shell, command.argv) };
      return true;
    }
    return false;
  }
}
