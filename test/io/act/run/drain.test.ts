/** Runs a drain and an undrain through the topology's commands. The balancer is a folder with a file per drained node. */

import { mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { watchOtherConsoles } from '../../../../src/act/run/other-consoles.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Verb } from '../../../../src/model/action.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { createLocalConnection } from '../../../../src/observe/ssh/local-connection.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { createRunnerFixture } from '../../../helpers/runner-fixture.ts';
import { planOn, smallWorld } from '../../../unit/act/plan/small-cluster.ts';
import { afterPolls, evaluateWorld, START_MS, withSnapshot } from '../../../unit/diagnose/world.ts';

const SERVER = 'app on node01 in its balancer';

const RECORDED_DRAIN = {
  kind: 'leftDrained',
  node: 'node01',
  response: [
    {
      name: SERVER,
      target: { kind: 'instance', service: 'app', node: 'node01' },
      sinceMs: START_MS,
      isDeliberate: true,
    },
  ],
} as const satisfies Observation;

const temporaryFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'pt-balancer-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
};

/** What the consoles on several hosts share: the balancer, and the folder that stands for /dev/shm of the nodes. */
type Site = { readonly balancer: string; readonly notes: string };

const newSite = (): Site => ({ balancer: temporaryFolder(), notes: temporaryFolder() });

const setUp = async (
  observations: readonly Observation[] = [],
  { balancer, notes } = newSite(),
  host = 'jump1',
) => {
  const file = join(balancer, '{node}');
  const drain = { run: ['sh', '-c', '[ ! -e "$0" ] || exit 3; touch "$0"', file], undo: ['rm', file] };
  const app = { checks: [{ id: 'port', kind: 'tcp', port: 80 }], interchangeable: true, drain };
  let world = smallWorld({ services: { app }, observations });
  let cluster = evaluateWorld(world);
  const pollNow = (node: string): void => {
    world = withSnapshot(afterPolls(world, 1), node, cluster.facts.units.get(node)?.units ?? []);
    cluster = evaluateWorld(world);
  };
  const connection = createLocalConnection('node01', 4, systemClock);
  onTestFinished(() => connection.close());
  const noteConnection: SshConnection = {
    ...connection,
    run: (command, options) =>
      connection.run(
        [...command].map((word) => word.replaceAll('/dev/shm', notes)),
        options,
      ),
  };
  const auditFile = join(temporaryFolder(), 'audit.jsonl');
  const otherConsoles = watchOtherConsoles({
    topology: cluster.topology,
    inventory: cluster.inventory,
    self: { host, pid: 1 },
    user: 'tester',
    auditFile,
    cluster: () => cluster,
    connection: (node) => (node === 'node01' ? noteConnection : undefined),
    clock: systemClock,
  });
  onTestFinished(otherConsoles.close);
  const { runner, auditRecords } = await createRunnerFixture(
    { connection: () => connection },
    {
      otherConsoles,
      auditFile,
      topology: cluster.topology,
      inventory: cluster.inventory,
      cluster: () => cluster,
      pollNow,
      clock: { ...systemClock, now: () => world.nowMs },
    },
  );
  const recordedOutcome = () => {
    const record = auditRecords().at(-1);
    expect(record).toHaveProperty('outcome');
    return record;
  };
  const run = (verb: Verb, target?: string) => runner.execute(planOn(cluster, verb, target));
  return { balancer, recordedOutcome, run, otherConsoles };
};

it.each(['at the same moment', 'one just after the other'])(
  'two consoles on different hosts cannot drain the last two servers %s',
  async (timing) => {
    const site = newSite();
    const [first, second] = [await setUp([], site, 'jump1'), await setUp([], site, 'jump2')];
    const firstDrain = first.run('drain');
    if (timing !== 'at the same moment') await firstDrain;
    const actions = await Promise.all([firstDrain, second.run('drain', 'app@node02')]);
    expect(actions.map(({ outcome }) => outcome).toSorted()).toEqual(['refused', 'unverified']);
    expect(readdirSync(site.balancer)).toHaveLength(1);
  },
);

it('a drain runs its command, leaves the server out, and records that in the audit log', async () => {
  const { balancer, recordedOutcome, run, otherConsoles } = await setUp();
  expect(await run('drain')).toMatchObject({
    outcome: 'unverified',
    message: `the drain command has run, but its balancer cannot be asked; drained: ${SERVER}`,
  });
  expect(readdirSync(balancer)).toEqual(['node01']);
  expect(recordedOutcome()).toMatchObject({ leftDrained: [SERVER] });
  expect(otherConsoles.open()).toEqual([]);
});

it('a drain is refused, and claims nothing, if somebody takes the server out after the confirmation', async () => {
  const { balancer, recordedOutcome, run } = await setUp();
  writeFileSync(join(balancer, 'node01'), '');
  expect(await run('drain')).toMatchObject({
    outcome: 'refused',
    message: expect.stringContaining(`${SERVER} is out of service already`),
  });
  expect(readdirSync(balancer)).toEqual(['node01']);
  expect(recordedOutcome()).not.toHaveProperty('leftDrained');
});

it.each([
  ['is still out', ['node01']],
  ['was put back by hand', []],
])('a repeated drain leaves out a server that %s', async (_, files) => {
  const { balancer, recordedOutcome, run } = await setUp([RECORDED_DRAIN]);
  for (const file of files) writeFileSync(join(balancer, file), '');
  expect(await run('drain')).toMatchObject({
    outcome: 'unverified',
    message: `the drain command has run, but its balancer cannot be asked; drained: ${SERVER}`,
  });
  expect(readdirSync(balancer)).toEqual(['node01']);
  expect(recordedOutcome()).toMatchObject({ leftDrained: [SERVER] });
});

it('a repeated drain whose command fails does not claim that the server is out', async () => {
  const { balancer, recordedOutcome, run } = await setUp([RECORDED_DRAIN]);
  // The command cannot create its file through a dangling link.
  symlinkSync(join(balancer, 'missing', 'node01'), join(balancer, 'node01'));
  expect(await run('drain')).toMatchObject({
    outcome: 'refused',
    message: expect.stringContaining(`recorded as drained, but not confirmed: ${SERVER}`),
  });
  expect(recordedOutcome()).toMatchObject({ leftDrained: [SERVER] });
});

it('an undrain puts back the server that a drain has left out', async () => {
  const { balancer, recordedOutcome, run } = await setUp([RECORDED_DRAIN]);
  writeFileSync(join(balancer, 'node01'), '');
  expect(await run('undrain')).toMatchObject({
    outcome: 'succeeded',
    message: expect.stringContaining(`${SERVER} is back in service`),
  });
  expect(readdirSync(balancer)).toEqual([]);
  expect(recordedOutcome()).not.toHaveProperty('leftDrained');
});

it('a restart that its configuration test refuses keeps the record of the drain that it would have ended', async () => {
  const [{ isDeliberate: _, ...leftOver }] = RECORDED_DRAIN.response;
  const test = {
    unit: 'app.service',
    invocation: 'first',
    state: 'pending' as const,
    detail: 'false',
    argv: ['false'],
  };
  const { recordedOutcome, run } = await setUp([
    { ...RECORDED_DRAIN, response: [leftOver] },
    { kind: 'configTests', node: 'node01', response: [test] },
  ]);
  expect(await run('restart')).toMatchObject({
    outcome: 'refused',
    message: expect.stringContaining('has an error'),
  });
  expect(recordedOutcome()).toMatchObject({ leftDrained: [SERVER] });
});
