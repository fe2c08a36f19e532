/**
 * Tests each action verb (restart, stop, …) with each fault that must prevent its command. Each verb also runs without
 * a fault, which shows that the fault was the only reason. Exit code 2 means refused, and 3 unverified.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { commandFor, type Verb, verbs } from '../../../src/model/actions/verbs.ts';
import { type Simulation, simulate } from '../harness/simulated.ts';
import { expectNoActionRan, mutatingCommands, readUnitProperty, untilUnitState } from './helpers.ts';

/** Each verb's target in `brokenCluster`, in an order in which each leaves something to do for the next. */
const TARGETS: Readonly<Record<Exclude<Verb, 'rerun' | 'run' | 'drain' | 'undrain'>, string>> = {
  thaw: 'fiberlb@node01',
  'daemon-reload': 'fiberlb@node02',
  'reset-failed': 'chainfire@node03',
  start: 'novanet@node01',
  'bring-up': 'node01',
  restart: 'fiberlb@node02',
  reload: 'fiberlb@node02',
  enable: 'fiberlb@node03',
  stop: 'novanet@node02',
  kill: 'novanet@node03',
};
const VERBS_WITH_TARGETS = Object.entries(TARGETS) as [Verb, string][];

/** Runs the subcommand of a verb, and confirms it with the name of the service or node. */
const runVerb = ({ run }: Simulation, verb: Verb, target: string) =>
  run(...commandFor(verb).split(' ').slice(1), target, '--confirm', target.replace(/@.*/u, ''));

/** A cluster in which each verb has something to do. */
const brokenCluster = async (): Promise<Simulation> => {
  const cluster = simulate({ scenario: 'quorum-loss', speed: 10 });
  for (const node of ['node02', 'node03']) await untilUnitState(cluster, node, 'chainfire', 'failed');
  await cluster.onNode('node01', 'sudo systemctl stop novanet k8shost; sudo systemctl freeze fiberlb');
  await cluster.onNode('node03', 'sudo systemctl disable fiberlb');
  return cluster;
};

const changeHostKeys = ({ world, fakeSsh }: Simulation): void => {
  for (const { name } of world.nodes())
    fakeSsh.failures.set(name, {
      kind: 'host-key-changed',
      detail: 'its host key has changed',
      remedy: 'check it',
    });
};

/** Switches to a topology whose unit names do not exist on the nodes. */
const renameUnits = ({ directory, configure }: Simulation): void => {
  const topologyYaml = readFileSync('src/config/topology/plasmacloud.yaml', 'utf8');
  const renamedYaml = topologyYaml.replace(
    /\b(?:fiberlb|novanet|chainfire|k8shost|cluster-health-check)\.service\b/gu,
    'gone-$&',
  );
  writeFileSync(join(directory, 'gone.yaml'), renamedYaml);
  configure({ topology: 'gone.yaml' });
};

it.each<[why: string, injectFault: (cluster: Simulation) => void, expectedOutput: RegExp, exemptVerb?: Verb]>(
  [
    ['ssh does not reach the node', changeHostKeys, /^refused: .*no ssh to node0\d: .*host key/mu],
    [
      'the audit cannot be written',
      ({ configure }) => configure({ audit: { file: '/dev/full' } }),
      /^refused: .*the audit cannot be written: .* – name a plain file; nothing was sent/mu,
    ],
    // A daemon-reload is still allowed, because it loads new units.
    [
      'the unit does not exist on the node',
      renameUnits,
      /^refused: .*(?:does not exist|nothing to start) on/mu,
      'daemon-reload',
    ],
  ],
)('every verb is refused when %s', async (_why, injectFault, expectedOutput, exemptVerb) => {
  const cluster = await brokenCluster();
  injectFault(cluster);
  for (const [verb, target] of VERBS_WITH_TARGETS.filter(([one]) => one !== exemptVerb))
    expect(await runVerb(cluster, verb, target), verb).toMatchObject({
      exitCode: 2,
      stdout: expect.stringMatching(expectedOutput),
    });
  expect(mutatingCommands(cluster).filter((line) => line.startsWith('sudo'))).toEqual([]);
});

it('every verb sends its systemctl command when there is no fault, and writes two audit records', async () => {
  const cluster = await brokenCluster();
  await cluster.onNode('node02', 'sudo systemctl reset-failed chainfire; sudo systemctl restart chainfire');
  for (const [verb, target] of VERBS_WITH_TARGETS) {
    cluster.fakeSsh.sent.length = 0;
    const { exitCode, stdout } = await runVerb(cluster, verb, target);
    // The demo's services have no workers that would prove a reload.
    expect(exitCode, stdout).toBe(verb === 'reload' ? 3 : 0);
    expect(mutatingCommands(cluster).join('\n')).toContain(
      `sudo -n systemctl ${verbs[verb].systemctl.join(' ')}`,
    );
  }
  expect(cluster.audit().map(({ verb, phase }) => `${verb} ${phase}`)).toEqual(
    VERBS_WITH_TARGETS.flatMap(([verb]) => [`${verb} intent`, `${verb} outcome`]),
  );
});

it('a verb without sudo rights is refused in advance, or fails in sudo if the rights check is off', async () => {
  const cluster = simulate({ scenario: 'no-sudo' });
  // A bring-up has a command only if something is down.
  cluster.world.request('node02', 'stop', 'k8shost.service');
  await cluster.clock.advance(10_000);
  // Some verbs have no advance check of the sudo rights.
  for (const [verb] of VERBS_WITH_TARGETS.filter(([one]) => !verbs[one].skipsRightsCheck)) {
    const { exitCode, stdout } = await runVerb(
      cluster,
      verb,
      verb === 'bring-up' ? 'node02' : 'fiberlb@node02',
    );
    expect(stdout).toContain(`no permission for \`sudo -n systemctl ${verbs[verb].systemctl.join(' ')} -- `);
    expect(exitCode).toBe(2);
  }
  expectNoActionRan(cluster);
  cluster.configure({ ssh: { sudo: true, checkRights: false } });
  expect(await runVerb(cluster, 'stop', 'fiberlb@node02')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/^failed .*a password is required – allow it in sudoers: NOPASSWD/mu),
  });
  expect(await readUnitProperty(cluster, 'node02', 'fiberlb')).toBe('active');
});

it('a restart plan warns of the start limit after four starts in 5 minutes, but not after three, if the account may not run reset-failed', async () => {
  // node03 allows this account to restart units, and nothing else.
  const { run, onNode } = simulate({ scenario: 'no-sudo' });
  const dryRunOutput = async () => (await run('restart', 'fiberlb@node03', '--dry-run')).stdout;
  for (let times = 0; times < 3; times += 1) await onNode('node03', 'sudo -n systemctl restart fiberlb');
  expect(await dryRunOutput()).not.toMatch(/^ *limit /mu);
  await onNode('node03', 'sudo -n systemctl restart fiberlb');
  expect(await dryRunOutput()).toMatch(
    /^ *! fiberlb@node03 was started 4 times in 5 min: if this start fails/mu,
  );
});
