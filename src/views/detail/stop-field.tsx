/** Sums up in one field what a stop of a unit would do. The what-if page has the details. */

import type { Cascade } from '../../diagnose/what-if/model.ts';
import { useAppState } from '../../hooks/use-store.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { plural, sentenceList } from '../../model/text/durations.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import { whatIfOf } from '../../state/what-if.ts';
import { Field } from '../parts/page.tsx';

/** "flaredb, iam and 3 first-boot steps stop with it."; nearest first. */
const alongText = ({ stops, leftDown }: Cascade): string => {
  const along = stops.filter(({ unit }) => leftDown.includes(unit));
  const services = along.filter(({ kind }) => kind === 'service').map(({ name }) => name);
  const steps = along.length - services.length;
  const words = [...services.toReversed(), ...(steps === 0 ? [] : [plural(steps, 'first-boot step')])];
  if (words.length === 0) return 'Nothing stops with it.';
  return `${sentenceList(words)} ${along.length === 1 ? 'stops' : 'stop'} with it.`;
};

/** Nothing for a unit that does not run. */
export const StopField = ({ instance: { service, node } }: { readonly instance: InstanceState }) => {
  const state = useAppState();
  const { sentence, cascades } = whatIfOf(state, { kind: 'instance', service, node });
  const [cascade] = cascades;
  const known = serviceByName(state.topology, service);
  if (known === undefined || !cascade?.stops.some(({ unit }) => hasUnit(known, unit))) return null;
  return <Field label="if it stops">{`${alongText(cascade)} ${sentence}`}</Field>;
};
