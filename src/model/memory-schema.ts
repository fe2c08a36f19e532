/**
 * Defines what one evaluation of a cluster remembers for the next. Everything else follows from the facts. A recording
 * stores this value, so a past moment is evaluated as it was live. Times are ms since the epoch.
 */

import * as z from 'zod';
import {
  managedPlacementSchema,
  memberRoleSchema,
  primariesSchema,
  quorumSchema,
  replicaSchema,
  verdictSchema,
} from './cluster-schema.ts';
import type { FaultSeries } from './fault-series.ts';
import type { Finding } from './finding.ts';
import type { DismissedSigns, IdentifiedIncident } from './incident.ts';
import type { InstanceId, NodeName } from './inventory.ts';
import { instanceIdSchema, type Shape } from './schema.ts';
import { lastRunSchema } from './service-history.ts';
import type { ServiceName } from './topology.ts';

const optionalNumber = z.number().optional();
/** The verdict before the findings are added, and when it began. */
const verdictFields = { verdict: verdictSchema, sinceMs: z.number() };

/** `InstanceState` describes the fields. */
export const instanceMemorySchema = z.object({
  ...verdictFields,
  id: instanceIdSchema,
  downSinceMs: optionalNumber,
  memberRole: memberRoleSchema.optional(),
  fixedRole: z.enum(['primary', 'standby']).optional(),
  roleSinceMs: optionalNumber,
  clusterSize: optionalNumber,
  replica: replicaSchema.optional(),
  healthyRunStartMs: optionalNumber,
  wasNeverEnabled: z.boolean().optional(),
  isRetired: z.boolean().optional(),
});

/** `ServiceState` describes the fields. */
export const serviceMemorySchema = z.object({
  ...verdictFields,
  name: z.string(),
  quorum: quorumSchema.optional(),
  lastLeader: z.string().optional(),
  primaries: primariesSchema.optional(),
  lastRuns: z.array(lastRunSchema).optional(),
  placed: managedPlacementSchema.optional(),
});

const stepMemorySchema = z.object({
  unit: z.string(),
  state: z.enum(['failed', 'late', 'not-started', 'held']),
  sinceMs: z.number(),
});

/** `NodeState` describes the fields. */
export const nodeMemorySchema = z.object({
  ...verdictFields,
  name: z.string(),
  reachable: z.boolean(),
  power: z.enum(['stopping', 'booting']).optional(),
  wokeMs: optionalNumber,
  refusingSinceMs: optionalNumber,
  steps: z.array(stepMemorySchema),
});

export type InstanceMemory = Shape<typeof instanceMemorySchema>;
export type ServiceMemory = Shape<typeof serviceMemorySchema>;
export type NodeMemory = Shape<typeof nodeMemorySchema>;

export type Memory = {
  readonly instances: ReadonlyMap<InstanceId, InstanceMemory>;
  readonly services: ReadonlyMap<ServiceName, ServiceMemory>;
  readonly nodes: ReadonlyMap<NodeName, NodeMemory>;
  /** The faults of the last minutes, by which one that recurs is recognised. */
  readonly series: readonly FaultSeries[];
  readonly incident?: IdentifiedIncident;
  readonly dismissedSigns?: DismissedSigns;
  /** The finding in the headline. */
  readonly firstFinding?: Pick<Finding, 'kind' | 'variant' | 'subjects'>;
};
