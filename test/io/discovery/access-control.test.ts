/** Tests that discovery asks for a token where a program refuses its check. A local server replays recorded responses. */

import { expect, it } from 'vitest';
import { loadRecordedResponse } from '../../helpers/known-software.ts';
import { chooseChecksOnLocalPort } from '../../unit/discovery/choose-local-checks.ts';
import { serveHttpStatus } from './serve.ts';

it.each(['consul', 'nomad'])(
  'reports the check that %s forbids as a blind spot with a remedy',
  async (name) => {
    const refusal = loadRecordedResponse(`${name}-no-token`);
    const port = await serveHttpStatus((path) =>
      path === '/v1/agent/self' && 'status' in refusal ? refusal.status : 404,
    );
    expect(
      (await chooseChecksOnLocalPort(`${name}.service`, port)).filter(({ isOff }) => isOff),
    ).toMatchObject([
      { check: { id: 'agent' }, source: expect.stringContaining('asks for a password or token') },
    ]);
  },
);
