/**
 * `npm run bench`: measures this checkout and a baseline on the same machine, and prints the table of bench/README.md.
 */
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { repository } from '../test/e2e/driver.ts';
import { checkoutOf, commandOf, type Setting } from './builds.ts';
import { measureChange } from './change.ts';
import { measureIdle } from './idle.ts';
import { measureKeys } from './keys.ts';
import { measureMany } from './many.ts';
import { measureNode, measureStatus } from './shop.ts';
import { type Figure, tableLine } from './statistics.ts';
import { measureTests } from './tests.ts';

/** An upper limit for the value of this checkout, or for its ratio to the baseline's value. */
type Target = { readonly value: number } | { readonly ratio: number };
type Goal = readonly [what: string, unit: string, target?: Target];

/** Each part returns one figure for each of its goals. */
const PARTS: Record<string, readonly [(setting: Setting) => Promise<readonly Figure[]>, ...Goal[]]> = {
  idle: [
    measureIdle,
    ['CPU of the idle console, 3 nodes, 120×40', ' %', { ratio: 0.4 }],
    ['the same with 50 nodes', ' %', { ratio: 0.4 }],
    ['memory of the idle console, 3 nodes', ' MB', { ratio: 1.1 }],
    ['the same with 50 nodes', ' MB', { ratio: 1.1 }],
  ],
  node: [
    measureNode,
    ['CPU a minute that a watched node pays', ' s'],
    ['the same, × node_exporter', '×', { value: 2 }],
  ],
  keys: [
    measureKeys,
    ['cursor key to frame, 120×40, p50', ' ms', { ratio: 1.1 }],
    ['the same, p95', ' ms'],
    ['CPU for each key that is held', ' ms'],
    ['another view, p50', ' ms'],
    ['memory after the held key, 3 nodes', ' MB', { ratio: 1.1 }],
  ],
  status: [measureStatus, ['`status` on unknown hosts, × by hand', '×', { ratio: 1.1 }]],
  tests: [measureTests, ['`npm test`, after the installation', ' s', { ratio: 0.4 }]],
  change: [measureChange, ['a change on a node until it is drawn, p50', ' ms'], ['the same, p95', ' ms']],
  many: [
    measureMany,
    ['processes for each node', '', { value: 1 }],
    ['memory for each further node, ssh included', ' MB'],
    ['200 nodes over ssh, until all have a verdict', ' s'],
  ],
};
/** These parts run only if they are named. */
const OPTIONAL = ['change', 'many'];
const PART_NAMES = Object.keys(PARTS);
const USAGE = `usage: npm run bench -- [--against REV|FOLDER] [--quick] [${PART_NAMES.join('|')}]…`;

const refuse = (why: string): never => {
  console.error(`bench: ${why}\n${USAGE}`);
  process.exit(64);
};

const readArguments = () => {
  try {
    return parseArgs({
      allowPositionals: true,
      options: { against: { type: 'string', default: 'd936888f' }, quick: { type: 'boolean' } },
    });
  } catch (error) {
    return refuse((error as Error).message);
  }
};

const lineOf = (
  [what, unit, target]: Goal,
  { values: [ours, theirs], beside = {}, note }: Figure,
): string => {
  const formatValue = (value: number): string =>
    `${value.toFixed(value < 3 ? 2 : value < 30 ? 1 : 0)}${unit}`;
  const cells = [
    note ? `${what} (${note})` : what,
    formatValue(ours),
    formatValue(theirs),
    (ours / theirs).toFixed(2),
  ];
  cells.push(
    Object.entries(beside)
      .map(([name, value]) => `${name}: ${formatValue(value)}`)
      .join(', '),
  );
  if (target === undefined) return tableLine([...cells, '', '']);
  const [limit, isMet] =
    'ratio' in target
      ? [`ratio ≤ ${target.ratio}`, ours <= target.ratio * theirs]
      : [`≤ ${target.value}${unit}`, ours <= target.value];
  return tableLine([...cells, limit, isMet ? 'met' : '**missed**']);
};

/** Reports a failed part and returns the text for its rows. The other parts still run. */
const reportFailure = (error: Error): string => {
  console.error(`bench: ${error.message}`);
  process.exitCode = 1;
  return `not measured: ${error.message.split('\n')[0]}`;
};

const { values: flags, positionals } = readArguments();
for (const partName of positionals)
  if (!PART_NAMES.includes(partName)) refuse(`no part is called "${partName}"`);
const isWanted = (partName: string): boolean =>
  positionals.length === 0 ? !OPTIONAL.includes(partName) : positionals.includes(partName);
// Exit explicitly, so that the exit handlers shut down the labs and servers.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130));

const ours = commandOf(repository);
const theirs = await checkoutOf(flags.against)
  .then(commandOf)
  .catch(({ message }: Error) => refuse(message));
const windowMs = (seconds: number): number => seconds * (flags.quick ? 250 : 1000);
const rounds = (count: number): number => (flags.quick ? Math.ceil(count / 4) : count);

console.log(
  `Node ${process.versions.node}, ${availableParallelism()} cores${flags.quick ? ', --quick' : ''}\n`,
);
console.log(tableLine(['measure', 'ours', `\`${flags.against}\``, 'ratio', 'beside', 'target', ''], true));
for (const [, [measure, ...goals]] of Object.entries(PARTS).filter(([partName]) => isWanted(partName))) {
  const figures = await measure({ builds: [ours, theirs], windowMs, rounds }).catch(reportFailure);
  for (const [at, goal] of goals.entries()) {
    const figure = typeof figures === 'string' ? undefined : figures[at];
    console.log(figure ? lineOf(goal, figure) : tableLine([goal[0], '', '', '', '', '', String(figures)]));
  }
}
process.exit();
