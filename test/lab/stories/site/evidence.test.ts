/** Tests on real systemd that a plain yes erases no files, undoes no stop, and relies on no worker for another queue. */

import { expect, it } from 'vitest';
import {
  type Node,
  type OperatorHost,
  onHost,
  operatorWithConfig,
  sh,
  unitProperty,
  unwrapText,
} from '../../hosts.ts';
import { addUnit, ENABLED, refusedPlan } from './plans.ts';

const NODES = ['node01', 'node02'] as const;
const PLAIN_YES = 'needs no typed name';

/** Runs a worker on both nodes. `settingsOn` returns the lines of its unit, which may have the arguments `$ARGS`. */
const addWorkers = async (settingsOn: (node: Node) => readonly string[]): Promise<void> => {
  for (const node of NODES) {
    await sh(node, 'echo "while sleep 1; do :; done" >/opt/work');
    const settings = ['ExecStart=/bin/sh /opt/work $ARGS', 'Restart=on-failure', ...settingsOn(node)];
    await addUnit(node, 'worker.service', '[Service]', ...settings, ...ENABLED);
    await sh(node, 'systemctl enable worker; systemctl restart worker');
  }
};

const workerOperator = (settings = ''): OperatorHost =>
  operatorWithConfig(`nodes: [node01, node02]\ntopology: ./work.yaml\n${settings}`, {
    'work.yaml': 'name: work\nservices: [{ name: worker, unit: worker.service }]',
  });

const RESTART = ['restart', 'worker@node01'] as const;

const dryRun = async (operator: OperatorHost, ...argv: readonly string[]): Promise<string> =>
  unwrapText((await operator.run(...argv, '--dry-run')).stdout);

it('a restart needs the name for files in a runtime directory, but not for a pid file', async () => {
  await addWorkers(() => ['RuntimeDirectory=worker']);
  await sh('node01', 'echo 1 >/run/worker/worker.pid; mkdir /run/worker/queue');
  expect(await dryRun(workerOperator(), ...RESTART)).toContain(PLAIN_YES);
  await sh('node01', 'echo invoice >/run/worker/queue/1');
  expect(await refusedPlan(workerOperator(), ...RESTART)).toContain('There are files in /run/worker.');
  expect(
    await dryRun(workerOperator('services: { worker: { onlyScratchFiles: true } }'), ...RESTART),
  ).toContain(PLAIN_YES);
});

it('a restart needs the name for private folders, unless sudo shows that they are empty', async () => {
  await addWorkers(() => ['PrivateTmp=yes', 'TemporaryFileSystem=/var/spool:size=1M']);
  expect(await refusedPlan(workerOperator(), ...RESTART)).toContain('may not see whether files are there');
  await sh('node01', 'echo "ops ALL=(root) NOPASSWD: ALL" >/etc/sudoers.d/ops');
  expect(await dryRun(workerOperator(), ...RESTART)).toContain(PLAIN_YES);
  const root = `/proc/${await unitProperty('node01', 'worker', 'MainPID')}/root`;
  await sh('node01', `echo invoice | tee ${root}/var/tmp/1 ${root}/var/spool/2`);
  expect(await refusedPlan(workerOperator(), ...RESTART)).toMatch(
    /There are files in \/var\/tmp\b.* \/var\/spool\./u,
  );
});

it('a worker is a peer if its arguments differ only in its own name and address', async () => {
  const withArguments = async (argumentsOn: (node: Node) => string): Promise<void> => {
    for (const node of NODES) await sh(node, `echo "ARGS=${argumentsOn(node)}" >/etc/worker`);
    await addWorkers(() => ['EnvironmentFile=/etc/worker']);
  };
  await withArguments((node) => `--name=${node} --from 10.77.0.1${node.at(-1)} --queue=invoices`);
  expect(await dryRun(workerOperator(), ...RESTART)).toContain(PLAIN_YES);
  await withArguments((node) => (node === 'node01' ? '--queue=invoices' : '--queue=thumbnails'));
  expect(await refusedPlan(workerOperator(), ...RESTART)).toContain('other command lines');
});

it("a start undoes only the operator's own stop on a plain yes", async () => {
  await addWorkers(() => []);
  const operator = workerOperator();
  expect(await operator.run('stop', 'worker@node01', '--confirm', 'worker')).toMatchObject({ exitCode: 0 });
  expect(await refusedPlan(workerOperator(), 'start', 'worker@node01')).toContain('may need it to stay down');
  expect(await operator.run('start', 'worker@node01', '--yes')).toMatchObject({ exitCode: 0 });
  await sh('node01', 'systemctl stop worker');
  expect(await dryRun(operator, 'start', 'worker@node01')).toContain('may need it to stay down');
});

it("a restart needs the name for an administrator's stop command", async () => {
  await addWorkers(() => ['ExecStop=/bin/kill $MAINPID']);
  expect(await dryRun(workerOperator(), ...RESTART)).toContain(PLAIN_YES);
  await addWorkers(() => ['ExecStopPost=/bin/rm -rf /var/spool/worker']);
  expect(await refusedPlan(workerOperator(), ...RESTART)).toContain('stops with commands of its own');
});

it('the restart or stop of an init script fails if its old process keeps running', async () => {
  const script =
    'case $1 in start) flock -n /run/lock/worker sleep infinity & echo $! >/run/w.pid;; stop) pkill -P $(cat /run/w.pid); sleep 1;; esac; true';
  const settings = ['Type=forking', 'GuessMainPID=no', 'RemainAfterExit=yes', 'KillMode=process'];
  const commands = ['ExecStart=/bin/sh /opt/init start', 'ExecStop=/bin/sh /opt/init stop'];
  for (const node of NODES) {
    await onHost(node, 'sh', '-c', 'echo "$0" >/opt/init', script);
    await addUnit(node, 'worker.service', '[Service]', ...settings, ...commands, ...ENABLED);
    await sh(node, 'systemctl enable --now worker');
  }
  const act = (verb: string) => workerOperator().run(verb, 'worker@node01', '--confirm', 'worker');
  expect(await act('restart')).toMatchObject({ exitCode: 0 });
  await sh('node01', 'rm /run/w.pid');
  expect(await act('restart')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('its old process is still running'),
  });
  expect(await act('stop')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('its process is still running'),
  });
});
