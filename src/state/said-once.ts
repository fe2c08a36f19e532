/**
 * Keeps the screen from repeating its headline. The header has the sentence, a row has a word or two, and the pane has
 * the further evidence. Texts are compared here only to avoid displaying duplicates. Pure.
 */

import { reasonText } from '../diagnose/reasons/text.ts';
import type { Cluster } from '../model/cluster.ts';
import type { Reason } from '../model/reason.ts';
import { headerState, progressBannerOf } from './progress-banner.ts';
import { type AppState, displayedData } from './state.ts';

/** A text of at most this many words is a label, which a row may repeat. */
const LABEL_WORDS = 3;

export const isLabel = (text: string): boolean => text.split(' ').length <= LABEL_WORDS;

/** Whether the headline contains the text. A headline names the service where a reason says "it". */
export const headlineSays = ({ headline }: Cluster, text: string): boolean =>
  text !== '' && headline.sentence.toLowerCase().includes(text.toLowerCase().replace(/^it /u, ''));

/** Whether the text is longer than a label, and stands in the headline that is on the screen. */
export const repeatsHeadline = (state: AppState, text: string): boolean =>
  !isLabel(text) &&
  headlineSays(displayedData(headerState(state)).cluster, text) &&
  progressBannerOf(state) === undefined;

/** The same for a reason. The headline may quote a failing check without its name. */
export const isReasonInHeadline = (state: AppState, reason: Reason | undefined): boolean =>
  [reason, reason?.kind === 'checks' ? reason.first?.because : undefined].some((one) =>
    repeatsHeadline(state, reasonText(one)),
  );
