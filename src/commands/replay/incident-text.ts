/** Says which incident a demo simulates, and what is missing in it. */

import type { RecordedScenario } from '../../demo/sim/recorded-scenario.ts';
import type { NodeName } from '../../model/inventory.ts';

export type RecordedIncident = RecordedScenario & {
  readonly nodes: readonly NodeName[];
  /** "2026-12-24 03:00:12". */
  readonly began: string;
};

export const incidentText = ({ began, simulated, leftOut }: RecordedIncident): string =>
  [
    `The incident of ${began}:`,
    ...simulated.map((words) => `  ${words}`),
    ...(leftOut.length === 0 ? [] : ['Left out:']),
    ...leftOut.map((words) => `  ${words}`),
    '',
  ].join('\n');

/** The same in one line. */
export const incidentNotice = ({ began, leftOut }: RecordedIncident): string =>
  `the incident of ${began}${leftOut.length === 0 ? '' : `, without ${leftOut.join('; ')}`}`;
