/** Collects the errors that a part of the screen or a key has thrown: the console only shows such an error, and goes on. */
import type { DebugNote } from '../../src/lib/debug-channel.ts';

const notes: DebugNote[] = [];

export const recordCaughtError = (note: unknown): void => {
  if ((note as DebugNote).what === 'error caught') notes.push(note as DebugNote);
};

/** Returns and clears the errors caught since the last call. A test that expects errors must call this. */
export const takeDrawErrors = (): readonly DebugNote[] => notes.splice(0);
