/** Connects the remembered certificates of a watch to the snapshots of its nodes, and to their state file. */

import { dirname, join } from 'node:path';
import * as z from 'zod';
import { jsonFormat, openStateFile } from '../config/state-file.ts';
import type { Config } from '../config/types.ts';
import type { Clock } from '../lib/clock.ts';
import type { CheckTarget } from '../model/inventory.ts';
import { isJsonObject } from '../model/json.ts';
import { serviceByName } from '../model/topology/graph.ts';
import { elapsedOnNode, unitIn } from '../model/unit-state.ts';
import {
  type CertificateEntries,
  createKnownCertificates,
  type KnownCertificates,
} from '../observe/poll/known-certificates.ts';
import type { NodeCollector } from '../observe/poll/node-collector.ts';

const resultSchema = z.custom<CertificateEntries[number][1]>(
  (value) =>
    isJsonObject(value) &&
    (value.ok === true || isJsonObject(value.failure)) &&
    isJsonObject(value.phases) &&
    (value.certificate === undefined || isJsonObject(value.certificate)),
);
const entriesSchema: z.ZodType<CertificateEntries> = z.array(z.tuple([z.string(), resultSchema]));
const FORMAT = jsonFormat('certificates', entriesSchema, { maxKib: 16 * 1024 });

export const knownCertificatesOf = (
  { topology, inventory, record }: Config,
  nodes: readonly NodeCollector[],
  clock: Clock,
): KnownCertificates => {
  const collectorsByNode = new Map(nodes.map((one) => [one.node.name, one]));
  const serviceOf = ({ service }: CheckTarget) => serviceByName(topology, service);
  return createKnownCertificates({
    clock,
    openStore: () => openStateFile(join(dirname(record.historyFile), `${inventory.id}.certificates`), FORMAT),
    serviceOf,
    unchangedMs: (target) => {
      const snapshot = collectorsByNode.get(target.node)?.lastSnapshot();
      const unit = unitIn(snapshot, serviceOf(target)?.unit ?? '');
      return snapshot && elapsedOnNode(snapshot, unit?.stateChangeMs, clock.now());
    },
  });
};
