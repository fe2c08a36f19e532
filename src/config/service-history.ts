/**
 * Stores what was observed about a cluster's services and cannot be read from the nodes after a fault: which members
 * replicate each other, and where a service ran before a reboot. A missing or invalid file counts as a first run.
 */

import { isDeepStrictEqual } from 'node:util';
import { tryRead } from '../lib/try-read.ts';
import type { ClusterHealth } from '../model/cluster.ts';
import { type ServiceHistory, serviceHistorySchema } from '../model/service-history.ts';
import { saveClusterIdentity } from './identity.ts';
import { ONLY_SELF_AND_ROOT, readSafeText, saveState } from './safe-file.ts';
import type { Config } from './types.ts';

const MAX_KIB = 16 * 1024;

/** Reads the saved history of the cluster's services. Never throws. */
export const readServiceHistory = ({ record }: Pick<Config, 'record'>): readonly ServiceHistory[] => {
  const content = readSafeText(record.historyFile, ONLY_SELF_AND_ROOT, MAX_KIB);
  if (!('text' in content)) return [];
  const parsed = tryRead(() => serviceHistorySchema.array().parse(JSON.parse(content.text)));
  return parsed.ok ? parsed.value : [];
};

type Services = ClusterHealth['services'];

/** Saves the parts of the history that have changed since `previous`. All other parts of the file are kept. */
export const saveServiceHistory = (
  config: Pick<Config, 'record'>,
  current: Services,
  previous?: Services,
): void => {
  if (current === previous) return;
  const changes = [...current.values()].flatMap(({ name, primaries, lastRuns }): ServiceHistory | [] => {
    const old = previous?.get(name);
    const group = primaries?.group ?? [];
    const change = {
      ...(group.length > 0 && !isDeepStrictEqual(group, old?.primaries?.group) && { group }),
      ...(lastRuns && !isDeepStrictEqual(lastRuns, old?.lastRuns) && { lastRuns }),
    };
    return Object.keys(change).length === 0 ? [] : { name, ...change };
  });
  if (changes.length === 0) return;
  const saved = readServiceHistory(config);
  const byName = new Map(saved.map((one) => [one.name, one]));
  for (const change of changes) byName.set(change.name, { ...byName.get(change.name), ...change });
  if (isDeepStrictEqual(saved, [...byName.values()])) return;
  saveClusterIdentity(config);
  saveState(config.record.historyFile, [...byName.values()]);
};
