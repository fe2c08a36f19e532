/** A token that an endpoint repeats is hidden in whichever way it is written. */
import { expect, it } from 'vitest';
import { createMask } from '../../../../src/observe/checks/mask-credentials.ts';

const TOKEN = 'k3y/Ab+c&d<e"f%41g\\h==';
const mask = createMask({ 'x-token': TOKEN });
const each = (write: (code: number) => string) => (text: string) =>
  [...text].map((character) => write(character.charCodeAt(0))).join('');
const hex = (code: number): string => code.toString(16);
const json = (text: string): string => JSON.stringify(text).slice(1, -1);

it.each<[string, (text: string) => string]>([
  ['as it is', (text) => text],
  ['percent-encoded', encodeURIComponent],
  ['percent-encoded in lower case', each((code) => `%${hex(code)}`)],
  ['without its padding', (text) => encodeURIComponent(text.slice(0, -2))],
  ['in JSON', json],
  ['in JSON with escaped slashes', (text) => json(text).replaceAll('/', '\\/')],
  ['in JSON within JSON', (text) => json(json(text))],
  ['in JSON as numbers', each((code) => `\\u00${hex(code)}`)],
  ['as the bytes of a program', each((code) => `\\x${hex(code)}`)],
  ['in HTML', (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;')],
  ['in HTML as numbers', each((code) => `&#${code};`)],
  ['in HTML as hexadecimal numbers', each((code) => `&#x${hex(code)};`)],
])('hides a token %s, and nothing around it', (_, write) => {
  const around = (middle: string): string => `ä 5%20 \\" ${middle} &amp; ${middle}.`;
  expect(mask.text(around(write(TOKEN)))).toBe(around('***'));
  expect(String(mask.bytes(Buffer.from(around(write(TOKEN)))))).toBe(around('***'));
});

it('hides a token in an address within an address', () => {
  const { text } = createMask({ authorization: 'Bearer ab/cd+ef/gh=' });
  expect(text(`next=${encodeURIComponent(encodeURIComponent('ab/cd+ef/gh='))}`)).toBe('next=***');
});

it('hides a cookie that comes back decoded, and the password of a login', () => {
  const { text } = createMask({
    cookie: 'id=s%3Aabc%2Fdefg',
    authorization: `Basic ${btoa('ops:hunter2hunter')}`,
  });
  expect(text('s:abc/defg, wrong password hunter2hunter')).toBe('***, wrong password ***');
});
