/** Tests what the awk script reports about the way in which nginx chooses a server, under every installed awk. */

import { expect, it } from 'vitest';
import { configurationOf } from '../../../helpers/configured-node.ts';

it('tells a key of the request from the address of the client', async () => {
  const cases = Object.entries({
    least_conn: undefined,
    ip_hash: undefined,
    'hash $binary_remote_addr consistent': undefined,
    'hash $request_uri consistent': true,
    'hash "$remote_addr$arg_secret"': true,
  });
  const groups = cases.map(([method], index) => `upstream u${index} { ${method}; server 10.0.0.1; }`);
  const { upstreamGroups = [] } = await configurationOf('nginx -p ROOT -c nginx.conf', {
    'nginx.conf': `events {}\nhttp {\n${groups.join('\n')}\n}\n`,
  });
  expect(upstreamGroups.map(({ isKeyed }) => isKeyed)).toEqual(cases.map(([, isKeyed]) => isKeyed));
});
