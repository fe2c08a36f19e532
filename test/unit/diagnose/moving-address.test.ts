/** The lines are what the shipped command printed beside Keepalived 2.2.7. */
import { expect, it } from 'vitest';
import { headlineClues } from '../../../src/diagnose/clues/clues.ts';
import { readCommand } from '../../../src/observe/checks/command.ts';
import { known } from '../../helpers/known.ts';
import { topologyOf } from './shop.ts';
import { type Answers, judged, looked, pass, round, rounds, unit, type World, worldOf } from './world.ts';

const HERE = 'holds 10.9.0.100\n';
const THERE = 'another host has 10.9.0.100\n';
const NOWHERE = 'nobody answers for 10.9.0.100\n';
const second = (line: string): string => line.replace('100', '101');

const { commands: checks, impact } = known('keepalived');
const topology = topologyOf(
  JSON.stringify({ name: 'x', services: [{ name: 'vrrp', unit: 'vrrp.service', checks, impact }] }),
);

const printing =
  (outputs: readonly string[]): Answers =>
  (target, atMs) => {
    if (target.spec.kind !== 'command') return undefined;
    const { response, failure } = readCommand(
      target.spec,
      0,
      outputs[Number(target.node.at(-1)) - 1] ?? '',
      '',
    );
    const { phases } = pass(target, atMs);
    return failure
      ? { atMs, phases, ok: false, failure, ...(response && { response }) }
      : { atMs, phases, ok: true, response };
  };

const after = (outputs: readonly string[]): World => {
  const world = worldOf(outputs.length, undefined, topology);
  const seen = world.inventory.nodes.reduce((all, { name }) => looked(all, name, [unit('vrrp')]), world);
  return rounds(seen, 4, printing(outputs));
};

it.each([
  ['one holder', [HERE, THERE]],
  ['two addresses on a node each', [HERE + second(THERE), THERE + second(HERE)]],
  ['two pairs', [HERE, THERE, second(HERE), second(THERE)]],
  ['a holder that is not watched', [THERE]],
])('%s: no fault', (_, outputs) => {
  expect(judged(after(outputs)).verdict).toBe('ok');
});

it.each([
  ['nobody answers for 10.9.0.100', [NOWHERE, NOWHERE]],
  ['holds 10.9.0.100, and so does node0', [HERE, HERE]],
])('"%s" is a fault until one node has the address', (text, outputs) => {
  const world = after(outputs);
  expect(judged(world).verdict).not.toBe('ok');
  expect(judged(world).headline.cause).toContain(text);
  expect(judged(rounds(world, 3, printing([HERE, THERE]))).verdict).toBe('ok');
});

it('takes a handover between two polls for no failure', () => {
  const { facts } = round(after([THERE, HERE]), printing([HERE, THERE]));
  expect([...facts.checks.values()].map(({ failuresInRow }) => failuresInRow)).toEqual([0, 0]);
});

it('warns that a node still holds the address, but only on an answer from after the failure', () => {
  const failed = unit('vrrp', {
    active: 'failed',
    sub: 'failed',
    result: 'exit-code',
    stateChangeMs: 1_000_000,
  });
  const world = looked(after([HERE, THERE]), 'node01', [failed]);
  const clues = (now: World) =>
    headlineClues(judged(now))
      .map(({ text }) => text)
      .join();
  expect(clues(world)).not.toContain('still holds');
  expect(clues(round(world, printing([THERE, HERE])))).not.toContain('still holds');
  expect(clues(round(world, printing([HERE, THERE])))).toContain('node01 still holds 10.9.0.100');
});
