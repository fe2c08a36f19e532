/** Tests that a unit is found to be worse after a restart: it has lost a listening port, or keeps logging a new error. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import { logVerifier, lostPortsText, portVerifier } from '../../../../src/act/outcome/regression.ts';
import { runVerifier } from '../../../../src/act/outcome/verifier.ts';
import type { LogLine } from '../../../../src/model/observation.ts';
import { inspectionOf } from '../../../../src/observe/processes/inspect.ts';
import { socketsIn } from '../../../../src/observe/sockets/sockets.ts';
import { verificationOf } from '../../../helpers/verification.ts';
import { planOn, smallCluster } from '../plan/small-cluster.ts';

const UNITS = ['lb.service'];

/** Each socket is "protocol address unit", and becomes a row of `ss`. */
const readingWithSockets = (...sockets: readonly string[]) => ({
  units: UNITS,
  atMs: 0,
  workers: [],
  sockets: socketsIn(
    sockets.map((socket) => {
      const [protocol, local, unit] = socket.split(' ');
      return `${protocol} LISTEN 0 128 ${local} *:* ino:1${unit ? ` cgroup:/system.slice/${unit}.service` : ''}`;
    }),
  ),
});

describe('the ports of a restarted unit', () => {
  it.each([
    ['tcp 0.0.0.0:5000 lb', 'tcp 0.0.0.0:5001 lb', 'port 5000'],
    ['tcp 0.0.0.0:5000 lb', 'tcp 127.0.0.1:5000 lb', 'port 5000'],
    ['tcp 10.0.0.1:5000 lb', 'tcp 10.0.0.2:5000 lb', '10.0.0.1:5000'],
    ['udp 0.0.0.0:53 lb', 'tcp 0.0.0.0:53 lb', 'port 53/udp'],
    ['tcp 0.0.0.0:5000', 'tcp 0.0.0.0:5001', 'port 5000'],
    ['tcp 10.0.0.1:5000 lb', 'tcp 0.0.0.0:5000 lb', undefined],
    ['udp 0.0.0.0:40123 lb', 'udp 0.0.0.0:51234 lb', undefined],
    ['tcp 0.0.0.0:5000 neighbour', 'tcp 0.0.0.0:80 lb', undefined],
  ])(
    'a service port that a unit stops listening on after a restart is reported as lost (before: "%s", after: "%s", lost: %s)',
    (before, after, lostPort) => {
      expect(lostPortsText(readingWithSockets(before), readingWithSockets(after))).toBe(lostPort);
    },
  );

  it('no port is reported as lost if the sockets cannot be read after a restart', () => {
    const failedReading = { ...readingWithSockets(), sockets: undefined };
    expect(lostPortsText(readingWithSockets('tcp *:80 lb'), failedReading)).toBeUndefined();
  });
});

describe('the log of a restarted unit', () => {
  /** The log has one of these lines before the restart, two at the first inspection, and all at the second. */
  const resultWithLog = async (texts: readonly string[], { isFlood = false } = {}) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const healthy = smallCluster({});
    const lines = texts.map(
      (text, index): LogLine => ({
        unit: 'app.service',
        atMs: 1000 * (index + 1),
        priority: 6,
        from: 'unit',
        text,
      }),
    );
    const afterLines = (count: number) => {
      const raw = { sockets: [], processes: new Map(), lines: lines.slice(isFlood ? count - 1 : 0, count) };
      const inspections = new Map([['node01', [inspectionOf({ units: ['app.service'] }, Date.now(), raw)]]]);
      return { ...healthy, facts: { ...healthy.facts, inspections } };
    };
    let cluster = afterLines(1);
    const inspect = async () => {
      cluster = afterLines(3);
    };
    const verification = verificationOf({ cluster: () => cluster, inspect }, planOn(healthy, 'restart'));
    vi.advanceTimersByTime(1);
    cluster = afterLines(2);
    const result = runVerifier(verification, succeeded('recovered'), logVerifier);
    await vi.runAllTimersAsync();
    return result;
  };

  it('a restart is not healthy if a new error is logged again after the first inspection', async () => {
    expect(
      await resultWithLog(['ready', 'ERROR job 1: no such table', 'ERROR job 2: no such table']),
    ).toEqual({
      outcome: 'not-healthy',
      message: 'restarted, but it keeps logging a new error: job 1: no such table',
    });
  });

  it('a new error counts if it comes so fast that two inspections have no line in common', async () => {
    const texts = ['ready', 'ERROR job 1: no such table', 'ERROR job 2: no such table'];
    expect(await resultWithLog(texts, { isFlood: true })).toMatchObject({ outcome: 'not-healthy' });
  });

  it('a new error counts if it begins with the same words as an old one', async () => {
    const texts = ['refused', 'wrong password', 'wrong password'].map(
      (end) => `ERROR: the connection to the server of the database has failed: ${end}`,
    );
    expect(await resultWithLog(texts)).toMatchObject({ outcome: 'not-healthy' });
  });

  it.each([
    ['an error that occurs only during startup', ['ready', 'FATAL: the database is starting up', 'ready']],
    [
      'an error that was also logged before the restart',
      ['ERROR peer 1 refused', 'ERROR peer 2 refused', 'ERROR peer 3 refused'],
    ],
    ['a new line that is no error', ['ready', 'took job 1', 'took job 2']],
  ])('a restart is not reported as a regression if the log contains %s', async (_, texts) => {
    expect(await resultWithLog(texts)).toEqual(succeeded('recovered'));
  });
});

it('the inspection from before a restart is not taken for the one after it when the clock was set back', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const healthy = smallCluster({});
  const inspectedAt = (atMs: number, ...sockets: readonly string[]) => {
    const inspection = { ...readingWithSockets(...sockets), units: ['app.service'], atMs };
    return { ...healthy, facts: { ...healthy.facts, inspections: new Map([['node01', [inspection]]]) } };
  };
  let cluster = inspectedAt(Date.now() + 3_600_000, 'tcp 0.0.0.0:5000 app');
  const inspect = async () => {
    cluster = inspectedAt(Date.now());
  };
  const verification = verificationOf({ cluster: () => cluster, inspect }, planOn(healthy, 'restart'));
  const result = runVerifier(verification, succeeded('recovered'), portVerifier);
  await vi.runAllTimersAsync();
  expect(await result).toMatchObject({ outcome: 'not-healthy' });
});
