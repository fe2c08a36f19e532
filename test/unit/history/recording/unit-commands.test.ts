/** Tests that the command lines and ordinary log lines of units, which may hold secrets, stay out of a recording. */
import { expect, it } from 'vitest';
import { beginFile } from '../../../../src/history/recording/encode.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { initialState } from '../../../../src/state/store.ts';
import { settingsOf } from '../../act/plan/small-cluster.ts';
import { withObservations, worldWithNodes } from '../../diagnose/world.ts';

it('records the settings of a unit without its commands, at the start of a file and later', () => {
  const settings = (unit: string): Observation => ({
    kind: 'unitSettings',
    node: 'node01',
    response: [settingsOf(unit, {}, { commands: ['join hunter2'] })],
  });
  const world = withObservations(worldWithNodes(), [settings('first.service')]);
  const mode = { readOnly: false, source: 'live' } as const;
  const state = { ...initialState({ ...world, mode, timeZone: 'UTC' }), facts: world.facts };
  const { lines, encoder } = beginFile(state);
  const text = lines + encoder.moment([settings('later.service')], state, state);
  expect(text).toMatch(/first\.service.*later\.service/su);
  expect(text).not.toContain('hunter2');
});

it('records that a log has stopped, but not its last line', () => {
  const silence = (unit: string): Observation => ({
    kind: 'logErrors',
    node: 'node01',
    response: { errors: [], silences: [{ unit, sinceMs: 0, text: 'join hunter2' }] },
  });
  const world = withObservations(worldWithNodes(), [silence('first.service')]);
  const mode = { readOnly: false, source: 'live' } as const;
  const state = { ...initialState({ ...world, mode, timeZone: 'UTC' }), facts: world.facts };
  const { lines, encoder } = beginFile(state);
  const text = lines + encoder.moment([silence('later.service')], state, state);
  expect(text).toMatch(/first\.service.*later\.service/su);
  expect(text).not.toContain('hunter2');
});

it('records a new ordinary line without its quoted values and addresses', () => {
  const line = { unit: 'mail.service', atMs: 0, priority: 6, count: 1 };
  const text = "held to=<bob@example.com> for ann@example.org on 203.0.113.9, subject 'hunter2'";
  const world = withObservations(worldWithNodes(), [
    { kind: 'logErrors', node: 'node01', response: { errors: [], newLines: [{ ...line, text }] } },
  ]);
  const mode = { readOnly: false, source: 'live' } as const;
  const { lines } = beginFile({ ...initialState({ ...world, mode, timeZone: 'UTC' }), facts: world.facts });
  expect(lines).toContain('held to=*** for *** on *** subject ***');
});

it('records the commands and the lines of checks without their arguments', () => {
  const world = worldWithNodes();
  const checks = [
    { id: 'share', kind: 'command', run: ['smbclient', '-U', 'backup%hunter2'] },
    { id: 'login', kind: 'line', send: ['AUTH hunter2', 'PING'] },
    { id: 'page', kind: 'http', path: '/health?key=hunter2' },
  ];
  const mode = { readOnly: false, source: 'live' } as const;
  const state = initialState({ ...world, mode, timeZone: 'UTC' });
  const services = state.topology.services.map((service) => ({ ...service, checks }));
  const { lines } = beginFile({
    ...state,
    topology: { ...state.topology, services } as unknown as typeof state.topology,
  });
  expect(lines).toContain('"run":["smbclient","-U","***"]');
  expect(lines).toContain('"path":"/health?key=***"');
  expect(lines).toContain('"send":["AUTH ***","PING"]');
});
