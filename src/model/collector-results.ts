/**
 * Lists the collectors of which only each node's latest result is kept. A collector is a task that reads one subject
 * from a node. These results are all merged into the facts and recorded in the same way.
 */
import type { NodeName } from './inventory.ts';
import type { NodeResults } from './observation.ts';

export type ResultName = keyof NodeResults;

/** A map has no entry for a node that has not been queried yet. */
export type LatestResults = {
  readonly [Name in keyof NodeResults]: ReadonlyMap<NodeName, NodeResults[Name]>;
};

const always = (): boolean => true;

/** Whether a new answer replaces the previous one. */
export const REPLACES_PREVIOUS: { readonly [Name in ResultName]: (result: NodeResults[Name]) => boolean } = {
  relations: always,
  jobQueue: always,
  jobs: always,
  cloudInit: always,
  unitSettings: always,
  shutdown: always,
  unitContents: always,
  unitFolders: always,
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
  followUps: always,
  certificateFiles: always,
  names: always,
  maintenance: always,
  ownStops: always,
  failedAttempts: always,
  failedReloads: always,
  leftDrained: always,
  drainsUnderWay: always,
  appliedChanges: always,
  ownReboots: always,
  configTests: always,
  processStats: always,
  titles: always,
  stopAnswers: always,
  programs: always,
  backends: always,
  pools: always,
  inspections: always,
  peerCounts: always,
  manifest: always,
  changes: always,
  blindSpots: always,
};

export const RESULT_NAMES = Object.keys(REPLACES_PREVIOUS) as readonly ResultName[];

/** Builds all maps with `make`, which must return values of the type that belongs to each name. */
export const buildLatestResults = (
  make: (name: ResultName) => ReadonlyMap<NodeName, unknown>,
): LatestResults => Object.fromEntries(RESULT_NAMES.map((name) => [name, make(name)])) as LatestResults;

/** Whether the node was asked for the contents of its units, and did not answer. */
export const isFailedReading = (result: NodeResults['unitContents'] | undefined): boolean =>
  result !== undefined && result.units === undefined;

const ANALYSED_FACTS = ['traffic', 'logErrors', 'logSamples', 'queues', 'waits', 'limits'] as const;

export type AnalysedFact = (typeof ANALYSED_FACTS)[number];

/** Whether observations of this kind come from the analysis, and not straight from a node. */
export const isAnalysedFact = (kind: unknown): kind is AnalysedFact =>
  ANALYSED_FACTS.some((name) => name === kind);

/** A node's list of failed units is truncated to this length. */
export const MAX_FAILED_UNITS = 200;
