/** Asks a broker of MQTT for a session, without a password. A refusal is an answer, too. */
import { hostPort } from '../text/host-port.ts';
import type { CheckBase, CheckKind } from './check-kind.ts';
import { type TextAnswer, textAnswerText } from './line.ts';

export type MqttCheck = CheckBase & { readonly kind: 'mqtt' };

export const ANSWERS_LOGINS = 'answers logins';

export const mqtt: CheckKind<MqttCheck, TextAnswer> = {
  protocol: 'tcp',
  request: (_, host, port) => `MQTT CONNECT to ${hostPort(host, port)}`,
  expectation: ({ port }) => `the broker on port ${port} ${ANSWERS_LOGINS}`,
  healthyAnswer: () => ({ kind: 'text', body: ANSWERS_LOGINS }),
  answerText: (answer) => textAnswerText(answer, false),
};
