/**
 * Remembers the certificates that the checks of dates have read. Such a check needs a new handshake only rarely, because
 * the date of expiry is known in advance, and a program usually loads another certificate at a start or a reload.
 */

import type { Clock } from '../../lib/clock.ts';
import { isAuxiliaryCheck, isCurrentAt, isStartTlsCheck } from '../../model/checks/certificates.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { ProbeResult } from '../../model/observation.ts';
import type { Service } from '../../model/topology.ts';

/** Some programs load a changed file by themselves, so a certificate is read again after this time, ms. */
const REREAD_MS = 120_000;
/** The same with STARTTLS, because a mail server logs each conversation, ms. */
const REREAD_STARTTLS_MS = 3_600_000;
/** A failed check whose server logs it is repeated after this time, ms. */
const RETRY_LOGGED_MS = 60_000;
/** A server may still present its old certificate for this long after systemd has reported its reload, ms. */
const RELOAD_MS = 1500;

export type CertificateEntries = readonly (readonly [key: string, result: ProbeResult])[];

/** Keeps the handshakes that a server has logged between runs, so that each `plasmatop status` does not add a line. */
type CertificateStore = {
  readonly value?: CertificateEntries;
  readonly save: (entries: CertificateEntries) => unknown;
};

type Options = {
  readonly clock: Clock;
  /** Called when the store is first needed. */
  readonly openStore: () => CertificateStore;
  readonly serviceOf: (target: CheckTarget) => Service | undefined;
  /** The time since the unit was last started or reloaded, ms; undefined before the first snapshot of its node. */
  readonly unchangedMs: (target: CheckTarget) => number | undefined;
};

export type KnownCertificates = ReturnType<typeof createKnownCertificates>;

const keyOf = ({ instance, port, serverName }: CheckTarget): string => `${instance} ${port} ${serverName}`;

/** A server that wants a client certificate logs each handshake that it rejects. */
const mayBeRejected = ({ certificate }: ProbeResult): boolean => certificate?.wantsClientCertificate === true;

/** Whether the server may have logged the connection that gave this result. */
export const mayBeLogged = ({ spec }: CheckTarget, result: ProbeResult | undefined): boolean =>
  result !== undefined &&
  (isStartTlsCheck(spec) ? result.phases.connectMs !== undefined : mayBeRejected(result));

export const createKnownCertificates = ({ clock, openStore, serviceOf, unchangedMs }: Options) => {
  let opened:
    | {
        readonly store: CertificateStore;
        readonly results: Map<string, ProbeResult>;
        readonly loggedKeys: Set<string>;
      }
    | undefined;
  const open = () => {
    const store = opened?.store ?? openStore();
    opened ??= {
      store,
      results: new Map(store.value),
      loggedKeys: new Set(store.value?.map(([key]) => key)),
    };
    return opened;
  };

  /** Whether the dates of the certificate still give this result, and no renewed one is to be looked for. */
  const stillHolds = (result: ProbeResult): boolean =>
    (result.certificate === undefined || isCurrentAt(result.certificate, clock.now()) === result.ok) &&
    (result.ok || clock.now() - result.atMs < RETRY_LOGGED_MS);

  const maxAgeMs = (target: CheckTarget, result: ProbeResult, portCheckMs: number): number => {
    if (isStartTlsCheck(target.spec)) return REREAD_STARTTLS_MS;
    if (mayBeRejected(result)) return Infinity;
    const service = serviceOf(target);
    return service && !isAuxiliaryCheck(target.spec, service) ? portCheckMs : REREAD_MS;
  };

  return {
    /**
     * Returns the last result of the check, unless a handshake is due. `portCheckMs` is the time between the connections
     * of a check that also stands for an open port.
     */
    recall: (target: CheckTarget, portCheckMs: number): ProbeResult | undefined => {
      const result = open().results.get(keyOf(target));
      if (result === undefined || !stillHolds(result)) return undefined;
      const ageMs = clock.now() - result.atMs;
      const isOfThisRun = ageMs + RELOAD_MS <= (unchangedMs(target) ?? Infinity);
      return isOfThisRun && ageMs >= 0 && ageMs < maxAgeMs(target, result, portCheckMs) ? result : undefined;
    },
    /** Notes the result of a handshake. After a failure, each poll makes another, unless the server logs them. */
    remember: (target: CheckTarget, result: ProbeResult): void => {
      const { store, results, loggedKeys } = open();
      const key = keyOf(target);
      const isLogged = mayBeLogged(target, result);
      if (isLogged || (result.ok && result.certificate)) results.set(key, result);
      else results.delete(key);
      if (isLogged) loggedKeys.add(key);
      else if (!loggedKeys.delete(key)) return;
      store.save([...results].filter(([oneKey, one]) => loggedKeys.has(oneKey) && stillHolds(one)));
    },
  };
};
