/** Asks a directory server for its root entry, which everybody may read. */
import { hostPort } from '../text/host-port.ts';
import type { CheckBase, CheckKind } from './check-kind.ts';
import { type TextAnswer, textAnswerText } from './line.ts';

export type LdapCheck = CheckBase & { readonly kind: 'ldap' };

export const HAS_ROOT_ENTRY = 'gives its root entry';

export const ldap: CheckKind<LdapCheck, TextAnswer> = {
  protocol: 'tcp',
  request: (_, host, port) => `ldapsearch -x -H ldap://${hostPort(host, port)} -s base -b '' 1.1`,
  expectation: ({ port }) => `the directory on port ${port} ${HAS_ROOT_ENTRY}`,
  healthyAnswer: () => ({ kind: 'text', body: HAS_ROOT_ENTRY }),
  answerText: (answer) => textAnswerText(answer, false),
};
