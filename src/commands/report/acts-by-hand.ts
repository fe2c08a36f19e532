/** Finds in the sudo logs of the nodes who stopped or started something there. */

import type { AuditEntry } from '../../act/audit/model.ts';
import { actsByHand } from '../../act/audit/recent.ts';
import type { Config } from '../../config/types.ts';
import { asActs, nodesToAsk } from '../../history/incident/acts.ts';
import type { Span } from '../../history/incident/tracker.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import type { Told } from '../../views/report/report.ts';
import type { CommandContext } from '../context.ts';
import { readSudoLogs } from './journals.ts';

/** What led to an incident, and what was done just after it. */
export const AROUND_MS = 10_000;

export const isWithin = (atMs: number, { fromMs, toMs = Number.POSITIVE_INFINITY }: Span): boolean =>
  atMs >= fromMs - AROUND_MS && atMs <= toMs + AROUND_MS;

/** Adds what was done by hand on the nodes, where nothing else tells who stopped or started something. */
export const withActsByHand = async (
  told: readonly Told[],
  audit: readonly AuditEntry[],
  config: Config,
  context: CommandContext,
): Promise<readonly Told[]> => {
  const nodes = told.flatMap(({ incident, acts }) => nodesToAsk(incident.causes, acts));
  const fromMs = Math.min(...told.map(({ incident }) => incident.fromMs)) - AROUND_MS;
  const logged = await readSudoLogs(config, nodes, fromMs, context);
  const byHand = asActs(actsByHand(logged, audit), (node) => topologyAt(config, node).services);
  return told.map((one) => {
    const own = byHand.filter(({ atMs }) => isWithin(atMs, one.incident));
    return { ...one, acts: [...one.acts, ...own].toSorted((a, b) => a.atMs - b.atMs) };
  });
};
