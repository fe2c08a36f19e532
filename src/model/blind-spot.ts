/** A blind spot is a subject that could not be read on a node, and must not be mistaken for "nothing found". */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const blindSpotSchema = z.object({
  /** The subject that could not be read: "disks and memory". */
  subject: z.string(),
  /** One sanitised line: "ss is not installed". */
  why: z.string(),
  remedy: z.string(),
  /** `faults`: a healthy verdict may miss a fault. `changes`: the list of changes is incomplete. */
  hides: z.enum(['faults', 'changes']).optional(),
});
export type BlindSpot = Shape<typeof blindSpotSchema>;

const REMEDY_LABEL = '. Remedy: ';

/** Writes a reason and its remedy as one line, as `blindSpots` has them in a topology and in known software. */
export const withRemedyText = (reason: string, remedy: string): string => `${reason}${REMEDY_LABEL}${remedy}`;

/** The reverse of `withRemedyText`. A line that an operator has written may have no remedy. */
export const splitRemedyText = (text: string): { readonly why: string; readonly remedy?: string } => {
  const labelIndex = text.indexOf(REMEDY_LABEL);
  return labelIndex < 0
    ? { why: text }
    : { why: text.slice(0, labelIndex), remedy: text.slice(labelIndex + REMEDY_LABEL.length) };
};

/** Makes a sentence of something that discovery has missed, such as "the port of web on node02". */
export const gapSentence = (gap: string): string => `Could not find ${gap}.`;
