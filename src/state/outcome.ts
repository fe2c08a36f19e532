/** Defines the result of an event, and helpers to build it. */
import type { PlanRequest } from '../model/rollout.ts';
import type { Effect } from './effects.ts';
import { type AppState, topFrame, type Ui, type ViewState } from './state.ts';

/** The new state, the requested effects, and a notice to show. */
export type Outcome = {
  readonly state: AppState;
  readonly effects: readonly Effect[];
  readonly notice?: string;
};

/** The result of a command. A plain state stands for an outcome without effects. */
export type StateChange = AppState | Outcome;

export const outcomeOf = (change: StateChange): Outcome =>
  'effects' in change ? change : { state: change, effects: [] };

export const withEffect = (state: AppState, effect: Effect): Outcome => ({ state, effects: [effect] });

/** Requests an effect that gives the terminal to another program. Keys are ignored until the terminal is back. */
export const withTerminalHandover = (state: AppState, effect: Effect): Outcome =>
  withEffect(withUi(state, { isTerminalHandedOver: true }), effect);

/** Requests a plan, whose arrival opens the confirmation. */
export const withPlanRequest = (state: AppState, request: PlanRequest): Outcome =>
  withEffect(state, { kind: 'plan', request });

export const withUi = (state: AppState, change: Partial<Ui>): AppState => ({
  ...state,
  ui: { ...state.ui, ...change },
});

export const pushView = (state: AppState, frame: ViewState): AppState =>
  withUi(state, { stack: [...state.ui.stack, frame], pageLines: 0 });

/** The stack without its top view. The home view stays. */
export const withoutTop = ({ stack: [home, ...upperViews] }: Ui): Ui['stack'] => [
  home,
  ...upperViews.slice(0, -1),
];

export const replaceTop = (ui: Ui, frame: ViewState): Ui['stack'] =>
  ui.stack.length === 1 ? [frame] : [...withoutTop(ui), frame];

/** Changes the view on the screen, such as its cursor or scroll position. */
export const withTopView = (state: AppState, change: Partial<ViewState>): AppState =>
  withUi(state, { stack: replaceTop(state.ui, { ...topFrame(state.ui), ...change }) });
