/**
 * Fails each test in which a part of the screen or a key has thrown. vitest loads a set-up file anew for each file of
 * tests, so the errors are kept in another module.
 */
import { afterEach, beforeEach, expect } from 'vitest';
import { debugChannel } from '../../src/lib/debug-channel.ts';
import { recordCaughtError, takeDrawErrors } from './draw-errors.ts';

beforeEach(() => debugChannel.subscribe(recordCaughtError));
afterEach(() => {
  debugChannel.unsubscribe(recordCaughtError);
  expect(takeDrawErrors()).toEqual([]);
});
