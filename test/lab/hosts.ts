/** Gives the stories access to the three lab hosts: as root on each host, and from a console beside them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import { launch, type ProcessSession, program } from '../e2e/driver.ts';
import { labDirectory, labScript, ownLab } from './script.ts';

export const nodes = ['node01', 'node02', 'node03'] as const;
export type Node = (typeof nodes)[number];

/** The headline of `status` and of the screen when nothing is wrong. */
export const healthy = /All 9 services on 3 nodes are healthy/;

const services = [
  ...['chainfire', 'chainfire-cluster-join', 'flaredb', 'flaredb-cluster-join', 'iam', 'iam-initial-setup'],
  ...['plasmavmc', 'novanet', 'flashdns', 'fiberlb', 'lightningstor', 'k8shost', 'cluster-health-check'],
].map((name) => `${name}.service`);

/** Removes the frame and the line breaks of a dialog. */
export const plain = (text: string): string => text.replace(/[│\s]+/g, ' ');

/** Runs a command of the lab, which breaks or mends something. */
export const lab = async (...words: readonly string[]): Promise<string> =>
  (await execa(labScript, words, { stdin: 'ignore', env: ownLab(), timeout: 60_000 })).stdout;

/** Runs a command as root on the host, without the network. Returns its output, whatever its exit code. */
export const onHost = async (node: Node, ...command: readonly string[]): Promise<string> => {
  const end = await execa(labScript, ['exec', node, ...command], {
    stdin: 'ignore',
    env: ownLab(),
    reject: false,
    timeout: 60_000,
  });
  return end.stdout.trim();
};

/** Reads one property of a unit from systemd on the host. */
export const shown = (node: Node, unit: string, property: string): Promise<string> =>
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
export const allActiveOn = (node: Node): Promise<void> =>
  expect.poll(() => statesOn(node), { timeout: 60_000, interval: 200 }).toEqual(['active']);

/** The reported status of a service, an instance or a node. */
type Standing = Readonly<Record<string, unknown>>;
export type Told = {
  readonly verdict: string;
  readonly headline: { readonly sentence: string; readonly cause?: string };
  readonly counts: Readonly<Record<string, number>>;
  readonly services: readonly Standing[];
  readonly instances: readonly Standing[];
  readonly nodes: readonly Standing[];
};
export type AuditLine = Readonly<Record<string, unknown>>;

export type Desk = {
  /** Opens the built console in a terminal, and quits it when the story ends. */
  readonly open: (columns?: number, rows?: number) => Promise<ProcessSession>;
  /** The same under a shell, which keeps the terminal open when the console is killed. */
  readonly openUnderShell: () => Promise<ProcessSession>;
  /** Runs the program to its end, without a terminal. */
  readonly run: (
    ...words: readonly string[]
  ) => Promise<{ readonly exitCode: number; readonly stdout: string }>;
  /** `plasmatop status --json`. */
  readonly status: () => Promise<Told>;
  /** The records of this story's own audit file. */
  readonly audit: () => readonly AuditLine[];
};

type DeskOptions = {
  /** `viewer` can log in, but has no sudo rights. */
  readonly as?: 'ops' | 'viewer';
  /** The section `poll` of the configuration. */
  readonly poll?: string;
  /** The setting `ssh.sudoAsks`. */
  readonly sudoAsks?: boolean;
};

export const ownDirectory = (): string => {
  const directory = mkdtempSync(join(tmpdir(), 'plasmatop-story-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
};

/** Creates an operator's place beside the hosts, with its own configuration and audit file. */
export const desk = ({ as = 'ops', poll = '', sudoAsks = false }: DeskOptions = {}): Desk => {
  const directory = ownDirectory();
  const auditFile = join(directory, 'audit.jsonl');
  const configFile = join(directory, 'plasmatop.yaml');
  const template = readFileSync(
    join(labDirectory(), as === 'ops' ? 'plasmatop.yaml' : 'viewer.yaml'),
    'utf8',
  );
  const audited = template
    .replace(/^audit: .*$/m, `audit: { file: ${auditFile} }`)
    .replace(/^(ssh: \{)/m, sudoAsks ? '$1 sudoAsks: true,' : '$1');
  writeFileSync(configFile, `${audited}${poll === '' ? '' : `poll: ${poll}\n`}`);
  return deskWith(['--config', configFile], auditFile, { XDG_STATE_HOME: directory });
};

/** The place of an operator who has no configuration, only the names of the nodes, or what is in the directory. */
export const bareDesk = (
  flags: readonly string[] = ['--nodes', nodes.join(',')],
  directory = ownDirectory(),
): Desk => {
  const env = { XDG_CONFIG_HOME: directory, XDG_STATE_HOME: directory };
  return deskWith(flags, join(directory, 'plasmatop', 'audit.jsonl'), env);
};

/** The place of an operator with a configuration that the story has written. */
export const configDesk = (configFile: string): Desk =>
  deskWith(['--config', configFile], join(dirname(configFile), 'audit.jsonl'));

const deskWith = (
  flags: readonly string[],
  auditFile: string,
  ownEnv: Readonly<Record<string, string>> = {},
): Desk => {
  const console = [labScript, 'jump', process.execPath, program, ...flags] as const;
  const env = { ...ownLab(), ...ownEnv };
  const run: Desk['run'] = async (...words) => {
    const [file, ...args] = console;
    const { exitCode, stdout } = await execa(file, [...args, ...words], {
      stdin: 'ignore',
      env,
      reject: false,
      timeout: 120_000,
    });
    return { exitCode: exitCode ?? -1, stdout };
  };
  const begin = (
    command: readonly [string, ...string[]],
    [columns, rows]: readonly [number, number],
    leave: (session: ProcessSession) => Promise<unknown>,
  ): ProcessSession => {
    const session = launch({ args: [], command, columns, rows, env });
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail') process.stderr.write(`${session.text()}\n`);
      await leave(session);
      session.dispose();
    });
    return session;
  };
  return {
    open: async (columns = 100, rows = 36) =>
      begin(console, [columns, rows], (session) => {
        session.press('ctrl-c');
        // After ssh has had the terminal, keys are ignored until there is a pause.
        const again = setInterval(() => session.press('ctrl-c'), 3000);
        return session.exited.finally(() => clearInterval(again));
      }),
    openUnderShell: async () =>
      begin(['sh', '-c', '"$@"; read never', 'sh', ...console], [100, 36], async () => {}),
    run,
    status: async () => JSON.parse((await run('status', '--json')).stdout) as Told,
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

/** Removes every fault, turns every host on, waits until all services are active, and trusts the current host keys. */
export const calm = async (): Promise<void> => {
  await Promise.all(
    nodes.map(async (node) => {
      await lab('clear', node);
      await lab('on', node);
      const up = () => onHost(node, 'systemctl', 'is-system-running', '--wait');
      await expect.poll(up, { timeout: 60_000, interval: 200 }).toMatch(/running|degraded|maintenance/);
      // This also ends the rescue mode that a failed story has left.
      await onHost(node, 'sh', '-c', 'systemctl reset-failed; systemctl start multi-user.target');
      await allActiveOn(node);
    }),
  );
  await lab('trust');
};

/**
 * Presses the key until the dialog opens, which is not possible before the first data from systemd has arrived. It
 * waits 10 s after each press: on a busy machine, a second one would close the dialog that the first is about to open.
 */
export const asked = async (session: ProcessSession, key: string, title: string): Promise<string> => {
  for (let presses = 1; ; presses += 1) {
    if (!session.text().includes(title)) session.press(key);
    try {
      return await session.until((text) => text.includes(title), 10_000);
    } catch (error) {
      if (presses === 4) throw error;
    }
  }
};

/** Runs `status --json` until its headline matches. The pause between the runs leaves time to the hosts. */
export const statusSays = async (desk: Desk, sentence: RegExp): Promise<Told> => {
  let told: Told | undefined;
  const look = async (): Promise<string> => {
    told = await desk.status();
    return told.headline.sentence;
  };
  await expect.poll(look, { timeout: 60_000, interval: 500 }).toMatch(sentence);
  return told as Told;
};
