/** Tests the detection of what a restart would affect: the processes and sockets of a unit. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parseParts } from '../../../../src/observe/collect/parts.ts';
import { parseProcesses } from '../../../../src/observe/processes/table.ts';
import { contentsOf, unitContentsCollector } from '../../../../src/observe/processes/unit-contents.ts';
import { parseListeners } from '../../../../src/observe/sockets/tables.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { makeUnit } from '../../diagnose/world.ts';

/** From Debian 12, twelve seconds after a web page has launched a worker. */
const OUTPUT = readFileSync(new URL('../../../fixtures/systemd/unit-contents.out', import.meta.url), 'utf8');

/** The recording has the unit before the name of the program, and no memory. */
const inOrderOfTable = (line: string): string =>
  line.replace(/^( *\d+ +\d+ +\d+) (\S+) +(.*)$/u, '$1 0 $3 $2');

/** Parses the output for these units, given as the main process id by unit name. */
const parse = (mainPids: Readonly<Record<string, number>>, output = OUTPUT) => {
  const { parts } = parseParts(output, { processes: [], sockets: [] });
  return contentsOf(
    parseProcesses(parts.processes.map(inOrderOfTable)),
    parseListeners(parts.sockets),
    Object.entries(mainPids).map(([name, mainPid]) => makeUnit(name, { unit: `${name}.service`, mainPid })),
  );
};

it('finds the programs and sockets of each unit', () => {
  expect(parse({ 'php8.2-fpm': 46, 'postgresql@15-main': 134, containerd: 51 })).toMatchObject([
    {
      programs: ['php-fpm8.2', 'php'],
      detached: ['php'],
      listensOnNetwork: false,
      sockets: ['/run/php/php8.2-fpm.sock'],
    },
    {
      programs: ['postgres'],
      detached: [],
      listensOnNetwork: true,
      sockets: ['/run/postgresql/.s.PGSQL.5432'],
    },
    { detached: ['containerd-shim'], listensOnNetwork: false },
  ]);
});

it('says that any unit may listen if ss names no owner of a port', () => {
  const mayListenIn = (output: string) => parse({ containerd: 51 }, output)[0]?.mayListen;
  expect([OUTPUT, OUTPUT.replaceAll(/ cgroup:\S+/gu, '')].map(mayListenIn)).toEqual([undefined, true]);
});

it('ignores a detached process that has only just started', () => {
  expect(parse({ 'php8.2-fpm': 46 }, OUTPUT.replace(' 12 php8.2', ' 4 php8.2'))).toMatchObject([
    { detached: [] },
  ]);
});

it('does not guess which instance of a template owns a socket', () => {
  expect(parse({ 'postgresql@15-main': 134, 'postgresql@15-other': 2 })).toMatchObject([
    { sockets: [] },
    { sockets: [] },
  ]);
});

it('counts a reading as failed if ps has not run, and reads anew before each action', async () => {
  const lines: string[] = [];
  const runLine = async (line: string) => {
    lines.push(line);
    const stdout = line.includes('listeners') ? 'plasmatop:listeners\nplasmatop:end\n' : '';
    return { ok: true, exitCode: 0, stdout, stderr: '' };
  };
  const collect = collectorOn(unitContentsCollector, { runLine, state: () => ({ state: 'up' }) });
  const plans = [{} as never];
  expect([await collect({ plans }), await collect({ plans })]).toEqual([{}, {}]);
  expect(lines).toHaveLength(4);
});
