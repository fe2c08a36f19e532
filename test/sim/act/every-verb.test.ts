/**
 * Tests every verb with every fault that must keep its command from the node. Each verb also runs without a fault,
 * which shows that the fault was the only reason.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { commandFor, type Verb, verbs } from '../../../src/model/actions/verbs.ts';
import { type Simulation, simulate } from '../harness/simulated.ts';
import { changing, expectUntouched, shown, untilUnit } from './helpers.ts';

/** Each verb's target in `brokenCluster`, in an order in which each leaves something to do for the next. */
const TARGETS: Readonly<Record<Exclude<Verb, 'rerun' | 'run'>, string>> = {
  thaw: 'fiberlb@node01',
  'daemon-reload': 'fiberlb@node02',
  'reset-failed': 'chainfire@node03',
  start: 'novanet@node01',
  'bring-up': 'node01',
  restart: 'fiberlb@node02',
  reload: 'fiberlb@node02',
  stop: 'novanet@node02',
  kill: 'novanet@node03',
};
const ALL = Object.entries(TARGETS) as [Verb, string][];

const act = ({ run }: Simulation, verb: Verb, target: string) =>
  run(...commandFor(verb).split(' ').slice(1), target, '--confirm', target.replace(/@.*/u, ''));

/** A cluster in which each verb has something to do. */
const brokenCluster = async (): Promise<Simulation> => {
  const cluster = simulate({ scenario: 'quorum-loss', speed: 10 });
  for (const node of ['node02', 'node03']) await untilUnit(cluster, node, 'chainfire', 'failed');
  await cluster.onNode('node01', 'sudo systemctl stop novanet k8shost; sudo systemctl freeze fiberlb');
  return cluster;
};

const changeHostKeys = ({ world, wires }: Simulation): void => {
  for (const { name } of world.nodes())
    wires.cut.set(name, { kind: 'host-key-changed', detail: 'its host key has changed', remedy: 'check it' });
};

const renameUnits = ({ directory, configure }: Simulation): void => {
  const known = readFileSync('src/config/topology/plasmacloud.yaml', 'utf8');
  const gone = known.replace(
    /\b(?:fiberlb|novanet|chainfire|k8shost|cluster-health-check)\.service\b/gu,
    'gone-$&',
  );
  writeFileSync(join(directory, 'gone.yaml'), gone);
  configure({ topology: 'gone.yaml' });
};

it.each<[why: string, spoil: (cluster: Simulation) => void, says: RegExp, except?: Verb]>([
  ['ssh does not reach the node', changeHostKeys, /^refused: .*no ssh to node0\d: .*host key/mu],
  [
    'the audit cannot be written',
    ({ configure }) => configure({ audit: { file: '/dev/full' } }),
    /^refused.*: nothing ran: .*no space left on device/mu,
  ],
  // A daemon-reload is what makes a node know a unit.
  [
    'the node does not know the unit',
    renameUnits,
    /^refused: .*(?:does not exist|nothing to start) on/mu,
    'daemon-reload',
  ],
])('is refused where %s', async (_why, spoil, says, except) => {
  const cluster = await brokenCluster();
  spoil(cluster);
  for (const [verb, target] of ALL.filter(([one]) => one !== except))
    expect(await act(cluster, verb, target), verb).toMatchObject({
      exitCode: 2,
      stdout: expect.stringMatching(says),
    });
  expect(changing(cluster).filter((line) => line.startsWith('sudo'))).toEqual([]);
});

it('sends its own systemctl command when there is no fault, and writes two audit records', async () => {
  const cluster = await brokenCluster();
  await cluster.onNode('node02', 'sudo systemctl reset-failed chainfire; sudo systemctl restart chainfire');
  for (const [verb, target] of ALL) {
    cluster.wires.sent.length = 0;
    const { exitCode, stdout } = await act(cluster, verb, target);
    // The demo's services have no workers that would prove a reload.
    expect(exitCode, stdout).toBe(verb === 'reload' ? 3 : 0);
    expect(changing(cluster).join('\n')).toContain(`sudo -n systemctl ${verbs[verb].systemctl.join(' ')}`);
  }
  expect(cluster.audit().map(({ verb, phase }) => `${verb} ${phase}`)).toEqual(
    ALL.flatMap(([verb]) => [`${verb} intent`, `${verb} outcome`]),
  );
});

it('is refused where sudo does not allow it, or by sudo itself when the rights were not checked', async () => {
  const cluster = simulate({ scenario: 'no-sudo' });
  // About some verbs, sudo is not asked in advance.
  for (const [verb] of ALL.filter(([one]) => !verbs[one].skipsRightsCheck)) {
    const { exitCode, stdout } = await act(cluster, verb, verb === 'bring-up' ? 'node02' : 'fiberlb@node02');
    expect(stdout).toContain(`no permission for \`sudo -n systemctl ${verbs[verb].systemctl.join(' ')} -- `);
    expect(exitCode).toBe(2);
  }
  expectUntouched(cluster);
  cluster.configure({ ssh: { sudo: true, checkRights: false } });
  expect(await act(cluster, 'stop', 'fiberlb@node02')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/^failed .*a password is required – allow it in sudoers: NOPASSWD/mu),
  });
  expect(await shown(cluster, 'node02', 'fiberlb')).toBe('active');
});

it('warns of a start limit that only another account may clear, from the last start that it allows', async () => {
  // node03 allows this account to restart units, and nothing else.
  const { run, onNode } = simulate({ scenario: 'no-sudo' });
  const plan = async () => (await run('restart', 'fiberlb@node03', '--dry-run')).stdout;
  for (let times = 0; times < 3; times += 1) await onNode('node03', 'sudo -n systemctl restart fiberlb');
  expect(await plan()).not.toMatch(/^ *limit /mu);
  await onNode('node03', 'sudo -n systemctl restart fiberlb');
  expect(await plan()).toMatch(
    /^ *limit +fiberlb@node03 was started 4 times in 5 min: if this start fails/mu,
  );
});
