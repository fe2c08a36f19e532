/** Gives the stories access to the three lab hosts: as root on each host, and from a console beside them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { confirmDialog } from '../e2e/confirm.ts';
import { launch, type ProcessSession, program } from '../e2e/driver.ts';
import { healthyPattern } from '../helpers/screen-text.ts';
import { LAB_TIMEOUT_MS, labDirectory, labScript, workerLabEnv } from './script.ts';

export const nodes = ['node01', 'node02', 'node03'] as const;
export type Node = (typeof nodes)[number];

/** The headline of `status` and of the screen when nothing is wrong. */
export const HEALTHY_HEADLINE = healthyPattern({ services: 9, nodes: 3 });

/** The exit code of an action that did not run, because it needs a stronger confirmation than it was given. */
export const EXIT_NOT_CONFIRMED = 77;

const services = [
  ...['chainfire', 'chainfire-cluster-join', 'flaredb', 'flaredb-cluster-join', 'iam', 'iam-initial-setup'],
  ...['plasmavmc', 'novanet', 'flashdns', 'fiberlb', 'lightningstor', 'k8shost', 'cluster-health-check'],
].map((name) => `${name}.service`);

/** Removes the frame and the line breaks of a dialog. */
export const unwrapText = (text: string): string => text.replace(/[│║\s]+/g, ' ');

/** Runs a command of the lab, which breaks or repairs something. */
export const lab = async (...argv: readonly string[]): Promise<string> =>
  (await execa(labScript, argv, { stdin: 'ignore', env: workerLabEnv(), timeout: LAB_TIMEOUT_MS })).stdout;

/** Runs a command as root on the host, without the network. Returns its output, whatever its exit code. */
export const onHost = async (node: Node, ...command: readonly string[]): Promise<string> => {
  const result = await execa(labScript, ['exec', node, ...command], {
    stdin: 'ignore',
    env: workerLabEnv(),
    reject: false,
    timeout: LAB_TIMEOUT_MS,
  });
  return result.stdout.trim();
};

/** The same for a shell script. */
export const sh = (node: Node, script: string): Promise<string> => onHost(node, 'sh', '-c', script);

/** Adds lines to a service's unit, in a drop-in file that outlives a reboot. */
export const addDropIn = (node: Node, unit: string, lines: string): Promise<string> =>
  onHost(
    node,
    'sh',
    '-c',
    'mkdir -p "$0"; echo "$1" >"$0/story.conf"; systemctl daemon-reload',
    `/etc/systemd/system/${unit}.service.d`,
    lines,
  );

/** Makes the next start of a service wait, until the returned function is called. */
export const holdStart = async (node: Node, unit: string): Promise<() => Promise<string>> => {
  const wait = "sh -c 'until [ -e /run/go ]; do sleep .1; done'";
  await addDropIn(node, unit, `[Service]\nExecStartPre=${wait}\nTimeoutStartSec=infinity`);
  return () => onHost(node, 'touch', '/run/go');
};

/** Reads one property of a unit from systemd on the host. */
export const unitProperty = (node: Node, unit: string, property: string): Promise<string> =>
  onHost(node, 'systemctl', 'show', '-P', property, '--', `${unit}.service`);

/** The distinct states of a host's services: only `active` when all are up. */
const statesOn = async (node: Node): Promise<readonly string[]> => [
  ...new Set(
    (await onHost(node, 'systemctl', 'show', '-P', 'ActiveState', '--', ...services))
      .split('\n')
      .filter(Boolean),
  ),
];

/** Waits until systemd on the host reports every service as active. A Type=notify service answers before that. */
export const untilAllActiveOn = (node: Node): Promise<void> =>
  expect.poll(() => statesOn(node)).toEqual(['active']);

/** The reported status of a service, an instance or a node. */
type StatusEntry = Readonly<Record<string, unknown>>;
/** The output of `status --json`. */
export type Status = {
  readonly verdict: string;
  readonly headline: { readonly summary: string; readonly cause?: string };
  readonly counts: Readonly<Record<string, number>>;
  readonly services: readonly StatusEntry[];
  readonly instances: readonly StatusEntry[];
  readonly nodes: readonly StatusEntry[];
};
export type AuditLine = Readonly<Record<string, unknown>>;

/** The machine from which an operator runs plasmatop, with a separate configuration, state and audit file. */
export type OperatorHost = {
  /** Opens the built console in a terminal, and quits it when the story ends. */
  readonly open: (columns?: number, rows?: number) => Promise<ProcessSession>;
  /** Opens it, and waits until it shows the healthy PlasmaCloud and has an ssh connection to each host. */
  readonly openHealthy: () => Promise<ProcessSession>;
  /** Opens it under a shell, which keeps the terminal open when the console is killed. */
  readonly openUnderShell: () => Promise<ProcessSession>;
  /** Runs the program to its end, without a terminal. */
  readonly run: (
    ...argv: readonly string[]
  ) => Promise<{ readonly exitCode: number; readonly stdout: string }>;
  /** `plasmatop status --json`. */
  readonly status: () => Promise<Status>;
  /** The records of this story's own audit file. */
  readonly audit: () => readonly AuditLine[];
};

type OperatorOptions = {
  /** `viewer` can log in, but has no sudo rights. */
  readonly as?: 'ops' | 'viewer';
  /** The section `poll` of the configuration. */
  readonly poll?: string;
  /** The setting `ssh.sudoNeedsPassword`. */
  readonly sudoNeedsPassword?: boolean;
  /** Further variables of the console's environment. */
  readonly env?: Readonly<Record<string, string>>;
};

/** Creates a directory that is removed when the story ends. */
export const temporaryDirectory = (): string => {
  const directory = mkdtempSync(join(tmpdir(), 'plasmatop-story-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
};

/** Creates the host of an operator who watches PlasmaCloud on all three hosts. */
export const operatorHost = ({
  as = 'ops',
  poll = '',
  sudoNeedsPassword = false,
  env,
}: OperatorOptions = {}): OperatorHost => {
  const directory = temporaryDirectory();
  const auditFile = join(directory, 'audit.jsonl');
  const configFile = join(directory, 'plasmatop.yaml');
  const template = readFileSync(
    join(labDirectory(), as === 'ops' ? 'plasmatop.yaml' : 'viewer.yaml'),
    'utf8',
  );
  const configText = template
    .replace(/^audit: .*$/m, `audit: { file: ${auditFile} }`)
    .replace(/^(ssh: \{)/m, sudoNeedsPassword ? '$1 sudoNeedsPassword: true,' : '$1');
  writeFileSync(configFile, `${configText}${poll === '' ? '' : `poll: ${poll}\n`}`);
  return createOperatorHost(['--config', configFile], auditFile, { XDG_STATE_HOME: directory, ...env });
};

/** Creates the host of an operator who has no configuration, only the names of the nodes, or what is in the directory. */
export const operatorWithoutConfig = (
  flags: readonly string[] = ['--nodes', nodes.join(',')],
  directory = temporaryDirectory(),
  moreEnv: Readonly<Record<string, string>> = {},
): OperatorHost => {
  const env = { XDG_CONFIG_HOME: directory, XDG_STATE_HOME: directory, ...moreEnv };
  return createOperatorHost(flags, join(directory, 'plasmatop', 'audit.jsonl'), env);
};

/**
 * Creates the host of an operator with this configuration, to which the sections `ssh` and `audit` are added. `files`
 * are written next to it, and may replace the ssh_config. `ssh` holds further settings of that section.
 */
export const operatorWithConfig = (
  config: string,
  files: Readonly<Record<string, string>> = {},
  ssh = '',
): OperatorHost => {
  const directory = temporaryDirectory();
  const all = {
    ssh_config: sshConfig(),
    ...files,
    'plasmatop.yaml': `${config}\nssh: { config: ssh_config, ${ssh} }\naudit: { file: audit.jsonl }\n`,
  };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(directory, name), text, { mode: 0o600 });
  const flags = ['--config', join(directory, 'plasmatop.yaml')];
  return createOperatorHost(flags, join(directory, 'audit.jsonl'), { XDG_STATE_HOME: directory });
};

/** Creates the host of an operator who watches these services, as a topology lists them, on one host. */
export const operatorWithServices = (node: string, services: readonly object[]): OperatorHost =>
  operatorWithConfig(`topology: topology.yaml\nnodes: [${node}]`, {
    'topology.yaml': JSON.stringify({ name: 'shop', services }),
  });

/** The text of the ssh_config that leads to the hosts. */
export const sshConfig = (): string => readFileSync(join(labDirectory(), 'ssh_config'), 'utf8');

const createOperatorHost = (
  flags: readonly string[],
  auditFile: string,
  operatorEnv: Readonly<Record<string, string>>,
): OperatorHost => {
  const consoleArgv = [labScript, 'jump', process.execPath, program, ...flags] as const;
  const env = { ...workerLabEnv(), ...operatorEnv };
  const run: OperatorHost['run'] = async (...argv) => {
    const [file, ...args] = consoleArgv;
    const { exitCode, stdout } = await execa(file, [...args, ...argv], {
      stdin: 'ignore',
      env,
      reject: false,
      timeout: LAB_TIMEOUT_MS,
    });
    return { exitCode: exitCode ?? -1, stdout };
  };
  const startSession = (
    command: readonly [string, ...string[]],
    columns = 100,
    rows = 36,
  ): ProcessSession => {
    const session = launch({ args: [], command, columns, rows, env });
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail') process.stderr.write(`${session.text()}\n`);
      session.kill();
      await session.exited;
      session.dispose();
    });
    return { ...session, until: (expected) => session.until(expected, LAB_TIMEOUT_MS) };
  };
  return {
    open: async (columns, rows) => startSession(consoleArgv, columns, rows),
    openHealthy: async () => {
      const session = startSession(consoleArgv);
      await session.until(HEALTHY_HEADLINE);
      await untilConnected(session);
      return session;
    },
    openUnderShell: async () => startSession(['sh', '-c', '"$@"; read never', 'sh', ...consoleArgv]),
    run,
    status: async () => JSON.parse((await run('status', '--json')).stdout) as Status,
    audit: () => {
      try {
        const lines = readFileSync(auditFile, 'utf8').split('\n').filter(Boolean);
        return lines.map((line) => JSON.parse(line) as AuditLine);
      } catch {
        return [];
      }
    },
  };
};

/** Waits until the console has a systemd snapshot of each host, without which it refuses actions. Ends in the tree. */
export const untilConnected = async (session: ProcessSession, connection = 'ssh up'): Promise<void> => {
  await session.press('2');
  // The memory usage comes from the same snapshot as the states of the units.
  await session.until((text) =>
    nodes.every((node) => new RegExp(`${node} .*\\d % .*(?:${connection})`).test(text)),
  );
  await session.press('1');
};

/** Presses the key of an action, and accepts the confirmation with this title. Returns its text, on one line. */
export const pressAndConfirm = async (
  session: ProcessSession,
  keys: string | readonly string[],
  title: string,
): Promise<string> => {
  await session.press(...[keys].flat());
  const text = await session.until((screen) => screen.includes(title));
  await confirmDialog(session);
  return unwrapText(text);
};

/** Runs `status --json` until its headline matches, and returns that output. */
export const waitForStatusHeadline = async (operator: OperatorHost, sentence: RegExp): Promise<Status> => {
  let status: Status | undefined;
  const readHeadline = async (): Promise<string> => {
    status = await operator.status();
    return status.headline.summary;
  };
  await expect.poll(readHeadline).toMatch(sentence);
  return status as Status;
};
