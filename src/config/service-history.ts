/**
 * Stores what was observed about a cluster's services and cannot be read from the nodes after a fault: which members
 * replicate each other, and where a service ran before a reboot.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ClusterHealth } from '../model/cluster.ts';
import { type ServiceHistory, serviceHistorySchema } from '../model/service-history.ts';
import { saveClusterIdentity } from './identity.ts';
import { jsonFormat, openStateFile } from './state-file.ts';
import type { Config } from './types.ts';

/** The fields that a later version adds to a service are kept. */
const FORMAT = jsonFormat<readonly ServiceHistory[]>('history', serviceHistorySchema.loose().array(), {
  maxKib: 16 * 1024,
});

/** Reads the saved history of the cluster's services. Never throws. */
export const readServiceHistory = ({ record }: Pick<Config, 'record'>): readonly ServiceHistory[] =>
  openStateFile(record.historyFile, FORMAT).value ?? [];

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
  const { value: saved = [], save } = openStateFile(config.record.historyFile, FORMAT);
  const byName = new Map(saved.map((one) => [one.name, one]));
  for (const change of changes) byName.set(change.name, { ...byName.get(change.name), ...change });
  if (isDeepStrictEqual(saved, [...byName.values()])) return;
  saveClusterIdentity(config);
  save([...byName.values()]);
};
