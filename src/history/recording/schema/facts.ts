/** The schemas for the state in a recording: the facts, the memory between evaluations, and rollouts. */

import * as z from 'zod';
import { DETECTORS } from '../../../diagnose/detectors/list.ts';
import { clockReadingSchema, pushedEventsSchema, sampleSchema } from '../../../model/cluster-schema.ts';
import { type LatestResults, RESULT_NAMES, type ResultName } from '../../../model/collector-results.ts';
import { CLAIMS } from '../../../model/finding.ts';
import { hostHistorySchema } from '../../../model/host.ts';
import { INCIDENT_PHASES } from '../../../model/incident.ts';
import {
  instanceMemorySchema,
  type Memory,
  nodeMemorySchema,
  serviceMemorySchema,
} from '../../../model/memory-schema.ts';
import {
  conditionsSchema,
  nodeResultsSchema,
  recurrenceSchema,
  snapshotSchema,
} from '../../../model/observation.ts';
import { probeResultSchema } from '../../../model/probe-result.ts';
import { roleSchema, rolloutPlanSchema, rolloutStateSchema } from '../../../model/rollout.ts';
import { mapOf, targetSchema } from '../../../model/schema.ts';
import { sshStateSchema } from '../../../model/ssh-state.ts';

const nodes = z.array(z.string());
const number = z.number();
const optionalNumber = number.optional();

/** One check. `results` are its distinct results, and the five fields after it are indexes into that list. */
const checkFactsSchema = z.object({
  results: z.array(probeResultSchema),
  last: optionalNumber,
  lastOk: optionalNumber,
  lastResponse: optionalNumber,
  firstFailure: optionalNumber,
  lastFailure: optionalNumber,
  failuresInRow: number,
  passesInRow: number,
  history: z.array(sampleSchema),
});

/** The demo's recording lacks the results of some collectors. */
const collectorResults = Object.fromEntries(
  RESULT_NAMES.map((name) => [
    name,
    mapOf<string, unknown>(z.string(), nodeResultsSchema.shape[name]).default(() => new Map()),
  ]),
) as unknown as { [Name in ResultName]: z.ZodType<LatestResults[Name]> };

export const factsSchema = z.object({
  startedAtMs: number,
  /** In the order of the topology and its nodes. */
  checks: z.array(checkFactsSchema),
  units: mapOf(z.string(), snapshotSchema),
  clocks: mapOf(z.string(), z.array(clockReadingSchema)),
  connections: mapOf(z.string(), sshStateSchema),
  pushed: mapOf(z.string(), pushedEventsSchema),
  conditions: mapOf(z.string(), conditionsSchema),
  hosts: mapOf(z.string(), hostHistorySchema),
  ...collectorResults,
});

const causeFields = {
  kind: z.enum(DETECTORS.map(({ kind }) => kind)),
  subjects: z.array(z.union([targetSchema, z.object({ kind: z.literal('service'), service: z.string() })])),
  nodes,
  services: z.array(z.string()),
  why: z.string(),
};

const seriesSchema = recurrenceSchema.extend({ ...causeFields, endedMs: optionalNumber });

const incidentSchema = z.object({
  phase: z.enum(INCIDENT_PHASES),
  beganMs: number,
  cause: z.object({ ...causeFields, id: z.string(), where: z.string() }),
  claim: z.enum(CLAIMS).optional(),
  affected: z.array(z.string()),
  unseenMs: optionalNumber,
  repairedMs: optionalNumber,
  readyMs: optionalNumber,
  leftovers: z.array(z.string()).optional(),
  id: number,
  // Older recordings lack these.
  causeIds: z.array(z.string()).default([]),
  isDown: z.boolean().default(false),
  outageEndMs: optionalNumber,
  calmSinceMs: optionalNumber,
});

/** The stored form of `Memory`. */
export const memorySchema = z.object({
  instances: z.array(instanceMemorySchema),
  services: z.array(serviceMemorySchema),
  nodes: z.array(nodeMemorySchema),
  series: z.array(seriesSchema).default([]),
  incident: incidentSchema.optional(),
  dismissedSigns: z.record(z.string(), z.number()).optional(),
  firstFinding: z
    .object({ kind: causeFields.kind, subjects: causeFields.subjects, variant: z.string().optional() })
    .optional(),
} satisfies Record<keyof Memory, z.ZodType>);

export type StoredFacts = z.infer<typeof factsSchema>;
export type StoredCheck = z.infer<typeof checkFactsSchema>;
export type StoredMemory = z.infer<typeof memorySchema>;

/** A rollout of several steps, without their actions. Those are written separately, as is a rollout of one. */
export const rolloutSchema = z.object({
  id: z.string(),
  /** Absent if it was written before. */
  plan: rolloutPlanSchema.optional(),
  state: rolloutStateSchema,
  pendingRequest: z.enum(['pause', 'abort']).optional(),
  steps: z.array(
    z.object({
      /** The index into the steps of the plan. */
      place: number,
      role: roleSchema,
      state: z.enum(['waiting', 'running', 'ended', 'skipped']),
      skipReason: z.string().optional(),
    }),
  ),
  startedAtMs: number,
  endedAtMs: number.optional(),
  message: z.string(),
});

export type StoredRollout = z.infer<typeof rolloutSchema>;
