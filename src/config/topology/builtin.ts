/**
 * Provides PlasmaCloud's topology without parsing YAML at start-up: the JSON is generated from plasmacloud.yaml, which
 * is checked at that time.
 */
import type { Topology } from '../../model/topology.ts';
import generated from './plasmacloud.generated.json' with { type: 'json' };

export const builtinTopology = (): Topology =>
  // TypeScript types the values in a JSON module as plain strings. scripts/generate-topology.ts wrote this file from a
  // Topology, so the cast is safe.
  generated as unknown as Topology;
