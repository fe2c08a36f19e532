/** Tests the view of all units over ssh: a key on a unit that nobody watches leads to the usual question. */

import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { createApp } from '../../../src/app/app.ts';
import { serveUnitLists } from '../../../src/app/unit-lists.ts';
import { systemClock as clock } from '../../../src/lib/clock.ts';
import { runEffect } from '../../../src/state/events.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import { selectedUnit } from '../../../src/state/rows.ts';
import { waitFor } from '../../helpers/wait-for.ts';
import { configOf, startTestDemo } from '../demo/demos.ts';

test('a key has the unit watched, and then plans its action', async () => {
  const whole = configOf(await startTestDemo());
  const nodes = whole.inventory.nodes.map((node) => ({ ...node, services: ['chainfire'] }));
  const config = { ...whole, inventory: { ...whole.inventory, nodes } };
  const app = createApp({ config, clock, random: Math.random, source: 'demo', runtimeDir: tmpdir() });
  const { store } = app;
  const unitLists = serveUnitLists(app, clock);
  store.onEffect((effect) => runEffect({ 'watch-unit': unitLists.watchUnit }, effect));
  onTestFinished(async () => {
    unitLists.close();
    await app.stop();
  });
  app.start();
  press(store, ['7', '/', ...'fiberlb', ' ', ...'node02', 'enter']);
  await waitFor(() => expect(selectedUnit(store.getState())?.nodes).toEqual(['node02']));
  press(store, ['r']);
  const target = { service: 'fiberlb-2', node: 'node02' };
  await waitFor(() =>
    expect(store.getState().ui.dialog).toMatchObject({ plan: { target, unit: 'fiberlb.service' } }),
  );
  store.dispatch({ kind: 'command', command: 'cancel' });
  expect(app.reload({ ok: true, config } as never)).toBe('unchanged');
  press(store, ['1']);
  await waitFor(() => expect(store.getState().unitLists?.size).toBe(0));
});
