/** The health check of web servers and proxies. */
import type { KnownSoftware } from './known-software.ts';

/**
 * A page, a redirect or a refusal proves that the server works. The other answers, 500 to 504, mean that it does not
 * reach the program that makes its pages.
 */
export const WEB_CHECK: KnownSoftware['checks'][number] = {
  id: 'web',
  kind: 'http',
  port: 80,
  status: [200, 204, 301, 302, 303, 307, 308, 401, 403, 404],
};
