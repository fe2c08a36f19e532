/** Evaluates the health of the exporter itself, for /healthz. The health of the cluster plays no part. */

export type ExporterHealth = { readonly ok: boolean; readonly message: string };

/** Without new data for this long, polling is assumed to have stopped. */
const STALE_MS = 60_000;

/** `dataAgeMs` is the age of the newest data; undefined before the first poll. */
export const exporterHealth = (dataAgeMs: number | undefined): ExporterHealth => {
  if (dataAgeMs === undefined) return { ok: false, message: 'no data yet' };
  if (dataAgeMs > STALE_MS) return { ok: false, message: 'no data for a minute' };
  return { ok: true, message: 'ok' };
};
