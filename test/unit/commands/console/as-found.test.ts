/** How an open console that searches the nodes for services follows its configuration. */
import { expect, it, onTestFinished } from 'vitest';
import type { App } from '../../../../src/app/app.ts';
import type { CommandContext } from '../../../../src/commands/command.ts';
import { discoverInBackground } from '../../../../src/commands/discover/find-services.ts';
import type { LoadedConfig } from '../../../../src/config/load.ts';
import type { Config } from '../../../../src/config/types.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { newStateHome } from '../../../helpers/state-home.ts';

/** An app on one node that does not answer, with a configuration that has a mistake in its file. */
const opened = () => {
  const bad: LoadedConfig = {
    ok: false,
    problems: [{ path: 'nodes', message: 'is no list', remedy: 'write a list' }],
  };
  const config = {
    files: [],
    inventory: { cluster: 'shop', nodes: [{ name: 'a', address: '127.0.0.1' }] },
    ...{ tls: { insecure: false }, poll: { timeoutMs: 100 } },
  } as unknown as Config;
  const reloaded: LoadedConfig[] = [];
  const app = {
    config: () => config,
    connections: { connection: () => ({ runLine: async () => ({ ok: false }) }) },
    reload: (loaded: LoadedConfig) => reloaded.push(loaded),
    store: { getState: () => ({}) },
  } as unknown as App;
  const stopped = new AbortController().signal;
  const env = { XDG_STATE_HOME: newStateHome() };
  const context = {
    clock: systemClock,
    random: Math.random,
    stopped,
    env,
    home: '/',
  } as unknown as CommandContext;
  onTestFinished(discoverInBackground(() => bad, context)(app).stop);
  return { bad, reloaded };
};

it('goes on while the configuration has a mistake', () => {
  const { bad, reloaded } = opened();
  expect(reloaded).toContain(bad);
});
