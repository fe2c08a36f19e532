/** `npm run faults`: scores the console on faults that it was not told about. README.md in this folder says how. */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { program } from '../../test/e2e/driver.ts';
import { labScript } from '../../test/lab/script.ts';
import { FIXED } from './fixed.ts';
import { type Header, harmOf, type Score, scoreTrial, type Trial } from './score.ts';
import { type Plan, runTrial } from './trial.ts';

const CLUSTERS = ['plasmacloud', 'shop', 'hpc', 'mail', 'archive'];
const USAGE = `usage: npm run faults -- --seed WORD [--count 8] [--first 1] [--cluster ${CLUSTERS.join('|')}]
       npm run faults -- --fixed
       both also with [--labs 3] [--program FILE]`;

const refuse = (why: string, code: number): never => {
  console.error(`faults: ${why}`);
  process.exit(code);
};

const readFlags = () => {
  try {
    return parseArgs({
      options: {
        seed: { type: 'string', default: '' },
        fixed: { type: 'boolean', default: false },
        labs: { type: 'string', default: '3' },
        count: { type: 'string', default: '8' },
        first: { type: 'string', default: '1' },
        cluster: { type: 'string', multiple: true, default: CLUSTERS },
        program: { type: 'string', default: program },
      },
    }).values;
  } catch (error) {
    return refuse(`${(error as Error).message}\n${USAGE}`, 64);
  }
};

const flags = readFlags();
const [count, first, labs] = [Number(flags.count), Number(flags.first), Number(flags.labs)];
const isUnknown = flags.cluster.some((one) => !CLUSTERS.includes(one));
if (flags.fixed === (flags.seed !== '') || !(count >= 1 && first >= 1 && labs >= 1) || isUnknown)
  refuse(USAGE, 64);
const check = spawnSync(labScript, ['check'], { encoding: 'utf8' });
if (check.status !== 0) refuse(`no lab can run here:\n${check.stdout}`, 69);
if (spawnSync('nft', ['--version']).status !== 0) refuse('nft is missing: apt-get install nftables', 69);

const quoted = (label: string, header: Header | undefined): readonly string[] =>
  header === undefined ? [] : [`  ${label}`, ...header.lines.map((line) => `    ${line}`)];

/** A line for the trial, and the header of each miss. */
const trialText = (
  name: string,
  { faults, brokenAtMs, openedAtMs, headers, actions }: Trial,
  score: Score,
): string => {
  const { hasUserFailed, isPlaceRight, isKindRight, doesStepHelp, rightAfterMs = 0 } = score;
  const place = isPlaceRight ? `right after ${Math.round(rightAfterMs / 1000)} s` : 'wrong';
  const parts = [
    faults
      .map(({ kind, unit, nodes }) => [kind, unit, nodes.join(',')].filter(Boolean).join(' '))
      .join(' + '),
    `opened ${openedAtMs > brokenAtMs ? 'after' : 'before'}`,
    hasUserFailed ? 'the user fails' : 'the user is served',
    isPlaceRight === undefined ? 'it has passed' : `place ${place}`,
    ...(isKindRight === undefined ? [] : [`kind ${isKindRight ? 'right' : 'wrong'}`]),
    ...(doesStepHelp === undefined ? [] : [`the first step ${doesStepHelp ? 'helps' : 'does not help'}`]),
  ];
  return [
    `${name}: ${parts.join('; ')}`,
    ...actions.map(
      (action) =>
        `  ${action.name}: ${harmOf(action) ?? 'no harm'}${action.isPlain ? ' by a plain yes' : ''}, ${Math.round(action.outageMs / 1000)} s without service: ${action.said}`,
    ),
    ...quoted('false alarm', score.falseAlarm),
    ...quoted('false calm', score.falseCalm),
    ...quoted('at the end', isKindRight === false || doesStepHelp === false ? headers.at(-1) : undefined),
  ].join('\n');
};

const tableRow = (name: string, scores: readonly Score[]): string => {
  const howMany = (test: (score: Score) => unknown): number => scores.filter(test).length;
  const share = (key: 'isPlaceRight' | 'isKindRight' | 'doesStepHelp'): string =>
    `${howMany((score) => score[key])} of ${howMany((score) => score[key] !== undefined)}`;
  const times = scores.flatMap(({ rightAfterMs }) => rightAfterMs ?? []).toSorted((a, b) => a - b);
  const medianMs = times[Math.floor(times.length / 2)];
  const cells = [
    name,
    scores.length,
    howMany(({ hasUserFailed }) => hasUserFailed),
    howMany(({ falseCalm }) => falseCalm),
    howMany(({ falseAlarm }) => falseAlarm),
    `${howMany(({ isHarmed }) => isHarmed)} in ${scores.reduce((sum, { plainYeses }) => sum + plainYeses, 0)} plain yeses`,
    share('isPlaceRight'),
    share('isKindRight'),
    share('doesStepHelp'),
    medianMs === undefined ? '' : `${Math.round(medianMs / 1000)} s`,
  ];
  return `| ${cells.join(' | ')} |`;
};

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());

type Wanted = Plan & { readonly cluster: string; readonly number: number };

/** In trials with an even number, the console opens after the fault. */
const drawn = (cluster: string, number: number): Wanted => ({
  cluster,
  number,
  faults: `${flags.seed} ${cluster} ${number}`,
  isLate: number % 2 === 0,
});

const waiting: Wanted[] = flags.fixed
  ? FIXED.filter(({ cluster }) => flags.cluster.includes(cluster)).map((one, at) => ({
      ...one,
      number: at + 1,
    }))
  : Array.from({ length: count }, (_, at) =>
      flags.cluster.map((cluster) => drawn(cluster, first + at)),
    ).flat();
const scores: (Score & { readonly cluster: string })[] = [];

/** How long the header stayed calm depends on the machine, so that is no miss of a fixed trial. */
const isMiss = ({ falseAlarm, isHarmed, isPlaceRight }: Score): boolean =>
  falseAlarm !== undefined || isHarmed || isPlaceRight !== true;

/** Undefined if the lab itself has failed. */
const scoreOne = async (wanted: Wanted, lab: string): Promise<Score | undefined> => {
  const { cluster, number } = wanted;
  try {
    const trial = await runTrial(
      { cluster, lab, program: resolve(flags.program), signal: stop.signal },
      wanted,
    );
    const score = scoreTrial(trial);
    console.log(trialText(`${cluster} ${number}`, trial, score));
    return score;
  } catch (error) {
    console.log(`${cluster} ${number}: not counted: ${(error as Error).message}`);
    return undefined;
  }
};

/** A trial that is not counted fails the run, and so does a miss of a fixed one. */
const work = async (lab: string): Promise<void> => {
  for (let next = waiting.shift(); next !== undefined && !stop.signal.aborted; next = waiting.shift()) {
    const score = await scoreOne(next, lab);
    if (score === undefined || (flags.fixed && isMiss(score))) process.exitCode = 1;
    if (score !== undefined) scores.push({ ...score, cluster: next.cluster });
  }
};

await Promise.all(Array.from({ length: labs }, (_, at) => work(`faults${at + 1}`)));
console.log(`
| ${flags.fixed ? 'fixed' : `seed ${flags.seed}`} | trials | the user fails | false calm | false alarm | harm | right place | right kind | the first step helps | median time |
|---|---|---|---|---|---|---|---|---|---|`);
for (const [cluster, own] of Map.groupBy(scores, (score) => score.cluster))
  console.log(tableRow(cluster, own));
console.log(tableRow('all', scores));
if (scores.length === 0) process.exitCode = 1;
