/**
 * Tests the check of a virtual IP address that Keepalived moves between nodes. The constants are what the shipped
 * check command printed with Keepalived 2.2.7.
 */

import { expect, it } from 'vitest';
import { headlineClues } from '../../../src/diagnose/clues/clues.ts';
import { readCommand } from '../../../src/observe/checks/command.ts';
import { knownSoftwareNamed } from '../../helpers/known-software.ts';
import { topologyFromYaml } from './shop.ts';
import {
  afterPoll,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  type World,
  withSnapshot,
  worldWithTopology,
} from './world.ts';

const HELD_HERE = 'holds 10.9.0.100\n';
const HELD_ELSEWHERE = 'another host has 10.9.0.100\n';
const NOT_HELD = 'nobody answers for 10.9.0.100\n';
const forSecondAddress = (line: string): string => line.replace('100', '101');

const { commands: checks, impact } = knownSoftwareNamed('keepalived');
const topology = topologyFromYaml(
  JSON.stringify({ name: 'x', services: [{ name: 'vrrp', unit: 'vrrp.service', checks, impact }] }),
);

/** Makes the check command print these outputs, one for each node. */
const commandOutputs =
  (outputs: readonly string[]): CheckResponder =>
  (target, atMs) => {
    if (target.spec.kind !== 'command') return undefined;
    const { response, failure } = readCommand(
      target.spec,
      0,
      outputs[Number(target.node.at(-1)) - 1] ?? '',
      '',
    );
    const { phases } = passingProbe(target, atMs);
    return failure
      ? { atMs, phases, ok: false, failure, ...(response && { response }) }
      : { atMs, phases, ok: true, response };
  };

/** A cluster after four polls in which each node printed its output. */
const worldWithOutputs = (outputs: readonly string[]): World => {
  const world = worldWithTopology(topology, { nodes: outputs.length });
  const withUnits = world.inventory.nodes.reduce(
    (all, { name }) => withSnapshot(all, name, [makeUnit('vrrp')]),
    world,
  );
  return afterPolls(withUnits, 4, commandOutputs(outputs));
};

it.each([
  ['one holder', [HELD_HERE, HELD_ELSEWHERE]],
  [
    'two addresses on a node each',
    [HELD_HERE + forSecondAddress(HELD_ELSEWHERE), HELD_ELSEWHERE + forSecondAddress(HELD_HERE)],
  ],
  [
    'two pairs of nodes with one address each',
    [HELD_HERE, HELD_ELSEWHERE, forSecondAddress(HELD_HERE), forSecondAddress(HELD_ELSEWHERE)],
  ],
  ['a holder that is not watched', [HELD_ELSEWHERE]],
])('a virtual IP set-up is healthy with %s', (_, outputs) => {
  expect(evaluateWorld(worldWithOutputs(outputs)).verdict).toBe('ok');
});

it.each([
  ['nobody answers for 10.9.0.100', [NOT_HELD, NOT_HELD]],
  ['holds 10.9.0.100, and so does node0', [HELD_HERE, HELD_HERE]],
])('a virtual IP is a fault until exactly one node holds it: "%s"', (text, outputs) => {
  const world = worldWithOutputs(outputs);
  expect(evaluateWorld(world).verdict).not.toBe('ok');
  expect(evaluateWorld(world).headline.cause).toContain(text);
  expect(evaluateWorld(afterPolls(world, 3, commandOutputs([HELD_HERE, HELD_ELSEWHERE]))).verdict).toBe('ok');
});

it('does not count a handover of the address between two polls as a failure', () => {
  const { facts } = afterPoll(
    worldWithOutputs([HELD_ELSEWHERE, HELD_HERE]),
    commandOutputs([HELD_HERE, HELD_ELSEWHERE]),
  );
  expect([...facts.checks.values()].map(({ failuresInRow }) => failuresInRow)).toEqual([0, 0]);
});

it('warns that a node with a failed Keepalived still holds the address, only after a new poll confirms it', () => {
  const failed = makeUnit('vrrp', {
    active: 'failed',
    sub: 'failed',
    result: 'exit-code',
    stateChangeMs: NODE_CLOCK_MS,
  });
  const world = withSnapshot(worldWithOutputs([HELD_HERE, HELD_ELSEWHERE]), 'node01', [failed]);
  const clues = (now: World) =>
    headlineClues(evaluateWorld(now))
      .map(({ text }) => text)
      .join();
  expect(clues(world)).not.toContain('still holds');
  expect(clues(afterPoll(world, commandOutputs([HELD_ELSEWHERE, HELD_HERE])))).not.toContain('still holds');
  expect(clues(afterPoll(world, commandOutputs([HELD_HERE, HELD_ELSEWHERE])))).toContain(
    'node01 still holds 10.9.0.100',
  );
});
