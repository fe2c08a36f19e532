/**
 * Tests `regressionOf`, which detects that a unit is worse after a restart: it has lost a listening port, or keeps
 * logging a new error. Its arguments are the units, and the readings before the restart, first after it, and now.
 */

import { describe, expect, it } from 'vitest';
import { regressionOf } from '../../../../src/act/outcome/regression.ts';
import type { LogLine } from '../../../../src/model/observation.ts';
import { socketsIn } from '../../../../src/observe/sockets/sockets.ts';

const UNITS = ['lb.service'];

/** Each socket is "protocol address unit", and becomes a row of `ss`. */
const readingWithSockets = (...sockets: readonly string[]) => ({
  lines: [],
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
      expect(
        regressionOf(UNITS, readingWithSockets(before), undefined, readingWithSockets(after))?.message,
      ).toBe(lostPort && `it no longer listens on ${lostPort}`);
    },
  );

  it('no port is reported as lost if the sockets cannot be read after a restart', () => {
    const failedReading = { sockets: undefined, lines: undefined };
    expect(regressionOf(UNITS, readingWithSockets('tcp *:80 lb'), undefined, failedReading)).toBeUndefined();
  });
});

describe('the log of a restarted unit', () => {
  /** Returns a function that builds a reading of the first `count` lines, which are one second apart. */
  const logReadings = (texts: readonly string[]) => (count: number) => ({
    sockets: [],
    lines: texts
      .slice(0, count)
      .map(
        (text, index): LogLine => ({
          unit: 'lb.service',
          atMs: 1000 * (index + 1),
          priority: 6,
          from: 'unit',
          text,
        }),
      )
      .toReversed(),
  });

  it('a new error in the log after a restart becomes a confirmed regression when the next reading shows the error again', () => {
    const readingAfterLines = logReadings([
      'ready',
      'ERROR job 1: no such table',
      'ERROR job 2: no such table',
    ]);
    expect(regressionOf(UNITS, readingAfterLines(1), undefined, readingAfterLines(2))).toMatchObject({
      isConfirmed: false,
    });
    expect(regressionOf(UNITS, readingAfterLines(1), readingAfterLines(2), readingAfterLines(3))).toEqual({
      message: 'it keeps logging a new error: job 2: no such table',
      isConfirmed: true,
    });
  });

  it.each([
    ['an error that occurs only during startup', ['ready', 'FATAL: the database is starting up', 'ready']],
    [
      'an error that was also logged before the restart',
      ['ERROR peer 1 refused', 'ERROR peer 2 refused', 'ERROR peer 3 refused'],
    ],
    ['a new line that is no error', ['ready', 'took job 1', 'took job 2']],
  ])('a restart is not reported as a regression if the log contains %s', (_, texts) => {
    const readingAfterLines = logReadings(texts);
    expect(
      regressionOf(UNITS, readingAfterLines(1), readingAfterLines(2), readingAfterLines(3)),
    ).toBeUndefined();
  });
});
