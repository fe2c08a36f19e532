/** Writes docs/diagnoses.md from the table of detectors. */

import { writeFileSync } from 'node:fs';
import { DETECTORS } from '../src/diagnose/detectors/list.ts';
import type { FindingRole } from '../src/model/finding.ts';

const SECTIONS: Readonly<Record<FindingRole, readonly [heading: string, text: string]>> = {
  cause: [
    'Causes',
    'A cause needs a repair. A wait or a limit is only an anomaly while nobody is seen to suffer from it.',
  ],
  symptom: ['Symptoms', 'A symptom follows from a cause, which may not be known.'],
  warning: ['Warnings', 'A warning is about something that still works.'],
  anomaly: ['Anomalies', 'An anomaly replaces the word "healthy" in the header, but raises no alarm.'],
  notice: ['Notices', 'A notice changes no verdict.'],
};

const table = (wanted: string): string =>
  [
    '| Kind | Title | Condition |',
    '|---|---|---|',
    ...DETECTORS.filter(({ role = 'cause' }) => role === wanted).map(
      ({ kind, title, condition }) => `| \`${kind}\` | ${title} | ${condition} |`,
    ),
  ].join('\n');

export const diagnosesDocument = (): string =>
  `${[
    '# Diagnoses',
    '<!-- Written by npm run generate. -->',
    'This page lists every problem that plasmatop detects, under its usual role. The kind appears in `status --json` and in metrics. [How faults are detected](detection.md) explains what raises an alarm.',
    ...Object.entries(SECTIONS).flatMap(([role, [heading, text]]) => [`## ${heading}`, text, table(role)]),
  ].join('\n\n')}\n`;

if (import.meta.main) writeFileSync(new URL('../docs/diagnoses.md', import.meta.url), diagnosesDocument());
