/** Tests that random session ids do not turn a routine line into an error. The lines have the format of Dovecot 2.3. */

import { expect, it } from 'vitest';
import { reportsFailure, severityOf } from '../../../src/logs/error-line.ts';
import { INFO } from '../../../src/logs/log-types.ts';
import type { LogLine } from '../../../src/model/observation.ts';

const lineOf = (sessionId: string, message: string): LogLine => ({
  unit: 'dovecot.service',
  atMs: 0,
  from: 'unit',
  priority: INFO,
  text: `lmtp(alice)<45><${sessionId}>: ${message}`,
});

it.each(['ERWIFS/4QGu1AQAAd6zyUw', 'bad+LrJ5OGstAAAANKcwsw', 'ERR/LrJ5OGstAAAANKcwsw'])(
  'a delivered mail is no error, although its session id is %s',
  (sessionId) => {
    const line = lineOf(sessionId, 'msgid=unspecified: saved mail to INBOX');
    expect([reportsFailure(line), severityOf(line)]).toEqual([false, INFO]);
  },
);

it('an error after a session id still counts', () => {
  expect(reportsFailure(lineOf('ERWIFS/4QGu1AQAAd6zyUw', 'open(/var/mail/alice): EACCES'))).toBe(true);
});

it.each([
  'imap-login: Login: user=<alice>, method=PLAIN, session=<ERWIFS/4QGu1AQAA>',
  'auth: passwd-file(alice,192.0.2.1,<ERWIFS/4QGu1AQAA>): lookup',
])('a login is no error, although its session id looks like one: %s', (text) => {
  expect(reportsFailure({ ...lineOf('', ''), text })).toBe(false);
});

it.each(['#<NotImplementedError>', '<UnknownOperationException/>'])(
  '%s is not taken for a session id',
  (name) => {
    expect(reportsFailure({ ...lineOf('', ''), text: `job ended: ${name}` })).toBe(true);
  },
);
