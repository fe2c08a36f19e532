import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import {
  ageQuestion,
  membersQuestion,
  namelessQuestion,
  probesQuestion,
  questionsOf,
  recordedQuestion,
  recordingRules,
  scrapeQuestion,
  statesQuestion,
  strangersQuestion,
  unitsQuestion,
  type Watched,
} from '../../../../src/observe/prometheus/questions.ts';
import { toolOrSkip } from '../../../helpers/tool.ts';

const watchedBy = (node: string, select: string): Watched => ({
  prometheus: { job: 'node', node, group: 'rack', select, scrapeMs: 15_000 },
  topology: builtinTopology(),
  cluster: 'prod "1"',
});

const directory = mkdtempSync(join(tmpdir(), 'plasmatop-rules-'));
afterAll(() => rmSync(directory, { recursive: true }));

/** What Prometheus' own tool says against a rules file. */
const rejected = (rules: string): string => {
  const file = join(directory, 'rules.yml');
  writeFileSync(file, rules);
  const { status, stdout, stderr } = spawnSync('promtool', ['check', 'rules', file], { encoding: 'utf8' });
  return status === 0 ? '' : `${stdout}${stderr}`;
};

describe.skipIf(toolOrSkip('promtool'))('the questions to Prometheus', () => {
  it.each([
    ['instance', ''],
    ['host', 'cluster="prod",region=~"eu-.*"'],
  ])('are valid PromQL with nodes named by %s and the selector %j', (node, select) => {
    const watched = watchedBy(node, select);
    const hosts = ['node07', '10.0.0.7', 'fe80::7', 'a"b\\c'];
    const questions = [
      ...Object.values(questionsOf(watched)),
      ageQuestion(watched, true),
      ageQuestion(watched, false),
      membersQuestion(watched, { unit: 'iam.service' }),
      membersQuestion(watched, { unit: 'ceph-mon@*.service' }),
      namelessQuestion(watched),
      probesQuestion(watched, hosts),
      probesQuestion(watched, hosts, 1),
      recordedQuestion(watched, ['nodes', 'units']),
      scrapeQuestion(watched),
      statesQuestion(watched, hosts),
      strangersQuestion(watched),
      unitsQuestion(watched, 'fe80::7'),
    ];
    const rules = questions.map((expr, index) => ({ record: `question:${index}`, expr }));
    expect(rejected(stringify({ groups: [{ name: 'questions', rules }] }, { lineWidth: 0 }))).toBe('');
    expect(rejected(recordingRules(watched))).toBe('');
  });
});
