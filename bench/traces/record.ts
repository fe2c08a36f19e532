/** `npm run trace`: runs lab trials, and stores their traces. See README.md in this folder. */

import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { program } from '../../test/e2e/driver.ts';
import { BARE_HOSTS } from '../faults/course.ts';
import { labObstacle, runInLabs } from '../faults/labs.ts';
import { type Setting, withRig } from '../faults/rig.ts';
import { type ActionTrial, actionTraceFile, actionTrials, recordAction } from './action-trials.ts';
import { encodeTrace } from './codec.ts';
import { readArguments, refuse } from './command-line.ts';
import { isSetAside, traceNames, writeTrace } from './files.ts';
import { runTracedTrial, type TracedTrial, tracedTrials } from './trials.ts';

const USAGE = 'usage: npm run trace -- NAME… | --missing | --list';

type Trial = TracedTrial | ActionTrial;
type Place = Pick<Setting, 'lab' | 'signal' | 'program' | 'traceFile'> & { readonly traceFile: string };

const recordDiagnosis = async (trial: TracedTrial, place: Place): Promise<void> => {
  const { name, truth, account, isFirstBoot, hosts } = trial;
  const setting = { ...place, cluster: truth.cluster, account, isFirstBoot, hosts };
  const timeline = await withRig(setting, (rig) => runTracedTrial(rig, trial));
  const completeLines = readFileSync(place.traceFile, 'utf8').split('\n').slice(0, -1);
  writeTrace(name, truth, encodeTrace(completeLines, timeline));
};

const record = async (trial: Trial, lab: Pick<Setting, 'lab' | 'signal'>): Promise<void> => {
  const { name, hosts } = trial;
  const folder = mkdtempSync(join(tmpdir(), 'plasmatop-trace-'));
  const place = { ...lab, program, traceFile: join(folder, 'entries.jsonl') };
  try {
    if ('truth' in trial) await recordDiagnosis(trial, place);
    else
      await withRig({ ...place, cluster: BARE_HOSTS, isFirstBoot: true, hosts }, (rig) =>
        recordAction(rig, trial, place.traceFile),
      );
    console.log(`${name}: recorded${'truth' in trial && isSetAside(name) ? ', and set aside' : ''}`);
  } catch (error) {
    console.error(`${name}: not recorded: ${(error as Error).message}`);
    process.exitCode = 1;
  } finally {
    rmSync(folder, { recursive: true });
  }
};

const trials: readonly Trial[] = [...tracedTrials(), ...actionTrials()];
const { flags, names } = readArguments(
  USAGE,
  ['missing', 'list'],
  trials.map(({ name }) => name),
);
const recordedNames = [
  ...traceNames(),
  ...trials.flatMap(({ name }) => (existsSync(actionTraceFile(name)) ? name : [])),
];
if (flags.has('list')) {
  for (const { name } of trials) console.log(recordedNames.includes(name) ? name : `${name} (missing)`);
} else {
  if (names.length === 0 && !flags.has('missing')) refuse(USAGE, 64);
  const obstacle = labObstacle();
  if (obstacle !== undefined) refuse(obstacle, 69);
  const isWanted = ({ name }: Trial): boolean =>
    names.includes(name) || (flags.has('missing') && !recordedNames.includes(name));
  // The replay that verifies a trace blocks this process, and would disturb the user of a second lab.
  // The trials of actions have no such user.
  const wanted = trials.filter(isWanted);
  if (!(await runInLabs(wanted, wanted.some((trial) => 'truth' in trial) ? 1 : 2, record)))
    process.exitCode = 1;
}
