/** Tests the guard's refusals for units that systemd cannot act on, and for missing data. */

import { describe, expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { SshState, UnitFacts } from '../../../../src/model/observation.ts';
import { FAILED, planOn, type Setup, STOPPED, smallCluster } from './small-cluster.ts';

const FLUSH_COMMAND = { ...REBOOT, name: 'flush', run: ['flush'], reboots: false, services: ['app'] };
/** Matches exactly one refusal that contains the text, or no refusal if the text is undefined. */
const refusalsContaining = (text: string | undefined) =>
  text === undefined ? [] : [expect.stringContaining(text)];

// biome-ignore format: one case in a line
it.each<[verb: Verb, name: string, facts: Partial<UnitFacts>, refusal: string | undefined]>([
  ['restart', 'app', { load: 'no-manager' }, 'loginctl enable-linger'],
  ['restart', 'app', { load: 'bad-setting' }, 'app.service on node01: unit file has a bad setting'],
  ['restart', 'db', { load: 'masked' }, 'db.service on node01: unit is masked'],
  ['restart', 'db', { isFrozen: true }, undefined],
  ['stop', 'web', { isFrozen: true }, 'web.service on node01: unit is frozen'],
  ['stop', 'web', { load: 'error' }, undefined],
  ['stop', 'db', { load: 'masked' }, undefined],
  ['thaw', 'app', { isFrozen: true }, undefined],
  ['daemon-reload', 'app', { load: 'masked' }, undefined],
  ['restart', 'app', { ...STOPPED, job: 7 }, 'wait until it ends'],
  ['stop', 'app', { ...STOPPED, job: 7 }, undefined],
  ['restart', 'web', { ...STOPPED, job: 7 }, undefined],
  ['restart', 'app', { active: 'activating', sub: 'start', job: 7 }, undefined],
  ['restart', 'app', { ...FAILED, ...STOPPED, restarts: 3, job: 7 }, undefined],
])("a %s is refused only if a unit state prevents it (unit: %s, state: %j, refusal: %s)", (verb, name, facts, refusal) => {
  const services = { db: {}, app: { requires: ['db.service'] }, web: { requires: ['app.service'] } };
  const cluster = smallCluster({ services, units: { [`${name}@node01`]: facts } });
  expect(planOn(cluster, verb).refusals).toEqual(refusalsContaining(refusal));
});

it('refuses to restart cloud-init, but not to stop it', () => {
  const cluster = smallCluster({ services: { app: { unit: 'cloud-final.service' } } });
  expect(planOn(cluster, 'restart').refusals).toEqual(refusalsContaining('does not rerun the failed module'));
  expect(planOn(cluster, 'stop').refusals).toEqual([]);
});

it('refuses a bring-up of a single service, and a kill of a whole node', () => {
  expect(planOn(smallCluster(), 'bring-up').refusals).toEqual(
    refusalsContaining('bring-up works on a whole node'),
  );
  expect(planOn(smallCluster(), 'kill', 'node01').refusals).toEqual(
    refusalsContaining('kill works on one service'),
  );
});

describe('a node without a systemd snapshot', () => {
  const clusterWithoutSnapshots = (setup?: Setup) => {
    const cluster = smallCluster(setup);
    return { ...cluster, facts: { ...cluster.facts, units: new Map() } };
  };
  const NO_DATA = ['no data from systemd on node01 yet'];

  it.each<[verb: Verb, target: string, refusals: string[]]>([
    ['restart', 'app@node01', []],
    ['restart', 'node01', NO_DATA],
    ['stop', 'app@node01', NO_DATA],
    ['bring-up', 'node01', NO_DATA],
    ['daemon-reload', 'app@node01', NO_DATA],
  ])(
    'without systemd data from a node, actions are refused except the restart of a single service (action: %s of %s, refusals: %j)',
    (verb, target, refusals) => {
      expect(planOn(clusterWithoutSnapshots(), verb, target).refusals).toEqual(refusals);
    },
  );

  it.each([REBOOT, FLUSH_COMMAND])(
    'without systemd data from a node, the custom command $name is refused, because its result could not be verified',
    (customCommand) => {
      expect(planOn(clusterWithoutSnapshots(), 'run', 'node01', { customCommand }).refusals).toEqual(NO_DATA);
    },
  );

  it.each([
    ['no-systemd', undefined, 'no data from systemd on node01'],
    ['timeout', 'no ssh to node01', 'no ssh to node01'],
  ] as const)(
    'a bring-up is allowed when systemd does not respond, but refused when ssh times out (connection failure: %s)',
    (kind, bringUpRefusal, restartRefusal) => {
      const connection: SshState = {
        state: 'failed',
        sinceMs: 0,
        failure: { kind, detail: 'no answer', remedy: '' },
      };
      const cluster = clusterWithoutSnapshots({
        observations: [{ kind: 'connection', node: 'node01', connection }],
      });
      const refusalsOf = (verb: Verb) => planOn(cluster, verb, 'node01').refusals.slice(-1);
      expect([refusalsOf('bring-up'), refusalsOf('restart')]).toEqual([
        refusalsContaining(bringUpRefusal),
        refusalsContaining(restartRefusal),
      ]);
    },
  );
});

it('allows a custom command for a masked unit, because it may be the remedy', () => {
  const cluster = smallCluster({ units: { 'app@node01': { load: 'masked' } } });
  expect(planOn(cluster, 'run', 'app@node01', { customCommand: FLUSH_COMMAND }).refusals).toEqual([]);
});
