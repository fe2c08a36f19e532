/** Explains why an instance is unhealthy, from the symptom back to the root cause. A root cause lists its symptoms. */
import { evidenceOf } from '../../core/causes/evidence.ts';
import { explainsText, isAgeUnknown, uncertaintySeconds } from '../../core/causes/words.ts';
import type { RootCause } from '../../core/model/cause.ts';
import type { InstanceState } from '../../core/model/cluster.ts';
import { reasonText } from '../../core/reason/text.ts';
import { formatClock } from '../../core/text/durations.ts';
import { type AppState, shown } from '../../store/state.ts';
import { type Line, spacer, span } from '../paint.ts';
import { wrap } from '../text.ts';
import type { Theme } from '../theme.ts';
import { labelled, paragraph, section } from './page.ts';

const changedText = (cause: RootCause, state: AppState): string => {
  const { changed } = cause;
  const { utcOffsetMinutes } = state;
  const { facts } = shown(state);
  return isAgeUnknown(cause, facts)
    ? `before ${formatClock(facts.startedAtMs, utcOffsetMinutes)}`
    : `${formatClock((changed.fromMs + changed.toMs) / 2, utcOffsetMinutes)} ± ${uncertaintySeconds(changed)} s`;
};

/** Facts that contradict each other, even if nothing is wrong. */
const contradictionLines = (state: AppState, instance: InstanceState, columns: number): readonly Line[] =>
  shown(state)
    .cluster.contradictions.filter(({ instances }) => instances.includes(instance.id))
    .flatMap(({ words }) => paragraph(`${words}.`, columns, 'degraded'));

const chainLines = (
  state: AppState,
  instance: InstanceState,
  columns: number,
  theme: Theme,
): readonly Line[] => {
  const { cluster, facts } = shown(state);
  const chain = evidenceOf({ topology: state.topology, cluster, facts }, instance.id);
  // A root cause on its own would only repeat the instance's state.
  if (chain.length === 1 && chain[0]?.words === reasonText(instance.reason)) return [];
  const mark = theme.symbols.because;
  const indent = mark.length + 1;
  return chain.flatMap(({ subject, words, cause }, index) =>
    wrap(`${subject}: ${words}`, columns - indent - 3).map(
      (text, line): Line => [
        spacer(2),
        index > 0 && line === 0 ? span(mark, 'faint') : spacer(mark.length),
        spacer(1),
        span(text, cause === undefined ? 'plain' : 'down'),
      ],
    ),
  );
};

/** Empty for a healthy instance without contradictions. */
export const whySection = (
  state: AppState,
  instance: InstanceState,
  columns: number,
  theme: Theme,
): readonly Line[] => {
  const cause = shown(state).cluster.causes.find(({ id }) => id === instance.because);
  const lines = [
    ...chainLines(state, instance, columns, theme),
    ...(cause?.subjects.includes(instance.id) === true
      ? [
          ...labelled('explains', explainsText(cause), columns),
          ...labelled('changed', changedText(cause, state), columns),
        ]
      : []),
    ...contradictionLines(state, instance, columns),
  ];
  return lines.length === 0 ? [] : [...section('Why'), ...lines];
};
