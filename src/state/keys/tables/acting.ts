/** Keys that change the cluster, after a confirmation. */

import type { Verb } from '../../../model/actions/verbs.ts';
import { MAIN_VIEWS } from '../../main-views.ts';
import { maintenanceDialog } from '../../maintenance.ts';
import { verbAtBoot } from '../../rollouts.ts';
import { type Binding, LISTS } from '../binding.ts';
import { needsCutOff, needsFix, needsOwnStep, needsShell, needsTarget } from '../conditions.ts';

/** The key of a verb: it is off in read-only mode, and where the verb has no target. */
const verbKey = (key: Omit<Binding, 'scopes'> & Partial<Binding> & { readonly command: Verb }): Binding => ({
  scopes: [...LISTS, 'detail'],
  ...key,
  risk: true,
  enabled: needsTarget(key.command),
});

export const ACTING_KEYS: readonly Binding[] = [
  {
    chords: ['F'],
    command: 'fix',
    scopes: [...MAIN_VIEWS, 'steps', 'impact', 'detail'],
    title: 'fix',
    help: 'Do all next steps that are proved safe, until nothing is down. Asks once, for all of them.',
    risk: true,
    footer: 'live',
    enabled: needsFix,
  },
  verbKey({
    chords: ['r'],
    command: 'restart',
    title: 'restart',
    help: 'Restart the selected service. On the row of a service: its failing nodes, or all of them, one at a time. On the row of a node: its failing service, or all its services. Asks first.',
    footer: true,
  }),
  verbKey({
    chords: ['r'],
    command: 'restart',
    scopes: ['first-boot'],
    title: 'restart',
    help: 'Restart the selected service. On the row of a node: its failing service. Asks first.',
    footer: 'live',
  }),
  verbKey({
    chords: ['R'],
    command: 'rerun',
    scopes: [...LISTS, 'first-boot', 'detail'],
    title: 'rerun',
    help: 'Run a failed first-boot step or service again. Asks first.',
    footer: 'live',
  }),
  verbKey({
    chords: ['u'],
    command: 'bring-up',
    scopes: [...LISTS, 'first-boot', 'detail'],
    title: 'bring up',
    short: 'bring up',
    help: 'Start every service that should run on this node and is down. Asks first.',
    footer: 'live',
  }),
  {
    chords: ['S'],
    command: 'shell',
    scopes: [...LISTS, 'first-boot', 'steps', 'detail', 'what-if'],
    title: 'shell',
    help: 'Open a shell on this node; exit returns here. Asks first.',
    risk: true,
    enabled: needsShell,
  },
  {
    chords: ['enter'],
    command: 'take-step',
    scopes: ['steps'],
    title: 'do it',
    help: 'Show the commands of the selected step and ask whether to run them.',
    risk: true,
    footer: 'live',
    enabled: needsOwnStep,
  },
];

/** Less frequent actions: the footer shows them only where space is left. */
export const SELDOM_KEYS: readonly Binding[] = [
  verbKey({
    chords: ['s'],
    command: 'start',
    scopes: [...LISTS, 'first-boot', 'detail'],
    title: 'start',
    help: 'Start the selected service or step, or all services of the node that are down. Clears their failed state first. Asks first.',
    footer: 'live',
  }),
  verbKey({
    chords: ['x'],
    command: 'stop',
    scopes: [...LISTS, 'first-boot', 'detail'],
    title: 'stop',
    help: 'Stop the selected service, or all services of the node, and every service that requires them. Asks first.',
    footer: 'live',
  }),
  verbKey({
    chords: ['c'],
    command: 'reset-failed',
    scopes: ['tree', 'nodes', 'units', 'first-boot', 'detail'],
    title: 'reset failed',
    short: 'reset',
    help: 'Clear the failed state of the selected service or step, or of the whole node (systemctl reset-failed). Asks first.',
    footer: 'live',
  }),
  verbKey({
    chords: ['e'],
    command: 'reload',
    title: 'reload',
    help: 'Let the selected service read its configuration again. On the row of a service: all its nodes, one at a time, until one fails. Asks first.',
  }),
  {
    chords: ['E'],
    command: 'enable-or-disable',
    scopes: [...LISTS, 'detail'],
    title: 'enable/disable',
    help: 'Enable the selected service where it is disabled; otherwise disable it. This neither starts nor stops it. Asks first.',
    risk: true,
    enabled: (state) => needsTarget(verbAtBoot(state))(state),
  },
  verbKey({
    chords: [],
    command: 'enable',
    title: 'enable',
    help: 'Let the selected service start at boot. Asks first.',
  }),
  verbKey({
    chords: [],
    command: 'disable',
    title: 'disable',
    help: 'Keep the selected service from starting at boot. Asks first.',
  }),
  verbKey({
    chords: ['K'],
    command: 'kill',
    title: 'kill',
    help: 'End all processes of the selected service with SIGKILL. Asks first.',
  }),
  verbKey({
    chords: [],
    command: 'thaw',
    title: 'thaw',
    help: 'Let the selected service go on, if it is frozen or suspended. Asks first.',
  }),
  verbKey({
    chords: [],
    command: 'daemon-reload',
    title: 'daemon-reload',
    help: 'Let systemd read its unit files again, on the selected node or on the nodes of the selected service. Asks first.',
  }),
  {
    chords: ['m'],
    command: 'maintenance',
    scopes: ['tree', 'nodes', 'steps', 'detail'],
    title: 'maintenance',
    short: 'maint.',
    help: 'Begin maintenance on the selected node or service, or acknowledge its failure: it pages nobody for an hour. Where there is maintenance, end it. Asks first.',
    risk: true,
    enabled: (state) => maintenanceDialog(state) !== undefined || 'choose a service or a node first',
  },
  {
    chords: ['C'],
    command: 'continue-rollout',
    scopes: [...MAIN_VIEWS, 'steps'],
    title: 'continue',
    help: 'Go on with a rolling action whose console ended before it did. Asks first.',
    risk: true,
    when: ({ cutOff }) => cutOff !== undefined,
    enabled: needsCutOff,
  },
];
