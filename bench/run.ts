/** `npm run bench`: prints the figures of bench/README.md, beside those of a baseline that runs on the same machine. */
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { repository } from '../test/e2e/driver.ts';
import { checkoutOf, commandOf, type Setting } from './builds.ts';
import { growth, measureMemory } from './many.ts';
import { measureRest, measureScreen } from './screen.ts';
import { measureCost, measureQuorum, measureStatus } from './shop.ts';
import { type Figure, tableLine } from './statistics.ts';

/** The target is the most that our value may be, or its ratio to the baseline's. */
type Goal = readonly [what: string, unit: string, target?: { value: number } | { ratio: number }];

/** Each part returns one figure for each of its goals. */
const PARTS: Record<string, readonly [(setting: Setting) => Promise<readonly Figure[]>, ...Goal[]]> = {
  status: [
    measureStatus,
    ['`status` on the shop, the first time, × by hand', '×', { value: 6 }],
    ['the same, remembered', '×', { value: 3.5 }],
  ],
  quorum: [
    measureQuorum,
    ['console opened during a lost quorum, until the cause, × by hand', '×', { value: 4 }],
    ['the same, remembered', '×', { value: 4 }],
  ],
  cost: [
    measureCost,
    ['CPU a minute that a watched node pays, beyond its own', ' s', { ratio: 0.35 }],
    ['CPU a minute of the console and its ssh processes, 3 real nodes', ' s', { ratio: 0.5 }],
  ],
  memory: [measureMemory, ['memory, 50 nodes', ' MB', { ratio: 0.8 }]],
  rest: [measureRest, ['bytes a minute to a terminal of 120×40, at rest', ' B']],
  screen: [
    measureScreen,
    ['a change on a node until it is drawn, p50', ' ms', { value: 150 }],
    ['the same, p95', ' ms', { value: 150 }],
    ['key to frame, p50', ' ms', { value: 20 }],
    ['the same, p95', ' ms'],
  ],
};
const WORDS = [...Object.keys(PARTS), 'growth'];
const USAGE = `usage: npm run bench -- [--against REV|FOLDER] [--quick] [${WORDS.join('|')}]…`;

const refuse = (why: string): never => {
  console.error(`bench: ${why}\n${USAGE}`);
  process.exit(64);
};

const readWords = () => {
  try {
    return parseArgs({
      allowPositionals: true,
      options: { against: { type: 'string', default: 'edde1f42' }, quick: { type: 'boolean' } },
    });
  } catch (error) {
    return refuse((error as Error).message);
  }
};

const lineOf = ([what, unit, target]: Goal, { values: [ours, theirs], note }: Figure): string => {
  const shown = (value: number): string => `${value.toFixed(value < 3 ? 2 : value < 30 ? 1 : 0)}${unit}`;
  const cells = [note ? `${what} (${note})` : what, shown(ours), shown(theirs), (ours / theirs).toFixed(2)];
  if (target === undefined) return tableLine([...cells, '', '']);
  const [limit, isMet] =
    'ratio' in target
      ? [`ratio ≤ ${target.ratio}`, ours <= target.ratio * theirs]
      : [`≤ ${target.value}${unit}`, ours <= target.value];
  return tableLine([...cells, limit, isMet ? 'met' : '**missed**']);
};

/** A part that fails says why, and the others go on. */
const whyNot = (error: Error): string => {
  console.error(`bench: ${error.message}`);
  process.exitCode = 1;
  return `not measured: ${error.message.split('\n')[0]}`;
};

const { values: flags, positionals } = readWords();
for (const word of positionals) if (!WORDS.includes(word)) refuse(`no part is called "${word}"`);
const isWanted = (word: string): boolean => positionals.length === 0 || positionals.includes(word);
// Labs and servers are ended at the exit.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130));

const ours = await commandOf(repository);
const windowMs = (seconds: number): number => seconds * (flags.quick ? 250 : 1000);
const rounds = (count: number): number => (flags.quick ? Math.ceil(count / 4) : count);
const parts = Object.entries(PARTS).filter(([word]) => isWanted(word));

console.log(
  `Node ${process.versions.node}, ${availableParallelism()} cores${flags.quick ? ', --quick' : ''}`,
);
if (parts.length > 0) {
  const theirs = await checkoutOf(flags.against)
    .then(commandOf)
    .catch(({ message }: Error) => refuse(message));
  console.log(`\n${tableLine(['measure', 'ours', `\`${flags.against}\``, 'ratio', 'target', ''], true)}`);
  for (const [, [measure, ...goals]] of parts) {
    const figures = await measure({ builds: [ours, theirs], windowMs, rounds }).catch(whyNot);
    for (const [at, goal] of goals.entries()) {
      const figure = typeof figures === 'string' ? undefined : figures[at];
      console.log(figure ? lineOf(goal, figure) : tableLine([goal[0], '', '', '', '', String(figures)]));
    }
  }
}
if (isWanted('growth')) {
  console.log('\nThe console and its ssh processes, on the demo:\n');
  try {
    for await (const line of growth(ours, windowMs)) console.log(line);
  } catch (error) {
    console.log(`\nFurther sizes were ${whyNot(error as Error)}`);
  }
}
process.exit();
