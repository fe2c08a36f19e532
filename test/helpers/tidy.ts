/** Fails a test file that leaves something behind: the next files run in the same process. */
import { createHook } from 'node:async_hooks';
import { afterAll, expect, vi } from 'vitest';
import { PROMPT_MS, waitFor } from './wait-for.ts';

type Resource = { readonly hasRef?: () => boolean | undefined; readonly _repeat?: number | null };
type Opened = { readonly what: string; readonly resource: Resource; readonly origin: Error };

/** Node's names of the resources that outlive a test if nobody ends them. */
const WATCHED: ReadonlyMap<string, string> = new Map([
  ['Timeout', 'timer'],
  ['PROCESSWRAP', 'child process'],
  ['TCPSERVERWRAP', 'server'],
  ['PIPESERVERWRAP', 'server'],
  ['UDPWRAP', 'UDP socket'],
]);

const environment = { ...process.env };
const directory = process.cwd();
const open = new Map<number, Opened>();
const sockets = new Set<Opened>();

const hook = createHook({
  trackPromises: false,
  init: (id, type, _trigger, resource) => {
    const what = type === 'TCPWRAP' ? 'connection' : WATCHED.get(type);
    if (what === undefined) return;
    const opened = { what, resource, origin: new Error() };
    if (WATCHED.has(type)) open.set(id, opened);
    if (what !== 'timer') sockets.add(opened);
  },
  destroy: (id) => void open.delete(id),
}).enable();

/** The first place in our own code that led to the resource. */
const placeOf = ({ origin }: Opened): string | undefined =>
  origin.stack
    ?.split('\n')
    .find(
      (line) =>
        line.includes(directory) && !line.includes('node_modules') && !line.includes('helpers/tidy.ts'),
    )
    ?.trim();

/**
 * The test runner has timers of its own, and the clock has one for the life of the process. One that fires once and
 * holds no process does no harm.
 */
const isLeftover = (one: Opened): boolean => {
  if (one.what !== 'timer') return true;
  const isLasting = one.resource.hasRef?.() === true || Boolean(one.resource._repeat);
  return isLasting && placeOf(one)?.includes('servedMs') === false;
};

const describe = (one: Opened): string => `${one.what} ${placeOf(one) ?? ''}`;

afterAll(async () => {
  try {
    expect(vi.isFakeTimers(), 'timers are still fake').toBe(false);
    expect(process.cwd()).toBe(directory);
    const names = Object.keys({ ...environment, ...process.env });
    expect(
      names.filter((name) => process.env[name] !== environment[name]),
      'variables that are still changed',
    ).toEqual([]);
    if (process.env.TEST_IO === 'none')
      expect([...sockets].map(describe), 'this file belongs in test/io').toEqual([]);
    // What has been told to end needs a moment. The timers of this wait are not leftovers.
    const left = [...open];
    const stillOpen = (): string[] =>
      left.filter(([id, one]) => open.has(id) && isLeftover(one)).map(([, one]) => describe(one));
    await waitFor(() => expect(stillOpen(), 'left behind').toEqual([]), PROMPT_MS);
  } finally {
    hook.disable();
  }
});
