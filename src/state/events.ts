/** Defines the events that change the state. */

import type { FleetReport } from '../diagnose/fleet/headline.ts';
import type { OperatorAction } from '../history/incident/operator-actions.ts';
import type { LogBatches } from '../logs/log-types.ts';
import type { Action } from '../model/action.ts';
import type { ClusterEvent, ConsoleLoad, EvaluationOptions } from '../model/cluster.ts';
import type { Inventory } from '../model/inventory.ts';
import type { Observation } from '../model/observation.ts';
import type { RemotePage } from '../model/remote-page.ts';
import type { Rollout, RolloutPlan } from '../model/rollout.ts';
import type { Topology } from '../model/topology.ts';
import type { Command } from './keys/bindings.ts';
import type { MainView } from './main-views.ts';
import type {
  AppState,
  IgnoredKeys,
  Mode,
  Notice,
  NoticeTone,
  PaneTab,
  ResourceId,
  TimedSample,
  Ui,
} from './state.ts';

/** The command or the navigation that a palette entry stands for. */
export type PaletteChoice =
  /** Runs the command as its key would; with `on`, as if that row were selected. */
  | { readonly kind: 'command'; readonly command: Command; readonly on?: ResourceId }
  /** Moves the cursor to this row. */
  | { readonly kind: 'go'; readonly to: ResourceId }
  /** Starts this scenario of the demo. */
  | { readonly kind: 'scenario' | 'cluster'; readonly name: string }
  /** Shows the moment at this time of day, ms since midnight. */
  | { readonly kind: 'travel'; readonly ofDayMs: number };

/** What the operator has clicked on. `scroll` is the first visible row of the list. */
export type ClickTarget =
  | { readonly kind: 'row'; readonly id: ResourceId; readonly scroll: number }
  | { readonly kind: 'log-row'; readonly seq: number }
  | { readonly kind: 'pane-tab'; readonly tab: PaneTab }
  | { readonly kind: 'view'; readonly view: MainView };

/** The parts of the state that a recording holds for one moment. */
type RecordedMoment = Pick<
  AppState,
  'topology' | 'inventory' | 'options' | 'facts' | 'cluster' | 'events' | 'rollouts' | 'nowMs' | 'timeZone'
>;

type LoadedField =
  | 'journals'
  | 'earlierIncident'
  | 'fullDisk'
  | 'unreadableData'
  | 'earlierActions'
  | 'manualActions'
  | 'interrupted'
  | 'unitLists'
  | 'unitLog'
  | 'unitPreview'
  | 'activities'
  | 'versions'
  | 'earlierEvents'
  | 'pastIncidents'
  | 'isReadingPast'
  | 'otherClusters'
  | 'config'
  | 'liveStatus';

/** The time, and this process's own load by then: both decide how old data may be before it counts as stale. */
type TimeAndLoad = { readonly nowMs: number; readonly load?: ConsoleLoad };

export type AppEvent =
  /** One batch of facts. A poll round is one event, so that the screen is drawn once for it. */
  | ({ readonly kind: 'observed'; readonly observations: readonly Observation[] } & TimeAndLoad)
  /** Time has passed: staleness, start-up times and notices are updated. */
  | ({ readonly kind: 'tick' } & TimeAndLoad)
  /** A moment of a recording replaces everything that is known. `isHeld`: it stays until the operator continues. */
  | { readonly kind: 'moment'; readonly moment: RecordedMoment; readonly isHeld: boolean }
  /** The events soon after the shown moment of the past, newest first, and the operators' actions, oldest first. */
  | {
      readonly kind: 'later';
      readonly events: readonly ClusterEvent[];
      readonly operatorActions: readonly OperatorAction[];
    }
  /** Replaces parts of the state that are loaded elsewhere, and that need no new evaluation. */
  | { readonly kind: 'loaded'; readonly data: Partial<Pick<AppState, LoadedField>> }
  /** Adds samples from before the console's start to the graphs. */
  | { readonly kind: 'past-samples'; readonly samples: readonly TimedSample[] }
  /** Carries the view, cursor and filter in `ui` over when the screen switches between the past and the present. */
  | { readonly kind: 'copy-view-settings'; readonly ui: Ui }
  | { readonly kind: 'fleet'; readonly report: FleetReport }
  | { readonly kind: 'action'; readonly action: Action }
  | { readonly kind: 'rollout'; readonly rollout: Rollout }
  /** The result of the effect `plan`: opens the confirmation. */
  | {
      readonly kind: 'planned';
      readonly plan: RolloutPlan;
      /** Recent actions of others on the same targets, as sentences. */
      readonly recent?: readonly string[];
    }
  /** A new plan in place of one that no longer holds; `of` is the plan that the dialog shows. */
  | { readonly kind: 'replanned'; readonly of: RolloutPlan; readonly plan: RolloutPlan }
  /** As `recent` in `planned`, now including what the nodes of the dialog's plan report. */
  | { readonly kind: 'recent'; readonly plan: RolloutPlan; readonly recent: readonly string[] }
  /** Lines for the logs view, and the status of their nodes. */
  | { readonly kind: 'logs'; readonly update: LogBatches }
  /** The result of the effect `read-remote-page`. */
  | { readonly kind: 'remote-page'; readonly remotePage: RemotePage }
  /** A new configuration applies from now on. */
  | {
      readonly kind: 'configured';
      readonly topology: Topology;
      readonly inventory: Inventory;
      readonly options: EvaluationOptions;
      readonly mode: Mode;
    }
  | { readonly kind: 'notice'; readonly text: string; readonly tone: NoticeTone }
  /** Removes this notice. A paused recording needs this, because it has no `tick` that would expire the notice. */
  | { readonly kind: 'notice-expired'; readonly notice: Notice }
  /**
   * The effect `shell`, `log-in`, `page` or `suspend` has ended, and the screen has the terminal again. `isSudden`: the user may
   * still be typing into the program that ended.
   */
  | { readonly kind: 'returned'; readonly isSudden?: boolean }
  | { readonly kind: 'dialog-warning'; readonly text: string }
  /** The keyboard has been quiet for as long as the state requires (`pendingQuietWait`), counted from the last draw. */
  | { readonly kind: 'quiet' }
  /** The nodes are being polled to verify the plan of the open confirmation, or that poll has ended. */
  | {
      readonly kind: 'plan-verifying';
      readonly awaitsNodes: boolean;
      readonly uncheckedNodes?: readonly string[];
    }
  /** The previous Esc was the first byte of another key; `before` is the state before that Esc. */
  | { readonly kind: 'esc-undone'; readonly before: AppState }
  /** The confirmation was answered with no, or by a key that is no answer; in that case `notice` says so. */
  | { readonly kind: 'declined'; readonly ignored: IgnoredKeys | undefined; readonly notice?: string }
  | { readonly kind: 'resized'; readonly bodyRows: number }
  /** Sets `Ui.pageLines`. */
  | { readonly kind: 'measured'; readonly lines: number }
  /** Sets `Ui.unreadable`. */
  | { readonly kind: 'unreadable'; readonly reason: string | undefined }
  | { readonly kind: 'command'; readonly command: Command }
  /** Moves the palette's cursor to this entry. */
  | { readonly kind: 'palette-at'; readonly id: string }
  /** Replaces the palette's text with an earlier choice. */
  | { readonly kind: 'palette-recall'; readonly text: string }
  /** `text` is that of the entry, for the history. */
  | { readonly kind: 'chosen'; readonly choice: PaletteChoice; readonly text?: string }
  | { readonly kind: 'clicked'; readonly target: ClickTarget }
  | { readonly kind: 'wheel'; readonly direction: 1 | -1 }
  /** A key was pressed that is off now; `reason` says why. */
  | { readonly kind: 'refused'; readonly reason: string; readonly ignored?: IgnoredKeys }
  /** Typed text for the open input or dialog, without control characters. */
  | { readonly kind: 'text'; readonly text: string };

export type EventOf<Kind extends AppEvent['kind']> = Extract<AppEvent, { readonly kind: Kind }>;
