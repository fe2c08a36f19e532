/** Restores the state of the console from a recorded moment, and draws it as a picture for the report. */

import type { Moment } from '../../history/recording/moment.ts';
import { pick } from '../../model/collections.ts';
import { BINDINGS } from '../../state/keys/bindings.ts';
import type { KeyMap } from '../../state/state.ts';
import { initialState } from '../../state/store.ts';
import { PAGE_PICTURE_COLUMNS, PHONE_PICTURE_COLUMNS, type Screen } from '../../views/report/document.ts';
import { pictureOf } from '../../views/report/picture.tsx';
import { describeHeadline } from '../../views/screen-reader/announce.ts';
import { describeRows } from '../../views/screen-reader/describe-view.tsx';

/** Key hints are hidden, because they are useless in a picture. */
const NO_KEYS: KeyMap = new Map(BINDINGS.map(({ command }) => [command, []]));

type RecordedState = Pick<
  Moment,
  'topology' | 'inventory' | 'options' | 'nowMs' | 'timeZone' | 'facts' | 'cluster' | 'events'
>;

/** Returns the home view as it was at this moment. */
export const screenOf = (moment: RecordedState): Screen => {
  const { facts, cluster, events } = moment;
  const blank = initialState({
    ...pick(moment, 'topology', 'inventory', 'options', 'nowMs', 'timeZone'),
    mode: { readOnly: true, source: 'past', keys: NO_KEYS },
  });
  const state = { ...blank, facts, cluster, events };
  return {
    lines: pictureOf(state, PAGE_PICTURE_COLUMNS),
    narrow: pictureOf(state, PHONE_PICTURE_COLUMNS),
    spoken: [...describeHeadline(state), ...describeRows(state)],
  };
};
