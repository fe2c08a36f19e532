/**
 * Reads what the units of a node were told to do, so that a plan can compare an instance with its peers. A command line
 * may hold secrets, so only digests of its words are kept.
 */

import { createHmac, randomBytes } from 'node:crypto';
import { cgroupUnitOf } from '../../model/containers.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { isSystemOrJob, serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import type { CommandDigest } from '../../model/unit-contents-schema.ts';
import { isLoaded } from '../../model/unit-state.ts';
import type { CollectorRun } from '../collect/collector.ts';
import { capturesIn, type Lines } from '../collect/parts.ts';
import { commandLinesIn, raw, showUnits } from '../systemd/properties.ts';
import { detachedProcesses, type NodeProcess } from './table.ts';

/** The key never leaves this process, so a recorded digest does not help anybody to guess a password. */
const DIGEST_KEY = randomBytes(16);
const DIGEST_CHARS = 8;
const MAX_COMMANDS = 50;
const MAX_WORDS = 1000;

/** The programs whose children are the real services, by the beginning of their names. */
const PROCESS_MANAGER = /^(?:supervisord|PM2|circusd|runsv|s6-supervise|foreman|honcho)/u;

/** A worker may append its state to its command line, as in `sidekiq 7.2 shop [3 of 10 busy]`. */
const STATUS_IN_TITLE = / \[[^\]]{0,200}\]/gu;

const PROPERTIES = {
  commands: ['ExecStart', commandLinesIn],
  environment: ['Environment', raw],
} as const;

const digestOf = (word: string): string =>
  createHmac('sha256', DIGEST_KEY).update(word).digest('base64url').slice(0, DIGEST_CHARS);

/** Returns the function that digests a command line of the node that has these names and addresses. */
export const commandDigester = (ownNames: readonly string[]): ((line: string) => CommandDigest) => {
  const alternatives = ownNames
    .filter((name) => name !== '')
    .toSorted((one, other) => other.length - one.length)
    .map((name) => RegExp.escape(name));
  const ownName = new RegExp(`(?<![a-z\\d])(?:${alternatives.join('|')})(?![a-z\\d])`, 'giu');
  return (line) =>
    line
      .split(/\s+/u, MAX_WORDS)
      .filter((word) => word !== '')
      .map((word) => [...new Set([word, word.replace(ownName, '\0')])].map(digestOf));
};

/** Whether the main process has arguments that its unit file does not show. */
const hasHiddenArguments = (commands: readonly string[]): boolean =>
  commands.length === 0 || commands.some((line) => line.includes('$'));

/** Returns the processes whose own command lines say what the unit does. Many programs overwrite theirs with a status. */
const tellingProcesses = (
  facts: UnitFacts,
  commands: readonly string[],
  nodeProcesses: readonly NodeProcess[],
): readonly NodeProcess[] => {
  const processes = nodeProcesses.filter(({ unit }) => unit === cgroupUnitOf(facts));
  const managers = processes.filter(({ name }) => PROCESS_MANAGER.test(name)).map(({ pid }) => pid);
  return [
    ...processes.filter(({ pid }) => pid === facts.mainPid && hasHiddenArguments(commands)),
    ...processes.filter(({ parent }) => managers.includes(parent)),
    ...detachedProcesses(processes, facts.mainPid),
  ].slice(0, MAX_COMMANDS);
};

const argumentsByPid = (lines: Lines): ReadonlyMap<number, string> =>
  new Map(
    lines.flatMap((line) => {
      const [, pid, text = ''] = /^ *(\d+) (.*)/u.exec(line) ?? [];
      return pid === undefined ? [] : [[Number(pid), text.replace(STATUS_IN_TITLE, '')] as const];
    }),
  );

/** Only the instances of other services must prove by their command lines that they do the same work. */
const isCompared = ({ topology }: CollectorRun, facts: UnitFacts): boolean => {
  const service = serviceByUnit(topology, facts.unit);
  return (
    isLoaded(facts) &&
    service !== undefined &&
    !isSystemOrJob(service) &&
    !service.quorum &&
    !service.interchangeable
  );
};

/** Resolves with the commands of each unit that is compared with its peers; with undefined if the node did not answer. */
export const readCommandLines = async (
  run: CollectorRun,
  units: readonly UnitFacts[],
  nodeProcesses: readonly NodeProcess[],
): Promise<ReadonlyMap<UnitName, readonly CommandDigest[]> | undefined> => {
  const { shell, node } = run;
  const comparedUnits = units.filter((facts) => isCompared(run, facts));
  if (comparedUnits.length === 0) return new Map();
  const runtimeDir = units.find(({ account }) => account)?.account?.runtimeDir;
  const names = comparedUnits.map(({ unit }) => unit);
  const { fieldsByUnit, failure } = await showUnits(shell, PROPERTIES, names, runtimeDir);
  const sources = comparedUnits.map((facts) => {
    const { commands = [], environment = '' } = fieldsByUnit.get(facts.unit) ?? {};
    const unitLine = [...environment.split(' ').toSorted(), ...commands].join(' ');
    return { unit: facts.unit, unitLine, processes: tellingProcesses(facts, commands, nodeProcesses) };
  });
  const pids = sources.flatMap(({ processes }) => processes.map(({ pid }) => pid));
  const { status, parts } = await shell.parts({
    name: [['uname', '-n']],
    addresses: [['ip', '-o', 'address']],
    processes: pids.length === 0 ? undefined : [['ps', '-ww', '-o', 'pid=,args=', '-p', pids.join()]],
  });
  if (failure !== undefined || status !== 'complete') return undefined;
  const hostNames = [node.name, ...parts.name].flatMap((name) => [name, name.split('.')[0] ?? '']);
  const addresses = capturesIn(parts.addresses, / inet6? ([\da-f.:]{1,45})[ /].{0,200} scope global/u);
  const digest = commandDigester([...hostNames, node.address, ...addresses]);
  const processLines = argumentsByPid(parts.processes);
  return new Map(
    sources.map(({ unit, unitLine, processes }) => {
      const allLines = new Set([unitLine, ...processes.flatMap(({ pid }) => processLines.get(pid) ?? [])]);
      return [unit, [...allLines].filter((line) => line !== '').map(digest)];
    }),
  );
};
