/**
 * Tests on a real systemd that plans include the side effects of PropagatesStopTo=, Conflicts=, Upholds=,
 * FailureAction= and RefuseManualStop=.
 */

import { describe, expect, it } from 'vitest';
import { type OperatorHost, operatorWithServices, sh, unitProperty } from '../hosts.ts';

const NODE = 'node01';

/** Installs and starts units, each with its extra lines. Returns an operator whose topology has the `watched` ones. */
const installUnits = async (
  files: Readonly<Record<string, string>>,
  watched: readonly string[],
): Promise<OperatorHost> => {
  const paths = Object.keys(files);
  const names = paths.map((path) => path.slice(path.lastIndexOf('/') + 1)).join(' ');
  const writes = Object.entries(files).map(
    ([path, lines]) =>
      `printf '[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n${lines}\\n' >${path}`,
  );
  await sh(
    NODE,
    `${writes.join('; ')}; systemctl enable -q ${paths.join(' ')}; for unit in ${names}; do systemctl start $unit; done`,
  );
  return operatorWithServices(
    NODE,
    watched.map((name) => ({ name, unit: `${name}.service` })),
  );
};

const unitPath = (name: string): string => `/etc/systemd/system/${name}.service`;

describe('the plan of an action with side effects', () => {
  it('the plan of an action predicts the stops, restarts, reboots and refusals that unit settings cause', async () => {
    const operator = await installUnits(
      {
        [unitPath('proxy')]: '[Unit]\\nPropagatesStopTo=tunnel.service',
        [unitPath('tunnel')]: '',
        [unitPath('green')]: '[Unit]\\nConflicts=blue.service',
        [unitPath('blue')]: '',
        [unitPath('keeper')]: '[Unit]\\nUpholds=agent.service',
        [unitPath('agent')]: '',
        [unitPath('lock')]: '[Unit]\\nFailureAction=reboot',
        [unitPath('journal')]: '[Unit]\\nRefuseManualStop=yes',
      },
      ['proxy', 'green', 'agent', 'lock', 'journal'],
    );
    const run = async (verb: string, name: string, ...flags: string[]): Promise<string> =>
      (await operator.run(verb, `${name}@${NODE}`, ...flags)).stdout;

    // Whether a restart leaves the tunnel stopped depends on the version of systemd.
    const restartOutput = await run('restart', 'proxy', '--confirm', 'proxy');
    const isStopped = (await unitProperty(NODE, 'tunnel', 'ActiveState')) === 'inactive';
    expect(restartOutput.includes('tunnel stops, and stays stopped'), restartOutput).toBe(isStopped);
    expect(await run('start', 'green', '--yes')).toMatch(/blue stops, and stays stopped[\s\S]*unconfirmed/);
    expect(await run('stop', 'agent', '--confirm', 'agent')).toMatch(
      /keeper starts agent again[\s\S]*failed .* stopped, and was started again/,
    );
    expect(await run('restart', 'journal', '--dry-run')).toContain('refused: restart journal');
    expect((await operator.run('systemctl', 'kill', `lock@${NODE}`, '--dry-run')).stdout).toContain(
      'the node reboots when lock is killed',
    );
  });
});
