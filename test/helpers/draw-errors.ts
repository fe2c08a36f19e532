/** Fails each test in which a part of the screen or a key has thrown: the console only shows such an error, and goes on. */
import { afterEach, beforeEach, expect } from 'vitest';
import { type DebugNote, debugChannel } from '../../src/lib/debug-channel.ts';

const notes: DebugNote[] = [];
const recordCaughtError = (note: unknown): void => {
  if ((note as DebugNote).what === 'error caught') notes.push(note as DebugNote);
};

/** Returns and clears the errors caught since the last call. A test that expects errors must call this. */
export const takeDrawErrors = (): readonly DebugNote[] => notes.splice(0);

beforeEach(() => debugChannel.subscribe(recordCaughtError));
afterEach(() => {
  debugChannel.unsubscribe(recordCaughtError);
  expect(takeDrawErrors()).toEqual([]);
});
