/** The `line` check: sends text lines, and reads `name: value` pairs from the lines of the answer. */
import type { Check } from '../../model/checks/kinds.ts';
import { type Handshake, readText } from './handshake.ts';
import { hasCustomPattern, lineValues } from './http-response.ts';

export const handshake = (spec: Check<'line'>): Handshake => ({
  request: Buffer.from(spec.send.map((line) => `${line}\r\n`).join('')),
  hasCustomPattern: hasCustomPattern(spec),
  read: (received) => {
    const text = received.toString('utf8');
    const names = spec.fields.map(({ name }) => name);
    return readText(spec, text, lineValues(text, names));
  },
});
