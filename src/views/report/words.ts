/** Texts and blocks that several parts of a report need. */
import type { Act } from '../../history/incident/acts.ts';
import { sentenceList } from '../../model/text/durations.ts';
import type { Block } from './document.ts';

/** Writes a time as it is written in the whole report. */
export type Clock = (atMs: number) => string;

export const heading = (level: 2 | 3, text: string): Block => ({ kind: 'heading', level, text });
export const text = (words: string): Block => ({ kind: 'text', text: words });

/** "42 s", "5 min 12 s", "2 h 5 min". */
export const durationText = (ms: number): string => {
  if (ms < 1000) return 'less than 1 s';
  const seconds = Math.round(ms / 1000);
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  if (hours > 0) return `${hours} h ${minutes} min`;
  return minutes > 0 ? `${minutes} min ${seconds % 60} s` : `${seconds} s`;
};

const NAMES = 3;

/** "iam@node01, iam@node02 and 4 more" */
export const listSome = (names: readonly string[]): string =>
  names.length <= NAMES + 1
    ? sentenceList(names)
    : sentenceList([...names.slice(0, NAMES), `${names.length - NAMES} more`]);

/** "restart chainfire@node02, by mara". */
export const actText = ({ what, who }: Act): string => (who === '' ? what : `${what}, by ${who}`);
