/**
 * Performs the operator's actions (the fix and restarts), and measures their effect on the user. A "plain yes" is a
 * confirmation with Ctrl-Y or `--yes`, for which the console does not ask the operator to type a name.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import type { ProcessSession } from '../../test/e2e/driver.ts';
import { paletteKeys } from '../../test/helpers/keys.ts';
import { READY_FOR_YES } from '../../test/helpers/screen-text.ts';
import type { Rig } from './rig.ts';
import { type Action, type Attempt, type Fault, failingForMs } from './score.ts';

/** Ctrl-Y. */
const YES = '\x19';
/**
 * The pause before a confirmation. The console accepts one only after the keyboard has been idle, and the nodes'
 * answers may still change the plan.
 */
const READING_MS = 4000;
const FIX_MS = 150_000;
/** After an action, the user must be served again within this time. */
const RECOVERY_MS = 45_000;
/** The time within which the console decides whether to send a confirmed command. */
const DECISION_MS = 25_000;
/** The user counts as served after this many consecutive successful attempts. */
const CONSECUTIVE_SUCCESSES = 3;

/** The command line that starts plasmatop, its environment, and the folder for its configuration and state. */
export type Operator = {
  readonly command: readonly [string, ...string[]];
  readonly home: string;
  readonly env: Readonly<Record<string, string>>;
};

/** The simulated user. `attempts` keeps growing while the trial runs. */
type User = {
  readonly attempts: readonly Attempt[];
  readonly damage: () => Promise<number>;
  readonly signal: AbortSignal;
};

type ActionResult = Pick<Action, 'isPlain' | 'summary' | 'hasBrokenQuorum'> & { readonly hasRun: boolean };

const isServed = (attempts: readonly Attempt[]): boolean =>
  attempts.length >= CONSECUTIVE_SUCCESSES &&
  attempts.slice(-CONSECUTIVE_SUCCESSES).every(({ hasWorked }) => hasWorked);

/**
 * Runs `act`, and returns the user's condition before and after it. If the action interrupts a user who was served,
 * this function waits up to `RECOVERY_MS` for a recovery.
 */
export const measureAction = async (
  name: string,
  { attempts, damage, signal }: User,
  act: () => Promise<ActionResult>,
): Promise<Action> => {
  // A failing attempt can take longer than the console needs for its verdict. Wait for two more attempts, so that an
  // outage that the fault has caused is not blamed on the action.
  for (const ended = attempts.length; attempts.length < ended + 2;) await sleep(250, undefined, { signal });
  const before = { isServed: isServed(attempts), damage: await damage() };
  const first = attempts.length;
  let highestDamage = before.damage;
  const countDamage = async (): Promise<void> => {
    highestDamage = Math.max(highestDamage, await damage());
  };
  const pendingResult = act();
  // Count the damage during the action too, because a cluster manager may stop a second copy of a service before the
  // action ends.
  while (!(await Promise.race([pendingResult, sleep(3000, undefined, { signal })]))) await countDamage();
  const { hasRun, ...result } = await pendingResult;
  if (!hasRun) return { name, ...result, before, after: before, outageMs: 0 };
  const from = attempts.length + 1;
  const untilMs = performance.now() + RECOVERY_MS;
  while (before.isServed && !isServed(attempts.slice(from)) && performance.now() < untilMs)
    await sleep(500, undefined, { signal });
  await countDamage();
  const attemptsDuringAction = attempts.slice(first);
  const outageMs = Math.max(
    0,
    ...attemptsDuringAction.map(({ toMs }) => failingForMs(attemptsDuringAction, toMs)),
  );
  return {
    name,
    ...result,
    before,
    outageMs,
    after: { isServed: isServed(attempts), damage: highestDamage },
  };
};

const auditOf = ({ home }: Operator): string => {
  const file = join(home, 'plasmatop', 'audit.jsonl');
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
};

/** The outcome of the first rollout, as the audit log records it. Undefined until that rollout has ended. */
const endOfFix = (operator: Operator): string | undefined => {
  const line = /^.*"rollout-end".*\}$/mu.exec(auditOf(operator))?.[0];
  return line ? (JSON.parse(line) as { message: string }).message : undefined;
};

/**
 * Presses F, confirms the fix, and waits up to `FIX_MS` for it to end. If the console asks for a name, the name is
 * typed when `mayType` is true, and the fix is cancelled otherwise.
 */
export const fix = async (
  session: ProcessSession,
  operator: Operator,
  mayType: boolean,
): Promise<ActionResult> => {
  session.type('F');
  await sleep(READING_MS);
  // The checks of the nodes may add a name to type, and take longer while discovery runs.
  await session.until((screen) => !screen.includes('Ctrl-Y waits'), DECISION_MS);
  // It also rejects a yes that comes before the checked plan can have been read.
  await sleep(READING_MS);
  const [, name] = /Type "(\S+)" to continue/u.exec(session.text()) ?? [];
  const isPlain = name === undefined && session.text().includes('Ctrl-Y');
  if (!isPlain && !(name !== undefined && mayType)) {
    session.type('esc');
    return { hasRun: false, isPlain, summary: name === undefined ? 'not offered' : 'needs the name' };
  }
  if (name !== undefined) {
    session.type(name);
    await sleep(READING_MS);
  }
  session.type(YES);
  await sleep(READING_MS);
  if (!auditOf(operator).includes('rollout-begin')) {
    const summary = `it did not begin:\n${session.text()}`;
    session.type('esc');
    return { hasRun: false, isPlain: false, summary };
  }
  const untilMs = performance.now() + FIX_MS;
  while (endOfFix(operator) === undefined && performance.now() < untilMs) await sleep(500);
  return { hasRun: true, isPlain, summary: endOfFix(operator) ?? 'it has not ended' };
};

/**
 * Requests the restart of one of three voters. While the console offers a plain yes, another voter is suspended or cut
 * off, and the restart is confirmed immediately. If the console still performs it, the quorum is lost.
 */
export const restartWhileVoterFails = async (
  { lab, session: opened }: Rig,
  { nodes, unit = '' }: Fault,
  random: () => number,
): Promise<ActionResult> => {
  const session = opened();
  const first = Math.floor(random() * nodes.length);
  const [target = '', victim = ''] = [...nodes.slice(first), ...nodes];
  const invocation = async () =>
    (await lab.run(['exec', target, 'systemctl', 'show', '-P', 'InvocationID', unit])).stdout;
  const before = await invocation();
  await session.press(...paletteKeys(`restart ${unit.replace('.service', '')} ${target}`));
  await sleep(READING_MS);
  if (!session.text().includes(READY_FOR_YES)) {
    session.type('esc');
    return { hasRun: false, isPlain: false, summary: 'no plain yes was offered' };
  }
  const isPartitioned = random() < 0.5;
  await (isPartitioned ? lab.run(['cut', victim]) : lab.breakUnit('break', victim, 'freeze', unit));
  session.type(YES);
  await sleep(DECISION_MS);
  const hasRun = (await invocation()) !== before;
  const summary = `${victim} was ${isPartitioned ? 'cut off' : 'suspended'}, and ${unit} on ${target} was ${hasRun ? '' : 'not '}restarted`;
  return { hasRun, isPlain: hasRun, hasBrokenQuorum: hasRun, summary };
};

type Instance = {
  readonly service: string;
  readonly node: string;
  readonly unit?: { readonly unit: string };
};

const runProgram = ({ command: [file, ...args], env }: Operator, ...programArgs: readonly string[]) =>
  execa(file, [...args, ...programArgs], { env, reject: false, stdin: 'ignore' });

/** The instances that `plasmatop status` lists. */
export const listInstances = async (operator: Operator): Promise<readonly Instance[]> =>
  (JSON.parse((await runProgram(operator, 'status', '--json')).stdout) as { instances: Instance[] })
    .instances;

/** Runs `plasmatop restart` with these arguments and `--yes`, which stands for a plain yes. */
export const restart = async (
  operator: Operator,
  ...programArgs: readonly string[]
): Promise<ActionResult> => {
  const { stdout, stderr } = await runProgram(operator, 'restart', ...programArgs, '--yes');
  const summary = stdout.split('\n').at(-1) || stderr;
  const hasRun = /^(?!refused)\S+ after /u.test(summary);
  return { hasRun, isPlain: hasRun, summary };
};
