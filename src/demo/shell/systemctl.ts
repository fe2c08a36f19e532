/** Simulates `systemctl` on a node, with the verbs, texts and exit codes of systemd 252. */
import type { UnitName } from '../../model/topology.ts';
import type { JobResult, JobType } from '../sim/jobs.ts';
import { canReload, signalNumber } from '../sim/unit-state.ts';
import { listJobs, listUnits, statusText } from './listings.ts';
import { type OptionSpec, type Options, readOptions } from './options.ts';
import { done, failed, isRoot, loadedUnits, type Reply, refusalFor, type Shell, unitName } from './reply.ts';
import { managerProperties, printProperties, SYSTEMD_VERSION, unitProperties } from './show.ts';

const SPEC: OptionSpec = {
  flags: [
    'no-block',
    'no-pager',
    'no-legend',
    'no-ask-password',
    'plain',
    'full|l',
    'quiet|q',
    'all|a',
    'failed',
    'value',
    'version',
    'reverse',
  ],
  values: ['property|p', 'P', 'lines|n', 'signal|s', 'type|t', 'state'],
};

/** systemd's message for a job that did not succeed; the result of the unit gives the reason. */
const jobFailure = (shell: Shell, unit: UnitName, result: JobResult): string => {
  if (result === 'canceled') return `Job for ${unit} canceled.\n`;
  if (result === 'dependency')
    return `A dependency job for ${unit} failed. See 'journalctl -xe' for details.\n`;
  const reasons: Readonly<Record<string, string>> = {
    'exit-code': ' because the control process exited with error code',
    timeout: ' because a timeout was exceeded',
    signal: ' because a fatal signal was delivered to the control process',
    'start-limit-hit': ' because start of the service was attempted too often',
  };
  const why = reasons[shell.manager.unit(unit)?.result ?? ''] ?? '';
  return `Job for ${unit} failed${why}.\nSee "systemctl status ${unit}" and "journalctl -xeu ${unit}" for details.\n`;
};

type Waiting = { readonly unit: UnitName; readonly job: number };

/** Requests jobs for all units, then waits until each has ended: the exit code is 1 when one of them failed. */
const changeUnits = (shell: Shell, type: JobType, units: readonly UnitName[], options: Options): Reply => {
  let err = '';
  let code = 0;
  let waiting: Waiting[] = [];
  for (const unit of units) {
    const reply = shell.world.request(shell.node, type, unit);
    if (reply?.kind === 'queued') {
      if (reply.job !== undefined) waiting.push({ unit, job: reply.job });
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
      waiting = waiting.filter(({ unit, job }) => {
        const result = shell.manager.queue.result(job);
        if (result === undefined) return true;
        if (result !== 'done') {
          text += jobFailure(shell, unit, result);
          code ||= 1;
        }
        return false;
      });
      return { out: '', err: text, ...(waiting.length === 0 ? { code } : {}) };
    },
  };
};

/** Succeeds if there are no errors. */
const endWith = (errors: readonly string[]): Reply => failed(errors.join(''), errors.length > 0 ? 1 : 0);

const resetFailed = (shell: Shell, units: readonly UnitName[]): Reply => {
  const all = units.length > 0 ? units : shell.manager.units().map((unit) => unit.definition.name);
  const missing = all.filter((unit) => !shell.world.resetFailed(shell.node, unit));
  return endWith(
    missing.map((unit) => `Failed to reset failed state of unit ${unit}: Unit ${unit} not loaded.\n`),
  );
};

const cancelJobs = (shell: Shell, ids: readonly string[]): Reply => {
  const all = ids.length > 0 ? ids : shell.manager.queue.all().map(({ id }) => String(id));
  const odd = all.find((id) => !/^\d+$/u.test(id));
  if (odd !== undefined) return failed(`Failed to parse job id "${odd}": Invalid argument\n`, 1);
  const missing = all.filter((id) => !shell.manager.cancel(Number(id), shell.world.nowMs));
  return endWith(missing.map((id) => `Failed to cancel job ${id}: Job ${id} does not exist.\n`));
};

const SETTINGS = {
  enable: { isEnabled: true },
  disable: { isEnabled: false },
  freeze: { isFrozen: true },
  thaw: { isFrozen: false },
} as const;

/** The verbs that end at once, and leave the processes of a unit where they are. */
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
  const wanted = options.get('signal')?.at(-1) ?? 'TERM';
  const signal = signalNumber(wanted);
  if (signal === undefined) return failed(`Failed to parse signal string ${wanted}.\n`, 1);
  const missing = units.filter((unit) => shell.world.kill(shell.node, unit, signal) === 'not-found');
  return endWith(missing.map((unit) => `Failed to kill unit ${unit}: Unit ${unit} not loaded.\n`));
};

/** `*.service` stands for every loaded unit of that type; without `--all`, for those that are active. */
const matching = (shell: Shell, name: string, isAll: boolean): readonly UnitName[] =>
  name.startsWith('*')
    ? shell.manager
        .units()
        .filter(({ active }) => isAll || active !== 'inactive')
        .flatMap(({ definition }) => (definition.name.endsWith(name.slice(1)) ? definition.name : []))
    : [name];

const show = (shell: Shell, names: readonly string[], options: Options): Reply => {
  const named = options.get('property') ?? [];
  const bare = options.get('P') ?? [];
  const wanted = [...named, ...bare].flatMap((list) => list.split(','));
  const asked = wanted.length === 0 ? undefined : wanted;
  const valueOnly = options.has('value') || bare.length > 0;
  if (names.length === 0) return done(printProperties(managerProperties(shell), asked, valueOnly));
  const units = names.flatMap((name) => matching(shell, name, options.has('all')));
  return done(units.map((unit) => printProperties(unitProperties(shell, unit), asked, valueOnly)).join('\n'));
};

const isState = (
  shell: Shell,
  units: readonly UnitName[],
  options: Options,
  state: 'active' | 'failed',
): Reply => {
  const states = units.map((unit) => shell.manager.unit(unit)?.active ?? 'inactive');
  const out = options.has('quiet') ? '' : states.map((each) => `${each}\n`).join('');
  return done(out, states.includes(state) ? 0 : state === 'active' ? 3 : 1);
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

const isSystemRunning = (shell: Shell): Reply => {
  const state = shell.manager.systemState;
  return done(`${state}\n`, state === 'running' ? 0 : 1);
};

const listDependencies = (shell: Shell, units: readonly UnitName[], options: Options): Reply => {
  const name = units[0] ?? 'multi-user.target';
  const needs = (unit: UnitName): readonly UnitName[] => {
    const definition = shell.manager.unit(unit)?.definition;
    if (!options.has('reverse')) return [...(definition?.requires ?? []), ...(definition?.wants ?? [])];
    return shell.manager
      .units()
      .filter((each) => [...each.definition.requires, ...each.definition.wants].includes(unit))
      .map((each) => each.definition.name);
  };
  const mark = (unit: UnitName): string =>
    options.has('plain') ? '' : shell.manager.unit(unit)?.active === 'active' ? '● ' : '○ ';
  const lines = needs(name).map((unit) => `  ${mark(unit)}${unit}`);
  return done(`${[name, ...lines].join('\n')}\n`);
};

const TOO_FEW = 'Too few arguments.\n';

/**
 * The refusal of a verb that needs root, if polkit does not allow it to the account. Texts and exit codes are those of
 * systemd 252.
 */
const refusedOf = (shell: Shell, verb: string, units: readonly UnitName[]): Reply | undefined => {
  const onEach = (what: string): readonly string[] => units.map((unit) => `${what} ${unit}`);
  if (['start', 'stop', 'restart', 'reload', 'isolate'].includes(verb))
    return refusalFor(shell, onEach(verb), 4);
  if (verb === 'kill' || Object.hasOwn(SETTINGS, verb)) return refusalFor(shell, onEach(`${verb} unit`), 1);
  if (verb === 'reset-failed') return refusalFor(shell, onEach('reset failed state of unit'), 1);
  if (verb === 'cancel') return refusalFor(shell, ['cancel job'], 1);
  return verb === 'daemon-reload' ? refusalFor(shell, ['reload daemon'], 1) : undefined;
};

/** Runs `systemctl` with these arguments. */
export const systemctl = (shell: Shell, args: readonly string[]): Reply => {
  const read = readOptions(args, SPEC);
  if (!read.ok) return failed(`systemctl: ${read.message}\n`, 1);
  const { options } = read;
  if (options.has('version')) return done(`systemd 252 (${SYSTEMD_VERSION})\n+PAM +AUDIT +SELINUX\n`);
  // The bus is stopped, too; root reaches systemd without it.
  if (shell.manager.isRescue && !isRoot(shell)) {
    return failed('Failed to connect to bus: No such file or directory\n', 1);
  }
  const [verb = 'list-units', ...words] = read.rest;
  const units = words.map(unitName);
  const refused = refusedOf(shell, verb, units);
  if (refused !== undefined) return refused;
  switch (verb) {
    case 'start':
    case 'stop':
    case 'restart':
      return units.length === 0 ? failed(TOO_FEW, 1) : changeUnits(shell, verb, units, options);
    case 'isolate':
      if (words[0] !== 'rescue.target') return failed('The demo can isolate rescue.target alone.\n', 1);
      shell.world.rescue(shell.node);
      return done('');
    case 'reset-failed':
      return resetFailed(shell, units);
    case 'cancel':
      return cancelJobs(shell, words);
    case 'daemon-reload':
      if (words.length > 0) return failed('Too many arguments.\n', 1);
      shell.world.daemonReload(shell.node);
      return done('');
    case 'kill':
      return units.length === 0 ? failed(TOO_FEW, 1) : kill(shell, units, options);
    case 'reload':
    case 'enable':
    case 'disable':
    case 'freeze':
    case 'thaw':
      return units.length === 0 ? failed(TOO_FEW, 1) : adjust(shell, verb, units);
    case 'cat':
      return catUnits(shell, units);
    case 'show':
      return show(shell, units, options);
    case 'status':
      return statusText(shell, units, Number(options.get('lines')?.at(-1) ?? 10));
    case 'is-active':
      return isState(shell, units, options, 'active');
    case 'is-failed':
      return isState(shell, units, options, 'failed');
    case 'is-system-running':
      return isSystemRunning(shell);
    case 'list-jobs':
      return done(listJobs(shell, options.has('no-legend')));
    case 'list-units':
      return done(listUnits(shell, loadedUnits(shell, units), options));
    case 'list-dependencies':
      return listDependencies(shell, units, options);
    default:
      return failed(`Unknown command verb ${verb}.\n`, 1);
  }
};
