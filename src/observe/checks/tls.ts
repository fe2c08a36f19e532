/** Checks that a port accepts TLS connections, with a certificate that is valid for the node. */
import type { CheckTarget } from '../../model/inventory.ts';
import type { ProbeResult } from '../../model/observation.ts';
import { withCertificate } from './certificate.ts';
import { failureOf, overdueFailure, type ProbeFailure, probeResult } from './failure.ts';
import { type Connection, connectPhases, createDialler, type DiallerOptions } from './http-connect.ts';
import { startDeadline, startStopwatch } from './timing.ts';

/** The probe makes the handshake and closes. It rejects only if the configured certificates cannot be used. */
export const createTlsProbe = (options: DiallerOptions) => {
  const { clock, tls } = options;
  const connectorFor = createDialler(options);
  return (target: CheckTarget, timeoutMs: number, signal: AbortSignal): Promise<ProbeResult> =>
    new Promise((resolve) => {
      const watch = startStopwatch(clock);
      const connection: Connection = { dials: 0, stage: 'connect' };

      const end = (failure?: ProbeFailure): void => {
        endDeadline();
        connection.reaching?.stop();
        const { certificate } = connection;
        const common = {
          atMs: watch.atMs,
          phases: { ...connectPhases(connection), ...watch.total() },
          ...(certificate !== undefined && { certificate }),
          ...(tls.insecure && { insecure: true }),
        };
        const described = failure && withCertificate(failure, certificate, target.serverName, clock.now());
        resolve(probeResult(common, described ? { failure: described } : { answer: { kind: 'tcp' } }));
      };
      const endDeadline = startDeadline(timeoutMs, signal, (why) => {
        end(overdueFailure(why, connection.stage, timeoutMs, connection.reaching?.refusal()));
        connection.socket?.destroy();
      });

      connectorFor(target, connection)({ hostname: '', protocol: '', port: '' }, (error, socket) => {
        end(error === null ? undefined : failureOf(error));
        // A service may log a connection that is not closed properly.
        socket?.end(() => socket.destroy());
      });
    });
};
