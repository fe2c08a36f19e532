/** Simulates `systemctl` on a node, with the verbs, texts and exit codes of systemd 252. */
import type { UnitName } from '../../model/topology.ts';
import type { JobResult, JobType } from '../sim/jobs.ts';
import { canReload, signalNumber } from '../sim/unit-state.ts';
import { listJobs, listUnits, statusText } from './listings.ts';
import { type OptionSpec, type Options, readOptions } from './options.ts';
import { done, failed, isRoot, polkitOf, type Reply, type Shell, unitName } from './reply.ts';
import { managerProperties, printProperties, unitProperties } from './show.ts';

const SPEC: OptionSpec = {
  flags: ['no-block', 'no-pager', 'no-legend', 'plain', 'full', 'all', 'failed', 'value'],
  values: ['property|p', 'P', 'lines', 'signal|s', 'type', 'state'],
};

/** systemd's message for a job that did not succeed; the result of the unit gives the reason. */
const jobFailure = (shell: Shell, unit: UnitName, result: JobResult): string => {
  if (result === 'canceled') return `Job for ${unit} canceled.\n`;
  if (result === 'dependency')
    return `A dependency job for ${unit} failed. See 'journalctl -xe' for details.\n`;
  const reasons: Readonly<Record<string, string>> = {
    'exit-code': ' because the control process exited with error code',
    signal: ' because a fatal signal was delivered to the control process',
    'start-limit-hit': ' because start of the service was attempted too often',
  };
  const reason = reasons[shell.manager.unit(unit)?.result ?? ''] ?? '';
  return `Job for ${unit} failed${reason}.\nSee "systemctl status ${unit}" and "journalctl -xeu ${unit}" for details.\n`;
};

/** Requests jobs for all units, then waits until each has ended: the exit code is 1 when one of them failed. */
const changeUnits = (shell: Shell, type: JobType, units: readonly UnitName[], options: Options): Reply => {
  let err = '';
  let code = 0;
  let pendingJobs: { readonly unit: UnitName; readonly job: number }[] = [];
  for (const unit of units) {
    const reply = shell.world.request(shell.node, type, unit);
    if (reply?.kind === 'queued') {
      if (reply.job !== undefined) pendingJobs.push({ unit, job: reply.job });
      continue;
    }
    err += `Failed to ${type} ${unit}: Unit ${reply?.unit ?? unit} not ${type === 'stop' ? 'loaded' : 'found'}.\n`;
    code = 5;
  }
  if (options.has('no-block')) return failed(err, code);
  return {
    kind: 'pending',
    poll: () => {
      let text = err;
      err = '';
      pendingJobs = pendingJobs.filter(({ unit, job }) => {
        const result = shell.manager.queue.result(job);
        if (result === undefined) return true;
        if (result !== 'done') {
          text += jobFailure(shell, unit, result);
          code ||= 1;
        }
        return false;
      });
      return { out: '', err: text, ...(pendingJobs.length === 0 ? { code } : {}) };
    },
  };
};

const replyWithErrors = (errors: readonly string[]): Reply =>
  failed(errors.join(''), errors.length > 0 ? 1 : 0);

const resetFailed = (shell: Shell, units: readonly UnitName[]): Reply => {
  const targets = units.length > 0 ? units : shell.manager.units().map((unit) => unit.definition.name);
  const missing = targets.filter((unit) => !shell.world.resetFailed(shell.node, unit));
  return replyWithErrors(
    missing.map((unit) => `Failed to reset failed state of unit ${unit}: Unit ${unit} not loaded.\n`),
  );
};

const SETTINGS = {
  enable: { isEnabled: true },
  disable: { isEnabled: false },
  freeze: { isFrozen: true },
  thaw: { isFrozen: false },
} as const;

/** Runs the verbs that return at once and neither start nor stop a process. */
const adjust = (shell: Shell, verb: keyof typeof SETTINGS | 'reload', units: readonly UnitName[]): Reply => {
  for (const name of units) {
    const unit = shell.manager.unit(name);
    if (unit === undefined) return failed(`Failed to ${verb} ${name}: Unit ${name} not found.\n`, 1);
    if (verb !== 'reload') shell.world.set(shell.node, name, SETTINGS[verb]);
    else if (!canReload(name))
      return failed(`Failed to reload ${name}: Job type reload is not applicable for unit ${name}.\n`, 3);
    else if (unit.active !== 'active') return failed(`${name} is not active, cannot reload.\n`, 1);
  }
  return done('');
};

const kill = (shell: Shell, units: readonly UnitName[], options: Options): Reply => {
  const signalText = options.get('signal')?.at(-1) ?? 'TERM';
  const signal = signalNumber(signalText);
  if (signal === undefined) return failed(`Failed to parse signal string ${signalText}.\n`, 1);
  const missing = units.filter((unit) => shell.world.kill(shell.node, unit, signal) === 'not-found');
  return replyWithErrors(missing.map((unit) => `Failed to kill unit ${unit}: Unit ${unit} not loaded.\n`));
};

/** `*.service` stands for every loaded unit of that type; without `--all`, for those that are active. */
const expandPattern = (shell: Shell, name: string, isAll: boolean): readonly UnitName[] =>
  name.startsWith('*')
    ? shell.manager
        .units()
        .filter(({ active }) => isAll || active !== 'inactive')
        .flatMap(({ definition }) => (definition.name.endsWith(name.slice(1)) ? definition.name : []))
    : [name];

const show = (shell: Shell, names: readonly string[], options: Options): Reply => {
  const propertyArgs = options.get('property') ?? [];
  const valueOnlyArgs = options.get('P') ?? [];
  const propertyNames = [...propertyArgs, ...valueOnlyArgs].flatMap((list) => list.split(','));
  const filter = propertyNames.length === 0 ? undefined : propertyNames;
  const valueOnly = options.has('value') || valueOnlyArgs.length > 0;
  if (names.length === 0) return done(printProperties(managerProperties(shell), filter, valueOnly));
  const units = names.flatMap((name) => expandPattern(shell, name, options.has('all')));
  return done(
    units.map((unit) => printProperties(unitProperties(shell, unit), filter, valueOnly)).join('\n'),
  );
};

const isActive = (shell: Shell, units: readonly UnitName[]): Reply => {
  const states = units.map((unit) => shell.manager.unit(unit)?.active ?? 'inactive');
  return done(states.map((state) => `${state}\n`).join(''), states.includes('active') ? 0 : 3);
};

const UNITS_PATH = '/etc/systemd/system/';

export const unitFile = ({ manager }: Shell, path: string): string | undefined => {
  const [, name = ''] = path.split(UNITS_PATH);
  const { description, requires, wants, after } = manager.unit(name)?.definition ?? {};
  const lists = Object.entries({ Requires: requires, Wants: wants, After: after });
  const lines = lists.flatMap(([key, units = []]) => units.map((unit) => `${key}=${unit}\n`));
  return description && `[Unit]\nDescription=${description}\n${lines.join('')}`;
};

const catUnits = (shell: Shell, units: readonly UnitName[]): Reply => {
  const missing = units.find((unit) => shell.manager.unit(unit) === undefined);
  if (missing !== undefined) return failed(`No files found for ${missing}.\n`, 1);
  return done(
    units.map((unit) => `# ${UNITS_PATH}${unit}\n${unitFile(shell, UNITS_PATH + unit)}`).join('\n'),
  );
};

const daemonReload = (shell: Shell): Reply => {
  shell.world.daemonReload(shell.node);
  return done('');
};

type Verb = {
  readonly run: (shell: Shell, units: readonly UnitName[], options: Options) => Reply;
  readonly needsUnit?: true;
  /** For a verb that needs root: the action in "Failed to …" (`%` is the unit), and the exit code without polkit. */
  readonly refusal?: { readonly action: string; readonly code: number };
};

const jobVerb = (type: JobType): Verb => ({
  run: (shell, units, options) => changeUnits(shell, type, units, options),
  needsUnit: true,
  refusal: { action: `${type} %`, code: 4 },
});

const adjustingVerb = (verb: Parameters<typeof adjust>[1]): Verb => ({
  run: (shell, units) => adjust(shell, verb, units),
  needsUnit: true,
  refusal: verb === 'reload' ? { action: 'reload %', code: 4 } : { action: `${verb} unit %`, code: 1 },
});

export const reboot = (shell: Shell): Reply => {
  shell.world.reboot(shell.node);
  return done('');
};

const VERBS: Readonly<Record<string, Verb>> = {
  start: jobVerb('start'),
  stop: jobVerb('stop'),
  restart: jobVerb('restart'),
  reload: adjustingVerb('reload'),
  enable: adjustingVerb('enable'),
  disable: adjustingVerb('disable'),
  freeze: adjustingVerb('freeze'),
  thaw: adjustingVerb('thaw'),
  kill: { run: kill, needsUnit: true, refusal: { action: 'kill unit %', code: 1 } },
  'reset-failed': { run: resetFailed, refusal: { action: 'reset failed state of unit %', code: 1 } },
  'daemon-reload': { run: daemonReload, refusal: { action: 'reload daemon', code: 1 } },
  reboot: { run: reboot, refusal: { action: 'reboot system', code: 1 } },
  cat: { run: catUnits },
  show: { run: show },
  status: { run: statusText, needsUnit: true },
  'is-active': { run: isActive },
  'list-jobs': { run: listJobs },
  'list-units': { run: listUnits },
};

/** Returns systemctl's refusal of a verb that needs root; undefined if polkit allows it to the account. */
const refusalOf = (shell: Shell, { refusal }: Verb, units: readonly UnitName[]): Reply | undefined => {
  const polkit = polkitOf(shell);
  if (refusal === undefined || isRoot(shell) || polkit === 'open') return undefined;
  const { action, code } = refusal;
  const reason = polkit === 'absent' ? 'Access denied' : 'Interactive authentication required.';
  const attempts = action.includes('%') ? units.map((unit) => action.replace('%', () => unit)) : [action];
  return failed(
    attempts.map((attempt) => `Failed to ${attempt}: ${reason}\n`).join(''),
    polkit === 'absent' ? code : 1,
  );
};

/** Runs `systemctl` with these arguments. Throws a `UsageError`. */
export const systemctl = (shell: Shell, args: readonly string[]): Reply => {
  const { options, rest } = readOptions('systemctl', args, SPEC);
  // The bus is stopped, too; root reaches systemd without it.
  if (shell.manager.isRescue && !isRoot(shell)) {
    return failed('Failed to connect to bus: No such file or directory\n', 1);
  }
  const [name = 'list-units', ...operands] = rest;
  const verb = Object.hasOwn(VERBS, name) ? VERBS[name] : undefined;
  if (verb === undefined) return failed(`Unknown command verb ${name}.\n`, 1);
  const units = operands.map(unitName);
  if (verb.needsUnit && units.length === 0) return failed('Too few arguments.\n', 1);
  return refusalOf(shell, verb, units) ?? verb.run(shell, units, options);
};
