/** `npm run faults`: scores the console on faults that it was not told about. bench/README.md says how. */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { program } from '../../test/e2e/driver.ts';
import { labScript } from '../../test/lab/script.ts';
import { type Header, type Score, scoreTrial, type Trial } from './score.ts';
import { runTrial, type Setting } from './trial.ts';

const CLUSTERS = ['plasmacloud', 'shop', 'hpc'];
const USAGE = `usage: npm run faults -- --seed WORD [--count 40] [--first 1] [--cluster ${CLUSTERS.join('|')}] [--program FILE]`;

const refuse = (why: string, code: number): never => {
  console.error(`faults: ${why}`);
  process.exit(code);
};

const readFlags = () => {
  try {
    return parseArgs({
      options: {
        seed: { type: 'string', default: '' },
        count: { type: 'string', default: '40' },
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
const [count, first] = [Number(flags.count), Number(flags.first)];
if (flags.seed === '' || !(count >= 1 && first >= 1) || flags.cluster.some((one) => !CLUSTERS.includes(one)))
  refuse(USAGE, 64);
const check = spawnSync(labScript, ['check'], { encoding: 'utf8' });
if (check.status !== 0) refuse(`no lab can run here:\n${check.stdout}`, 69);
if (spawnSync('nft', ['--version']).status !== 0) refuse('nft is missing: apt-get install nftables', 69);

const quoted = (label: string, header: Header | undefined): readonly string[] =>
  header === undefined ? [] : [`  ${label}`, ...header.lines.map((line) => `    ${line}`)];

/** A line for the trial, and the header of each miss. */
const trialText = (
  name: string,
  { faults, brokenAtMs, openedAtMs, headers }: Trial,
  score: Score,
): string => {
  const { hasUserFailed, isPlaceRight, rightAfterMs = 0 } = score;
  const place = isPlaceRight ? `right after ${Math.round(rightAfterMs / 1000)} s` : 'wrong';
  const parts = [
    faults
      .map(({ kind, unit, nodes }) => [kind, unit, nodes.join(',')].filter(Boolean).join(' '))
      .join(' + '),
    `opened ${openedAtMs > brokenAtMs ? 'after' : 'before'}`,
    hasUserFailed ? 'the user fails' : 'the user is served',
    isPlaceRight === undefined ? 'it has passed' : `place ${place}`,
  ];
  return [
    `${name}: ${parts.join('; ')}`,
    ...quoted('false alarm', score.falseAlarm),
    ...quoted('false calm', score.falseCalm),
    ...quoted('at the end', isPlaceRight === false ? headers.at(-1) : undefined),
  ].join('\n');
};

const tableRow = (name: string, scores: readonly Score[]): string => {
  const howMany = (test: (score: Score) => unknown): number => scores.filter(test).length;
  const times = scores.flatMap(({ rightAfterMs }) => rightAfterMs ?? []).toSorted((a, b) => a - b);
  const medianMs = times[Math.floor(times.length / 2)];
  const cells = [
    name,
    scores.length,
    howMany(({ hasUserFailed }) => hasUserFailed),
    howMany(({ falseCalm }) => falseCalm),
    howMany(({ falseAlarm }) => falseAlarm),
    `${howMany(({ isPlaceRight }) => isPlaceRight)} of ${howMany(({ isPlaceRight }) => isPlaceRight !== undefined)}`,
    medianMs === undefined ? '' : `${Math.round(medianMs / 1000)} s`,
  ];
  return `| ${cells.join(' | ')} |`;
};

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());

/** A trial in which the lab itself fails is not counted, and fails the run. */
const scoreCluster = async (setting: Setting): Promise<readonly Score[]> => {
  const scores: Score[] = [];
  for (let number = first; number < first + count && !stop.signal.aborted; number += 1) {
    const name = `${setting.cluster} ${number}`;
    try {
      const trial = await runTrial(setting, number);
      const score = scoreTrial(trial);
      scores.push(score);
      console.log(trialText(name, trial, score));
    } catch (error) {
      console.log(`${name}: not counted: ${(error as Error).message}`);
      process.exitCode = 1;
    }
  }
  return scores;
};

const scores = await Promise.all(
  flags.cluster.map((cluster) =>
    scoreCluster({ cluster, seed: flags.seed, program: resolve(flags.program), signal: stop.signal }),
  ),
);
console.log(`
| seed ${flags.seed} | trials | the user fails | false calm | false alarm | right place | median time |
|---|---|---|---|---|---|---|`);
for (const [at, cluster] of flags.cluster.entries()) console.log(tableRow(cluster, scores[at] ?? []));
console.log(tableRow('all', scores.flat()));
