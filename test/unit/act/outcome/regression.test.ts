import { describe, expect, it } from 'vitest';
import { regressionOf } from '../../../../src/act/outcome/regression.ts';
import type { LogLine } from '../../../../src/model/observation.ts';
import { socketsIn } from '../../../../src/observe/sockets/sockets.ts';

const UNITS = ['lb.service'];

/** Each socket is "protocol address unit", and becomes a row of `ss`. */
const listening = (...sockets: readonly string[]) => ({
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
  ])('were %s, and are %s', (before, after, lost) => {
    expect(regressionOf(UNITS, listening(before), undefined, listening(after))?.message).toBe(
      lost && `it no longer listens on ${lost}`,
    );
  });

  it('are not called lost if the node does not list them afterwards', () => {
    const unread = { sockets: undefined, lines: undefined };
    expect(regressionOf(UNITS, listening('tcp *:80 lb'), undefined, unread)).toBeUndefined();
  });
});

describe('the log of a restarted unit', () => {
  /** The log after so many of these lines, which are one second apart. */
  const logs = (texts: readonly string[]) => (count: number) => ({
    sockets: [],
    lines: texts
      .slice(0, count)
      .map(
        (text, at): LogLine => ({
          unit: 'lb.service',
          atMs: 1000 * (at + 1),
          priority: 6,
          from: 'unit',
          text,
        }),
      )
      .toReversed(),
  });

  it('has a new error only once that has come again after a first look', () => {
    const log = logs(['ready', 'ERROR job 1: no such table', 'ERROR job 2: no such table']);
    expect(regressionOf(UNITS, log(1), undefined, log(2))).toMatchObject({ isSettled: false });
    expect(regressionOf(UNITS, log(1), log(2), log(3))).toEqual({
      message: 'it keeps logging a new error: job 2: no such table',
      isSettled: true,
    });
  });

  it.each([
    ['an error of its start', ['ready', 'FATAL: the database is starting up', 'ready']],
    ['an error that it always had', ['ERROR peer 1 refused', 'ERROR peer 2 refused', 'ERROR peer 3 refused']],
    ['a new line that is no error', ['ready', 'took job 1', 'took job 2']],
  ])('is not worse for %s', (_, texts) => {
    const log = logs(texts);
    expect(regressionOf(UNITS, log(1), log(2), log(3))).toBeUndefined();
  });
});
