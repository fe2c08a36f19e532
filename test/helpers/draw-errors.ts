/** Fails each test in which a part of the screen or a key has thrown: the console only shows such an error, and goes on. */
import { afterEach, beforeEach, expect } from 'vitest';
import { type DebugNote, debugChannel } from '../../src/lib/debug-channel.ts';

const notes: DebugNote[] = [];
const hear = (note: unknown): void => {
  if ((note as DebugNote).what === 'error caught') notes.push(note as DebugNote);
};

/** What the debug log got about such errors since the last call. A test that expects some must take them. */
export const takeDrawErrors = (): readonly DebugNote[] => notes.splice(0);

beforeEach(() => debugChannel.subscribe(hear));
afterEach(() => {
  debugChannel.unsubscribe(hear);
  expect(takeDrawErrors()).toEqual([]);
});
