import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { createInbox } from '../../../../src/observe/poll/inbox.ts';

const facts = (unit: string, sub: string): UnitFacts => ({
  ...{ unit, sub, load: 'loaded', active: 'active', result: 'success' },
});
const pushed = (sub: string): Observation => ({
  ...{ kind: 'unit', node: 'node01', atMs: 1, unit: facts('iam.service', sub) },
});
const asked = (sub: string): Observation => ({
  ...{ kind: 'units', node: 'node01', snapshot: { atMs: 1, units: [facts('iam.service', sub)] } },
});

const open = () => {
  const delivered: (readonly Observation[])[] = [];
  const inbox = createInbox({
    clock: systemClock,
    deliver: (observations) => delivered.push(observations),
  });
  return { inbox, delivered };
};

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

describe('the inbox', () => {
  it('holds everything back until it is started', () => {
    const { inbox, delivered } = open();
    inbox.observe(asked('a'));
    inbox.push(pushed('b'));
    vi.advanceTimersByTime(1000);
    expect(delivered).toEqual([]);
    inbox.start();
    expect(delivered).toEqual([[asked('a'), pushed('b')]]);
  });

  it('delivers the answers of one round together', () => {
    const { inbox, delivered } = open();
    inbox.start();
    for (const sub of ['a', 'b', 'c']) {
      inbox.observe(asked(sub));
      vi.advanceTimersByTime(30);
    }
    expect(delivered).toEqual([[]]);
    vi.advanceTimersByTime(100);
    expect(delivered).toEqual([[], [asked('a'), asked('b'), asked('c')]]);
  });

  it('keeps routine observations until the next delivery, in their order', () => {
    const { inbox, delivered } = open();
    inbox.start();
    inbox.observe(asked('a'), true);
    vi.advanceTimersByTime(5000);
    expect(delivered).toEqual([[]]);
    inbox.observe(asked('b'));
    inbox.observe(asked('c'), true);
    vi.advanceTimersByTime(200);
    expect(delivered).toEqual([[], [asked('a'), asked('b'), asked('c')]]);
    expect(inbox.flush()).toBe(false);
    inbox.observe(asked('d'), true);
    expect(inbox.flush()).toBe(true);
    expect(delivered.at(-1)).toEqual([asked('d')]);
  });

  it('delivers pushed events before the round ends, and keeps the order', () => {
    const { inbox, delivered } = open();
    inbox.start();
    vi.advanceTimersByTime(500);
    inbox.observe(asked('a'));
    inbox.push(pushed('b'));
    vi.advanceTimersByTime(30);
    expect(delivered.slice(1)).toEqual([[asked('a'), pushed('b')]]);
    vi.advanceTimersByTime(500);
    expect(delivered).toHaveLength(2);
  });

  it('delivers a flood completely, about twenty times a second at most', () => {
    const { inbox, delivered } = open();
    inbox.start();
    for (let ms = 0; ms < 1000; ms++) {
      inbox.push(pushed(String(ms)));
      vi.advanceTimersByTime(1);
    }
    vi.advanceTimersByTime(100);
    expect(delivered.length).toBeLessThanOrEqual(22);
    expect(delivered.length).toBeGreaterThan(15);
    expect(delivered.flat()).toHaveLength(1000);
  });

  it('knows the newest facts that are not delivered yet', () => {
    const { inbox } = open();
    inbox.start();
    expect(inbox.pendingFacts('node01', 'iam.service')).toBeUndefined();
    inbox.push(pushed('a'));
    inbox.observe(asked('b'));
    expect(inbox.pendingFacts('node01', 'iam.service')?.sub).toBe('b');
    inbox.push(pushed('c'));
    expect(inbox.pendingFacts('node01', 'iam.service')?.sub).toBe('c');
    expect(inbox.pendingFacts('node02', 'iam.service')).toBeUndefined();
    expect(inbox.pendingFacts('node01', 'flaredb.service')).toBeUndefined();
    vi.advanceTimersByTime(500);
    expect(inbox.pendingFacts('node01', 'iam.service')).toBeUndefined();
  });

  it('delivers nothing after it was stopped', () => {
    const { inbox, delivered } = open();
    inbox.start();
    inbox.push(pushed('a'));
    inbox.stop();
    inbox.push(pushed('b'));
    vi.advanceTimersByTime(500);
    expect(delivered).toEqual([[]]);
  });
});

it('lets poll results of a large cluster wait after a slow delivery, but not the change of a unit', () => {
  const deliver = vi.fn(() => void vi.advanceTimersByTime(100));
  const inbox = createInbox({ clock: systemClock, isLarge: () => true, deliver });
  inbox.start();
  deliver.mockReset().mockImplementation(() => {});
  inbox.observe(asked('a'));
  vi.advanceTimersByTime(500);
  expect(deliver).not.toHaveBeenCalled();
  expect(inbox.isCoolingDown()).toBe(true);
  inbox.push(pushed('b'));
  vi.advanceTimersByTime(5);
  expect(deliver).toHaveBeenCalledExactlyOnceWith([asked('a'), pushed('b')]);
  expect(inbox.isCoolingDown()).toBe(false);
});
