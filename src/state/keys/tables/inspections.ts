/** The rows of the key table for inspections. They have no keys, and so are only in the command palette. */

import type { InspectionName } from '../../../model/inspections.ts';
import {
  diskUsageRequest,
  inspectionRequest,
  servicesWithInspection,
  updatesRequest,
} from '../../inspections.ts';
import { showRemotePage } from '../../remote-page.ts';
import type { AppState } from '../../state.ts';
import { commandWithTarget, type KeyRow, LIST_VIEWS } from '../binding.ts';

const programInspectionKey = <Name extends InspectionName>(command: Name, help: string) =>
  ({
    chords: [],
    command,
    scopes: [...LIST_VIEWS, 'detail'],
    title: command,
    help,
    when: (state: AppState) => servicesWithInspection(state, command).length > 0,
    ...commandWithTarget((state) => inspectionRequest(state, command), showRemotePage),
  }) as const;

export const INSPECTION_KEYS = [
  {
    chords: [],
    command: 'disk-usage',
    scopes: [...LIST_VIEWS, 'detail'],
    title: 'disk usage',
    synonyms: ['df', 'du'],
    help: 'Show the file systems and the largest folders of the marked nodes, or of those of the selected row. Needs root.',
    ...commandWithTarget(diskUsageRequest, showRemotePage),
  },
  {
    chords: [],
    command: 'updates',
    scopes: [...LIST_VIEWS, 'detail'],
    title: 'updates',
    help: 'Show the package updates that apt has pending on all nodes, or on the marked ones.',
    ...commandWithTarget(updatesRequest, showRemotePage),
  },
  programInspectionKey(
    'replication',
    'Ask a database on all its nodes how far its replicas are behind. Needs root.',
  ),
  programInspectionKey(
    'queries',
    'Ask a database on all its nodes for its oldest open transactions, and what blocks them. Needs root.',
  ),
] as const satisfies readonly KeyRow[];
