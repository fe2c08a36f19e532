/**
 * The rows of the key table that change the cluster, after a confirmation. A verb is a kind of action, such as
 * restart. A row's `enabled` returns true or the reason why the key is disabled, and a row without `chords` is only in
 * the command palette.
 */

import { verbPhrase } from '../../../model/actions/action-name.ts';
import { REBOOT } from '../../../model/actions/custom-command.ts';
import type { Verb } from '../../../model/actions/verbs.ts';
import { parseResourceRef } from '../../../model/resource-ref.ts';
import type { PlanRequest } from '../../../model/rollout.ts';
import { newCommandLine, withCommandLine } from '../../ad-hoc.ts';
import { customCommandTargets, runCustomCommand } from '../../custom-commands.ts';
import { withDialog } from '../../dialog.ts';
import { drainRequest, hasDrainableBalancer, undrainRequest, undrainTargets } from '../../drains.ts';
import { MAIN_VIEWS } from '../../main-views.ts';
import { maintenanceDialog } from '../../maintenance.ts';
import { type StateChange, withPlanRequest } from '../../outcome.ts';
import { rowVerb } from '../../resolve-target.ts';
import { continuationRequest, requestFor, runningRollout } from '../../rollouts.ts';
import { selectedSubject } from '../../rows.ts';
import type { AppState } from '../../state.ts';
import { mayRunTimerJob, timerJobRequest } from '../../unit-commands.ts';
import { commandWithTarget, type KeyRow, LIST_VIEWS } from '../binding.ts';
import { needsFix, needsTarget, shellDialog, stepRequest, unitEditorDialog } from '../conditions.ts';

const VIEWS_WITH_TARGETS = [...LIST_VIEWS, 'first-boot', 'detail'] as const;

const requestPlan = (state: AppState, request: PlanRequest | undefined): StateChange =>
  request === undefined ? state : withPlanRequest(state, request);

/** Builds the row of a verb, which has no default key. The verb is disabled in read-only mode or without a target. */
const verbKey = <const Name extends Verb>(command: Name, help: string): KeyRow<Name> => ({
  chords: [],
  command,
  scopes: VIEWS_WITH_TARGETS,
  title: verbPhrase(command),
  help: `${help} Asks first.`,
  risk: true,
  enabled: (state) => needsTarget(state, command),
  run: (state) => requestPlan(state, requestFor(state, command)),
});

/** Names what the `act` key would do. On a node it says "restart services", which cannot be taken for a reboot. */
const defaultActionTitle = (state: AppState): string => {
  if (timerJobRequest(state)) return 'run now';
  const phrase = verbPhrase(rowVerb(state));
  return phrase === 'restart' && parseResourceRef(selectedSubject(state))?.kind === 'node'
    ? 'restart services'
    : phrase;
};

export const ACTION_KEYS = [
  {
    chords: ['F'],
    command: 'fix',
    scopes: [...MAIN_VIEWS, 'steps', 'impact', 'detail'],
    title: 'fix',
    synonyms: ['repair'],
    help: 'Repair the outage in the headline, with the next steps that are proved safe. Asks once, for all of them.',
    risk: true,
    footer: (state) => runningRollout(state) === undefined,
    enabled: needsFix,
    run: (state) => withPlanRequest(state, { verb: 'fix' }),
  },
  {
    chords: ['r'],
    command: 'act',
    scopes: VIEWS_WITH_TARGETS,
    title: 'restart',
    help: 'Restart the selected row, or do what it needs instead: start, rerun, bring up or thaw it. On a timer: run its job now. The footer names the verb. Asks first.',
    risk: true,
    footer: true,
    titleNow: defaultActionTitle,
    enabled: (state) => mayRunTimerJob(state) ?? needsTarget(state, rowVerb(state)),
    run: (state) => requestPlan(state, timerJobRequest(state) ?? requestFor(state, rowVerb(state))),
  },
  {
    chords: ['enter'],
    command: 'open',
    scopes: ['steps'],
    title: 'do it',
    help: 'Show the commands of the selected step and ask whether to run them.',
    risk: true,
    footer: true,
    ...commandWithTarget(stepRequest, withPlanRequest),
  },
  {
    chords: ['e'],
    command: 'edit-unit',
    scopes: ['remote-page'],
    title: 'edit',
    help: 'On the page of a unit file: open systemctl edit on its node, and offer a restart afterwards. Asks first.',
    risk: true,
    footer: true,
    when: ({ remotePage }) => remotePage?.request.kind === 'unit-file',
    ...commandWithTarget(unitEditorDialog, withDialog),
  },
] as const satisfies readonly KeyRow[];

/** Less frequent actions, most of them only in the palette. */
export const RARE_ACTION_KEYS = [
  verbKey(
    'restart',
    'Restart the selected service. On the row of a service: its failing nodes, or all of them, one at a time. On the row of a node: its failing service, or all its services.',
  ),
  verbKey('rerun', 'Run a first-boot step, or the job of a timer, again.'),
  verbKey(
    'bring-up',
    'Start the enabled services and the boot steps that are stopped on this node. A failed service needs start.',
  ),
  verbKey(
    'start',
    'Start the selected service or step, or all services of the node that are down. Clears their failed state first.',
  ),
  verbKey(
    'stop',
    'Stop the selected service, or all services of the node, and every service that requires them.',
  ),
  verbKey(
    'reset-failed',
    'Clear the failed state of the selected service or step, or of the whole node (systemctl reset-failed).',
  ),
  verbKey(
    'reload',
    'Let the selected service read its configuration again. On the row of a service: all its nodes, one at a time, until one fails.',
  ),
  verbKey('enable', 'Let the selected service start at every boot, if it is disabled.'),
  verbKey('kill', 'End all processes of the selected service with SIGKILL.'),
  verbKey('thaw', 'Let the selected service go on, if it is frozen or suspended.'),
  verbKey(
    'daemon-reload',
    'Let systemd read its unit files again, on the selected node or on the nodes of the selected service.',
  ),
  {
    chords: [],
    command: 'reboot',
    scopes: [...LIST_VIEWS, 'detail'],
    title: 'reboot',
    help: 'Reboot the marked nodes, or those of the selected row, one at a time and the leaders last. Each node must be healthy again before the next one reboots. Asks first.',
    risk: true,
    ...commandWithTarget(
      (state) => (customCommandTargets(state, REBOOT).length > 0 ? {} : 'select a node or a service first'),
      (state) => runCustomCommand(state, REBOOT, customCommandTargets(state, REBOOT)),
    ),
  },
  {
    chords: [],
    command: 'shell',
    scopes: [...VIEWS_WITH_TARGETS, 'steps'],
    title: 'shell',
    synonyms: ['terminal', 'bash'],
    help: 'Open a shell on this node; exit returns here. Asks first.',
    risk: true,
    ...commandWithTarget(shellDialog, withDialog),
  },
  {
    chords: ['!'],
    command: 'run-command',
    scopes: [...LIST_VIEWS, 'detail'],
    title: 'run a command',
    synonyms: ['exec'],
    help: 'Type a shell command, run it on the marked nodes or on those of the selected row, and group equal output. Asks first.',
    risk: true,
    footer: ({ ui }) => ui.marks.size > 0,
    ...commandWithTarget(newCommandLine, withCommandLine),
  },
  {
    chords: [],
    command: 'maintenance',
    scopes: ['tree', 'nodes', 'events', 'steps', 'detail'],
    title: 'maintenance',
    synonyms: ['silence', 'mute', 'acknowledge'],
    help: 'Begin maintenance on the selected node or service, or acknowledge its failure: it sends no notifications for an hour, or for the time that you type. If it is in maintenance, end that. On a log line among the events, mute that kind of line. Asks first.',
    risk: true,
    ...commandWithTarget(maintenanceDialog, withDialog),
  },
  {
    chords: [],
    command: 'drain',
    scopes: [...LIST_VIEWS, 'detail'],
    title: 'drain',
    help: 'Take the selected node or instance out of its load balancer, until you undrain it. Asks first.',
    risk: true,
    when: ({ topology }) => hasDrainableBalancer(topology),
    ...commandWithTarget(drainRequest, withPlanRequest),
  },
  {
    chords: [],
    command: 'undrain',
    scopes: ['view'],
    title: 'undrain',
    help: 'Put a drained server back into its load balancer. Asks first, and needs the name if somebody else has drained it.',
    risk: true,
    when: ({ cluster, topology }) => hasDrainableBalancer(topology) || undrainTargets(cluster).length > 0,
    ...commandWithTarget(undrainRequest, withPlanRequest),
  },
  {
    chords: [],
    command: 'continue-rollout',
    scopes: ['view'],
    title: 'continue rollout',
    help: 'Run the remaining steps of a rollout that was interrupted because its console closed. Asks first.',
    risk: true,
    when: ({ interrupted }) => interrupted !== undefined,
    ...commandWithTarget(continuationRequest, withPlanRequest),
  },
] as const satisfies readonly KeyRow[];
