/** Simulates the ssh server of one node: runs the simulated node's commands for OpenSSH clients. */
import type { Socket } from 'node:net';
import type { AuthContext, Connection, ParsedKey, ServerChannel, Session, Server as SshServer } from 'ssh2';
import type { NodeName } from '../../model/inventory.ts';
import { SHARED_SHELL } from '../../observe/ssh/shared-shell.ts';
import { Bridge, isBridge } from '../bus/bridge.ts';
import type { Shell } from '../shell/reply.ts';
import { ScriptRun } from '../shell/session.ts';
import type { Runner } from './runner.ts';
import { type PortServer, tcpPort } from './tcp-port.ts';
import { exit, type LineEnded, runLines } from './terminal.ts';

/** The part of ssh2's `utils` that is used here. */
type KeyTools = {
  readonly generateKeyPairSync: (type: 'ed25519') => { readonly public: string; readonly private: string };
  readonly parseKey: (text: string) => ParsedKey | Error;
};

type SshKey = { readonly publicKey: string; readonly privateKey: string };

/** A throw-away ed25519 key in OpenSSH's format. */
export const newSshKey = (tools: KeyTools): SshKey => {
  for (;;) {
    const pair = tools.generateKeyPairSync('ed25519');
    // ssh2 1.17 drops a leading zero byte, which makes one key in 256 unreadable.
    if (!(tools.parseKey(pair.private) instanceof Error) && !(tools.parseKey(pair.public) instanceof Error)) {
      return { publicKey: pair.public, privateKey: pair.private };
    }
  }
};

/** Parses a public key so that ssh2 can compare it and verify with it. */
export const parsedKey = (tools: KeyTools, publicKey: string): ParsedKey => {
  const parsed = tools.parseKey(publicKey);
  if (parsed instanceof Error) throw parsed;
  return parsed;
};

export type Ssh2 = typeof import('ssh2');

export type SshOptions = {
  readonly ssh2: Ssh2;
  readonly runner: Runner;
  readonly node: NodeName;
  readonly port: number;
  /** OpenSSH private key of the host. */
  readonly hostKey: string;
  /** The only key that may log in. */
  readonly clientKey: ParsedKey;
};

const CTRL_C = 0x03;
const EXIT_INTERRUPTED = 130;

/** A client with the key may log in under any such name; any other name becomes `ops`. */
const ACCOUNT = /^[a-z_][a-z0-9_-]{0,31}$/u;

export class SshNode {
  readonly #options: SshOptions;
  readonly port: PortServer;
  #server: SshServer | undefined;

  constructor(options: SshOptions) {
    this.#options = options;
    const desiredMode = () => {
      const { power = 'off', manager } = options.runner.world.node(options.node) ?? {};
      return manager?.isRescue ? 'shut' : ({ up: 'open', off: 'closed', gone: 'silent' } as const)[power];
    };
    this.port = tcpPort(options.port, desiredMode, (socket) => this.#serve(socket));
  }

  #serve(socket: Socket): void {
    const { ssh2, hostKey } = this.#options;
    this.#server ??= new ssh2.Server({ hostKeys: [hostKey], ident: 'plasmatop-demo' }, (client) =>
      this.#acceptClient(client),
    );
    this.#server.injectSocket(socket);
  }

  #acceptClient(client: Connection): void {
    client.on('error', () => client.end());
    let user = '';
    client.on('authentication', (context) => {
      user = ACCOUNT.test(context.username) ? context.username : 'ops';
      this.#authenticate(context);
    });
    client.on('session', (accept) => this.#openSession(accept(), user));
  }

  #authenticate(context: AuthContext): void {
    const { clientKey } = this.#options;
    if (context.method !== 'publickey' || !clientKey.getPublicSSH().equals(context.key.data)) {
      context.reject(['publickey']);
      return;
    }
    // Without a signature the client only asks whether the key would be accepted.
    if (context.signature === undefined || context.blob === undefined) context.accept();
    else if (clientKey.verify(context.blob, context.signature, context.hashAlgo) === true) context.accept();
    else context.reject(['publickey']);
  }

  #openSession(session: Session, user: string): void {
    let pty = false;
    session.on('pty', (accept) => {
      pty = true;
      accept?.();
    });
    session.on('env', (accept) => accept?.());
    session.on('window-change', (accept) => accept?.());
    session.on('exec', (accept, _, { command }) => this.#exec(accept(), command, pty, user));
    session.on('shell', (accept) => this.#runLoginShell(accept(), pty, user));
  }

  #shell(user: string): Shell | undefined {
    const { runner, node } = this.#options;
    const { power, manager } = runner.world.node(node) ?? {};
    if (power !== 'up' || manager === undefined) return undefined;
    return { world: runner.world, node, manager, user, wallMs: (worldMs) => runner.wallMs(worldMs) };
  }

  #exec(channel: ServerChannel, command: string, pty: boolean, user: string): void {
    this.#options.runner.sync();
    if (isBridge(command)) this.#runBridge(channel, user);
    else if (command === SHARED_SHELL) this.#runSharedShell(channel, user);
    else this.#runSingleCommand(channel, command, pty, user);
  }

  #runSingleCommand(channel: ServerChannel, command: string, pty: boolean, user: string): void {
    const stop = this.#runScript(channel, command, pty, user, (code) => exit(channel, code));
    channel.on('close', stop);
    channel.on('error', stop);
    // With a pty Ctrl-C arrives as a byte; without one the client closes the channel.
    channel.on('data', (data: Buffer) => {
      if (!pty || !data.includes(CTRL_C)) return;
      stop();
      exit(channel, EXIT_INTERRUPTED);
    });
  }

  /** Simulates the console's shared shell: takes the separators from the first line, and runs each further one. */
  #runSharedShell(channel: ServerChannel, user: string): void {
    let separators: readonly string[] | undefined;
    runLines(channel, (line, onEnd) => {
      const [ofOutput, ofErrors] = separators ?? [];
      const script = separators === undefined ? 'true' : line;
      separators ??= line.split(' ');
      return this.#runScript(channel, script, false, user, (code) => {
        // The client may have closed the session meanwhile.
        if (ofErrors !== undefined && channel.stderr.writable) {
          channel.stderr.write(ofErrors);
          channel.write(`${ofOutput}${code}${ofOutput}`);
        }
        onEnd(code, false);
      });
    });
  }

  /** Simulates `systemd-stdio-bridge` until one side ends the connection. */
  #runBridge(channel: ServerChannel, user: string): void {
    const bridge = new Bridge({
      shell: () => this.#shell(user),
      write: (bytes) => channel.write(bytes),
      end: (code) => exit(channel, code),
    });
    const unsubscribe = this.#options.runner.subscribe(() => bridge.check());
    channel.on('data', (bytes: Buffer) => bridge.feed(bytes));
    channel.on('end', () => bridge.endOfInput());
    channel.on('close', unsubscribe);
    channel.on('error', unsubscribe);
  }

  /**
   * Runs a script and writes its output, now and after each change of the world, until the script ends. Returns the
   * function that stops this.
   */
  #runScript(
    channel: ServerChannel,
    script: string,
    pty: boolean,
    user: string,
    onEnd: LineEnded,
  ): () => void {
    const { runner } = this.#options;
    runner.sync();
    const run = new ScriptRun(script, () => this.#shell(user));
    const forTerminal = (text: string): string => (pty ? text.replace(/\n/gu, '\r\n') : text);
    let stopped = false;
    const stop = (): void => {
      stopped = true;
      unsubscribe();
      channel.off('data', onInput);
    };
    const flushOutput = (): void => {
      // A command may still be in the buffer when its client has left.
      if (stopped || channel.writableEnded) return;
      const { out, err, code } = run.poll();
      if (err !== '') (pty ? channel : channel.stderr).write(forTerminal(err));
      if (code === undefined) {
        if (out !== '') channel.write(forTerminal(out));
        return;
      }
      stop();
      // The client may disconnect as soon as it has the exit code, so all output is sent first.
      channel.write(forTerminal(out), () => onEnd(code, run.exited));
    };
    const onInput = (bytes: Buffer): void => {
      run.input(String(bytes));
      flushOutput();
    };
    channel.on('data', onInput);
    const unsubscribe = runner.subscribe(flushOutput);
    flushOutput();
    // The command may have changed the world: a sync updates the ports at once.
    if (!stopped) runner.sync();
    else setImmediate(() => runner.sync());
    return stop;
  }

  #runLoginShell(channel: ServerChannel, pty: boolean, user: string): void {
    const { node } = this.#options;
    const greeting = `This is ${node} of plasmatop's demo: a simulated node. "help" lists what works here.`;
    if (pty) channel.write(`${greeting}\r\n`);
    const prompt = pty ? `${user}@${node}:~$ ` : undefined;
    runLines(channel, (line, onEnd) => this.#runScript(channel, line, pty, user, onEnd), prompt);
  }
}
