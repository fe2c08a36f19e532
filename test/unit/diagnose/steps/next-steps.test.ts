/**
 * Tests the content and order of the next steps after faults are injected into a simulated cluster. The cluster is
 * the built-in PlasmaCloud topology, in which iam requires flaredb, which requires chainfire.
 */

import { describe, expect, test } from 'vitest';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { applyObservations } from '../../../../src/facts/fold-facts.ts';
import { type Incident, startIncident } from '../situations/incident.ts';

/** Injects the faults, and returns each next step with its expected duration and the quorums that it restores. */
const stepsAfter = (injectFaults: (incident: Incident) => void, nodes = 3): string[] => {
  const incident = startIncident(nodes);
  injectFaults(incident);
  return nextSteps(incident.state()).map(({ message, regains, lastResort, expectedMs }) =>
    [
      message,
      ...(expectedMs === undefined ? [] : [`${expectedMs / 1000} s`]),
      ...(regains.length === 0 ? [] : [`regains ${regains.join(', ')}`]),
      ...(lastResort ? ['last resort'] : []),
    ].join(' · '),
  );
};

describe('the next steps', () => {
  test('after two chainfire members crash, the next steps restore the quorums first, then the remaining instances', () => {
    expect(
      stepsAfter(({ crash, wait }) => {
        crash('chainfire.service', ['node02', 'node03']);
        wait();
      }),
    ).toEqual([
      'read the log of chainfire on node02, node03',
      'restart chainfire on node02 · 10 s · regains chainfire',
      'start flaredb, iam on node02 · 20 s · regains flaredb',
      'restart chainfire on node03 · 10 s',
      'start flaredb, iam on node03 · 20 s',
    ]);
  });

  test('after a stop, the next step brings up the whole node if dependants stopped too, and otherwise restarts the single unit', () => {
    expect(
      stepsAfter(({ systemctl, wait }) => {
        systemctl('node02', 'stop', 'chainfire.service');
        systemctl('node03', 'stop', 'fiberlb.service');
        wait();
      }),
    ).toEqual(['start chainfire, flaredb, iam on node02 · 30 s', 'restart fiberlb on node03 · 5 s']);
  });

  test('the next steps ask for manual work when a node is unreachable or a certificate has expired', () => {
    expect(stepsAfter(({ makeUnreachable, wait }) => [makeUnreachable('node02'), wait(30)])).toEqual([
      'check power and network of node02',
    ]);
    expect(stepsAfter(({ expireCertificates, wait }) => [expireCertificates('node02'), wait(30)])).toEqual([
      'renew the certificate of node02',
    ]);
  });

  test('the next steps restart a unit that systemd skipped, unless its condition is known to be unmet', () => {
    const skip = ({ systemctl, changeSnapshot, wait }: Incident): void => {
      systemctl('node02', 'stop', 'fiberlb.service');
      changeSnapshot('node02', (snapshot) => ({
        ...snapshot,
        units: snapshot.units.map((unit) =>
          unit.unit === 'fiberlb.service' ? { ...unit, condition: false } : unit,
        ),
      }));
      wait(30);
    };
    expect(stepsAfter(skip)).toEqual(['restart fiberlb on node02 · 5 s']);
    const unmet = new Map([['fiberlb.service', 'ConditionPathExists=/etc/fiberlb.toml']]);
    const incident = startIncident(3);
    skip(incident);
    const state = incident.appState();
    const facts = applyObservations(state.facts, [
      { kind: 'conditions', node: 'node02', testedUnits: [...unmet.keys()], unmet },
    ]);
    expect(nextSteps({ ...state.cluster, facts }).map(({ message }) => message)).toEqual([
      'fiberlb on node02: meet ConditionPathExists=/etc/fiberlb.toml',
    ]);
  });

  test('the next steps try to recover an unreachable node before a member that keeps crashing', () => {
    const [first, ...rest] = stepsAfter(({ crash, makeUnreachable, wait }) => {
      crash('chainfire.service', ['node03']);
      makeUnreachable('node01');
      wait();
    });
    expect(first).toMatch(/^check power and network of node01 · regains chainfire/u);
    expect(rest.some((line) => line.startsWith('restart chainfire on node03'))).toBe(true);
  });

  test('the next steps list the restart of a slow instance as a last resort, after the restart of a crashed service', () => {
    expect(
      stepsAfter(({ slowDown, crash, wait }) => {
        slowDown('chainfire', ['node01'], 2000);
        crash('k8shost.service', ['node02']);
        wait();
      }),
    ).toEqual([
      'read the log of k8shost on node02',
      'restart k8shost on node02 · 15 s',
      'read the log of chainfire on node01',
      'restart chainfire on node01 · 30 s · last resort',
    ]);
  });

  test('the next steps are empty while the cluster is healthy or starting', () => {
    expect(stepsAfter(({ wait }) => wait(10))).toEqual([]);
    const booting = startIncident(3, 'first-boot');
    booting.wait(8);
    expect(nextSteps(booting.state())).toEqual([]);
  });
});
