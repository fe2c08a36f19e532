/** Lists the commands, in the order of the docs. Modules are loaded on demand, so the summaries are kept here. */
import type { actionCommands } from '../act/commands.ts';
import type { Command } from '../command.ts';

type CommandEntry = { readonly summary: string; readonly load: () => Promise<{ readonly command: Command }> };

const actionLoader = (name: keyof typeof actionCommands) => async () => ({
  command: (await import('../act/commands.ts')).actionCommands[name],
});

const COMMAND_TABLE = {
  watch: { summary: 'open the console (default)', load: () => import('../console/watch.ts') },
  status: { summary: 'print the status once', load: () => import('../status/status.ts') },
  logs: { summary: 'print the journals of several nodes, merged by time', load: () => import('../logs.ts') },
  restart: { summary: 'restart a service, step or node and watch it recover', load: actionLoader('restart') },
  reload: { summary: 'test the configuration of a service, and reload it', load: actionLoader('reload') },
  start: { summary: 'start a service, or all services of a node', load: actionLoader('start') },
  stop: { summary: 'stop a service or node; it stays stopped', load: actionLoader('stop') },
  systemctl: { summary: 'enable, kill and the other verbs of systemctl', load: actionLoader('systemctl') },
  run: { summary: 'run a shell command on nodes, or patch them one at a time', load: actionLoader('run') },
  reboot: { summary: 'reboot nodes, and watch them come back', load: actionLoader('reboot') },
  drain: { summary: 'take a node or a service out of its load balancers', load: actionLoader('drain') },
  undrain: { summary: 'put a drained node or service back', load: actionLoader('undrain') },
  maintenance: {
    summary: 'add, list or remove maintenance, which silences alerts',
    load: () => import('../maintenance.ts'),
  },
  report: {
    summary: 'write the first draft of an incident report',
    load: () => import('../report/report.ts'),
  },
  demo: { summary: 'open the console on a simulated cluster', load: () => import('../demo.ts') },
  discover: {
    summary: 'find the services, and write the configuration',
    load: () => import('../discover/discover.ts'),
  },
  doctor: {
    summary: 'check this host, its connections and nodes',
    load: () => import('../doctor/doctor.ts'),
  },
  replay: { summary: 'open the console on a recording', load: () => import('../replay/replay.ts') },
  wait: { summary: 'wait until the cluster is ready or healthy', load: () => import('../wait/wait.ts') },
  record: {
    summary: 'record the cluster without a screen, until stopped',
    load: () => import('../record.ts'),
  },
  audit: { summary: 'list past actions and how they ended', load: () => import('../audit.ts') },
  metrics: {
    summary: 'serve metrics for Prometheus, until stopped',
    load: () => import('../metrics/metrics.ts'),
  },
  trust: { summary: 'let the plasmatop.yaml of this folder run programs', load: () => import('../trust.ts') },
  completion: { summary: 'print the completion script for a shell', load: () => import('../completion.ts') },
} satisfies Record<string, CommandEntry>;

export type CommandName = keyof typeof COMMAND_TABLE;

export const isCommand = (name: string): name is CommandName => Object.hasOwn(COMMAND_TABLE, name);

export const COMMANDS: readonly CommandName[] = Object.keys(COMMAND_TABLE).filter(isCommand);

export const commandSummary = (name: CommandName): string => COMMAND_TABLE[name].summary;

export const loadCommand = async (name: CommandName): Promise<Command> =>
  (await COMMAND_TABLE[name].load()).command;
