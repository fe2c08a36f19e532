/** Shortens a reason, for places where the details are shown elsewhere or do not fit. */

import type { Reason } from '../../model/reason.ts';
import { LOAD_FAULTS } from '../health/unit-file-notes.ts';
import { leadersLabel } from './group-text.ts';
import { reasonText } from './text.ts';

/** Leaves out the details that the instance's own row shows, so that "1 of 2 checks" or "not joined" remains. */
export const withoutDetail = (reason: Reason): Reason => {
  switch (reason.kind) {
    case 'checks': {
      const { first: _first, ...rest } = reason;
      return rest;
    }
    case 'unmet-step':
      return { kind: reason.kind, lacks: reason.lacks };
    default:
      return reason;
  }
};

/** "3/3" instead of "3/3 leader node01", "unit is masked" instead of "unit is masked: unmask it". */
export const shortText = (reason: Reason | undefined): string => {
  switch (reason?.kind) {
    case undefined:
      return '';
    case 'checks':
    case 'unmet-step':
      return reasonText(withoutDetail(reason));
    case 'failing':
      return reason.after === 'nothing'
        ? `${reason.failures} of ${reason.needed} failures`
        : reasonText(reason);
    case 'unusable':
      return LOAD_FAULTS[reason.load].words;
    case 'this-end':
      return shortText(reason.because);
    case 'left-behind':
      return 'not restarted';
    case 'stopped':
      return reason.how === 'dropped' ? 'never started in this boot' : reasonText(reason);
    case 'skipped':
      return 'systemd skipped its start';
    case 'two-leaders':
      return leadersLabel(reason.nodes);
    case 'sizes-differ':
      return 'sizes differ';
    case 'votes':
      return `${reason.votes}/${reason.expected}`;
    case 'partly-blocked':
      return `${reason.count}/${reason.total}, ${reason.blocked} blocked`;
    case 'partly-unseen':
      return `${reason.count}/${reason.total}, ${reason.nodes.length} unknown`;
    default:
      return reasonText(reason);
  }
};
