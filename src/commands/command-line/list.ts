/** Lists the commands, in the order of the docs. Modules are loaded on demand, so the summaries are kept here. */
import type { Command } from '../command.ts';

type Listed = readonly [summary: string, load: () => Promise<{ readonly command: Command }>];

const action = (name: 'restart' | 'start' | 'stop' | 'systemctl') => async () => ({
  command: (await import('../act/act.ts')).actionCommands[name],
});

const LIST = {
  watch: ['open the console (default)', () => import('../console/watch.ts')],
  status: ['print the status once', () => import('../status/status.ts')],
  logs: ['print the journals of several nodes, merged by time', () => import('../logs.ts')],
  restart: ['restart a service, step or node and watch it recover', action('restart')],
  start: ['start a service, or all services of a node', action('start')],
  stop: ['stop a service or node; it stays stopped', action('stop')],
  systemctl: ['reload, kill and the other verbs of systemctl', action('systemctl')],
  maintenance: ['add, list or remove maintenance, which silences alerts', () => import('../maintenance.ts')],
  report: ['write the first draft of an incident report', () => import('../report/report.ts')],
  demo: ['open the console on a simulated cluster', () => import('../demo.ts')],
  discover: ['find the services, and write the configuration', () => import('../discover/discover.ts')],
  doctor: ['check this host, its connections and nodes', () => import('../doctor/doctor.ts')],
  replay: ['open the console on a recording', () => import('../replay/replay.ts')],
  wait: ['wait until the cluster is ready or healthy', () => import('../wait/wait.ts')],
  record: ['record the cluster without a screen, until stopped', () => import('../record.ts')],
  audit: ['list past actions and how they ended', () => import('../audit.ts')],
  metrics: ['serve metrics for Prometheus, until stopped', () => import('../metrics/metrics.ts')],
  trust: ['let the plasmatop.yaml of this folder run programs', () => import('../trust.ts')],
  completion: ['print the completion script for a shell', () => import('../completion.ts')],
} satisfies Record<string, Listed>;

export type CommandName = keyof typeof LIST;

export const isCommand = (word: string): word is CommandName => Object.hasOwn(LIST, word);

export const COMMANDS: readonly CommandName[] = Object.keys(LIST).filter(isCommand);

export const summarise = (name: CommandName): string => LIST[name][0];

export const loadCommand = async (name: CommandName): Promise<Command> => (await LIST[name][1]()).command;
