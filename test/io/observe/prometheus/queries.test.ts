import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import {
  ageQuery,
  membersQuery,
  probesQuery,
  queriesOf,
  recordedQuery,
  recordingRules,
  scrapeQuery,
  statesQuery,
  unitsQuery,
  unlabelledNodesQuery,
  unmatchedProbesQuery,
  type WatchedFleet,
} from '../../../../src/observe/prometheus/queries.ts';
import { toolOrSkip } from '../../../helpers/tool.ts';

const watchedBy = (node: string, select: string): WatchedFleet => ({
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
      ...Object.values(queriesOf(watched)),
      ageQuery(watched, true),
      ageQuery(watched, false),
      membersQuery(watched, { unit: 'iam.service' }),
      membersQuery(watched, { unit: 'ceph-mon@*.service' }),
      unlabelledNodesQuery(watched),
      probesQuery(watched, hosts),
      probesQuery(watched, hosts, 1),
      recordedQuery(watched, ['nodes', 'units']),
      scrapeQuery(watched),
      statesQuery(watched, hosts),
      unmatchedProbesQuery(watched),
      unitsQuery(watched, 'fe80::7'),
    ];
    const rules = questions.map((expr, index) => ({ record: `question:${index}`, expr }));
    expect(rejected(stringify({ groups: [{ name: 'questions', rules }] }, { lineWidth: 0 }))).toBe('');
    expect(rejected(recordingRules(watched))).toBe('');
  });
});
