/** Tests the demo's system bus with the system's ssh client and the console's own bus client. */
import { spawn } from 'node:child_process';
import { expect, onTestFinished, test } from 'vitest';
import type { Demo } from '../../../../src/demo/start.ts';
import { BusClient } from '../../../../src/observe/systemd/bus-client.ts';
import type { Message } from '../../../../src/observe/systemd/dbus/message.ts';
import { busLabel } from '../../../../src/observe/systemd/dbus/message.ts';
import { waitFor } from '../../../helpers/wait-for.ts';
import { runSsh, startTestDemo } from '../demos.ts';

type ReceivedSignals = {
  /** The job signals, such as "JobRemoved iam.service done". */
  readonly jobs: readonly string[];
  /** For each ended job, the last reported state of its unit. */
  readonly ends: readonly string[];
  /** The states that were sent for each unit, without repetitions. */
  readonly states: ReadonlyMap<string, readonly string[]>;
};

/** Connects the console's bus client through the system's OpenSSH client and waits until it is live. */
const subscribeToBus = async (demo: Demo, node: string) => {
  const child = spawn('ssh', ['-F', demo.sshConfigFile, '-o', 'BatchMode=yes', node, 'systemd-stdio-bridge']);
  onTestFinished(() => void child.kill());
  const jobs: string[] = [];
  const ends: string[] = [];
  const states = new Map<string, string[]>();
  const recordSignal = ({ path = '', member, body }: Message): void => {
    // PropertiesChanged carries (interface, properties); a job signal carries (id, path, unit, result).
    const [interfaceName, properties, jobUnit, result] = body() as readonly unknown[];
    if (member !== 'PropertiesChanged') {
      jobs.push(`${member} ${jobUnit}${result === undefined ? '' : ` ${result}`}`);
      const lastState = states.get(busLabel(String(jobUnit)))?.at(-1);
      if (member === 'JobRemoved') ends.push(`${jobUnit} ${lastState}`);
      return;
    }
    if (interfaceName !== 'org.freedesktop.systemd1.Unit') return;
    const dict = new Map(
      (properties as [string, [unknown, [unknown]]][]).map(([key, variant]) => [key, variant[1][0]]),
    );
    const unit = path.slice(path.lastIndexOf('/') + 1);
    const stateHistory = states.get(unit) ?? [];
    const state = `${dict.get('ActiveState')}/${dict.get('SubState')}`;
    if (stateHistory.at(-1) !== state) stateHistory.push(state);
    states.set(unit, stateHistory);
  };
  const ended = new Promise<number | null>((resolve) => child.on('close', resolve));
  const signals: ReceivedSignals = { jobs, ends, states };
  await new Promise<void>((resolve, reject) => {
    const client = new BusClient({
      write: (bytes) => child.stdin.write(bytes),
      onLive: resolve,
      onSignal: recordSignal,
    });
    child.stdout.on('data', (chunk: Buffer) => client.feed(chunk));
    child.on('close', (code) => reject(new Error(`the bridge ended with ${code}`)));
  });
  return { signals, ended, child };
};

test("the demo's system bus signals each state of a stopping unit before JobRemoved, as systemd does", async () => {
  const demo = await startTestDemo();
  const { signals } = await subscribeToBus(demo, 'node02');
  const stopCommand = runSsh(demo, ['node02', 'sudo -n systemctl stop iam.service']);
  await waitFor(() => expect(signals.states.get('iam_2eservice')).toEqual(['deactivating/stop-sigterm']));
  demo.advanceTo(demo.world.nowMs + 1000);
  await stopCommand;
  await waitFor(() =>
    expect(signals.states.get('iam_2eservice')).toEqual(['deactivating/stop-sigterm', 'inactive/dead']),
  );
  expect(signals.jobs).toContain('JobNew iam.service');
  await waitFor(() => expect(signals.jobs).toContain('JobRemoved iam.service done'));
  // The unit state must arrive before JobRemoved, or a client would see a stale state without a job.
  expect(signals.ends).toContain('iam.service inactive/dead');
  // Only what changed is sent.
  expect(signals.states.has('chainfire_2eservice')).toBe(false);
});

test('the system bus reports which jobs ended because a dependency failed', async () => {
  const demo = await startTestDemo();
  const { world } = demo;
  const { signals } = await subscribeToBus(demo, 'node03');
  world.inject({
    ...{ kind: 'exits', node: 'node03', unit: 'chainfire.service', code: 3, line: 'store broken' },
    ...{ afterMs: 100, kills: false, heals: { by: 'reset-failed' } },
  });
  world.request('node03', 'restart', 'chainfire.service');
  demo.advanceTo(world.nowMs + 5000);
  demo.advanceTo(world.nowMs + 10_000);
  await waitFor(() => expect(signals.jobs).toContain('JobRemoved flaredb.service dependency'));
  expect(signals.jobs).toContain('JobRemoved chainfire.service failed');
});

test('the bridge ends when the client disconnects, and when its node reboots', async () => {
  const demo = await startTestDemo();
  const { ended, child } = await subscribeToBus(demo, 'node01');
  child.stdin.end();
  expect(await ended).toBe(0);
  const second = await subscribeToBus(demo, 'node01');
  demo.world.inject({ kind: 'vanish', node: 'node01' });
  demo.world.clearFaults();
  demo.advanceTo(demo.world.nowMs + 60_000);
  await second.ended;
});

test('the bridge disconnects a client that does not speak D-Bus, and refuses an unknown login method', async () => {
  const demo = await startTestDemo();
  const login = '\0AUTH EXTERNAL\r\nDATA\r\nBEGIN\r\n';
  expect(
    await runSsh(demo, ['node01', 'systemd-stdio-bridge'], `${login}GET / HTTP/1.1\r\n\r\nHost: node01\r\n`),
  ).toMatchObject({
    code: 1,
    out: expect.stringMatching(/^DATA\r\nOK [0-9a-f]{32}\r\n$/),
  });
  expect(await runSsh(demo, ['node01', 'systemd-stdio-bridge'], '\0AUTH KERBEROS\r\n')).toMatchObject({
    code: 0,
    out: 'ERROR\r\n',
  });
});
