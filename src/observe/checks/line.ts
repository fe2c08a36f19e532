/** Sends the lines of a check, and finds its values at the beginnings of the lines of the answer. */
import type { Check } from '../../model/checks/kinds.ts';
import { type Handshake, readText } from './handshake.ts';
import { hasOwnPattern } from './http-answer.ts';

const SEPARATOR = /^[:=\s]\s*/u;

/** The values behind these names, each at the beginning of a line: `role:master`, `Mode: leader`. */
const lineValues = (text: string, names: readonly string[]): Readonly<Record<string, string>> => {
  const lines = text.split(/\r?\n/u);
  return Object.fromEntries(
    names.flatMap((name) => {
      const rest = lines.find((one) => one.startsWith(name) && SEPARATOR.test(one.slice(name.length)));
      return rest === undefined ? [] : [[name, rest.slice(name.length).replace(SEPARATOR, '').trim()]];
    }),
  );
};

export const handshake = (spec: Check<'line'>): Handshake => ({
  request: Buffer.from(spec.send.map((one) => `${one}\r\n`).join('')),
  hasOwnPattern: hasOwnPattern(spec),
  read: (received) => {
    const text = received.toString('utf8');
    const names = spec.fields.map(({ name }) => name);
    return readText(spec, text, lineValues(text, names));
  },
});
