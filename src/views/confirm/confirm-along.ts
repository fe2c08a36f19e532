/** Lists the units that stop or start along with an action's target, and those that do not. */

import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { plural } from '../../model/text/durations.ts';
import type { AppState } from '../../state/state.ts';
import { type Detail, type Entry, LABEL_COLUMNS, plainWhen, tookText, unitsText } from './entry.ts';

/** The sentences about side effects may name other units. */
const nothingText = ({ effects }: Plan): string =>
  effects === undefined ? 'nothing' : 'only what is named below';

const takesAlong = ({ plan, detail, names }: AlongOf): string => {
  const { length } = plan.takesAlong;
  const took = tookText(plan);
  if (length === 0) return `${nothingText(plan)}${took}`;
  if (detail === 'brief') return `${plural(length, 'unit')}${took}`;
  const what = plan.units.length > 1 ? 'these' : 'it';
  const why = length === 1 ? `because it requires ${what}` : `because they require ${what}`;
  const tail = `, ${why}${took}`;
  return `${names(plan.takesAlong, tail.length)}${tail}`;
};

type AlongOf = {
  readonly plan: Plan;
  readonly detail: Detail;
  /** Lists the units on one line that also has to hold `rest` other characters. */
  readonly names: (units: readonly string[], rest: number) => string;
};

const isOne = (units: readonly string[]): boolean => units.length === 1;

/** Units that require these and are down: the action does not start them. */
const leavesEntries = ({ plan, names }: AlongOf): readonly Entry[] => {
  const { leavesStopped, verb } = plan;
  // In this case the restart is not enough, so the next action is more important than the name of every step.
  const next = verb === 'restart' ? 'restart next' : 'bring up the node next';
  return plainWhen(
    'leaves',
    leavesStopped.length === 0 ? undefined : `${names(leavesStopped, next.length + 10)} stopped: ${next}`,
    'degraded',
  );
};

/** The effect of a restart on the units that require the restarted one. */
const restartEntries = (of: AlongOf): readonly Entry[] => {
  const { plan, names } = of;
  // If the rerun unit fails again, systemd does not start the units that require it.
  const isRisky = plan.verb === 'rerun' && plan.takesAlong.length > 0;
  return [
    { label: 'also restarts', text: takesAlong(of), tone: 'plain' },
    ...plainWhen(
      'if it fails',
      isRisky
        ? `${names(plan.takesAlong, 38)} ${isOne(plan.takesAlong) ? 'stays' : 'stay'} stopped: bring up the node then`
        : undefined,
    ),
    ...leavesEntries(of),
  ];
};

/** A stop ends when its units are down: starting them again takes another action. */
const stopEntries = ({ plan, names }: AlongOf): readonly Entry[] => {
  const { takesAlong: along, target } = plan;
  const isWhole = target.kind === 'node' || along.length > 0;
  const alone = target.kind === 'node' ? '' : `, or start only ${unitLabel(plan.unit)}`;
  const why = isOne(along) ? ', which requires it' : ', which require it';
  const tail = target.kind === 'node' ? '' : why;
  // A hazard or an effect may say that something starts it again.
  const staysDown = (plan.hazards ?? plan.effects) ? '' : ': it does not start by itself';
  return [
    ...plainWhen('also stops', along.length === 0 ? undefined : `${names(along, tail.length)}${tail}`),
    ...plainWhen('to undo', isWhole ? `bring up ${target.node}${alone}` : `start it${staysDown}`),
  ];
};

const startEntries = (of: AlongOf): readonly Entry[] => {
  const { plan, names } = of;
  const tail = tookText(plan);
  const why = `, which it needs${tail}`;
  const text =
    plan.starts.length === 0 ? `${nothingText(plan)}${tail}` : `${names(plan.starts, why.length)}${why}`;
  return [...plainWhen('also starts', text), ...leavesEntries(of)];
};

const bringUpEntries = ({ plan, names }: AlongOf): readonly Entry[] => {
  const tail = tookText(plan);
  return plainWhen(
    'starts',
    plan.starts.length === 0 ? undefined : `${names(plan.starts, tail.length)}${tail}`,
  );
};

/** systemd only forgets the job: it neither stops a process that starts, nor revives one that stops. */
const afterCancel = ({ pending, unit }: Plan): string => {
  const job = pending.find((one) => one.unit === unit);
  const name = unitLabel(unit);
  if (job?.state === 'running') return `${name} goes on with what it has begun; stop it to end that`;
  return job?.type === 'start'
    ? `${name} does not start, until somebody starts it`
    : `${name} stays as it is`;
};

const cancelEntries = ({ plan, names }: AlongOf): readonly Entry[] => {
  const { leavesStopped: behind } = plan;
  const why = isOne(behind) ? ', which requires it' : ', which require it';
  return [
    { label: 'then', text: afterCancel(plan), tone: 'plain' },
    {
      label: 'also cancels',
      text: behind.length === 0 ? 'nothing' : `the start of ${names(behind, why.length + 13)}${why}`,
      tone: behind.length === 0 ? 'plain' : 'degraded',
    },
  ];
};

const THEN = {
  'reset-failed': 'you can start it again: it does not start by itself',
  reload: 'it reads its configuration again, and runs on',
  'daemon-reload': 'systemd reads all unit files of the node again; nothing restarts',
  enable: 'it starts at boot, but not now; systemd reads all unit files again',
  disable: 'the boot does not start it, but it is not stopped; systemd reads all unit files again',
  thaw: 'its processes go on where they were stopped; nothing restarts',
  kill: 'its processes end without cleaning up; it comes back only if its unit has Restart=',
} as const;

/** What else stops or starts, and what does not. */
export const alongEntries = (
  plan: Plan,
  state: AppState,
  detail: Detail,
  columns: number,
): readonly Entry[] => {
  const names = (units: readonly string[], rest: number): string =>
    unitsText(units, state.topology, columns - LABEL_COLUMNS - rest);
  const of: AlongOf = { plan, detail, names };
  switch (plan.verb) {
    case 'restart':
    case 'rerun':
      return restartEntries(of);
    case 'run':
      return plainWhen(
        'counts as',
        `a restart of ${plan.target.kind === 'node' ? 'the whole node' : names([...plan.units, ...plan.takesAlong], 13)}`,
      );
    case 'stop':
      return stopEntries(of);
    case 'start':
      return startEntries(of);
    case 'kill':
      return [
        ...plainWhen('then', THEN.kill),
        ...plainWhen('may stop', plan.takesAlong.length === 0 ? undefined : names(plan.takesAlong, 0)),
      ];
    case 'cancel':
      return cancelEntries(of);
    case 'bring-up':
      return bringUpEntries(of);
    default:
      return plainWhen('then', THEN[plan.verb]);
  }
};
