/**
 * Turns the measurements of one node into facts, by comparing them with the node's past. The results depend only on the
 * sequence of measurements and their contexts, so a trace can replay them. There is no I/O and no clock. The histories
 * are large and are never rendered, so they are changed in place.
 */

import type { AnalysedFact } from '../model/collector-results.ts';
import type { Measurement } from '../model/measurement-schema.ts';
import type { NodeResults } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';
import type { AnalysisContext } from './context.ts';
import { addConnection, addPossibleEchoes, type Echoes, newEchoes } from './echoes.ts';
import {
  addKnownLines,
  analyseKnownLines,
  type KnownLineHistory,
  newKnownLineHistory,
} from './known-lines.ts';
import { analyseLimits, type LimitHistory } from './limits.ts';
import { analyseLogErrors, type LogReports } from './log-errors.ts';
import {
  addFileLines,
  addJournalHistory,
  addJournalLines,
  addSummary,
  type LogHistory,
  newLogHistory,
  unwatchJournals,
} from './log-history/history.ts';
import { analyseExcerpts } from './log-samples.ts';
import { analyseQueues, type QueueHistory } from './queues.ts';
import type { RequestHistory } from './request-history.ts';
import { analyseRequests } from './requests.ts';
import { analyseWaits, newWaitHistory, type WaitHistory } from './waits.ts';

/** A result is absent until there are enough measurements for it. */
export type AnalysisResults = Partial<Pick<NodeResults, AnalysedFact>>;

export type NodeAnalysis = {
  readonly requests: Map<UnitName, RequestHistory>;
  readonly logs: LogHistory;
  logReports: LogReports;
  readonly echoes: Echoes;
  readonly knownLines: KnownLineHistory;
  readonly queues: QueueHistory;
  readonly waits: WaitHistory;
  readonly limits: LimitHistory;
  results: AnalysisResults;
};

export const newNodeAnalysis = (): NodeAnalysis => ({
  requests: new Map(),
  logs: newLogHistory(),
  logReports: {},
  echoes: newEchoes(),
  knownLines: newKnownLineHistory(),
  queues: new Map(),
  waits: newWaitHistory(),
  limits: { hits: new Map() },
  results: {},
});

/** Adds the measurement to its history, and returns the result that it replaces, if any. */
const addToHistory = (
  analysis: NodeAnalysis,
  measurement: Measurement,
  context: AnalysisContext,
): AnalysisResults => {
  switch (measurement.kind) {
    case 'requests':
      return { traffic: analyseRequests(analysis.requests, measurement) };
    case 'no-access-logs':
      return { traffic: [] };
    case 'file-lines':
      addFileLines(analysis.logs, measurement);
      addPossibleEchoes(analysis.echoes, measurement.lines);
      return {};
    case 'journal-start':
      unwatchJournals(analysis.logs);
      analysis.logReports = {};
      return {};
    case 'journal-history':
      addJournalHistory(analysis.logs, measurement);
      addPossibleEchoes(analysis.echoes, measurement.lines, true);
      return {};
    case 'journal-lines':
      addJournalLines(analysis.logs, measurement);
      addPossibleEchoes(analysis.echoes, measurement.lines);
      return {};
    case 'journal-summary':
      addSummary(analysis.logs, measurement);
      return {};
    case 'port-check':
      addConnection(analysis.echoes, measurement.unit, measurement.atMs);
      return {};
    case 'logs-read':
      return { logErrors: analyseLogErrors(analysis, measurement, context) };
    case 'known-lines':
      return {};
    case 'log-excerpts':
      return { logSamples: analyseExcerpts(analysis.logs, measurement, context) };
    case 'queues':
      return { queues: analyseQueues(analysis.queues, measurement, context) };
    case 'sockets':
    case 'sockets-unread':
    case 'host-names':
      return { waits: analyseWaits(analysis.waits, measurement, context) };
    case 'limits':
      return { limits: analyseLimits(analysis.limits, measurement, context) };
  }
};

/** Adds one measurement, and returns the latest results of all subjects. */
export const addMeasurement = (
  analysis: NodeAnalysis,
  measurement: Measurement,
  context: AnalysisContext,
): AnalysisResults => {
  addKnownLines(analysis.knownLines, measurement, context);
  const results = addToHistory(analysis, measurement, context);
  const known =
    measurement.kind === 'logs-read' && analyseKnownLines(analysis.knownLines, measurement, context);
  const logErrors = results.logErrors && { ...results.logErrors, ...known };
  analysis.results = { ...analysis.results, ...results, ...(logErrors && { logErrors }) };
  return analysis.results;
};
