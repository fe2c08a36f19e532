/** Tests that watching adds no errors to the logs of healthy services, and reports none that it has caused. */

import { expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { type Node, nodes, type OperatorHost, onHost, operatorWithoutConfig, sh } from '../../hosts.ts';

/** A web server that, like Caddy, has an admin port on loopback, which logs an error for each unknown Host header. */
const FAKE_CADDY = `
import http.server, threading
class Page(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_): pass
    def do_GET(self):
        refused = self.server.server_port == 2019 and not self.headers['Host'].startswith(('localhost', '127.'))
        if refused: print('{"level":"error","msg":"request error","error":"host not allowed"}')
        self.send_response(403 if refused else 200); self.send_header('Content-Length', 0); self.end_headers()
for place in ('', 8090), ('127.0.0.1', 2019):
    threading.Thread(target=http.server.ThreadingHTTPServer(place, Page).serve_forever).start()
threading.Event().wait()
`;

const addService = async (name: string, command: string, port: number): Promise<void> => {
  const unit = `[Service]\nExecStart=${command}\n[Install]\nWantedBy=multi-user.target`;
  const script = `echo "$0" >/etc/systemd/system/${name}.service; systemctl enable -q --now ${name}`;
  await onHost('node03', 'sh', '-c', script, unit);
  await expect.poll(() => sh('node03', `ss -Hltn sport = ${port}`)).not.toBe('');
};

const countJournalLines = async (node: Node, pattern: string): Promise<number> =>
  Number(await sh(node, `journalctl --sync; journalctl -o cat | grep -cE '${pattern}'`));

/** Counts the errors that the console's probes can cause in the journals of all nodes. */
const probeErrorCounts = async () => {
  const total = async (pattern: string) =>
    (await Promise.all(nodes.map((node) => countJournalLines(node, pattern)))).reduce(
      (sum, count) => sum + count,
    );
  return {
    protocolErrors: await total('startup packet|host not allowed'),
    failedLogins: await total('role "plasmatop"'),
    missingPages: await total('code 404'),
  };
};

const expectHealthy = async (operator: OperatorHost): Promise<void> => {
  const { verdict, headline } = await operator.status();
  expect(verdict, headline.summary).toBe('ok');
};

it('repeated discoveries by one operator add no 404s or failed logins to server logs, and those caused by other operators raise no warning', async () => {
  await onHost('node03', 'sh', '-c', 'echo "$0" >/opt/front.py', FAKE_CADDY);
  await addService('caddy', '/usr/bin/python3 -u /opt/front.py', 2019);
  await addService('handbook', '/usr/bin/python3 -u -m http.server -d /usr/share/doc 8095', 8095);

  const returningOperator = operatorWithoutConfig();
  await expectHealthy(returningOperator);
  const initialCounts = await probeErrorCounts();
  expect(initialCounts).toEqual({ protocolErrors: 0, failedLogins: 1, missingPages: 20 });
  for (let run = 0; run < 3; run += 1) await expectHealthy(returningOperator);
  const screen = await returningOperator.open(120, 40);
  await screen.until(healthyPattern({ nodes: 3 }));
  expect(await probeErrorCounts()).toEqual(initialCounts);

  // Each of these operators has no saved state. Together they log errors often and long enough for a warning.
  for (let run = 0; run < 8; run += 1) await expectHealthy(operatorWithoutConfig());
  expect(await probeErrorCounts()).toEqual({ protocolErrors: 0, failedLogins: 9, missingPages: 9 * 20 });
  expect(screen.text()).not.toMatch(/logs new errors|rejects every request/u);

  // The same error counts if the requests are those of a real client.
  const client =
    'while sleep 1; do python3 -c "import urllib.request as r; r.urlopen(\'http://127.0.0.1:8095/logo.png\')"; done';
  await onHost('node03', 'systemd-run', '-p', 'StandardError=null', 'sh', '-c', client);
  await screen.until(/handbook rejects every request on node03.*code 404, message File not found/su);
});
