/**
 * `npm run bench`: measures this checkout, and with `--against` another build, and prints a table.
 */

import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { repository } from '../test/e2e/driver.ts';
import {
  checkoutOf,
  commandOf,
  healthyOn,
  inTurn,
  type Setting,
  SIZE,
  withConsole,
  withDemo,
} from './builds.ts';
import { measureChange } from './change.ts';
import { measureKeys } from './keys.ts';
import { measureLarge } from './large.ts';
import { measureDistantHosts, measureManyHosts } from './many-hosts.ts';
import { measureIdle, measureIncident } from './open-console.ts';
import { measureNode, measureStatus } from './shop.ts';
import { measureSite } from './site.ts';
import { type Figure, tableLine } from './statistics.ts';
import { measureTests } from './tests.ts';

type Measure = readonly [what: string, unit: string];

/** Each part returns one figure for each of its measures. */
const PARTS: Record<string, readonly [(setting: Setting) => Promise<readonly Figure[]>, ...Measure[]]> = {
  site: [
    measureSite,
    ['real hosts: until "healthy", with an empty state folder', ' s'],
    ['real hosts: CPU until then', ' s'],
    ['real hosts: `status` on known hosts', ' s'],
    ['real hosts: until a stopped database is named, beside 16 busy loops', ' s'],
    ['real hosts: CPU while healthy, after the first minute', ' %'],
    ['real hosts: CPU with the database stopped', ' %'],
    ['real hosts: memory', ' MB'],
    ['real hosts: rolling restart of PHP on two nodes', ' s'],
  ],
  fleet: [
    measureManyHosts,
    ['30 hosts: second `status`', ' s'],
    ['30 hosts: its processes and threads for each node', ''],
    ['30 hosts: until "healthy", with an empty state folder', ' s'],
    ['30 hosts: CPU of the console and the nodes in a watched minute, for each node', ' s'],
  ],
  distant: [measureDistantHosts, ['3 hosts at a round trip of 80 ms: second `status`', ' s']],
  idle: [measureIdle, ['3 healthy nodes: CPU', ' %'], ['3 healthy nodes: memory', ' MB']],
  keys: [
    measureKeys,
    ['3 nodes: cursor key to frame, p50', ' ms'],
    ['3 nodes: cursor key to frame, p95', ' ms'],
    ['3 nodes: CPU for each repeat of a held key', ' ms'],
    ['3 nodes: opening another view, p50', ' ms'],
    ['3 nodes: memory after the held key', ' MB'],
  ],
  incident: [measureIncident, ['50 nodes, one lost: CPU', ' %'], ['50 nodes, one lost: memory', ' MB']],
  large: [
    measureLarge,
    ['200 nodes: until the tree is drawn and takes keys', ' s'],
    ['200 nodes: until the lost node is named', ' s'],
    ['200 nodes: cursor key to frame, p50', ' ms'],
    ['200 nodes: cursor key to frame, p95', ' ms'],
    ['200 nodes: CPU', ' %'],
    ['200 nodes: memory', ' MB'],
    ['200 nodes: memory of the ssh processes', ' MB'],
  ],
  node: [measureNode, ['CPU time on a watched node, per minute', ' s'], ['the same, × node_exporter', '×']],
  status: [measureStatus, ['`status` on unknown hosts, × by hand', '×']],
  change: [measureChange, ['a change on a node until it is drawn, p50', ' ms'], ['the same, p95', ' ms']],
  tests: [measureTests, ['`npm test`, after the installation', ' s']],
};
/** These parts run only if they are named. */
const OPTIONAL = ['change', 'tests'];
const PART_NAMES = Object.keys(PARTS);
const USAGE = `usage: npm run bench -- [--against REV|FOLDER] [--quick] [${PART_NAMES.join('|')}]…`;

const refuse = (reason: string): never => {
  console.error(`bench: ${reason}\n${USAGE}`);
  process.exit(64);
};

const readArguments = () => {
  try {
    return parseArgs({
      allowPositionals: true,
      options: { against: { type: 'string' }, quick: { type: 'boolean' } },
    });
  } catch (error) {
    return refuse((error as Error).message);
  }
};

const lineOf = ([what, unit]: Measure, { values, references = {}, note }: Figure): string => {
  const format = (value: number): string =>
    Number.isNaN(value) ? 'failed' : `${value.toFixed(value < 3 ? 2 : value < 30 ? 1 : 0)}${unit}`;
  const [ours = Number.NaN, baseline] = values;
  return tableLine([
    note ? `${what} (${note})` : what,
    ...values.map(format),
    ...(baseline === undefined ? [] : [Number.isNaN(baseline) ? '' : (ours / baseline).toFixed(2)]),
    Object.entries(references)
      .map(([name, value]) => `${name}: ${format(value)}`)
      .join(', '),
  ]);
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

const builds = [commandOf(repository)];
if (flags.against !== undefined)
  builds.push(
    await checkoutOf(flags.against)
      .then(commandOf)
      .catch(({ message }: Error) => refuse(message)),
  );
// The first start of a build fills its compile cache, which takes time and 22 MB.
await withDemo(3, 'steady', (configFile) =>
  inTurn(builds, (build) =>
    withConsole([...build, '--config', configFile], SIZE, (session) => session.until(healthyOn(3))),
  ),
);
const windowMs = (seconds: number): number => seconds * (flags.quick ? 250 : 1000);
const rounds = (count: number): number => (flags.quick ? Math.ceil(count / 4) : count);

console.log(
  `Node ${process.versions.node}, ${availableParallelism()} cores${flags.quick ? ', --quick' : ''}\n`,
);
const baselineHeadings = flags.against === undefined ? [] : [`\`${flags.against}\``, 'ratio'];
console.log(tableLine(['measure', 'plasmatop', ...baselineHeadings, 'for comparison'], true));
for (const [, [measure, ...rows]] of Object.entries(PARTS).filter(([partName]) => isWanted(partName))) {
  const figures = await measure({ builds, windowMs, rounds }).catch(reportFailure);
  for (const [at, row] of rows.entries()) {
    const figure = typeof figures === 'string' ? undefined : figures[at];
    console.log(figure ? lineOf(row, figure) : tableLine([row[0], String(figures)]));
  }
}
process.exit();
