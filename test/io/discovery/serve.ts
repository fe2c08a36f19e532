/** A local HTTP server for the discovery tests. */

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

/** Answers with the status that `statusOf` gives for a path, until the test is over. Returns its port. */
export const serveHttpStatus = async (statusOf: (path: string) => number): Promise<number> => {
  const server = createServer(({ url = '' }, response) => {
    response.statusCode = statusOf(url);
    response.end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
};
