/** Tests reload, enable, kill and their kin. systemd's data decides the outcome, not the exit code. */
import { expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { bench } from './bench.ts';

const UNIT = 'fiberlb.service';
const RELOADS = { canReload: true };
type Facts = Partial<UnitFacts>;

it.each<[Verb, string, Facts, Facts]>([
  ['reload', 'succeeded', RELOADS, RELOADS],
  ['reload', 'failed', RELOADS, { ...RELOADS, hasFailedReload: true }],
  ['reload', 'failed', RELOADS, { ...RELOADS, invocation: 'after' }],
  ['enable', 'succeeded', { unitFile: 'disabled' }, { unitFile: 'enabled' }],
  ['disable', 'failed', { unitFile: 'enabled' }, { unitFile: 'enabled' }],
  ['disable', 'failed', { unitFile: 'enabled' }, { load: 'not-found' }],
  ['stop', 'failed', {}, { invocation: 'after', restarts: 0 }],
  ['daemon-reload', 'succeeded', { needsReload: true }, { needsReload: false }],
  ['thaw', 'succeeded', { isFrozen: true }, {}],
  ['kill', 'succeeded', {}, { active: 'failed', sub: 'failed', result: 'signal' }],
])('%s ends as %s, from %j to %j', async (verb, outcome, before, after) => {
  const { server, runner, planOf, poller } = await bench({
    units: { [UNIT]: { invocation: 'before', ...before } },
    minWatchMs: verb === 'disable' ? 300 : 20_000,
  });
  server.handle((_command, reply) => {
    poller.units = { [UNIT]: { invocation: 'before', ...after } };
    reply(0);
  });
  const plan = planOf({ verb, target: { kind: 'instance', service: 'fiberlb', node: 'node02' } });
  expect(await runner.execute(plan)).toMatchObject({ outcome });
});
