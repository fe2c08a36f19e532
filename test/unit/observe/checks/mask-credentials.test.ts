/** Tests that credentials sent in request headers are masked if a response echoes them, in any common encoding. */
import { expect, it } from 'vitest';
import { createMask } from '../../../../src/observe/checks/mask-credentials.ts';

const TOKEN = 'k3y/Ab+c&d<e"f%41g\\h==';
const mask = createMask({ 'x-token': TOKEN });
const encodeEachCharacter = (encode: (code: number) => string) => (text: string) =>
  [...text].map((character) => encode(character.charCodeAt(0))).join('');
const hex = (code: number): string => code.toString(16);
const jsonEscape = (text: string): string => JSON.stringify(text).slice(1, -1);

it.each<[string, (text: string) => string]>([
  ['unchanged', (text) => text],
  ['percent-encoded', encodeURIComponent],
  ['percent-encoded in lower case', encodeEachCharacter((code) => `%${hex(code)}`)],
  ['without its padding', (text) => encodeURIComponent(text.slice(0, -2))],
  ['in JSON', jsonEscape],
  ['in JSON with escaped slashes', (text) => jsonEscape(text).replaceAll('/', '\\/')],
  ['in JSON within JSON', (text) => jsonEscape(jsonEscape(text))],
  ['in JSON as numbers', encodeEachCharacter((code) => `\\u00${hex(code)}`)],
  ['as hexadecimal byte escapes', encodeEachCharacter((code) => `\\x${hex(code)}`)],
  ['in HTML', (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;')],
  ['in HTML as numbers', encodeEachCharacter((code) => `&#${code};`)],
  ['in HTML as hexadecimal numbers', encodeEachCharacter((code) => `&#x${hex(code)};`)],
])('masks a token that is echoed %s, and keeps the surrounding text', (_, encode) => {
  const embedInText = (middle: string): string => `ä 5%20 \\" ${middle} &amp; ${middle}.`;
  expect(mask.text(embedInText(encode(TOKEN)))).toBe(embedInText('***'));
  expect(String(mask.bytes(Buffer.from(embedInText(encode(TOKEN)))))).toBe(embedInText('***'));
});

it('masks a token that is percent-encoded twice', () => {
  const { text } = createMask({ authorization: 'Bearer ab/cd+ef/gh=' });
  expect(text(`next=${encodeURIComponent(encodeURIComponent('ab/cd+ef/gh='))}`)).toBe('next=***');
});

it('masks a decoded cookie value and the password of Basic authentication', () => {
  const { text } = createMask({
    cookie: 'id=s%3Aabc%2Fdefg',
    authorization: `Basic ${btoa('ops:hunter2hunter')}`,
  });
  expect(text('s:abc/defg, wrong password hunter2hunter')).toBe('***, wrong password ***');
});
