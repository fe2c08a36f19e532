/** Fails a test file that leaves something behind: the next files run in the same process. */
import { createHook } from 'node:async_hooks';
import { afterAll, expect, vi } from 'vitest';
import { QUICK_EXIT_MS, waitFor } from './wait-for.ts';

type Resource = { readonly hasRef?: () => boolean | undefined; readonly _repeat?: number | null };
type TrackedResource = { readonly kind: string; readonly resource: Resource; readonly origin: Error };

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
const openResources = new Map<number, TrackedResource>();
const sockets = new Set<TrackedResource>();

const hook = createHook({
  trackPromises: false,
  init: (id, type, _trigger, resource) => {
    const kind = type === 'TCPWRAP' ? 'connection' : WATCHED.get(type);
    if (kind === undefined) return;
    const tracked = { kind, resource, origin: new Error() };
    if (WATCHED.has(type)) openResources.set(id, tracked);
    if (kind !== 'timer') sockets.add(tracked);
  },
  destroy: (id) => void openResources.delete(id),
}).enable();

/** The first place in our own code that led to the resource. */
const callSiteOf = ({ origin }: TrackedResource): string | undefined =>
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
const isLeftover = (tracked: TrackedResource): boolean => {
  if (tracked.kind !== 'timer') return true;
  const isLasting = tracked.resource.hasRef?.() === true || Boolean(tracked.resource._repeat);
  return isLasting && callSiteOf(tracked)?.includes('activeTimeMs') === false;
};

const describe = (tracked: TrackedResource): string => `${tracked.kind} ${callSiteOf(tracked) ?? ''}`;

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
    // A closed resource needs a moment to end. The timers of this wait are not leftovers.
    const remaining = [...openResources];
    const stillOpen = (): string[] =>
      remaining
        .filter(([id, tracked]) => openResources.has(id) && isLeftover(tracked))
        .map(([, tracked]) => describe(tracked));
    await waitFor(() => expect(stillOpen(), 'left behind').toEqual([]), QUICK_EXIT_MS);
  } finally {
    hook.disable();
  }
});
