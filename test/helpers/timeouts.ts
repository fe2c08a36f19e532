/** Defines how long tests wait. It has no imports, because the configurations of the test runner read it, too. */

/** How long to wait for a state. It is long, because a busy machine is slow, and that is not a failure. */
export const WAIT_TIMEOUT_MS = 40_000;

/** The time limit of a test. A wait runs out before it, because only the error of the wait names what was missing. */
export const TEST_TIMEOUT_MS = 3 * WAIT_TIMEOUT_MS;
