/** Runs each example of `--help` as it is written, by bash in a pty, against the simulated cluster. */

import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { COMMANDS, loadCommand } from '../../src/commands/command-line/list.ts';
import { usedStateHome } from '../helpers/state-home.ts';
import { type DemoCluster, startQuickCluster } from './demo-cluster.ts';
import { launch, program } from './driver.ts';

/** What happens in an example that does more than print and end with exit code 0. */
type Course = {
  /** The text on the screen after which `press` is typed. */
  readonly until?: RegExp;
  readonly press?: string;
  readonly code?: number;
  readonly says?: RegExp;
  /** Arguments of a systemctl command that runs on node02 before the example. */
  readonly after?: string;
  /** The example runs on a cluster in which a first-boot step has failed. */
  readonly failed?: true;
};

const hasJq = spawnSync('jq', ['--version']).status === 0;

const console_: Course = { until: /All \d|healthy|ready|node01/u, press: '1q' };
const asks: Course = { until: /Go on\?/u, press: 'n\r', code: 77, says: /nothing was sent/u };

const serves: Course = { until: /Serving http/u, press: 'ctrl-c', code: 130 };

/** The step waits for a service that is down, so that its job does not end. */
const ENDLESS = 'stop iam; sudo -n systemctl restart --no-block cluster-health-check';

const courses: Readonly<Record<string, Course>> = {
  plasmatop: console_,
  'plasmatop node01 node02 node03': console_,
  'plasmatop --view first-boot': console_,
  'plasmatop --read-only': { until: /read-only/iu, press: 'q' },
  'plasmatop | tee changes.log': { until: /All \d/u, press: 'ctrl-c', code: 130 },
  'plasmatop record': { until: /Recording into/u, press: 'ctrl-c', code: 130 },
  'plasmatop replay': { until: /PAST/u, press: 'q' },
  'plasmatop replay copied/ --speed 10': { code: 66, says: /copied: no such file/u },
  'plasmatop demo': console_,
  'plasmatop demo --scenario first-boot --speed 2': console_,
  'plasmatop demo --headless --config-out demo.yaml': {
    until: /Serving until stopped/u,
    press: 'ctrl-c',
    code: 130,
  },
  'plasmatop metrics': serves,
  'plasmatop metrics --listen 0.0.0.0:9808': serves,
  'plasmatop metrics --listen "[::1]:9808"': serves,
  'plasmatop logs chainfire -f': { until: /node02/u, press: 'ctrl-c', code: 130 },
  'plasmatop logs node02 -b -1 -n 50': { code: 3, says: /no journal of the boot before is kept/u },
  'plasmatop restart chainfire --rolling --reason "new certificate"': asks,
  'plasmatop restart flaredb-cluster-join@node03 --yes --timeout 5m': {
    failed: true,
    says: /as a rerun.*done in/u,
  },
  'plasmatop start iam@node02': { after: 'stop iam', ...asks },
  'plasmatop start node02 --yes --timeout 5m': { after: 'stop iam', says: /succeeded/u },
  'plasmatop start node02 --dry-run': { after: 'stop fiberlb', says: /as a bring-up.*could run/u },
  'plasmatop systemctl disable iam@node02 --dry-run': { after: 'enable iam', says: /could run/u },
  'plasmatop systemctl cancel cluster-health-check@node02 --dry-run': { after: ENDLESS, says: /could run/u },
  'plasmatop wait --for flaredb-cluster-join@node03 --json': { failed: true, code: 2, says: /"failed"/u },
  'plasmatop systemctl reset-failed node03 --yes': { failed: true, says: /failed state cleared/u },
  'plasmatop doctor': { says: /\d+ ok, 0 failed/u },
  'plasmatop doctor --node node02': { says: /\d+ ok, 0 failed/u },
};

let directory: string;
/** All examples have the same one, as they would at an operator's desk: `replay` shows what an earlier console recorded. */
let stateHome: string;
let well: DemoCluster;
let failed: DemoCluster;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-examples-'));
  stateHome = usedStateHome();
  const script = join(directory, 'plasmatop');
  writeFileSync(script, `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`);
  chmodSync(script, 0o755);
  [well, failed] = await Promise.all([
    startQuickCluster('--speed', '20'),
    startQuickCluster('--scenario', 'join-failure', '--speed', '20'),
  ]);
  // Wait until the step has failed.
  await failed.run('wait', '--for', 'flaredb-cluster-join@node03', '--timeout', '60s');
});
afterAll(async () => {
  await Promise.all([well?.stop(), failed?.stop()]);
  rmSync(directory, { recursive: true, force: true });
});

describe.each(COMMANDS)('plasmatop %s', async (name) => {
  const spec = await loadCommand(name);
  // jq may not be installed. Other tests check that the program accepts these lines.
  const here = spec.examples.filter(([line]) => hasJq || !line.includes('| jq'));
  it.each(here)('%s', async (line) => {
    const course = courses[line] ?? {};
    const cluster = course.failed ? failed : well;
    if (course.after !== undefined) {
      expect((await cluster.ssh('node02', `sudo -n systemctl ${course.after}`)).exitCode).toBe(0);
    }
    const session = launch({
      args: [],
      command: ['bash', '-c', `set -o pipefail; ${line}`],
      columns: 120,
      rows: 40,
      cwd: directory,
      // The tests read and write no files of the account that runs them.
      env: {
        HOME: directory,
        XDG_CONFIG_HOME: directory,
        XDG_STATE_HOME: stateHome,
        PATH: `${directory}${delimiter}${process.env.PATH}`,
        PLASMATOP_CONFIG: cluster.configFile,
      },
    });
    try {
      if (course.until !== undefined) {
        await session.until(course.until);
        session.type(course.press ?? '');
      }
      const { code } = await session.exited;
      expect(code, session.text()).toBe(course.code ?? 0);
      if (course.says !== undefined) expect(session.text().replaceAll('\n', ' ')).toMatch(course.says);
    } finally {
      session.dispose();
      // Start the units again for the next example.
      if (course.after !== undefined) {
        const undone = course.after.replace('stop', 'start');
        expect((await cluster.ssh('node02', `sudo -n systemctl ${undone}`)).exitCode).toBe(0);
      }
    }
  });
});

it('every expectation in this file belongs to an example of --help', async () => {
  const commands = await Promise.all(COMMANDS.map(loadCommand));
  const lines = commands.flatMap(({ examples }) => examples.map(([line]) => line));
  expect(Object.keys(courses).filter((line) => !lines.includes(line))).toEqual([]);
});
