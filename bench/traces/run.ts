/** `npm run score`: replays the traces, and fails if one has become worse. See README.md in this folder. */
import { ablate, PART_NAMES } from './ablate.ts';
import { readArguments, refuse } from './command-line.ts';
import {
  isSentence,
  isSetAside,
  readAcceptedScores,
  readNeeds,
  readTrace,
  traceNames,
  writeAcceptedScores,
} from './files.ts';
import { scoreInParallel } from './parallel.ts';
import { regressionsOf, sumRow, TITLE_ROW, totalRows } from './report.ts';
import type { Scored } from './score-worker.ts';

const storedNames = traceNames();
const { flags, names } = readArguments(
  'usage: npm run score -- [NAME…] [--story] [--accept] [--ablate]',
  ['story', 'accept', 'ablate'],
  storedNames,
);
if (storedNames.length === 0) refuse('There are no traces. Record some with: npm run trace', 66);

const readOrRefuse = (name: string) => {
  try {
    return readTrace(name);
  } catch (error) {
    return refuse(`${name}: ${(error as Error).message}`, 65);
  }
};

/** Prints each result, unless the trace is set aside and was not asked for by its name. */
const scoreAll = async (): Promise<readonly Scored[]> => {
  const wantsStory = flags.has('story');
  const requests = (names.length > 0 ? names : storedNames).map((name) => ({ name, wantsStory }));
  const all: Scored[] = [];
  for await (const [name, outcome] of scoreInParallel(requests)) {
    if ('whyUnreadable' in outcome) return refuse(`${name}: ${outcome.whyUnreadable}`, 65);
    all.push(outcome);
    if (!isSetAside(name) || names.includes(name))
      console.log([sumRow(name, [outcome.result]), ...outcome.story].join('\n'));
  }
  return all;
};

const scoreAndCompare = async (): Promise<void> => {
  console.log(TITLE_ROW);
  const scored = await scoreAll();
  const results = scored.map(({ result }) => result);
  const brokenScreenRules = scored.flatMap(({ result, brokenRules }) =>
    brokenRules.map((text) => `${result.name}: ${text}`),
  );
  const groups = Map.groupBy(results, ({ name }) => (isSetAside(name) ? 'set aside' : 'for tuning'));
  for (const [title, group] of groups) console.log(`\n${totalRows(title, group)}`);

  if (brokenScreenRules.length > 0) {
    console.error(`\nThese frames break a rule of the screen:\n${brokenScreenRules.join('\n')}`);
    process.exitCode = 1;
  }

  const accepted = readAcceptedScores();
  const problems = [
    ...results.flatMap((result) => regressionsOf(result, accepted.get(result.name))),
    ...[...accepted.keys()].flatMap((name) =>
      storedNames.includes(name) ? [] : `The trace ${name} is missing.`,
    ),
  ];
  if (flags.has('accept')) {
    const keptScores = [...accepted].filter(([name]) => storedNames.includes(name));
    writeAcceptedScores(
      new Map([...keptScores, ...results.map(({ name, score }) => [name, score] as const)]),
    );
  } else if (problems.length > 0) {
    console.error(
      `\n${problems.join('\n')}\nRead a trace with --story NAME. If the change is right, run this again with --accept.`,
    );
    process.exitCode = 1;
  }
};

/** Tries the trace that needs.tsv names for each part, and then all traces for the parts that are left. */
const checkNeeds = (): void => {
  const needs = readNeeds();
  const parts = PART_NAMES.filter((part) => !isSentence(needs.get(part) ?? ''));
  const doubtfulParts: string[] = [];
  for (const [name, group] of Map.groupBy(parts, (part) => needs.get(part) ?? ''))
    for (const { part, isNeeded, text } of ablate(
      group,
      storedNames.includes(name) ? [name] : [],
      readOrRefuse,
    ))
      if (isNeeded) console.log(text);
      else doubtfulParts.push(part);
  if (doubtfulParts.length === 0) return;
  process.exitCode = 1;
  console.error(
    `\nCorrect needs.tsv for these parts, or delete them: ${doubtfulParts.join(', ')}. Searching all traces …`,
  );
  for (const { text } of ablate(doubtfulParts, storedNames, readOrRefuse)) console.error(text);
};

if (!flags.has('ablate')) await scoreAndCompare();
else if (names.length === 0) checkNeeds();
else for (const { text } of ablate(PART_NAMES, names, readOrRefuse)) console.log(text);
