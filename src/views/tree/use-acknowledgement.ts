/** Gives a row of the tree its text about an acknowledged fault. */

import { useSelector } from '../../hooks/use-store.ts';
import type { Subject } from '../../model/finding.ts';
import { acknowledgementTexts } from '../../state/acknowledged.ts';
import { width } from '../text.ts';

/** The longest text that fits into `columns`; undefined unless all of the row's `faultySubjects` are acknowledged. */
export const useAcknowledgement = (
  faultySubjects: readonly Subject[],
  columns = Infinity,
): string | undefined =>
  useSelector((state) => acknowledgementTexts(state, faultySubjects)?.find((text) => width(text) <= columns));
