/** `plasmatop metrics`: serves what the console sees in Prometheus' text format, until stopped. */

import { DEFAULT_SERIES_NAMES } from '../../config/credentials.ts';
import { untilAborted } from '../../lib/pause.ts';
import { recordingRules } from '../../observe/prometheus/queries.ts';
import { defineCommand, exitCode, refusal } from '../command.ts';
import { nodes } from '../command-line/flags.ts';
import { withApp } from '../live.ts';
import { loadConfigWithServices } from '../load-config.ts';
import { exporterHealth } from './health.ts';
import { authority, DEFAULT_LISTEN, explainListenError, isLoopback, listenAddress } from './listen.ts';
import { serveMetrics } from './server.ts';

declare const PLASMATOP_VERSION: string;

export const command = defineCommand({
  flags: {
    listen: { type: listenAddress, help: `address to listen on (default ${authority(DEFAULT_LISTEN)})` },
    rules: { help: 'print recording rules for a Prometheus, and serve nothing' },
    ...nodes,
  },
  examples: [
    ['plasmatop metrics', 'for Prometheus on this host'],
    ['plasmatop metrics --listen 0.0.0.0:9808', 'for every host that can reach this one'],
    ['plasmatop metrics --listen "[::1]:9808"', 'over IPv6'],
    ['plasmatop metrics --rules > plasmatop.rules.yaml', 'for thousands of nodes; see docs/prometheus.md'],
  ],
  exits: [
    ['69', 'cannot listen on the address'],
    ['130, 143', 'stopped by Ctrl-C or SIGTERM, the normal end'],
  ],
  run: async (context) => {
    const { clock, stdout, stderr, stopped } = context;
    if (context.flags.rules) {
      const {
        prometheus = DEFAULT_SERIES_NAMES,
        topology,
        cluster,
      } = await loadConfigWithServices({ ...context, takesFleet: true });
      stdout.write(recordingRules({ prometheus, topology, cluster }));
      return exitCode.ok;
    }
    const { listen: address = DEFAULT_LISTEN } = context.flags;
    // The command may be started during an outage, and then waits for the nodes.
    const loaded = await loadConfigWithServices(context, stopped);
    // This command runs no action and shows no logs, so it neither asks for rights nor follows a journal.
    const config = { ...loaded, readOnly: true, ssh: { ...loaded.ssh, follow: false } };
    const { topology, inventory } = config;
    const { createExposition } = await import('./exposition.ts');
    const exposition = createExposition({ version: PLASMATOP_VERSION, topology, inventory });
    return withApp({ config, onObserved: exposition.count }, context, async (app) => {
      const listening = await serveMetrics({
        address,
        clock,
        contentType: exposition.contentType,
        text: () => exposition.text(app.store.getState()),
        health: () => exporterHealth(app.store.getState().cluster.dataAgeMs),
      });
      if (!listening.ok) throw refusal(...explainListenError(address, listening.code), exitCode.unavailable);
      if (!isLoopback(address.host)) {
        stderr.write('plasmatop: anyone who can reach this address can read the metrics\n');
      }
      stdout.write(`Serving http://${authority(listening.address)}/metrics until stopped (Ctrl-C).\n`);
      app.start();
      await untilAborted(stopped);
      await listening.close();
      return exitCode.ok;
    });
  },
});
