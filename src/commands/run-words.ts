/** Runs the command that the arguments name and returns its exit code. Signals, streams and the exit are passed in. */
import { resolve } from 'node:path';

import { type ActionName, type CommandName, isAction } from './command-line/command-table.ts';
import { parseCommandLine } from './command-line/parse.ts';
import { type CommandContext, type CommandRun, exitCode } from './context.ts';
import { loadWithInk } from './load-ink.ts';

type LookingCommand = Exclude<CommandName, ActionName>;

/** Each command is loaded only when it is needed. */
const load: Readonly<Record<LookingCommand, () => Promise<CommandRun>>> = {
  watch: async () => (await import('./console/watch.ts')).watch,
  demo: async () => (await import('./demo.ts')).demo,
  replay: async () => (await import('./replay/replay.ts')).replay,
  record: async () => (await import('./record.ts')).record,
  status: async () => (await import('./status/status.ts')).status,
  wait: async () => (await import('./wait/wait.ts')).wait,
  audit: async () => (await import('./audit/audit.ts')).audit,
  report: async () => (await loadWithInk(() => import('./report/report.ts'))).report,
  logs: async () => (await import('./logs/logs.ts')).logs,
  completion: async () => (await import('./completion/completion.ts')).completion,
  metrics: async () => (await import('./metrics/metrics.ts')).metrics,
  'prometheus-rules': async () => (await import('./prometheus-rules.ts')).prometheusRules,
  explain: async () => (await loadWithInk(() => import('./explain/explain.ts'))).explain,
  doctor: async () => (await import('./doctor/doctor.ts')).doctor,
  discover: async () => (await import('./discover/command.ts')).discover,
  init: async () => (await import('./init/init.ts')).init,
  trust: async () => (await import('./trust.ts')).trust,
  schema: async () => (await import('./schema.ts')).schema,
};

const loaded = async (command: CommandName): Promise<CommandRun> =>
  isAction(command) ? (await import('./act/act.ts')).act : load[command]();

export type Surroundings = Pick<CommandContext, 'env' | 'cwd' | 'home' | 'stdout' | 'stderr'> & {
  readonly version: string;
  /** Called when a command starts, but not for help, the version or wrong usage. */
  readonly begin: (command: CommandName) => Omit<CommandContext, 'invocation'>;
};

/** Runs the command in `words`, the arguments without the program's name. */
export const runArgs = async (
  words: readonly string[],
  { env, cwd, home, stdout, stderr, version, begin }: Surroundings,
): Promise<number> => {
  const [first, ...rest] = words;
  if (first === '__complete') {
    const { completionLines } = await import('./completion/answer.ts');
    stdout.write(await completionLines(rest, { env, cwd, home }));
    return 0;
  }
  const parsed = await parseCommandLine(words);
  if (!parsed.ok) {
    stderr.write(`plasmatop: ${parsed.error.message}\n  ${parsed.error.remedy}\n`);
    return exitCode.usage;
  }
  const { invocation } = parsed;
  if (invocation.flags.version) {
    stdout.write(`plasmatop ${version}\n`);
    return 0;
  }
  if (invocation.flags.help) {
    const [{ helpText }, { sectionsOf }] = await Promise.all([
      import('./command-line/help-text.ts'),
      import('./command-line/help-sections.ts'),
    ]);
    stdout.write(helpText(invocation.command, await sectionsOf(invocation.command)));
    return 0;
  }
  const context = begin(invocation.command);
  const run = await loaded(invocation.command);
  const file = invocation.flags['debug-log'];
  if (typeof file !== 'string') return run({ ...context, invocation });
  const { withDebugLog } = await import('./debug-log.ts');
  const { clock } = context;
  return withDebugLog(
    { file: resolve(cwd, file), now: () => clock.now(), stderr },
    { command: invocation.command, version },
    () => run({ ...context, invocation }),
  );
};
