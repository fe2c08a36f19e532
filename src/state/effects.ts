/** Defines the effects: the I/O that the store asks the rest of the program to do. */

import type { NewsEntry } from '../history/news-entry.ts';
import type { LogPart, LogRequest } from '../logs/log-types.ts';
import type { Cluster } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { MaintenanceRequest } from '../model/maintenance-schema.ts';
import type { RemotePageRequest } from '../model/remote-page.ts';
import type { PlanRequest, RolloutPlan } from '../model/rollout.ts';

/**
 * A moment to show. `incident-start`: the start of the current incident, or else of the previous one. `beforeMs`: the last
 * moment before this time, in ms since the epoch. `ofDayMs`: a time of day, in ms since midnight.
 */
export type TravelDestination =
  | 'previous-change'
  | 'next-change'
  | 'incident-start'
  | 'now'
  | { readonly beforeMs: number }
  | { readonly ofDayMs: number };

export type Effect =
  /** Shows another moment of the recording, or now; a moment is answered with `moment`. */
  | { readonly kind: 'travel'; readonly to: TravelDestination }
  /** Reads what happened before the console was opened from the nodes' journals; answered with `loaded`. */
  | { readonly kind: 'read-journals' }
  /** Watches this node directly from now on; answered with `configured`. */
  | { readonly kind: 'watch-node'; readonly node: NodeName }
  /** Reads this unwatched unit once, and opens the confirmation of the command on its row. */
  | {
      readonly kind: 'preview-unit';
      readonly unit: string;
      readonly nodes: readonly NodeName[];
      readonly command: string;
    }
  /** Watches this unit from now on, and then runs the confirmed plan. */
  | {
      readonly kind: 'watch-and-run';
      readonly unit: string;
      readonly nodes: readonly NodeName[];
      readonly plan: RolloutPlan;
      readonly reason?: string;
    }
  | { readonly kind: 'quit' }
  /** Closes the console, and opens a new one on the cluster of this name. */
  | { readonly kind: 'switch-cluster'; readonly name: string }
  /** Replaces the demo's cluster by that of another scenario. */
  | { readonly kind: 'start-scenario'; readonly name: string }
  /** Stops the process, and gives the terminal to the shell until the shell continues it; answered with `returned`. */
  | { readonly kind: 'suspend' }
  /** Makes a plan from the live cluster; answered with the event `planned`. */
  | { readonly kind: 'plan'; readonly request: PlanRequest }
  /** `reason`: typed by the operator, where one is required. `outputPage` gets the output of an ad hoc command. */
  | {
      readonly kind: 'run-plan';
      readonly plan: RolloutPlan;
      readonly reason?: string;
      readonly outputPage?: RemotePageRequest;
    }
  /** Writes the start or the end of maintenance to the audit, from which it is read back as a fact. */
  | { readonly kind: 'maintenance'; readonly request: MaintenanceRequest }
  | { readonly kind: 'control-rollout'; readonly id: string; readonly how: 'pause' | 'resume' | 'abort' }
  /** Reads these journals instead of the previous ones; answered with repeated `logs` events. */
  | { readonly kind: 'open-logs'; readonly request: LogRequest }
  /** Lets the nodes search the open log for older matches; answered with `logs` events. */
  | { readonly kind: 'search-open-log'; readonly parts: readonly LogPart[]; readonly text: string }
  | { readonly kind: 'close-logs' }
  /** Reads the lines of a page from the nodes; answered with the event `remote-page`. */
  | { readonly kind: 'read-remote-page'; readonly request: RemotePageRequest }
  /** Opens a login shell, or the editor for a unit, in the console's terminal; answered with the event `returned`. */
  | {
      readonly kind: 'shell';
      readonly node: NodeName;
      readonly edit?: { readonly service: string; readonly unit: string };
      readonly reason?: string;
    }
  /** Lets ssh prompt for passwords or codes in the console's terminal; answered with the event `returned`. */
  | { readonly kind: 'log-in' }
  /** Shows plain text without control characters in the operator's pager; answered with the event `returned`. */
  | { readonly kind: 'page'; readonly title: string; readonly text: string }
  /** Copies lines of plain text to the operator's clipboard (OSC 52). */
  | { readonly kind: 'copy'; readonly text: string }
  /** Copies what `status` says about the faults of this cluster. */
  | { readonly kind: 'copy-diagnosis'; readonly cluster: Cluster; readonly news: readonly NewsEntry[] };

export type EffectOf<Kind extends Effect['kind']> = Extract<Effect, { readonly kind: Kind }>;

/** One handler for each of these kinds of effect. Nobody waits for a handler: it answers by dispatching events. */
export type EffectHandlers<Kinds extends Effect['kind'] = Effect['kind']> = {
  readonly [Kind in Kinds]: (effect: EffectOf<Kind>) => void;
};

export const runEffect = <Kind extends Effect['kind']>(
  handlers: Partial<EffectHandlers>,
  effect: EffectOf<Kind> & { readonly kind: Kind },
): void => handlers[effect.kind as Kind]?.(effect);
