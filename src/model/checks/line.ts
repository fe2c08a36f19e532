/** Sends lines to a service that speaks a protocol of its own, such as Redis, and checks values in its answer. */
import { hostPort } from '../text/host-port.ts';
import type { CheckBase, CheckKind } from './check-kind.ts';
import { type BodyField, type BodyRule, bodyText, healthyFields, type JsonScalar } from './http.ts';

export type LineCheck = CheckBase & {
  readonly kind: 'line';
  readonly send: readonly string[];
  /** Any answer will do if absent. */
  readonly body?: BodyRule;
  /** Looked for at the beginnings of the lines: `role:master`, `Mode: leader`, `STAT accepting_conns 1`. */
  readonly fields: readonly BodyField[];
};

/** An answer that is neither HTTP nor DNS. */
export type TextAnswer = {
  readonly kind: 'text';
  readonly body: string;
  /** The fields of the check by name. */
  readonly json?: Readonly<Record<string, JsonScalar>>;
};

export const textAnswerText = ({ body }: TextAnswer, isBrief: boolean): string =>
  isBrief ? 'answered' : body.replace(/\s+/gu, ' ').trim();

export const line: CheckKind<LineCheck, TextAnswer> = {
  protocol: 'tcp',
  request: ({ send }, host, port) => `${send.join(', ')} to ${hostPort(host, port)}`,
  expectation: ({ port, send, ...rest }) =>
    `port ${port} answers ${send.join(', ')}${bodyText(rest, 'with')}`,
  healthyAnswer: ({ body, fields }, member) => {
    const json = healthyFields(fields, member);
    return { kind: 'text', body: body?.kind === 'text' ? body.text : JSON.stringify(json), json };
  },
  answerText: textAnswerText,
};
