/** Checks that a TCP port accepts connections, with TLS if the service speaks it there. */
import { hostPort } from '../text/host-port.ts';
import type { CheckBase, CheckKind } from './check-kind.ts';

export type TcpCheck = CheckBase & { readonly kind: 'tcp'; readonly tls?: boolean };
/** `isListed`: no connection was made this time, but the node says that the port listens as before. */
export type TcpAnswer = { readonly kind: 'tcp'; readonly isListed?: true };

export const tcp: CheckKind<TcpCheck, TcpAnswer> = {
  protocol: 'tcp',
  request: ({ tls }, host, port) => `${tls ? 'openssl s_client -connect' : 'tcp'} ${hostPort(host, port)}`,
  expectation: ({ port, tls }) => `${tls ? 'TLS' : 'TCP'} port ${port} accepts`,
  healthyAnswer: () => ({ kind: 'tcp' }),
  answerText: ({ isListed }) => (isListed ? 'it listens, says the node' : 'connected'),
};
