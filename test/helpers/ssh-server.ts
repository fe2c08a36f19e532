/** A real SSH server on loopback, with its own keys, known_hosts and ssh_config, for the system's OpenSSH client. */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ssh2, { type Connection, type ServerChannel } from 'ssh2';
import { WHICH_SHELL } from '../../src/observe/ssh/login-shell.ts';

const SSH_MSG_USERAUTH_BANNER = 53;

const { Server, utils } = ssh2;

/** Tries again when ssh2 cannot read its own new key, which happens about once in 300 times. */
const newKeyPair = (): { readonly private: string; readonly public: string } => {
  for (;;) {
    const pair = utils.generateKeyPairSync('ed25519');
    if (!(utils.parseKey(pair.private) instanceof Error)) return pair;
  }
};

/** Handles one exec request: write to the channel, then `exit` and `end` it. */
export type Exec = (command: string, channel: ServerChannel) => void;

/** Runs the command with this machine's /bin/sh, which gets the client's input. */
export const realShell: Exec = (command, channel) => {
  const child = spawn('/bin/sh', ['-c', command]);
  channel.pipe(child.stdin);
  // The command may end before it has read all its input.
  child.stdin.on('error', () => {});
  child.stdout.pipe(channel, { end: false });
  child.stderr.pipe(channel.stderr, { end: false });
  child.on('close', (code, signal) => {
    if (signal === null) channel.exit(code ?? 0);
    else channel.exit(signal.replace(/^SIG/u, ''), false, '');
    channel.end();
  });
  channel.on('close', () => child.kill());
};

/** Writes output to a channel, then ends it with an exit code. */
export const finishCommand = (channel: ServerChannel, exitCode: number, stdout = '', stderr = ''): void => {
  channel.write(stdout);
  channel.stderr.write(stderr);
  channel.exit(exitCode);
  channel.end();
};

export type SshServer = {
  readonly port: number;
  /** Holds ssh_config and the keys. */
  readonly directory: string;
  readonly configFile: string;
  /** TCP connections accepted so far. */
  readonly connections: () => number;
  /** Connections that are open now. */
  readonly open: () => number;
  /** The most sessions that were open at once. */
  readonly peakSessions: () => number;
  /** Every command line that clients have sent. */
  readonly commands: () => readonly string[];
  /** The codes that clients have entered at the prompt. */
  readonly enteredCodes: () => readonly string[];
  /** Changes how commands are handled from now on. */
  readonly handle: (exec: Exec) => void;
  /** Refuses every further session while true. */
  readonly refuseSessions: (refuse: boolean) => void;
  /** Cuts every connection. */
  readonly drop: () => void;
  /** While true, the port refuses connections, as if sshd was not running. Open connections are cut. */
  readonly pause: (isDown: boolean) => Promise<void>;
  readonly close: () => Promise<void>;
};

export type SshServerOptions = {
  readonly exec?: Exec;
  /** What known_hosts holds about this server. */
  readonly known?: 'right' | 'wrong' | 'nothing';
  /** The client offers a key that the server does not take. */
  readonly wrongKey?: boolean;
  /** Further lines for the host's section of ssh_config. */
  readonly config?: readonly string[];
  /** How many sessions may be open at once over one connection, as in sshd_config. */
  readonly maxSessions?: number;
  /** Sent before the login. */
  readonly banner?: string;
  /** Every login ends with this text instead of a session, as when PAM does not let the account in. */
  readonly refusal?: string;
  /** A one-time code that the server requires after the key. */
  readonly code?: string;
  /** A login with the right key waits for this. */
  readonly approval?: Promise<void>;
  /** The server forwards its clients to other ports, as a jump host does. */
  readonly forwards?: boolean;
  /** The port to listen on; a free one by default. */
  readonly port?: number;
};

/** ssh2 itself sends a banner only before the login. */
const sendBanner = (client: Connection, text: string): void => {
  const { _packetRW: packets, _cipher: cipher } = (client as unknown as { _protocol: Protocol })._protocol;
  const bytes = Buffer.from(text);
  const packet = packets.write.alloc(1 + 4 + bytes.length + 4);
  const start = packets.write.allocStart;
  packet[start] = SSH_MSG_USERAUTH_BANNER;
  packet.writeUInt32BE(bytes.length, start + 1);
  packet.set(bytes, start + 5);
  packet.writeUInt32BE(0, start + 5 + bytes.length);
  cipher.encrypt(packets.write.finalize(packet));
};

type Protocol = {
  readonly _packetRW: {
    readonly write: {
      readonly allocStart: number;
      readonly alloc: (bytes: number) => Buffer;
      readonly finalize: (packet: Buffer) => Buffer;
    };
  };
  readonly _cipher: { readonly encrypt: (packet: Buffer) => void };
};

/** The host is called `node01` in its ssh_config. */
export const startSshServer = async (options: SshServerOptions = {}): Promise<SshServer> => {
  const hostKey = newKeyPair();
  const clientKey = newKeyPair();
  const otherKey = newKeyPair();
  const allowedKey = utils.parseKey(clientKey.public);
  if (allowedKey instanceof Error) throw allowedKey;

  const clients = new Set<Connection>();
  const sockets = new Set<{ destroy: () => void }>();
  const commands: string[] = [];
  const answers: string[] = [];
  let exec = options.exec ?? realShell;
  let refuse = false;
  let connections = 0;
  let sessions = 0;
  let peak = 0;

  const { banner } = options;
  const ssh = new Server({ hostKeys: [hostKey.private], banner }, (client) => {
    clients.add(client);
    client.on('error', () => {});
    client.on('close', () => clients.delete(client));
    let hasKey = false;
    client.on('authentication', (context) => {
      if (hasKey && context.method === 'keyboard-interactive') {
        context.prompt('Code: ', (responses) => {
          // ssh2 passes an error if the client has given up.
          if (!Array.isArray(responses)) return;
          answers.push(...responses);
          if (responses[0] === options.code) context.accept();
          else context.reject(['keyboard-interactive']);
        });
        return;
      }
      const isAllowedKey =
        context.method === 'publickey' && context.key.data.equals(allowedKey.getPublicSSH());
      if (!isAllowedKey) context.reject(['publickey']);
      else if (options.refusal !== undefined) {
        sendBanner(client, options.refusal);
        client.end();
      } else if (options.code !== undefined && context.signature !== undefined) {
        hasKey = true;
        context.reject(['keyboard-interactive'], true);
      } else if (options.approval !== undefined) void options.approval.then(() => context.accept());
      else context.accept();
    });
    if (options.forwards) {
      client.on('tcpip', (accept, reject, { destIP, destPort }) => {
        const upstream = connect(destPort, destIP).once('error', reject);
        upstream.once('connect', () => {
          const channel = accept();
          upstream.off('error', reject).on('error', () => {});
          channel
            .on('error', () => {})
            .pipe(upstream)
            .pipe(channel);
        });
        client.on('close', () => upstream.destroy());
      });
    }
    let accepted = 0;
    client.on('session', (accept, reject) => {
      if (refuse || accepted === options.maxSessions) {
        reject();
        return;
      }
      const session = accept();
      accepted += 1;
      session.on('exec', (acceptExec, _reject, { command }) => {
        const channel = acceptExec();
        // Each connection asks this once. It is answered here, so that a test sees only its own commands.
        if (command === WHICH_SHELL) {
          accepted -= 1;
          finishCommand(channel, 0, 'plasmatop:shell /bin/bash\n');
          return;
        }
        commands.push(command);
        sessions += 1;
        peak = Math.max(peak, sessions);
        channel.on('close', () => {
          sessions -= 1;
          accepted -= 1;
        });
        channel.on('error', () => {});
        exec(command, channel);
      });
    });
  });
  // The sockets are accepted here, so that they can be cut without an SSH disconnect message.
  const listener = createServer((socket) => {
    connections += 1;
    sockets.add(socket);
    socket.setNoDelay(true);
    socket.on('close', () => sockets.delete(socket));
    socket.on('error', () => {});
    ssh.injectSocket(socket);
  });
  await new Promise<void>((resolve) => listener.listen(options.port ?? 0, '127.0.0.1', resolve));
  const address = listener.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;

  const directory = mkdtempSync(join(tmpdir(), 'pt-ssh-'));
  const file = (name: string, text: string): string => {
    const path = join(directory, name);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  };
  const identity = file('id', options.wrongKey ? otherKey.private : clientKey.private);
  const knownKey = { right: hostKey.public, wrong: otherKey.public, nothing: undefined }[
    options.known ?? 'right'
  ];
  const knownHosts = file('known_hosts', knownKey === undefined ? '' : `[127.0.0.1]:${port} ${knownKey}\n`);
  const configFile = file(
    'ssh_config',
    [
      'Host node01',
      ...(options.config ?? []),
      'HostName 127.0.0.1',
      `Port ${port}`,
      'User ops',
      `IdentityFile ${identity}`,
      'IdentitiesOnly yes',
      `UserKnownHostsFile ${knownHosts}`,
      'GlobalKnownHostsFile /dev/null',
    ].join('\n  '),
  );

  return {
    port,
    directory,
    configFile,
    connections: () => connections,
    open: () => sockets.size,
    peakSessions: () => peak,
    commands: () => commands,
    enteredCodes: () => answers,
    handle: (next) => {
      exec = next;
    },
    refuseSessions: (next) => {
      refuse = next;
    },
    drop: () => {
      for (const socket of sockets) socket.destroy();
    },
    pause: async (isDown) => {
      for (const socket of sockets) socket.destroy();
      await new Promise<void>((resolve) => {
        if (isDown) listener.close(() => resolve());
        else listener.listen(port, '127.0.0.1', resolve);
      });
    },
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise<void>((resolve) => listener.close(() => resolve()));
      rmSync(directory, { recursive: true, force: true });
    },
  };
};
