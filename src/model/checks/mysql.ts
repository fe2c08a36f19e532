/** Logs in to MariaDB or MySQL as a user without a password and without rights, and asks for values that all may see. */
import type { CheckBase, CheckKind } from './check-kind.ts';
import { type BodyField, bodyText, healthyFields } from './http.ts';
import { type TextAnswer, textAnswerText } from './line.ts';

export type MysqlCheck = CheckBase & {
  /** The two log in in different ways. */
  readonly kind: 'mariadb' | 'mysql';
  /** Names of status or system variables in any case, or the `role` that follows from them. */
  readonly fields: readonly BodyField[];
};

export const LOGGED_IN = 'logged in';

export const mysql: CheckKind<MysqlCheck, TextAnswer> = {
  protocol: 'tcp',
  request: ({ kind }, host, port) => `${kind} -h ${host} -P ${port} -u plasmatop -e 'show global status'`,
  expectation: ({ kind, port, fields }) =>
    `${kind === 'mysql' ? 'MySQL' : 'MariaDB'} on port ${port} lets plasmatop log in${bodyText({ fields }, 'with')}`,
  healthyAnswer: ({ fields }, member) => {
    const json = healthyFields(fields, member);
    return { kind: 'text', body: fields.length === 0 ? LOGGED_IN : JSON.stringify(json), json };
  },
  answerText: textAnswerText,
};
