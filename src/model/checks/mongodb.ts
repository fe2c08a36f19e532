/** Asks MongoDB for its state, as each of its clients does before it logs in. */
import { hostPort } from '../text/host-port.ts';
import type { CheckBase, CheckKind } from './check-kind.ts';
import { type BodyField, bodyText, healthyFields } from './http.ts';
import { type TextAnswer, textAnswerText } from './line.ts';

export type MongodbCheck = CheckBase & {
  readonly kind: 'mongodb';
  /** Looked for in the answer to the command `hello`, with the `state` and the `primary` that follow from it. */
  readonly fields: readonly BodyField[];
};

export const mongodb: CheckKind<MongodbCheck, TextAnswer> = {
  protocol: 'tcp',
  request: (_, host, port) => `mongosh ${hostPort(host, port)} --eval 'db.hello()'`,
  expectation: ({ port, fields }) => `MongoDB on port ${port} says hello${bodyText({ fields }, 'with')}`,
  healthyAnswer: ({ fields }, member) => {
    const json = healthyFields(fields, member);
    return { kind: 'text', body: JSON.stringify(json), json };
  },
  answerText: textAnswerText,
};
