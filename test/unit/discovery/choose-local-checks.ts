/** Chooses the checks of known software that listens on one port of this host. */

import { knownSoftware } from '../../../src/config/topology/known-software.ts';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import type { ChosenCheck } from '../../../src/discovery/chosen-check.ts';
import { type DraftService, draftOf } from '../../../src/discovery/draft.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import { recordedShopNodes } from './shop.ts';

export const chooseChecksOnLocalPort = async (
  unit: string,
  port: number,
  fields: Partial<DraftService> = {},
): Promise<readonly ChosenCheck[]> => {
  const etcd = draftOf(recordedShopNodes()).services.find(({ name }) => name === 'etcd');
  const known = knownSoftware(unit);
  if (etcd === undefined || known === undefined) throw new Error(`etcd or ${unit} is not known`);
  const ports = new Map([['node01', [port]]]);
  const service = {
    ...etcd,
    name: 'asked',
    software: known,
    ports,
    localPorts: [],
    peerPorts: [],
    ...fields,
  };
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 5000, clock: systemClock, random: () => 0.5 },
  });
  const location = { node: 'node01', host: '127.0.0.1' };
  const chosen = await chooseChecks(service, location, prober, new AbortController().signal);
  await prober.close();
  return chosen;
};
