/**
 * Tests the inbox, which batches polled results (`observe`) and streamed events (`push`) before delivering them. The
 * timers are fake, and the sub-state of a unit only labels each observation.
 */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { createInbox } from '../../../../src/observe/poll/inbox.ts';

const unitFacts = (unit: string, sub: string): UnitFacts => ({
  ...{ unit, sub, load: 'loaded', active: 'active', result: 'success' },
});
const pushedEvent = (sub: string): Observation => ({
  ...{ kind: 'unit', node: 'node01', atMs: 1, unit: unitFacts('iam.service', sub) },
});
const polledSnapshot = (sub: string): Observation => ({
  ...{ kind: 'units', node: 'node01', snapshot: { atMs: 1, units: [unitFacts('iam.service', sub)] } },
});

const createTestInbox = () => {
  const delivered: (readonly Observation[])[] = [];
  const inbox = createInbox({
    clock: systemClock,
    deliver: (observations) => delivered.push(observations),
  });
  return { inbox, delivered };
};

/** A routine observation does not trigger a delivery by itself. */
const IS_ROUTINE = true;

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

describe('the inbox', () => {
  it('the inbox holds back all observations until start() is called', () => {
    const { inbox, delivered } = createTestInbox();
    inbox.observe(polledSnapshot('a'));
    inbox.push(pushedEvent('b'));
    vi.advanceTimersByTime(1000);
    expect(delivered).toEqual([]);
    inbox.start();
    expect(delivered).toEqual([[polledSnapshot('a'), pushedEvent('b')]]);
  });

  it('the inbox delivers the results of one poll round in one batch', () => {
    const { inbox, delivered } = createTestInbox();
    inbox.start();
    for (const sub of ['a', 'b', 'c']) {
      inbox.observe(polledSnapshot(sub));
      vi.advanceTimersByTime(30);
    }
    expect(delivered).toEqual([[]]);
    vi.advanceTimersByTime(100);
    expect(delivered).toEqual([[], [polledSnapshot('a'), polledSnapshot('b'), polledSnapshot('c')]]);
  });

  it('the inbox holds back snapshots marked as routine until a non-routine observation arrives or flush() is called', () => {
    const { inbox, delivered } = createTestInbox();
    inbox.start();
    inbox.observe(polledSnapshot('a'), IS_ROUTINE);
    vi.advanceTimersByTime(5000);
    expect(delivered).toEqual([[]]);
    inbox.observe(polledSnapshot('b'));
    inbox.observe(polledSnapshot('c'), IS_ROUTINE);
    vi.advanceTimersByTime(200);
    expect(delivered).toEqual([[], [polledSnapshot('a'), polledSnapshot('b'), polledSnapshot('c')]]);
    expect(inbox.flush()).toBe(false);
    inbox.observe(polledSnapshot('d'), IS_ROUTINE);
    expect(inbox.flush()).toBe(true);
    expect(delivered.at(-1)).toEqual([polledSnapshot('d')]);
  });

  it('the inbox delivers a pushed event, after any queued poll results, without waiting for the poll round to end', () => {
    const { inbox, delivered } = createTestInbox();
    inbox.start();
    vi.advanceTimersByTime(500);
    inbox.observe(polledSnapshot('a'));
    inbox.push(pushedEvent('b'));
    vi.advanceTimersByTime(30);
    expect(delivered.slice(1)).toEqual([[polledSnapshot('a'), pushedEvent('b')]]);
    vi.advanceTimersByTime(500);
    expect(delivered).toHaveLength(2);
  });

  it('the inbox delivers all of 1,000 events pushed within a second, in about twenty batches', () => {
    const { inbox, delivered } = createTestInbox();
    inbox.start();
    for (let ms = 0; ms < 1000; ms++) {
      inbox.push(pushedEvent(String(ms)));
      vi.advanceTimersByTime(1);
    }
    vi.advanceTimersByTime(100);
    expect(delivered.length).toBeLessThanOrEqual(22);
    expect(delivered.length).toBeGreaterThan(15);
    expect(delivered.flat()).toHaveLength(1000);
  });

  it('the inbox returns the newest undelivered facts of a unit', () => {
    const { inbox } = createTestInbox();
    inbox.start();
    expect(inbox.pendingFacts('node01', 'iam.service')).toBeUndefined();
    inbox.push(pushedEvent('a'));
    inbox.observe(polledSnapshot('b'));
    expect(inbox.pendingFacts('node01', 'iam.service')?.sub).toBe('b');
    inbox.push(pushedEvent('c'));
    expect(inbox.pendingFacts('node01', 'iam.service')?.sub).toBe('c');
    expect(inbox.pendingFacts('node02', 'iam.service')).toBeUndefined();
    expect(inbox.pendingFacts('node01', 'flaredb.service')).toBeUndefined();
    vi.advanceTimersByTime(500);
    expect(inbox.pendingFacts('node01', 'iam.service')).toBeUndefined();
  });

  it('a stopped inbox delivers neither queued nor new events', () => {
    const { inbox, delivered } = createTestInbox();
    inbox.start();
    inbox.push(pushedEvent('a'));
    inbox.stop();
    inbox.push(pushedEvent('b'));
    vi.advanceTimersByTime(500);
    expect(delivered).toEqual([[]]);
  });
});

it('delays poll results in a large cluster after a slow delivery, but delivers pushed unit changes at once', () => {
  const deliver = vi.fn(() => void vi.advanceTimersByTime(100));
  const inbox = createInbox({ clock: systemClock, isLarge: () => true, deliver });
  inbox.start();
  deliver.mockReset().mockImplementation(() => {});
  inbox.observe(polledSnapshot('a'));
  vi.advanceTimersByTime(500);
  expect(deliver).not.toHaveBeenCalled();
  expect(inbox.isCoolingDown()).toBe(true);
  inbox.push(pushedEvent('b'));
  vi.advanceTimersByTime(5);
  expect(deliver).toHaveBeenCalledExactlyOnceWith([polledSnapshot('a'), pushedEvent('b')]);
  expect(inbox.isCoolingDown()).toBe(false);
});

it('delivers the first log lines soon, and further ones after their interval or with other news', () => {
  const { inbox, delivered } = createTestInbox();
  const lines: Observation = { kind: 'log', node: 'node01', lines: [], dropped: 0 };
  const deliveriesAfter = (ms: number): number => {
    inbox.observeLog(lines, 5000);
    vi.advanceTimersByTime(ms);
    return delivered.flat().length;
  };
  inbox.start();
  expect([100, 4800, 200, 1000].map(deliveriesAfter)).toEqual([1, 1, 3, 3]);
  inbox.push(pushedEvent('dead'));
  vi.advanceTimersByTime(5);
  expect(delivered.at(-1)).toEqual([lines, pushedEvent('dead')]);
});
