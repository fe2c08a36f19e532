/**
 * Evaluates recorded moments of real faults and harmless events in the lab, and compares the verdict, the causes and the first
 * step with `expected.txt`. Each folder of the corpus is a recording, whose last moment counts. A difference is either an
 * improvement that the commit names, or a bug. Some incidents are known to be missed, and their lines say "ok".
 */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { openRecording } from '../../../src/history/recording/reader.ts';
import { targetName } from '../../../src/model/actions/action-name.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import { subjectName } from '../../../src/model/finding.ts';

const CORPUS = join(import.meta.dirname, '../../fixtures/corpus');

/** The result as values, so that a change of wording changes no line. */
const resultOf = (cluster: Cluster): readonly string[] => {
  const [step] = plannedSteps(cluster);
  const stepAction = step?.action ? `${step.action.verb} ${targetName(step.action.target)}` : 'manual';
  return [
    `verdict ${cluster.headline.verdict}`,
    ...[...cluster.causes, ...cluster.warnings].map(
      ({ role, kind, subjects }) => `${role} ${kind} ${subjects.map(subjectName).join(' ')}`,
    ),
    ...(step ? [`first step ${stepAction}, for ${step.cause}`] : []),
  ];
};

test('the recorded incidents have their expected verdicts, causes and first steps', async () => {
  const names = readdirSync(CORPUS).filter((name) => name !== 'expected.txt');
  let text = '';
  for (const name of names.toSorted()) {
    const recording = await openRecording([join(CORPUS, name)]);
    let finalState: Cluster | undefined;
    for await (const { cluster } of recording.moments()) finalState = cluster;
    expect(recording.problems, name).toEqual([]);
    text += [name, ...(finalState ? resultOf(finalState) : [])].join('\n  ').concat('\n');
  }
  await expect(text).toMatchFileSnapshot(join(CORPUS, 'expected.txt'));
});
