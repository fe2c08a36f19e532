/**
 * Spares `status` the search on a cluster that was found healthy a short while ago, and has the same units and ports
 * now. What is recalled can only say "healthy" again: at any fault, the nodes are searched.
 */

import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { tryRead } from '../../lib/try-read.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { CheckSpec } from '../../model/topology.ts';
import type { Link } from '../../observe/ssh/types.ts';
import { waitAtMost } from '../../observe/ssh/wait.ts';
import { type Environment, memoryDirectory } from '../paths.ts';
import { NO_OTHERS, readSafeText, saveState } from '../safe-file.ts';
import { portSchema } from '../topology/fields.ts';
import { allSoftware } from '../topology/known.ts';
import { topologyFrom } from '../topology/load.ts';
import { checkSchema } from '../topology/schema.ts';
import type { ChosenCheck } from './choose-checks.ts';
import { type Discovered, UNNAMED } from './describe.ts';
import { answerOf, OTHERS_MS } from './discover.ts';
import { isHarmless } from './memory.ts';
import { fingerprintQuestion, parseFingerprint } from './node-answers.ts';
import { type DiscoveryResult, gapsIn, nodeEntries, topologyText } from './write-files.ts';

/** A program may get a better health page without a new unit or port. */
const KEPT_MS = 3_600_000;

const recalledSchema = z.object({
  foundMs: z.number(),
  /** Of the services and ports of all nodes. */
  hash: z.string(),
  topology: z.unknown(),
  nodes: z.array(
    z.object({
      name: z.string(),
      services: z.array(z.string()),
      ports: z.array(z.tuple([portSchema, portSchema])),
    }),
  ),
});

const hashOf = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex');

const mayRecall = (spec: CheckSpec): boolean =>
  isHarmless(spec, () =>
    allSoftware()
      .flatMap(({ checks }) => checks.filter(({ kind }) => kind === spec.kind))
      .map((known) => checkSchema.parse(known)),
  );

/**
 * A later search would hardly choose others. That does not hold for a check that is off until the operator follows an
 * advice, or for a bare port, whose program may still be warming up. No command is recalled.
 */
const areSettled = (chosen: readonly ChosenCheck[]): boolean =>
  chosen.every(({ check, isOff, isGuess }) => !isOff && !isGuess && check.kind !== 'command') &&
  (chosen.length === 0 || chosen.some(({ check }) => check.kind !== 'tcp'));

export type Recall = {
  /** Undefined if nothing is kept. It may be outdated unless it `holds`. */
  readonly discovered: Discovered | undefined;
  /** Resolves with true if the nodes have the units and ports of `discovered`. Never rejects. */
  readonly holds: Promise<boolean>;
  /** To be called with what a search has found on a healthy cluster. */
  readonly keep: (found: DiscoveryResult) => Promise<void>;
  readonly forget: () => void;
};

type RecallOptions = {
  readonly nodes: readonly NodeName[];
  readonly link: (node: NodeName) => Link | undefined;
  /** All else that a search depends on, as JSON. */
  readonly settings: unknown;
  readonly environment: Environment;
  /** Some checks send one. A secret goes only to a port that is known to be the same as before. */
  readonly hasSecrets: boolean;
  readonly nowMs: number;
  readonly signal: AbortSignal;
};

/** Asks each node one short question, and waits for the answers only if it `hasSecrets`. Never rejects. */
export const recall = async (options: RecallOptions): Promise<Recall> => {
  const { nodes, link, settings, environment, hasSecrets, nowMs, signal } = options;
  const name = hashOf([nodes, settings, allSoftware()]).slice(0, 32);
  const file = join(memoryDirectory(environment), `${name}.healthy.json`);
  const answers = nodes.map((node) => answerOf(link(node), fingerprintQuestion, parseFingerprint, signal));
  const hash = Promise.all(answers).then((all) => (all.includes(undefined) ? undefined : hashOf(all)));
  const read = readSafeText(file, NO_OTHERS);
  const kept = tryRead(() => {
    if (!('text' in read)) return undefined;
    const { foundMs, topology: data, ...rest } = recalledSchema.parse(JSON.parse(read.text));
    const topology = foundMs <= nowMs && nowMs - foundMs < KEPT_MS ? topologyFrom(data) : undefined;
    const isSafe = topology?.services.every(({ checks }) => checks.every(mayRecall));
    return topology && isSafe ? { ...rest, topology } : undefined;
  });
  const known = kept.ok ? kept.value : undefined;
  const compare = async (): Promise<boolean> => {
    // A dead node must not hold up the search.
    if (!known || (await waitAtMost(Promise.race(answers), OTHERS_MS, signal)).kind !== 'value') return false;
    const now = await waitAtMost(hash, OTHERS_MS, signal);
    return now.kind === 'value' && now.value === known.hash;
  };
  const holds = compare();
  const usable = !hasSecrets || (await holds) ? known : undefined;
  return {
    discovered: usable && {
      topology: { ...usable.topology, isFound: true },
      nodes: usable.nodes.map(({ ports, ...node }) => ({
        ...node,
        ...(ports.length > 0 && { ports: new Map(ports) }),
      })),
    },
    holds,
    keep: async (found) => {
      const isSettled = [...found.checks.values()].every(areSettled);
      if (!isSettled || gapsIn(found).length > 0 || 'fault' in read || (await hash) === undefined) return;
      saveState(file, {
        foundMs: nowMs,
        hash: await hash,
        topology: parse(topologyText(found, UNNAMED)),
        nodes: nodeEntries(found).map(({ name, services, ports = [] }) => ({
          name,
          services,
          ports: [...ports],
        })),
      });
    },
    forget: () => void tryRead(() => rmSync(file, { force: true })),
  };
};
