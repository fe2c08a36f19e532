/** Reads the `prometheus` block and its files. */
import type * as z from 'zod';
import type { PrometheusConfig, SeriesNames } from '../observe/prometheus/questions.ts';
import { readHeaders } from './credentials.ts';
import type { NamedFiles } from './named-files.ts';
import type { prometheusSchema } from './prometheus-schema.ts';
import { readPemFiles } from './tls.ts';

/** The names that most Prometheus servers use. */
export const USUAL_NAMES: SeriesNames = { select: '', job: 'node', node: 'instance', scrapeMs: 60_000 };

/** Reads the block and its files. */
export const readPrometheus = (
  written: z.infer<typeof prometheusSchema>,
  source: NamedFiles,
): PrometheusConfig => {
  const { url, headers, ca, scrape, ...names } = written;
  const path = ['prometheus'];
  return {
    url: url.replace(/(?<!\/)\/+$/u, ''),
    headers: (headers === undefined ? undefined : readHeaders(headers, [...path, 'headers'], source)) ?? {},
    ...readPemFiles({ ca }, path, source),
    ...USUAL_NAMES,
    ...names,
    ...(scrape === undefined ? {} : { scrapeMs: scrape }),
  };
};
