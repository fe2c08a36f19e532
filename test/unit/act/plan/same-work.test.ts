/** Tests that only an instance with the same command line counts as a peer. Plans restart app on node01. */

import { expect, it } from 'vitest';
import type { Observation } from '../../../../src/model/observation.ts';
import { commandDigester } from '../../../../src/observe/processes/command-lines.ts';
import { nodeName } from '../../diagnose/world.ts';
import { planOn, smallCluster } from './small-cluster.ts';

/** `commands` are those of each node in turn, or undefined for a node that was not read. */
const planWith = (...commands: readonly (readonly string[] | undefined)[]) => {
  const observations = commands.flatMap((lines, index): Observation | [] => {
    const node = nodeName(index + 1);
    const digest = commandDigester([node, `10.0.0.${index + 1}`]);
    if (lines === undefined) return [];
    return {
      kind: 'unitContents',
      node,
      response: { units: [], commands: new Map([['app.service', lines.map(digest)]]) },
    };
  });
  return planOn(smallCluster({ nodes: commands.length, observations }), 'restart');
};

it.each([
  ['work --queue=invoices', 'work --queue=invoices'],
  ['work --name=node01 --bind 10.0.0.1:80', 'work --name=node02 --bind 10.0.0.2:80'],
  ['work --id node01-a --broker 10.0.0.1', 'work --id node02-a --broker 10.0.0.1'],
])('"%s" has a peer in "%s"', (own, other) => {
  expect(planWith([own], [other]).confirmationText).toBeUndefined();
});

it.each([
  ['work --queue=invoices', 'work --queue=thumbnails'],
  ['work --with-scheduler', 'work'],
  ['work --broker 10.0.0.11', 'work --broker 10.0.0.21'],
])('"%s" has no peer in "%s"', (own, other) => {
  expect(planWith([own], [other])).toMatchObject({
    confirmationText: 'app',
    changes: [{ isSafe: false, reason: expect.stringContaining('other command lines') }],
  });
});

it('the peer must run each command of the instance, and may run more', () => {
  expect(planWith(['supervisord', 'mail'], ['supervisord']).confirmationText).toBe('app');
  expect(planWith(['supervisord'], ['supervisord', 'mail']).confirmationText).toBeUndefined();
});

it('names the peer that does the same work, and does not count one that was not read', () => {
  expect(planWith(['a'], ['b'], ['a']).changes).toMatchObject([
    { reason: expect.stringContaining('on node03') },
  ]);
  expect(planWith(['a'], ['b'], undefined).confirmationText).toBe('app');
});

it('keeps no word of a command line', () => {
  expect(JSON.stringify(commandDigester(['node01'])('work --password swordfish'))).not.toMatch(
    /work|swordfish/u,
  );
});
