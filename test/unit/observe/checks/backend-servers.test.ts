/** Tests the server list read from a recorded HAProxy statistics page, and the summaries of response bodies. */

import { expect, it } from 'vitest';
import { checkSchema } from '../../../../src/config/topology/schema.ts';
import { bodySummary, isHttp, serversOf } from '../../../../src/model/checks/kinds.ts';
import { readReply } from '../../../../src/observe/checks/http-response.ts';
import { knownSoftwareNamed, loadRecordedResponse } from '../../../helpers/known-software.ts';

it('lists the servers in the HAProxy statistics, with servers that are not UP first', () => {
  const recorded = loadRecordedResponse('haproxy-stats');
  const check = checkSchema.parse(knownSoftwareNamed('haproxy').checks.at(-1));
  if (!isHttp(check) || !('status' in recorded)) throw new Error('the last check does not read the table');
  const { response } = readReply(check, { ...recorded, statusText: '', body: Buffer.from(recorded.body) });
  expect(serversOf(response).map(({ backend, state }) => `${backend} ${state}`)).toEqual([
    'pages DOWN',
    'db no check',
    'pages UP',
  ]);
});

it.each([
  [
    '<!DOCTYPE HTML>\n<html><head><title>Statistics</title><style>body { font-size: 12px }',
    '(the web page "Statistics")',
  ],
  ['<html><body><p>Welcome', '(a web page)'],
  ['{"status":\n"ok"}', '{"status": "ok"}'],
])('summarises the response body %j in one line', (body, summary) => {
  expect(bodySummary(body)).toBe(summary);
});
