/** Defines the `prometheus` block: where an existing Prometheus is, and how it names nodes. */
import * as z from 'zod';
import { key } from './key.ts';
import { fileSchema } from './scalars.ts';
import { durationSchema, lineSchema } from './topology/fields.ts';
import { strict, withRemedy } from './topology/source.ts';

const isHttpUrl = (text: string): boolean => {
  const url = URL.parse(text);
  return url !== null && /^https?:$/u.test(url.protocol) && url.username === '' && url.search === '';
};

const urlSchema = lineSchema
  .refine(isHttpUrl, {
    error: withRemedy(
      'is not the address of a Prometheus',
      'write it like https://metrics.example/prometheus, without a name or password; these go into the headers file',
    ),
  })
  .meta({ title: 'URL', pattern: '^https?://' });

const LABEL = /^[A-Za-z_][A-Za-z0-9_]*$/u;
const labelSchema = z
  .string()
  .regex(LABEL, { error: withRemedy('is not a label', 'use letters, digits and "_"') })
  .meta({ title: 'label' });

/** One matcher, or several separated by commas, with quoted values. */
const MATCHERS = /^(?:(?:^|,)\s*[A-Za-z_][A-Za-z0-9_]*\s*(?:=~|!~|!=|=)\s*"(?:[^"\\]|\\.)*"\s*)+$/u;
const selectSchema = lineSchema
  .regex(MATCHERS, {
    error: withRemedy('selects no series', 'write matchers as in PromQL: cluster="prod",env!="test"'),
  })
  .meta({ title: 'matchers' });

export const prometheusSchema = strict({
  url: urlSchema.meta({
    description: 'Its address, up to /api/v1.',
    examples: ['https://metrics.example/prometheus'],
  }),
  headers: key(
    fileSchema,
    'File with HTTP headers to send, such as a token or X-Scope-OrgID: one "Name: value" per line. Others must not be able to read it.',
    { examples: ['prometheus-headers.txt'] },
  ),
  ca: key(fileSchema, 'The CA that signed its certificate, as PEM. Default: the CAs of the system.', {
    examples: ['prometheus-ca.pem'],
  }),
  select: key(selectSchema, 'Matchers that only the series of this cluster have.', {
    examples: ['cluster="prod"'],
  }),
  job: key(lineSchema, 'Job that scrapes the node exporters.', { default: 'node' }),
  node: key(labelSchema, 'Label that names the node of an exporter. A port is cut off.', {
    default: 'instance',
  }),
  group: key(labelSchema, 'Label that groups the nodes.', { examples: ['rack'] }),
  scrape: key(
    durationSchema,
    'How often Prometheus scrapes the nodes. Data are stale after three times that.',
    {
      default: '1m',
    },
  ),
});
