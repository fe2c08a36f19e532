/** Defines the contents of a trace. README.md in this folder describes the format. All times are ms since the epoch. */

import * as z from 'zod';
import { planSchema } from '../../src/model/action.ts';
import { evaluationOptionsSchema } from '../../src/model/cluster-schema.ts';
import { type AnalysedFact, isAnalysedFact } from '../../src/model/collector-results.ts';
import { inventorySchema } from '../../src/model/inventory-schema.ts';
import { measurementSchema } from '../../src/model/measurement-schema.ts';
import { observationSchema, snapshotSchema } from '../../src/model/observation.ts';
import type { Shape } from '../../src/model/schema.ts';
import { topologySchema } from '../../src/model/topology-schema.ts';

const number = z.number();

export const entrySchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('configured'),
    atMs: number,
    options: evaluationOptionsSchema,
    /** Both are absent if they have not changed. */
    topology: topologySchema.optional(),
    inventory: inventorySchema.optional(),
  }),
  z.object({ kind: z.literal('measured'), node: z.string(), measurement: measurementSchema }),
  z.object({
    kind: z.literal('collected'),
    node: z.string(),
    collector: z.custom<AnalysedFact>(isAnalysedFact),
  }),
  z.object({
    kind: z.literal('evaluated'),
    atMs: number,
    load: z.object({ lateShare: number, lateMs: number, behindMs: number, cpuShare: number }).optional(),
    observations: z.array(observationSchema),
  }),
  /** The verification of an action begins. `beforeMs` is the time of the evaluation with which it compares. */
  z.object({
    kind: z.literal('sent'),
    plan: planSchema,
    atMs: number,
    beganMs: number,
    beforeMs: number,
    sentAtMs: number,
    sinceMs: number,
    snapshotBefore: snapshotSchema.optional(),
    lostResult: z.object({ why: z.string(), timedOut: z.boolean(), exitCode: number.optional() }).optional(),
    isStep: z.boolean(),
    canaryMs: number.optional(),
  }),
  z.object({ kind: z.literal('verified'), outcome: z.string(), message: z.string() }),
]);
export type Entry = Shape<typeof entrySchema>;

export const truthSchema = z.strictObject({
  cluster: z.string(),
  /** The correct diagnosis, for the reader. */
  diagnosis: z.string(),
  /** The places of the fault, written as in an incident's script. There are none if nothing is broken. */
  causes: z.array(z.string()),
  distractions: z.array(z.string()),
  /** A pattern for the decisive evidence. */
  evidence: z.string().optional(),
});
/** What really happened. People write this, so it is kept in a readable file of its own. */
export type Truth = Shape<typeof truthSchema>;

const spanSchema = z.object({ fromMs: number, toMs: number });

export const timelineSchema = z.object({
  /** When the fault, the harmless event or the boot was brought about. */
  event: spanSchema.optional(),
  repair: spanSchema.optional(),
  attempts: z.array(spanSchema.extend({ hasWorked: z.boolean() })),
  /** The five-minute load average of the machine at the end, for each core. */
  load: number,
});
export type Timeline = Shape<typeof timelineSchema>;

export type Trace = {
  readonly truth: Truth;
  readonly timeline: Timeline;
  readonly entries: readonly Entry[];
};
