/**
 * Defines the application state: facts, the verdicts from them, events, actions, and the user interface. The user
 * interface is a stack of views, whose entries (`ViewState`) are also called frames. "The past" means that the screen
 * shows a recording.
 */

import type { InterruptedRollout } from '../act/audit/interrupted.ts';
import type { FleetReport } from '../diagnose/fleet/headline.ts';
import type { HeadlineTimes } from '../diagnose/incident/steady-headline.ts';
import type { EndedIncident } from '../history/incident/incident-times.ts';
import type { OperatorAction } from '../history/incident/operator-actions.ts';
import type { JournalEvent } from '../logs/log-types.ts';
import type { ActionTarget } from '../model/action.ts';
import type { CustomCommand } from '../model/actions/custom-command.ts';
import type { Activities } from '../model/activity.ts';
import type { Cluster, ClusterEvent, ClusterFacts, EvaluationOptions, Verdict } from '../model/cluster.ts';
import type { Problem } from '../model/config-problem.ts';
import { type InstanceId, type Inventory, type NodeName, THIS_HOST } from '../model/inventory.ts';
import type { MaintenanceRequest } from '../model/maintenance-schema.ts';
import type { Observation } from '../model/observation.ts';
import type { RemotePage } from '../model/remote-page.ts';
import type { Rollout, RolloutPlan } from '../model/rollout.ts';
import type { TimeZone } from '../model/text/time-zone.ts';
import type { ServiceName, Topology } from '../model/topology.ts';
import type { UnitLists, UnitLog, UnitSort } from '../model/unit-list.ts';
import type { NodeVersions } from '../model/versions.ts';
import type { LogsState } from './logs/state.ts';
import type { MainView } from './main-views.ts';

const PAGES = ['detail', 'action', 'impact', 'remote-page', 'blind-spots', 'logs', 'help'] as const;

export type ViewId = MainView | 'steps' | (typeof PAGES)[number];

/**
 * Names what a row or a detail page is about: `level:1`, `service:chainfire`, `instance:chainfire@node02`,
 * `node:node02`, `event:17`, `act:3`.
 */
export type ResourceId = string;

/** The row under the cursor: its id, and its index for when that row is gone. */
export type Anchor = { readonly id: ResourceId; readonly index: number };

/** A column of numbers. */
export type Figure = 'memory' | 'cpu' | 'uptime' | 'restarts' | 'disk';

/**
 * For instances: memory in bytes, cpu in percent of one core, uptime, the checks' latency and the requests' p95 in ms,
 * requests per second, and errors as a share of the requests from 0 to 1. For nodes: percent of the node's capacity.
 */
export type Figures = {
  readonly [Name in Figure | 'latency' | 'requests' | 'errors' | 'p95']?: number | undefined;
};

/** The figures of services, nodes and paths at one time. */
export type Sample = ReadonlyMap<ResourceId, Figures>;

/** A sample, and the period that it stands for, ms since the epoch. */
export type TimedSample = { readonly fromMs: number; readonly toMs: number; readonly figures: Sample };

/** Samples at equal steps of time, oldest first; undefined where nothing is known. */
export type Samples = readonly (Sample | undefined)[];

export type Trends = {
  /** The number of the newest sample, counted from the console's start. */
  readonly slot: number;
  /** For each of the spans in trends.ts: the samples by the numbers of their slots. */
  readonly spans: readonly ReadonlyMap<number, Sample>[];
  /** The same spans as they are on the screen, which lags behind while all is healthy. */
  readonly drawn: readonly { readonly samples: Samples; readonly fromMs: number; readonly slotMs: number }[];
  /** The figures that any service has ever had. Their columns stay while an outage takes their values away. */
  readonly measured: ReadonlySet<keyof Figures>;
};

/** A tab of the pane below the tree and the nodes. */
export type PaneTab =
  'what is new' | 'log' | 'requests' | 'errors' | 'checks' | 'processes' | 'graphs' | 'versions' | 'details';

/** One view on the stack, with its own cursor and scroll position. */
export type ViewState = {
  /** If set, the tree or the nodes view is a flat list that is sorted by this figure. */
  readonly sort?: Figure | undefined;
  readonly view: ViewId;
  /** The tab that the operator has chosen. A row that lacks it shows its first tab. */
  readonly tab?: PaneTab;
  /** Undefined: the first row, whichever it is; in the tree, the row of the cause. */
  readonly anchor: Anchor | undefined;
  /** The first visible line. Renderers clamp it, because only they know the number of lines. */
  readonly scroll: number;
  /** Nodes view: the service under the cursor; undefined: the node itself. */
  readonly column: ServiceName | undefined;
  /** A detail page: its subject. */
  readonly subject: ResourceId | undefined;
};

export type NoticeTone = 'info' | 'refused' | 'good' | 'bad';
export type Notice = { readonly text: string; readonly tone: NoticeTone; readonly untilMs: number };

/** The operator's reason for an action, which is asked for first. `given`: the text has been submitted. */
export type ReasonInput = { readonly text: string; readonly given: boolean };

type Confirmation = {
  readonly why?: ReasonInput;
  /** Why a shell or a maintenance is expected to fail. A plan has refusals instead. */
  readonly warning?: string;
  /** The confirmation that was on screen while the keyboard was quiet: only that one accepts a yes. */
  readonly armedFor?: unknown;
  /** True while the nodes are polled to verify the plan. Their answers may replace it, so no yes is accepted. */
  readonly awaitsNodes?: boolean;
  /** The nodes that had not answered when that wait ended. Each new version of the plan lists them. */
  readonly uncheckedNodes?: readonly NodeName[];
};

/** Holds the plan as it is shown. A yes runs this plan, whichever row is selected by then. */
export type ActionDialog = Confirmation & {
  readonly kind: 'confirm';
  readonly plan: RolloutPlan;
  /** The version of the plan that the operator has read or acknowledged; absent until such a version is replaced. */
  readonly reviewedPlan?: RolloutPlan;
  /** The version with which the present confirmation began; by default `plan`. */
  readonly promptedPlan?: RolloutPlan;
  /** Why this instance is the target although it was not the selected row: "the only one of 3 that is down". */
  readonly targetNote?: string;
  /** Recent actions of others on the same targets, as sentences. */
  readonly recent?: readonly string[];
  /** `allowed`: a refused plan became possible. `changed`: the plan goes beyond `reviewedPlan`; no yes counts. */
  readonly update?: 'allowed' | 'changed';
  /** With the update `allowed`: the refusal that no longer applies. */
  readonly pastRefusal?: string;
  /** The page shown when the dialog has more lines than fit. Any integer; it wraps around at the last page. */
  readonly page?: number;
  /** In a fix: the name of the target whose step the operator has selected, to drop it. */
  readonly selectedStep?: string;
  /** The dialog shows all commands and explanations, not the summary. */
  readonly isInFull?: boolean;
  /** The dialog was on screen with a quiet keyboard while its nodes were still being checked. */
  readonly isSeen?: boolean;
  /** The operator has said yes during those checks: to the confirmation with the identity `to`, and these warnings. */
  readonly earlyYes?: { readonly to: unknown; readonly warnings: ReadonlySet<string> };
  /** The text that the operator has typed so far, if the plan requires the target's name. */
  readonly typed: string;
};

/** Asks before a shell opens on a node: what is typed there runs there. */
export type ShellDialog = Confirmation & {
  readonly kind: 'shell';
  readonly node: NodeName;
  /** The session only runs `systemctl edit` for this unit. */
  readonly edit?: { readonly service: string; readonly unit: string };
};

/** Asks before a rollout is resumed or ended, a waiting action is taken back, or an action is no longer watched. */
export type RolloutControlDialog = Confirmation & {
  readonly kind: 'control-rollout';
  readonly operation: 'resume' | 'abort' | 'cancel-waiting' | 'unwatch' | 'terminate';
  readonly id: string;
  readonly name: string;
};

/** Asks for the reason of maintenance or, with `ends`, of its end. It changes no node, so it needs no yes. */
export type MaintenanceDialog = Confirmation &
  Pick<MaintenanceRequest, 'scopes'> & { readonly kind: 'maintenance'; readonly ends: boolean };

export type Dialog = ActionDialog | ShellDialog | RolloutControlDialog | MaintenanceDialog;

/**
 * Keys that are ignored until the keyboard is quiet. `all`: every key, because it was typed for another program.
 * `text`: characters that continue a text which closed a confirmation. `cancel-keys`: a repeated no.
 */
export type IgnoredKeys = 'all' | 'text' | 'cancel-keys';

type Palette = {
  readonly text: string;
  /** The entry under the cursor; undefined: the first, whichever it is. */
  readonly selectedId: string | undefined;
};

/** The input of an ad hoc command. Its nodes are fixed when it opens, because the cursor may move by itself. */
export type CommandLine = {
  readonly text: string;
  readonly targets: readonly ActionTarget[];
  /** What was being typed before an earlier command was recalled. */
  readonly draft?: string;
};

type TreeMode = 'levels' | 'dependencies';

export type Ui = {
  /** Never empty; the last view is on screen. */
  readonly stack: readonly [ViewState, ...ViewState[]];
  /** Cursor and scroll position of views that are not on the stack. */
  readonly remembered: ReadonlyMap<ViewId, ViewState>;
  /** The ids of the rows that the operator has unfolded, and `shut:<id>` for those that were folded. */
  readonly unfolded: ReadonlySet<ResourceId>;
  /** The node whose boot chart the operator has chosen; empty if the chart was folded. */
  readonly bootNode?: NodeName;
  readonly filter: { readonly text: string; readonly editing: boolean };
  /** Each view has its own filter. These are the texts of the views that are not on the screen. */
  readonly savedFilters: ReadonlyMap<ViewId, string>;
  /** The help explains each key; otherwise it shows the card of keys. */
  readonly helpInFull: boolean;
  readonly unitSort: UnitSort;
  /** Targets of the next action, instead of the selected row. */
  readonly marks: ReadonlySet<InstanceId>;
  readonly treeMode: TreeMode;
  /** The index of the span that the graphs show; by default the shortest. */
  readonly graphSpan?: number;
  /**
   * The automatic opening of the first-boot view, which happens at most once. `due`: it may still happen. `open`: it
   * has, and no key was pressed since. `over`: the view no longer opens or closes by itself.
   */
  readonly autoBoot: 'due' | 'open' | 'over';
  readonly dialog: Dialog | undefined;
  readonly palette: Palette | undefined;
  readonly commandLine?: CommandLine;
  /** What was entered before, newest first. */
  readonly history: Readonly<Record<'palette' | 'commandLine' | 'search', readonly string[]>>;
  readonly notice: Notice | undefined;
  /** Ids of ended actions whose end the operator has acknowledged. */
  readonly acknowledged: ReadonlySet<string>;
  /** Another program has the terminal, or is about to get it: keys typed now are not for the console. */
  readonly isTerminalHandedOver: boolean;
  readonly ignored: IgnoredKeys | undefined;
  /** True until the cursor has rested. Meanwhile, only the rows of the list are rendered. */
  readonly isMoving: boolean;
  /** The state's time at the last key, click or turn of the wheel. */
  readonly lastInputMs?: number;
  /** Rows of the body, for paging and for keeping the cursor visible. */
  readonly bodyRows: number;
  /** Measured by the open view: how many lines a page can scroll, or how many log rows fill the screen. */
  readonly pageLines: number;
  /** Why no yes is accepted: the screen does not show all that a confirmation warns of. */
  readonly unreadable?: string;
};

/**
 * Configured keys by command name, in the notation of src/state/keys. An empty list leaves the command without a key.
 */
export type KeyMap = ReadonlyMap<string, readonly string[]>;

export type Mode = {
  readonly readOnly: boolean;
  /** `past`: a recording is played, and nothing can be changed. */
  readonly source: 'live' | 'demo' | 'past';
  /** Every action requires a reason. */
  readonly needsReason?: boolean;
  readonly keys?: KeyMap;
  /** The terminal reports clicks and the wheel. */
  readonly hasMouse?: boolean;
  readonly commands?: readonly CustomCommand[];
  /** Names the environment in a label that is always visible: "PRODUCTION". */
  readonly banner?: string;
  /** Says what to try in a demo. It is shown below the view until the first action. */
  readonly hint?: string;
  /** The names of the scenarios that the palette of a demo can start. */
  readonly scenarios?: readonly string[];
  /** Only Prometheus knows the nodes. */
  readonly isFleet?: true;
  /** Why there is no past to look at: "recording is off: …". */
  readonly unrecorded?: string;
};

/** The present status, which the screen reports while a live console shows the past. */
export type LiveStatus = {
  readonly verdict: Verdict;
  readonly sentence: string;
  /** Actions of this console that still run. */
  readonly running: readonly Rollout[];
};

/** The data on the screen: the live state, or the copy made when the operator paused. */
export type DisplayedData = {
  readonly facts: ClusterFacts;
  readonly cluster: Cluster;
  /** Set if only Prometheus knows the nodes. The inventory then holds those that were opened. */
  readonly fleet: FleetReport | undefined;
  /** Newest first. */
  readonly events: readonly ClusterEvent[];
  readonly trends?: Trends;
  readonly nowMs: number;
  /** Set while the whole cluster boots: when the console first saw that. */
  readonly bootSinceMs?: number;
  /** The time since which this console has seen a healthy headline without interruption. */
  readonly healthySinceMs?: number;
};

/** The status of the last configuration change, while there is something to report. */
export type ConfigStatus =
  /** The new configuration is invalid, and the previous one stays active. Problems are in the order of the file. */
  | { readonly kind: 'bad'; readonly problems: readonly Problem[] }
  /** The new configuration is applied when this action has ended: "restart chainfire@node01". */
  | { readonly kind: 'waiting'; readonly until: string };

/**
 * The result of reading the configuration again. `applied`: the new one is in effect. `deferred`: it takes effect when
 * the running action has ended. `bad`: it is invalid, and the old one stays.
 */
export type ReloadResult = 'applied' | 'deferred' | 'unchanged' | 'bad';

/** The configuration as it would be if `unit` were watched on `nodes`, and what was read to plan an action on it. */
export type UnitPreview = {
  readonly unit: string;
  readonly nodes: readonly NodeName[];
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly observations: readonly Observation[];
};

export type AppState = DisplayedData & {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly options: EvaluationOptions;
  /** Every action and rollout, newest first. A single action is a rollout of one. */
  readonly rollouts: readonly Rollout[];
  /** A rollout whose console ended before it did, according to the audit. */
  readonly interrupted?: InterruptedRollout;
  /** The previous evaluation, which the header keeps showing while a change may be transient. */
  readonly debouncedCluster?: Cluster;
  /** An earlier evaluation, whose sentence the header keeps until the new one has settled. */
  readonly sentenceSource?: Cluster;
  readonly headlineTimes?: HeadlineTimes;
  /** Set while the logs view is open. */
  readonly logs: LogsState | undefined;
  /** Number of logs opened so far. */
  readonly logSessions: number;
  readonly unitLists: UnitLists;
  readonly unitLog?: UnitLog;
  /** Used only for the plan of an action on an unwatched unit, and for its confirmation. */
  readonly unitPreview?: UnitPreview;
  /** The processes of the nodes that the open page is about. */
  readonly activities?: Activities;
  /** The last complete reading of each node. */
  readonly versions?: ReadonlyMap<NodeName, NodeVersions>;
  /** The names of the clusters to which the palette can switch. */
  readonly otherClusters?: readonly string[] | undefined;
  /** The page that was last read from the nodes. */
  readonly remotePage?: RemotePage;
  readonly ui: Ui;
  readonly mode: Mode;
  readonly config: ConfigStatus | undefined;
  readonly timeZone: TimeZone;
  /** Set while paused: what the screen shows. The rest of the state is still updated. */
  readonly pausedData: DisplayedData | undefined;
  /** Events from the nodes' journals, newest first; empty until the effect `read-journals` has run. */
  readonly journals: readonly JournalEvent[];
  /** The actions of the hours before the console was opened, newest first, according to the audit. */
  readonly earlierActions: readonly OperatorAction[];
  /** The commands that people ran with sudo on the nodes; empty until the effect `read-journals` has run. */
  readonly manualActions: readonly OperatorAction[];
  /** The recorded events of the day before the console was opened, newest first. */
  readonly earlierEvents?: readonly ClusterEvent[];
  /** The recorded incidents that have ended, since that day began, newest first. */
  readonly pastIncidents?: readonly EndedIncident[];
  /** The graphs may still get samples from before the console's start. */
  readonly isReadingPast?: boolean;
  /** The last incident before the console was opened, until the operator has looked at the past. */
  readonly earlierIncident: Pick<EndedIncident, 'fromMs' | 'toMs' | 'sentence'> | undefined;
  /** The note for the operator while a folder with the console's own files is full. */
  readonly fullDisk?: string | undefined;
  /** A sentence for each kind of stored data that cannot be read. */
  readonly unreadableData?: readonly string[] | undefined;
  /** In the past: what changed soon after the shown moment, newest first. */
  readonly laterEvents: readonly ClusterEvent[];
  /** The operators' actions in that time, oldest first. */
  readonly laterActions: readonly OperatorAction[];
  /** The status of the live console, if this state is a moment of that console's past. */
  readonly liveStatus: LiveStatus | undefined;
};

/** Creates the stack entry of a newly opened view. */
export const frameOf = (view: ViewId, subject?: ResourceId): ViewState => ({
  view,
  anchor: undefined,
  scroll: 0,
  column: undefined,
  subject,
});

/** True for pages that open on top of another view: they scroll, and have no rows. */
export const isPage = (view: ViewId): boolean => PAGES.some((page) => page === view);

/** Returns the stack entry of the view on the screen. */
export const topFrame = (ui: Ui): ViewState => ui.stack.at(-1) ?? ui.stack[0];

/** Returns the data on the screen: the copy held while paused, otherwise the live state. */
export const displayedData = (state: AppState): DisplayedData => state.pausedData ?? state;

export const isOneHost = ({ inventory, mode }: Pick<AppState, 'inventory' | 'mode'>): boolean =>
  inventory.nodes.length === 1 && !mode.isFleet;

/** Returns the stack entry of the tree, or that of the home view if the tree is not open. */
export const treeFrame = ({ stack }: Ui): ViewState => stack.find(({ view }) => view === 'tree') ?? stack[0];

export const isThisHost = (state: AppState): boolean =>
  isOneHost(state) && state.inventory.nodes[0]?.ssh === THIS_HOST;
