/** Tests how the `--listen` address of the metrics server is parsed, and how listen errors are explained. */

import { describe, expect, it } from 'vitest';
import {
  authority,
  DEFAULT_LISTEN,
  explainListenError,
  isLoopback,
  parseListen,
} from '../../../../src/commands/metrics/listen.ts';

describe('the listen address', () => {
  it.each([
    [authority(DEFAULT_LISTEN), '127.0.0.1', 9808],
    ['[::1]:9808', '::1', 9808],
    ['0.0.0.0:1', '0.0.0.0', 1],
    ['localhost:0', 'localhost', 0],
  ])('the valid listen address %s is parsed into a host and a port', (text, host, port) => {
    expect(parseListen(text)).toEqual({ host, port });
    expect(authority({ host, port })).toBe(text);
  });

  it.each([
    '',
    '9808',
    ':9808',
    '127.0.0.1',
    '::1:9808',
    '[::1]',
    '[nonsense]:1',
    '127.0.0.1:65536',
    '127.0.0:1',
    'a b:1',
    '-x:y',
    '127.0.0.1:1/metrics',
  ])('the malformed listen address %j is rejected', (text) => {
    expect(parseListen(text)).toBeUndefined();
  });

  it('localhost, ::1 and 127.x.x.x count as loopback hosts, and other hosts do not', () => {
    for (const host of ['127.0.0.1', '127.8.8.8', '::1', 'localhost']) expect(isLoopback(host)).toBe(true);
    for (const host of ['0.0.0.0', '::', '10.0.0.1', '127.example.org']) expect(isLoopback(host)).toBe(false);
  });

  it('every listen error has a remedy that mentions --listen', () => {
    for (const code of ['EADDRINUSE', 'EACCES', 'EADDRNOTAVAIL', 'ENOTFOUND', 'EWHATEVER', undefined]) {
      expect(explainListenError({ host: '::1', port: 80 }, code)[1]).toContain('--listen');
    }
  });
});
