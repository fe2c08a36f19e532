/** Renders the page of a first-boot step on one node: its state, what it waits for, and what waits for it. */
import { unitLabel } from '../../core/actions/action-name.ts';
import type { BootEntry } from '../../core/first-boot/model.ts';
import type { ActionTarget } from '../../core/model/action.ts';
import { formatTook } from '../../core/text/durations.ts';
import { requiredBy, stepByName } from '../../core/topology/graph.ts';
import { bootOf } from '../../store/boot.ts';
import type { AppState } from '../../store/state.ts';
import { bootTone, bootVerdict } from '../first-boot/boot-words.ts';
import { type Line, spacer, span } from '../paint.ts';
import type { Viewport } from '../renderer.ts';
import type { Theme } from '../theme.ts';
import { unitDriftLines } from './drift-section.ts';
import { unitLog } from './log-section.ts';
import { labelled, labelledLine, section } from './page.ts';

type Page = { readonly title: Line; readonly lines: readonly Line[] };

const bootMark = (state: BootEntry['state'], theme: Theme) => {
  const verdict = bootVerdict(state);
  return span(verdict === undefined ? theme.symbols.dot : theme.glyph(verdict), bootTone(state));
};

const timeText = ({ elapsedMs, documentedMs }: BootEntry): string =>
  [
    elapsedMs === undefined ? '' : formatTook(elapsedMs),
    documentedMs === undefined ? '' : `documented ${formatTook(documentedMs)}`,
  ]
    .filter((part) => part !== '')
    .join(', ');

/** Undefined when the node has no such step. */
export const stepPage = (
  state: AppState,
  target: Extract<ActionTarget, { readonly kind: 'step' }>,
  { columns }: Viewport,
  theme: Theme,
): Page | undefined => {
  const step = stepByName(state.topology, target.step);
  const boot = bootOf(state).nodes.find((one) => one.node === target.node);
  const entryOf = (unit: string): BootEntry | undefined => boot?.entries.find((one) => one.unit === unit);
  const entry = step && entryOf(step.unit);
  if (step === undefined || entry === undefined) return undefined;
  const relation = (label: string, units: readonly string[]): readonly Line[] =>
    units.flatMap((unit, index): Line[] => {
      const other = entryOf(unit);
      if (other === undefined) return [];
      const words = other.state === 'done' ? '' : other.words || other.state;
      return [
        labelledLine(index === 0 ? label : '', [
          bootMark(other.state, theme),
          spacer(1),
          span(other.name),
          ...(words === '' ? [] : [spacer(2), span(words, bootTone(other.state))]),
        ]),
      ];
    });
  const required = requiredBy(state.topology, step.unit);
  return {
    title: [
      spacer(1),
      span(`${step.name} on ${target.node}`, 'strong'),
      spacer(2),
      bootMark(entry.state, theme),
      spacer(1),
      span(entry.state, bootTone(entry.state)),
    ],
    lines: [
      ...labelled('state', entry.words, columns, entry.state === 'done' ? 'plain' : bootTone(entry.state)),
      ...labelled('took', timeText(entry), columns),
      ...labelled('is', `${step.title}, a first-boot step`, columns),
      ...step.does.flatMap((text, index) => labelled(index === 0 ? 'does' : '', text, columns)),
      ...labelled('unit', `${step.unit}, type ${step.type}`, columns),
      ...unitLog(state, target.node, step.unit, columns),
      ...section('Depends'),
      ...relation('requires', step.requires),
      ...relation('required by', required),
      ...labelled(
        'comes after',
        step.after
          .filter((unit) => !step.requires.includes(unit))
          .map(unitLabel)
          .join(', '),
        columns,
      ),
      ...unitDriftLines(state, step.unit, target.node, columns),
    ],
  };
};
