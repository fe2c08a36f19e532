/** Tests the choice of checks where the owners of ports are unknown. */

import { expect, it } from 'vitest';
import { chooseChecksOnLocalPort } from '../../unit/discovery/choose-local-checks.ts';
import { serveHttpStatus } from './serve.ts';

it("does not move HAProxy's page check to a guessed port, such as that of its statistics", async () => {
  const port = await serveHttpStatus(() => 503);
  const kindsWith = async (fields: { hasGuessedPorts?: true }) =>
    (await chooseChecksOnLocalPort('haproxy.service', port, fields)).flatMap(({ check, isOff }) =>
      isOff ? [] : check.kind,
    );
  expect(await kindsWith({})).toContain('http');
  expect(await kindsWith({ hasGuessedPorts: true })).toEqual(['tcp']);
});
