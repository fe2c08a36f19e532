/**
 * Lists the collectors of which only each node's latest result is kept. A collector is a task that reads one subject
 * from a node. These results are all merged into the facts and recorded in the same way.
 */
import type { NodeName } from './inventory.ts';
import type { NodeAnswers } from './observation.ts';

export type AnswerName = keyof NodeAnswers;

/** A map has no entry for a node that has not been queried yet. */
export type LatestAnswers = {
  readonly [Name in keyof NodeAnswers]: ReadonlyMap<NodeName, NodeAnswers[Name]>;
};

const always = (): boolean => true;

/** Whether a new answer replaces the previous one. */
export const REPLACES: { readonly [Name in AnswerName]: (result: NodeAnswers[Name]) => boolean } = {
  relations: always,
  unitSettings: always,
  shutdown: always,
  unitContents: always,
  // A failed query does not erase rights that are already known.
  rights: ({ by }) => by !== 'unknown',
  starts: always,
  restarts: always,
  logSamples: always,
  logErrors: always,
  traffic: always,
  queues: always,
  waits: always,
  limits: always,
  diagnostics: always,
  maintenance: always,
  failedAttempts: always,
  processStats: always,
  titles: always,
  programs: always,
  backends: always,
  manifest: always,
  changes: always,
  blindSpots: always,
};

export const ANSWER_NAMES = Object.keys(REPLACES) as readonly AnswerName[];

/** Builds all maps with `make`, which must return values of the type that belongs to each name. */
export const mapAnswers = (make: (name: AnswerName) => ReadonlyMap<NodeName, unknown>): LatestAnswers =>
  Object.fromEntries(ANSWER_NAMES.map((name) => [name, make(name)])) as LatestAnswers;

/** Whether the node was asked for the contents of its units, and did not answer. */
export const isFailedReading = (result: NodeAnswers['unitContents'] | undefined): boolean =>
  result !== undefined && result.units === undefined;
