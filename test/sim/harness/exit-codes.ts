/** The documented exit codes. They are not imported from src/, so that a change there fails the tests. */
export const EXIT = {
  usage: 64,
  noInput: 66,
  unavailable: 69,
  cannotCreate: 73,
  /** The action was not confirmed, or the program is read-only. */
  notPermitted: 77,
  badConfig: 78,
  sighup: 129,
  sigint: 130,
  sigpipe: 141,
  sigterm: 143,
} as const;
