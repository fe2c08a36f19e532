/** Runs the entry chosen in the palette, through the same commands that keys send. */
import type { Choice, Command } from './events.ts';
import { goTo } from './jump.ts';
import { type Outcome, withoutEffects, withUi } from './outcome.ts';
import { back, push } from './stack.ts';
import { type AppState, frameOf, type ResourceId, topFrame } from './state.ts';
import { runCommand } from './ui-reduce.ts';

/** The state with the detail page of `id` on top: commands then apply to `id`. */
export const withDetailOf = (state: AppState, id: ResourceId): AppState => push(state, frameOf('detail', id));

/** Runs the command as if `id` were selected. The detail page that this takes is removed from the stack afterwards. */
const runOn = (state: AppState, command: Command, id: ResourceId): Outcome => {
  // Only one log is read at a time: a second one replaces the first.
  const from = topFrame(state.ui).view === 'logs' ? back(state) : state;
  const outcome = runCommand(withDetailOf(from, id), command);
  const [first, ...rest] = outcome.state.ui.stack;
  const depth = from.ui.stack.length;
  const stack = [first, ...rest.filter((_, index) => index + 1 !== depth)] as const;
  const isBack = stack.length === depth;
  return {
    ...outcome,
    state: withUi(outcome.state, { stack, ...(isBack ? { pageLines: from.ui.pageLines } : {}) }),
  };
};

export const runChoice = (state: AppState, choice: Choice): Outcome => {
  const closed = withUi(state, { palette: undefined });
  switch (choice.kind) {
    case 'travel':
      return { state: closed, effects: [{ kind: 'travel', to: { ofDayMs: choice.ofDayMs } }] };
    case 'go':
      return withoutEffects(goTo(closed, choice.to));
    case 'command':
      return choice.on === undefined
        ? runCommand(closed, choice.command)
        : runOn(closed, choice.command, choice.on);
    default:
      return choice satisfies never;
  }
};
