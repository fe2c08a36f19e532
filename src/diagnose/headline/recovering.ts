/** Names what recovers, and from what, while a lost service is back and those that need it have not noticed yet. */

import { sentenceList } from '../../model/text/durations.ts';
import { firstThatFits } from '../../model/text/fit-line.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { toldBy } from '../causes/cause-candidate.ts';
import type { HeadlineCandidate } from '../causes/headline-candidate.ts';
import { shortText } from '../reasons/text.ts';

/** "etcd is back, and Patroni is recovering: no leader." Undefined if one of the causes has nothing to do with that. */
export const recoveringLine = (topology: Topology, { causes }: HeadlineCandidate): string | undefined => {
  const [after, ...others] = new Set(causes.map((cause) => cause.after));
  if (after === undefined || others.length > 0) return undefined;
  const titleOf = (name: ServiceName): string => serviceByName(topology, name)?.title ?? name;
  const titles = [...new Set(causes.flatMap(({ services }) => services))].map(titleOf);
  const isStarting = causes.every(({ kind }) => kind === 'starting');
  const does = `${titles.length === 1 ? 'is' : 'are'} ${isStarting ? 'starting' : 'recovering'}`;
  const [cause, ...more] = causes;
  const why = isStarting || more.length > 0 ? '' : shortText(toldBy(cause?.reason));
  const back = `${titleOf(after)} is back, and`;
  return firstThatFits([
    ...(why === '' ? [] : [`${back} ${sentenceList(titles)} ${does}: ${why}.`]),
    `${back} ${sentenceList(titles)} ${does}.`,
    `${back} ${titles.length} services ${does}.`,
  ]);
};
