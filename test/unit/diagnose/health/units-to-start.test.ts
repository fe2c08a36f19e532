/**
 * Tests the prediction of a bring-up: which inactive units a start of the boot target starts, and which stay down.
 * The cluster is the built-in PlasmaCloud topology, in which iam requires flaredb, which requires chainfire.
 */

import { describe, expect, it } from 'vitest';
import { nothingToStartText, predictBringUp } from '../../../../src/diagnose/health/units-to-start.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { watchedUnits } from '../../../../src/model/topology/graph.ts';
import { inventoryOf, topology } from '../../act/world.ts';

const [node] = inventoryOf(1).nodes;
if (node === undefined) throw new Error('no node');

/** The prediction for a node whose units all run, except for these changes and unmet conditions. */
const predictWith = (
  changes: Readonly<Record<string, Partial<UnitFacts>>>,
  conditions: Readonly<Record<string, string>> = {},
) => {
  const units = watchedUnits(topology, node).map((unit) => ({
    unit,
    load: 'loaded',
    active: 'active',
    sub: 'running',
    result: 'success',
    ...changes[unit],
  }));
  return predictBringUp(topology, node, { atMs: 0, units }, new Map(Object.entries(conditions)));
};

const DEAD: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };
const FAILED: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 3 };

describe('the units that a start of the boot target brings back', () => {
  it('starting the boot target starts nothing when all units are up', () => {
    expect(predictWith({})).toEqual({ starts: [], leftDown: [] });
  });

  it('starting the boot target starts the units that stopped with chainfire and were not restarted', () => {
    const down = [
      'flaredb.service',
      'iam.service',
      'chainfire-cluster-join.service',
      'flaredb-cluster-join.service',
      'iam-initial-setup.service',
    ];
    expect(predictWith(Object.fromEntries(down.map((unit) => [unit, DEAD])))).toEqual({
      starts: down,
      leftDown: [],
    });
  });

  it.each<[string, Readonly<Record<string, Partial<UnitFacts>>>, ReturnType<typeof predictWith>]>([
    [
      'exclude units that are already queued or starting',
      {
        'iam.service': { ...DEAD, job: 5 },
        'flaredb.service': { active: 'activating', sub: 'start' },
        'novanet.service': { active: 'activating', sub: 'auto-restart', result: 'exit-code' },
      },
      { starts: [], leftDown: [] },
    ],
    [
      'exclude failed units and the units that require them',
      {
        'flaredb.service': FAILED,
        'iam.service': DEAD,
        'iam-initial-setup.service': DEAD,
        'novanet.service': DEAD,
      },
      {
        starts: ['novanet.service'],
        leftDown: [
          { unit: 'flaredb.service', why: 'has failed' },
          { unit: 'iam.service', why: 'requires flaredb' },
          { unit: 'iam-initial-setup.service', why: 'requires flaredb' },
        ],
      },
    ],
    [
      'exclude masked, missing and disabled units',
      {
        'novanet.service': { ...DEAD, load: 'masked' },
        'flashdns.service': { ...DEAD, load: 'not-found' },
        'fiberlb.service': { ...DEAD, unitFile: 'disabled' },
      },
      {
        starts: [],
        leftDown: [
          { unit: 'novanet.service', why: 'is masked' },
          { unit: 'flashdns.service', why: 'does not exist' },
          { unit: 'fiberlb.service', why: 'is disabled' },
        ],
      },
    ],
    [
      'include a disabled unit that another unit requires',
      {
        'flaredb.service': { ...DEAD, unitFile: 'disabled' },
        'iam.service': DEAD,
      },
      { starts: ['flaredb.service', 'iam.service'], leftDown: [] },
    ],
    [
      'exclude a boot step whose unit does not exist, without listing it as down',
      {
        'iam-initial-setup.service': { ...DEAD, load: 'not-found' },
      },
      { starts: [], leftDown: [] },
    ],
  ])(
    'the units that the boot target would start are predicted from the unit states, and %s',
    (_name, changes, expected) => {
      expect(predictWith(changes)).toEqual(expected);
    },
  );

  it('starting the boot target starts a previously skipped service, unless its condition is known to be unmet', () => {
    const changes = {
      'flaredb.service': { ...DEAD, condition: false, conditionMs: 900 },
      'iam.service': DEAD,
      'chainfire-cluster-join.service': { ...DEAD, condition: false, conditionMs: 900 },
    };
    expect(predictWith(changes)).toEqual({ starts: ['flaredb.service', 'iam.service'], leftDown: [] });
    expect(predictWith(changes, { 'flaredb.service': 'ConditionPathExists=/etc/flaredb.toml' })).toEqual({
      starts: ['iam.service'],
      leftDown: [{ unit: 'flaredb.service', why: 'has an unmet ConditionPathExists=/etc/flaredb.toml' }],
    });
  });

  it('when the boot target would start nothing, a message explains why', () => {
    expect(nothingToStartText('node02', [])).toBe('nothing is down on node02');
    const { leftDown } = predictWith({ 'flaredb.service': FAILED, 'iam.service': DEAD });
    expect(nothingToStartText('node02', leftDown)).toBe(
      'nothing to start on node02: flaredb has failed and iam requires flaredb',
    );
  });
});

it('a start of the boot target leaves a socket-activated unit down while its socket is stopped', () => {
  expect(
    predictWith({
      'fiberlb.service': { ...DEAD, triggers: [{ unit: 'fiberlb.socket', active: 'inactive' }] },
    }),
  ).toEqual({
    starts: [],
    leftDown: [{ unit: 'fiberlb.service', why: 'waits for fiberlb.socket, which is stopped' }],
  });
});
