/** Asks PostgreSQL for a login, as its clients do, and leaves when it wants the password. */
import { hostPort } from '../text/host-port.ts';
import type { CheckBase, CheckKind } from './check-kind.ts';
import { type TextAnswer, textAnswerText } from './line.ts';

export type PostgresqlCheck = CheckBase & { readonly kind: 'postgresql' };

export const ASKS_FOR_PASSWORD = 'asks for a password';

export const postgresql: CheckKind<PostgresqlCheck, TextAnswer> = {
  protocol: 'tcp',
  request: (_, host, port) => `psql postgresql://plasmatop@${hostPort(host, port)}/postgres`,
  expectation: ({ port }) => `PostgreSQL on port ${port} ${ASKS_FOR_PASSWORD}`,
  healthyAnswer: () => ({ kind: 'text', body: ASKS_FOR_PASSWORD }),
  answerText: (answer) => textAnswerText(answer, false),
};
