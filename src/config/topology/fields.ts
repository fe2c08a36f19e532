/** Schemas for values that topology and configuration files share, each with its own error message and remedy. */

import * as z from 'zod';
import { DURATION, parseDuration } from '../../model/text/clock-time.ts';
import { isAddress, isShortName, SHORT_NAME } from './names.ts';
import { checkedText, withRemedy } from './parse-yaml.ts';

/** The pattern for editors. It allows surrounding spaces, which the loader trims. */
const editorPattern = ({ source }: RegExp): string =>
  source.replace(/^\^/u, '^\\s*').replace(/\$$/u, '\\s*$');

const MAX_DURATION_MS = 24 * 3_600_000;

const notADuration = withRemedy(
  'is not a duration',
  'write it as 2s, 500ms, 1m or a number of milliseconds, at most 24h',
);

/** A duration, converted to ms; positive and at most a day. */
export const durationSchema = z
  .union(
    [
      z.string().meta({ pattern: editorPattern(DURATION) }),
      z.number().meta({ exclusiveMinimum: 0, maximum: MAX_DURATION_MS }),
    ],
    { error: notADuration },
  )
  .transform((value, context) => {
    const ms = typeof value === 'number' ? value : parseDuration(value.trim());
    if (ms !== undefined && ms > 0 && ms <= MAX_DURATION_MS) return ms;
    context.addIssue({ code: 'custom', message: notADuration });
    return z.NEVER;
  })
  .meta({ title: 'duration' });

/** Control characters, line breaks, and characters that are invisible or change the direction of text. */
const UNPRINTABLE = /[\x00-\x1f\x7f-\x9f\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/u;

export const lineSchema = z
  .string()
  .min(1, { error: withRemedy('is empty', 'write a text') })
  .max(400, { error: withRemedy('is longer than 400 characters', 'shorten it') })
  .refine((text) => !UNPRINTABLE.test(text), {
    error: withRemedy('contains a control character', 'write plain text on one line'),
  })
  .meta({ title: 'text' });

export const shortNameSchema = checkedText(
  isShortName,
  'is not a plain name',
  'use lower-case letters, digits, "-", "_" and ".", starting with a letter or digit',
).meta({ title: 'name', pattern: SHORT_NAME.source, maxLength: 63 });

const notAPort = withRemedy('is not a port', 'write a whole number from 1 to 65535');

export const portSchema = z.int(notAPort).min(1, notAPort).max(65_535, notAPort).meta({ title: 'port' });

/** Where a service listens, as its node sees it; `{address}` is replaced by the address of the node. */
export const listenSchema = checkedText(
  (host) => isAddress(host.replace('{address}', 'address')),
  'is not an address',
  'write 127.0.0.1, another address or name that the node knows, or "{address}"',
).meta({ title: 'address', pattern: '^[A-Za-z0-9_:{][A-Za-z0-9_.:%{}-]*$' });

/** A block that can be shortened to one of its values: `node01` for `{ name: node01 }`. */
export const withShorthand = <S extends z.ZodType>(shorthand: string, block: S) =>
  z
    .preprocess((input) => (typeof input === 'string' ? { [shorthand]: input } : input), block)
    .meta({ shorthand });
