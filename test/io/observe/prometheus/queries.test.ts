/** Validates every generated PromQL query and the recording rules with the real promtool. */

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
import { missingToolReason } from '../../../helpers/tool.ts';

const fleetWith = (node: string, select: string): WatchedFleet => ({
  prometheus: { job: 'node', node, group: 'rack', select, scrapeMs: 15_000 },
  topology: builtinTopology(),
  cluster: 'prod "1"',
});

const directory = mkdtempSync(join(tmpdir(), 'plasmatop-rules-'));
afterAll(() => rmSync(directory, { recursive: true }));

/** Returns promtool's errors for a rules file, or '' if it is valid. */
const promtoolErrors = (rules: string): string => {
  const file = join(directory, 'rules.yml');
  writeFileSync(file, rules);
  const { status, stdout, stderr } = spawnSync('promtool', ['check', 'rules', file], { encoding: 'utf8' });
  return status === 0 ? '' : `${stdout}${stderr}`;
};

describe.skipIf(missingToolReason('promtool'))('the Prometheus queries', () => {
  it.each([
    ['instance', ''],
    ['host', 'cluster="prod",region=~"eu-.*"'],
  ])(
    'promtool accepts every generated query and recording rule (node label %s, selector %j)',
    (node, select) => {
      const fleet = fleetWith(node, select);
      const hosts = ['node07', '10.0.0.7', 'fe80::7', 'a"b\\c'];
      const queries = [
        ...Object.values(queriesOf(fleet)),
        ageQuery(fleet, true),
        ageQuery(fleet, false),
        membersQuery(fleet, { unit: 'iam.service' }),
        membersQuery(fleet, { unit: 'ceph-mon@*.service' }),
        unlabelledNodesQuery(fleet),
        probesQuery(fleet, hosts),
        probesQuery(fleet, hosts, 1),
        recordedQuery(fleet, ['nodes', 'units']),
        scrapeQuery(fleet),
        statesQuery(fleet, hosts),
        unmatchedProbesQuery(fleet),
        unitsQuery(fleet, 'fe80::7'),
      ];
      const rules = queries.map((expr, index) => ({ record: `question:${index}`, expr }));
      expect(promtoolErrors(stringify({ groups: [{ name: 'questions', rules }] }, { lineWidth: 0 }))).toBe(
        '',
      );
      expect(promtoolErrors(recordingRules(fleet))).toBe('');
    },
  );
});
