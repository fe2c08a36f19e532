/** Derives the options for checking and evaluating the cluster from the configuration. */

import { STORED_DATA, type UnreadableFiles } from '../lib/unreadable-data.ts';
import type { EvaluationOptions } from '../model/cluster.ts';
import type { TimeZone } from '../model/text/time-zone.ts';
import { readServiceHistory } from './service-history.ts';
import type { Config } from './types.ts';

/**
 * How long a silent service is not yet considered down while the first systemd snapshot is awaited. A first ssh
 * connection takes a second or two, and a few more to a node that is still booting.
 */
const FIRST_POLL_MS = 10_000;
const CERTIFICATE_WARN_MS = 14 * 86_400_000;

const unreadableOption = (unreadable: UnreadableFiles | undefined): Pick<EvaluationOptions, 'unreadable'> => {
  const names = new Set(
    unreadable?.list().flatMap(({ data }) => (STORED_DATA[data].guardsActions ? STORED_DATA[data].name : [])),
  );
  return names.size === 0 ? {} : { unreadable: [...names] };
};

export const evaluationOptionsOf = (
  config: Config,
  timeZone?: TimeZone,
  unreadable?: UnreadableFiles,
): EvaluationOptions => ({
  ...config.poll,
  ...(timeZone !== undefined && { timeZone }),
  history: readServiceHistory(config),
  // Reading the history may have added to this list.
  ...unreadableOption(unreadable),
  firstPollMs: FIRST_POLL_MS,
  certificateWarnMs: CERTIFICATE_WARN_MS,
  ...(config.ignoredUnits.length > 0 && { ignoredUnits: config.ignoredUnits }),
  ...(config.clusterFlags && { clusterFlags: config.clusterFlags }),
});

export const probeOptionsOf = ({ tls, credentials, poll: { timeoutMs } }: Config) => ({
  tls,
  credentials,
  timeoutMs,
});
