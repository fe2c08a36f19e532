/**
 * Translates the fields of earlier releases that have another name or place today. Each function gets a value that has
 * not been validated, and returns any other value unchanged. Pure.
 */

import { isJsonObject } from '../../model/json.ts';

/** An incident used to be identified by the time at which it began. */
export const migrateEvent = (event: unknown): unknown =>
  isJsonObject(event) && 'incidentBeganMs' in event ? { incidentId: event.incidentBeganMs, ...event } : event;

/** The incident gets the same id as its events. */
export const migrateMemory = (memory: unknown): unknown =>
  isJsonObject(memory) && isJsonObject(memory.incident)
    ? { ...memory, incident: { id: memory.incident.beganMs, ...memory.incident } }
    : memory;

const isOrdinaryLine = (error: unknown): error is Readonly<Record<string, unknown>> =>
  isJsonObject(error) && error.isOrdinary === true;

/** New lines that are no errors used to be listed among the errors. Their number was not stored. */
const migrateLogErrors = (result: unknown): unknown => {
  if (!isJsonObject(result) || !Array.isArray(result.errors) || !result.errors.some(isOrdinaryLine))
    return result;
  return {
    ...result,
    errors: result.errors.filter((error) => !isOrdinaryLine(error)),
    newLines: result.errors.filter(isOrdinaryLine).map((line) => ({ ...line, atMs: line.sinceMs, count: 1 })),
  };
};

export const migrateObservation = (observation: unknown): unknown =>
  isJsonObject(observation) && observation.kind === 'logErrors'
    ? { ...observation, response: migrateLogErrors(observation.response) }
    : observation;

export const migrateFacts = (facts: unknown): unknown => {
  if (!isJsonObject(facts) || !Array.isArray(facts.logErrors)) return facts;
  const logErrors = facts.logErrors.map((pair: unknown) =>
    Array.isArray(pair) ? [pair[0], migrateLogErrors(pair[1])] : pair,
  );
  return { ...facts, logErrors };
};
