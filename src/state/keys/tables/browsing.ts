/**
 * The rows of the key table that open, filter and arrange the entries of a list. A row's `enabled` returns true or the
 * reason why the key is disabled, and a row without `chords` is only in the command palette.
 */

import { UNIT_SORTS } from '../../../model/unit-list.ts';
import { localRunningRollouts } from '../../actions.ts';
import { isUnfolded, matrixRows } from '../../boot.ts';
import { blindSpotListOf } from '../../derived.ts';
import { withDialog } from '../../dialog.ts';
import { withHistoryEntry } from '../../input-history.ts';
import { openEventLog } from '../../logs/reduce.ts';
import { eventLogSubject } from '../../logs/subject.ts';
import { canUnfold, foldSelectedRow, moveColumn, sortByNext } from '../../move.ts';
import { selectNextProblem } from '../../next-problem.ts';
import { replaceTop, withEffect, withTerminalHandover, withTopView, withUi } from '../../outcome.ts';
import { openGraphsOrNextSpan, openNextTab, paneTabsOf } from '../../pane/tabs.ts';
import { hasQuietHeader } from '../../progress-banner.ts';
import { remotePageSubject, remotePageText, showRemotePage } from '../../remote-page.ts';
import { markableIds } from '../../resolve-target.ts';
import { cancelDialog } from '../../rollouts.ts';
import {
  nodeToWatch,
  selectedGroup,
  selectedIncident,
  selectedRollout,
  selectedRow,
  selectedSubject,
} from '../../rows.ts';
import { type AppState, displayedData, frameOf, isOneHost, topFrame } from '../../state.ts';
import { drawnSamples } from '../../trends.ts';
import { openSelectedRow, resetSort, showView, toggleBootRow } from '../../view-stack.ts';
import { commandWithTarget, type KeyRow, LIST_VIEWS } from '../binding.ts';

const pageContents = (state: AppState) => {
  const text = remotePageText(state);
  return text === undefined ? 'the page is empty' : { title: state.remotePage?.request.kind ?? '', text };
};

export const BROWSING_KEYS = [
  {
    chords: ['enter'],
    command: 'open',
    scopes: LIST_VIEWS,
    title: 'open',
    help: 'Open a page with everything known about the selected row. On a new log line, or a start or stop in the events: open the log there. On an incident: show the screen of that time.',
    footer: true,
    titleNow: (state) => {
      if (selectedIncident(state)) return 'show that time';
      const group = selectedGroup(state);
      return group ? (group.isFolded ? 'unfold' : 'fold') : eventLogSubject(state) && 'open log';
    },
    enabled: (state) =>
      (selectedSubject(state) ??
        selectedGroup(state) ??
        selectedRollout(state) ??
        selectedIncident(state) ??
        eventLogSubject(state)) !== undefined || 'nothing is selected',
    run: (state) => {
      const incident = selectedIncident(state);
      if (incident !== undefined)
        return withEffect(showView(state, state.ui.stack[0].view), {
          kind: 'travel',
          to: { beforeMs: incident.worstUntilMs },
        });
      const log = eventLogSubject(state);
      if (log !== undefined) return openEventLog(state, log);
      const node = nodeToWatch(state);
      return node === undefined
        ? openSelectedRow(state)
        : withEffect(openSelectedRow(state), { kind: 'watch-node', node });
    },
  },
  {
    chords: ['enter'],
    command: 'open',
    scopes: ['first-boot'],
    title: 'unfold',
    help: 'Show or hide the boot steps of the selected node. On a service or step: open its page.',
    footer: true,
    titleNow: (state) => {
      const id = selectedRow(state);
      const row = matrixRows(state).find((one) => one.id === id);
      if (row === undefined) return 'open';
      return isUnfolded(state, row) && 'fold';
    },
    run: toggleBootRow,
  },
  {
    chords: ['n'],
    command: 'next-problem',
    scopes: ['tree', 'nodes', 'units', 'first-boot'],
    title: 'next problem',
    help: 'Go to the next problem; from a healthy service, to the main cause.',
    footer: (state) =>
      displayedData(state).cluster.verdict !== 'ok' && selectNextProblem(state) !== undefined,
    run: (state) => selectNextProblem(state) ?? { state, effects: [], notice: 'nothing is broken here' },
  },
  {
    chords: ['tab'],
    command: 'next-tab',
    scopes: ['tree', 'nodes'],
    title: 'next tab',
    help: 'Switch the pane of the selected or marked rows: what is new in the cluster, log, requests, errors, checks, processes with ports, graphs, versions. Only tabs with content are offered.',
    enabled: (state) => paneTabsOf(state).length > 0 || 'nothing is selected',
    run: (state) => openNextTab(state, 1),
  },
  {
    chords: ['shift-tab'],
    command: 'previous-tab',
    kind: 'move',
    scopes: ['tree', 'nodes'],
    title: 'previous tab',
    help: 'Go back to the previous tab of the pane.',
    enabled: (state) => paneTabsOf(state).length > 0 || 'nothing is selected',
    run: (state) => openNextTab(state, -1),
  },
  {
    chords: ['t'],
    isKeyOptional: true,
    command: 'graph-span',
    scopes: ['tree', 'nodes', 'detail'],
    title: 'time span',
    synonyms: ['graphs', 'history'],
    help: 'Show the graphs of the selected row. Each further press switches between the last ten minutes, hour and day.',
    enabled: (state) => drawnSamples(state) !== undefined || 'there are no graphs here',
    run: openGraphsOrNextSpan,
  },
  {
    chords: [],
    command: 'blind-spots',
    scopes: ['view'],
    title: 'blind spots',
    synonyms: ['certificates', 'tls', 'evidence'],
    help: 'List what plasmatop cannot see, with the remedies, and also all notes, the evidence of health and the certificate that expires next.',
    footer: (state) =>
      state.ui.stack.length === 1 && hasQuietHeader(state) && blindSpotListOf(state).length > 0,
    run: (state) => showView(state, 'blind-spots'),
  },
  {
    chords: ['/'],
    command: 'filter',
    scopes: ['tree', 'nodes', 'events', 'units'],
    title: 'filter',
    help: 'Show only rows that contain every word you type. A port finds its service, and "restart" or "reboot" finds what needs one.',
    footer: true,
    run: (state) =>
      withUi(withHistoryEntry(state, 'search', state.ui.filter.text), {
        filter: { text: '', editing: true },
      }),
  },
  {
    chords: ['O'],
    command: 'sort',
    scopes: ['units'],
    title: 'sort',
    help: 'Sort the units by the next column: memory, CPU, since, name; then the failed ones first again.',
    footer: true,
    run: (state) => {
      const unitSort = UNIT_SORTS[UNIT_SORTS.indexOf(state.ui.unitSort) + 1] ?? 'state';
      return withUi(state, { unitSort, stack: replaceTop(state.ui, frameOf('units')) });
    },
  },
  {
    chords: ['enter'],
    command: 'open',
    scopes: ['help'],
    title: 'explain keys',
    help: 'Explain every key in a sentence.',
    footer: true,
    enabled: ({ ui }) => !ui.helpInFull || 'every key is explained already',
    run: (state) => withUi(withTopView(state, { scroll: 0 }), { helpInFull: true }),
  },
  {
    chords: [],
    command: 'cancel-action',
    scopes: ['view'],
    title: 'cancel',
    help: 'End the selected or running action: a rollout after its current step, a waiting action at once. A typed shell command gets SIGTERM. Any other command that was already sent continues on the node, and is no longer watched. Asks first.',
    footer: true,
    when: (state) => selectedRollout(state) !== undefined || localRunningRollouts(state).length > 0,
    ...commandWithTarget(cancelDialog, withDialog),
  },
  {
    chords: [' '],
    command: 'mark',
    scopes: ['tree', 'nodes'],
    title: 'mark',
    help: 'Mark or unmark the selected service, or all services of the row. {act} and the verbs of the palette then act on all marked services.',
    enabled: (state) => markableIds(state).length > 0 || 'choose a service or a node first',
    run: (state) => {
      const ids = new Set(markableIds(state));
      const { marks } = state.ui;
      return withUi(state, { marks: ids.isSubsetOf(marks) ? marks.difference(ids) : marks.union(ids) });
    },
  },
  {
    chords: ['l', 'right'],
    command: 'unfold',
    scopes: ['tree', 'units'],
    title: 'unfold',
    help: 'Show the nodes of the selected service. Press again to go to its first node.',
    footer: (state) => !isOneHost(state) && canUnfold(state),
    run: (state) => foldSelectedRow(state, true),
  },
  {
    chords: ['h', 'left'],
    command: 'fold',
    scopes: ['tree', 'units'],
    title: 'fold',
    help: 'Hide the nodes of the selected service. On a node: go back to its service.',
    run: (state) => foldSelectedRow(state, false),
  },
  {
    chords: ['O'],
    command: 'sort',
    scopes: ['tree', 'nodes'],
    title: 'sort',
    help: 'Sort by the next column: services by memory, CPU, uptime and restarts; nodes by memory, CPU and disk. After the last, return to the first order.',
    footer: true,
    run: sortByNext,
  },
  {
    chords: ['d'],
    isKeyOptional: true,
    command: 'tree-mode',
    scopes: ['tree'],
    title: 'by dependency',
    help: 'Draw each service below the one that it needs, or group the services by level again.',
    synonyms: ['deps', 'dependencies', 'list-dependencies', 'group'],
    when: (state) => !isOneHost(state),
    titleNow: ({ ui }) => ui.treeMode === 'dependencies' && 'by level',
    run: (state) =>
      withUi(resetSort(state), { treeMode: state.ui.treeMode === 'levels' ? 'dependencies' : 'levels' }),
  },
  {
    chords: ['l', 'right'],
    command: 'unfold',
    kind: 'move',
    scopes: ['nodes'],
    title: 'next service',
    help: 'Select the next service of this node. {open} and {act} then act on that service.',
    footer: true,
    titleNow: (state) => selectedGroup(state) && 'unfold',
    run: (state) => moveColumn(state, 1),
  },
  {
    chords: ['h', 'left'],
    command: 'fold',
    kind: 'move',
    scopes: ['nodes'],
    title: 'previous service',
    help: 'Select the previous service. Left of the first is the node itself.',
    titleNow: (state) => selectedGroup(state) && 'fold',
    run: (state) => moveColumn(state, -1),
  },
  {
    chords: [],
    command: 'unit-file',
    scopes: ['tree', 'nodes', 'units', 'detail'],
    title: 'unit file',
    synonyms: ['cat'],
    help: 'Show the unit file of the selected service, with its drop-ins. On the row of a service: whether it is the same on all nodes.',
    footer: ({ ui }) => ['units', 'detail'].includes(topFrame(ui).view),
    ...commandWithTarget(remotePageSubject, (state, place) =>
      showRemotePage(state, { kind: 'unit-file', ...place }),
    ),
  },
  {
    chords: [],
    command: 'differences',
    scopes: ['tree', 'nodes', 'units', 'detail'],
    title: 'diff',
    synonyms: ['compare'],
    help: 'Compare the nodes of the selected service: unit file, configuration, program and kernel. Shows the lines that differ.',
    when: (state) => !isOneHost(state),
    ...commandWithTarget(remotePageSubject, (state, place) =>
      showRemotePage(state, { kind: 'differences', ...place }),
    ),
  },
  {
    chords: ['c'],
    command: 'copy',
    scopes: ['remote-page'],
    title: 'copy',
    help: 'Copy the output of a command, a unit file or the differences to the clipboard.',
    footer: true,
    ...commandWithTarget(pageContents, (state, { text }) => ({
      state,
      effects: [{ kind: 'copy', text }],
      notice: 'Copied the page.',
    })),
  },
  {
    chords: [],
    command: 'pager',
    scopes: ['remote-page'],
    title: 'pager',
    help: 'Open the page in $PAGER, which can show wide tables without wrapping them (-S in less).',
    footer: true,
    ...commandWithTarget(pageContents, (state, page) =>
      withTerminalHandover(state, { kind: 'page', ...page }),
    ),
  },
] as const satisfies readonly KeyRow[];
