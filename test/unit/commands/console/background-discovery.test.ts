/** Tests how the background discovery of an open console handles an invalid configuration file. */

import { expect, it, onTestFinished } from 'vitest';
import type { App } from '../../../../src/app/app.ts';
import type { CommandContext } from '../../../../src/commands/command.ts';
import { discoverInBackground } from '../../../../src/commands/discover/find-services.ts';
import type { LoadedConfig } from '../../../../src/config/load.ts';
import type { Config } from '../../../../src/config/types.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { newStateHome } from '../../../helpers/state-home.ts';

/** Starts discovery on a fake app with one unreachable node. Loading the configuration always fails. */
const startDiscovery = () => {
  const invalidConfig: LoadedConfig = {
    ok: false,
    problems: [{ path: 'nodes', message: 'is no list', remedy: 'write a list' }],
  };
  const config = {
    files: [],
    inventory: { cluster: 'shop', nodes: [{ name: 'a', address: '127.0.0.1' }] },
    ...{ tls: { insecure: false }, poll: { timeoutMs: 100 } },
  } as unknown as Config;
  const reloadedConfigs: LoadedConfig[] = [];
  const app = {
    config: () => config,
    connections: { connection: () => ({ runLine: async () => ({ ok: false }) }) },
    reload: (loaded: LoadedConfig) => reloadedConfigs.push(loaded),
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
  onTestFinished(discoverInBackground(() => invalidConfig, context)(app).stop);
  return { invalidConfig, reloadedConfigs };
};

it('background discovery passes an invalid configuration on to the app instead of throwing', () => {
  const { invalidConfig, reloadedConfigs } = startDiscovery();
  expect(reloadedConfigs).toContain(invalidConfig);
});
