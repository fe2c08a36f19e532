/**
 * `node bench/against.ts CHECKOUT [SECONDS]`: this program beside another built checkout, both on the same demo over
 * ssh. They run side by side or take turns, so that other load affects both. Linux only.
 */
import { join, resolve } from 'node:path';
import { builtinTopology } from '../src/config/topology/builtin.ts';
import { startDemo } from '../src/demo/start.ts';
import { systemClock } from '../src/lib/clock.ts';
import { program } from '../test/e2e/driver.ts';
import { measureKeys } from './keys.ts';
import { timeUntil } from './start-up.ts';
import { median, type Row, table } from './statistics.ts';
import { type Size, type Watched, watchProgram } from './watched.ts';

const [checkout, seconds = '60'] = process.argv.slice(2);
if (checkout === undefined) {
  process.stderr.write('usage: node bench/against.ts CHECKOUT [SECONDS]\n');
  process.exit(64);
}
const other = join(resolve(checkout), 'bin', 'plasmatop.js');
const WARM_UP_SECONDS = 15;
const STARTS = 11;

const demo = await startDemo({
  nodes: 3,
  scenario: 'steady',
  speed: 1,
  clock: systemClock,
  random: Math.random,
  topology: builtinTopology(),
});
const args = ['--config', demo.configFile];

const compared = (what: string, unit: string, ours: number, theirs: number): Row => ({
  what,
  value: `${(ours / theirs).toFixed(2)}× (${ours.toFixed(1)} against ${theirs.toFixed(1)} ${unit})`,
});

const atRest = async (size: Size): Promise<readonly Row[]> => {
  const watch = (bin: string) =>
    watchProgram([process.execPath, bin, ...args], size, WARM_UP_SECONDS, Number(seconds));
  const [ours, theirs] = await Promise.all([watch(program), watch(other)]);
  const bytes = ({ chunks }: Watched): number =>
    chunks.reduce((sum, { data }) => sum + Buffer.byteLength(data), 0) / Number(seconds);
  const at = `${size.columns}×${size.rows}`;
  return [
    compared(`bytes at rest, ${at}`, 'a second', bytes(ours), bytes(theirs)),
    compared(`CPU at rest, ${at}`, 's a minute', ours.cpu, theirs.cpu),
    compared(`memory, ${at}`, 'MB', ours.memory, theirs.memory),
  ];
};

const firstVerdict = async (): Promise<Row> => {
  const time = (bin: string) => timeUntil([bin, ...args], (output) => output.includes('healthy'));
  const pairs: (readonly [number, number])[] = [];
  for (let run = 0; run <= STARTS; run++) pairs.push([await time(program), await time(other)]);
  // The first pair fills the compile cache and the page cache.
  const medianOf = (side: 0 | 1): number => median(pairs.slice(1).map((pair) => pair[side]));
  return compared('first verdict, 120×40', 'ms', medianOf(0), medianOf(1));
};

try {
  const rows = [
    await firstVerdict(),
    ...(await measureKeys(demo.configFile)),
    ...(await atRest({ columns: 80, rows: 24 })),
    ...(await atRest({ columns: 120, rows: 40 })),
  ];
  process.stdout.write(table('Beside another checkout', rows));
} finally {
  await demo.stop();
}
process.exit(0);
