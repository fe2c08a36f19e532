/** Builds containers from the state that Docker 26 reports. */

import { parseInspection } from '../../../src/observe/containers/inspect.ts';
import { NODE_CLOCK_MS, START_MS } from '../diagnose/world.ts';

const ago = (seconds: number): string => new Date(START_MS - seconds * 1000).toISOString();

export const RUNNING = {
  ...{
    id: 'a'.repeat(64),
    name: '/web',
    image: 'shop:1',
    path: '/app/serve',
    argumentCount: 0,
    created: ago(600),
  },
  ...{
    status: 'running',
    pid: 40,
    exitCode: 0,
    error: '',
    started: ago(500),
    finished: '0001-01-01T00:00:00Z',
  },
  ...{ restarts: 0, policy: 'no', memory: 0 },
};
export const EXITED = { status: 'exited', pid: 0, finished: ago(5) };
export const AT_ONCE = { ...EXITED, started: ago(6) };
export const PORT = { bindings: { '80/tcp': [{ HostIp: '', HostPort: '8080' }] } };

export const outputOf = (...lines: readonly string[]): string =>
  [
    'plasmatop:containers',
    ...lines,
    'plasmatop:clock',
    START_MS / 1000,
    NODE_CLOCK_MS / 1000,
    'plasmatop:usage',
    'plasmatop:end',
  ].join('\n');

export const containerWith = (overrides: object) => {
  const reading = parseInspection(outputOf(JSON.stringify({ ...RUNNING, ...overrides })));
  const [container] = reading.kind === 'read' ? reading.containers : [];
  if (container === undefined) throw new Error('the container was not read');
  return container;
};
