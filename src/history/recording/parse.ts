/** Parses the untrusted lines of a recording: sanitises their texts and validates their shape. Pure. */

import type * as z from 'zod';
import { tryRead } from '../../lib/try-read.ts';
import { parseJson } from '../../model/json.ts';
import { sanitiseBlock, sanitiseLine } from '../../model/text/sanitise.ts';
import { applyDelta } from './delta.ts';

/** The error for a file that cannot be read, or not to its end. The message is one sentence. */
export class UnreadableRecording extends Error {}

/** The error for a file whose format is newer than that of this version. */
export class NewerRecording extends UnreadableRecording {}

/** The error for a folder or a file in which nothing has been recorded. */
export class EmptyRecording extends UnreadableRecording {}

const MAX_TEXT_CHARS = 100_000;
const PRINTABLE_ASCII = /^[\x20-\x7e]*$/u;
/** The fields whose text may have several lines. */
const MULTILINE_FIELDS = ['body', 'excerpt'];

/** Removes control characters from all texts and keys in a JSON value. `name` is the field that holds the value. */
export const sanitiseJson = (value: unknown, name = ''): unknown => {
  if (typeof value === 'string') {
    if (PRINTABLE_ASCII.test(value)) return value;
    return MULTILINE_FIELDS.includes(name)
      ? sanitiseBlock(value, MAX_TEXT_CHARS)
      : sanitiseLine(value, MAX_TEXT_CHARS);
  }
  if (Array.isArray(value)) return value.map((item) => sanitiseJson(item, name));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [
      PRINTABLE_ASCII.test(key) ? key : sanitiseLine(key),
      sanitiseJson(inner, key),
    ]),
  );
};

export const parseRecordedLine = (line: string): unknown => {
  const value = parseJson(line);
  if (value === undefined) throw new UnreadableRecording('a line is not JSON');
  return value;
};

export const validateShape = <T>(schema: z.ZodType<T>, value: unknown): T => {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw new UnreadableRecording(
    `${issue?.path.join('.') || 'a line'}: ${issue?.message ?? 'has another shape'}`,
  );
};

/** Applies a recorded delta to a value. Throws `UnreadableRecording` if the delta is malformed. */
export const applyRecordedDelta = (before: unknown, delta: unknown): unknown => {
  const result = tryRead(() => applyDelta(before, delta));
  if (!result.ok) throw new UnreadableRecording(result.why);
  return result.value;
};
