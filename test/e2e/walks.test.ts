/** Walks through README.md and docs/incident.md, key by key. docs/first-boot.md has a file of its own. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sayYes, untilHeard } from './answer.ts';
import { runProgram, startDemoCluster } from './demo-cluster.ts';
import { launch, openConsole, repository, type Session } from './driver.ts';

/** Returns a function that presses a key, which the page must name, and waits for what the page says of it. */
const walker = (page: string, session: Session) => {
  const text = readFileSync(join(repository, page), 'utf8');
  return async (key: string, shows: RegExp): Promise<string> => {
    expect(text).toContain(`\`${key}\``);
    await untilHeard(session);
    session.type(key);
    return session.until(shows);
  };
};

const LOST =
  /^ ✖ Chainfire has lost its quorum: 1 of 3 votes, 2 needed\.\n {3}New VMs, API logins and metrics fail\. Running VMs are not affected\.\n {3}cause {2}chainfire on node02, node03 · .*cannot open raft log/mu;
/** systemd has stopped trying, so that the screen no longer changes by itself. */
const GIVEN_UP = /✖ failed +✖ failed[\s\S]* iam +⊘ blocked/u;
const TREE = /SERVICE +STATE/u;

it('README: the first screen and the keys of an outage', async () => {
  const session = launch({
    args: ['demo', '--scenario', 'quorum-loss', '--speed', '4'],
    columns: 80,
    rows: 24,
  });
  onTestFinished(session.dispose);
  const press = walker('README.md', session);
  await session.until(LOST, 60_000);
  await session.until(
    /^ demo {2}3 nodes .* ✖ 2 .* live\n[\s\S]*❯├─▸ chainfire +✖ no quorum 1\/3 [\s\S]* iam +⊘ blocked/u,
  );
  await press('n', /❯├─▸ chainfire/u);
  await press('enter', /^ Chainfire {2}✖ down/mu);
  await press('esc', TREE);
  await press('L', /node0[23] .*cannot open raft log/u);
  await press('q', TREE);
  await press('r', /systemctl[\s\S]*Ctrl-Y/u);
  await press('esc', /\? help$/u);
  await press('?', /r restart[\s\S]*esc back/u);
  await press('q', TREE);
  session.type('q');
  expect(await session.exited).toMatchObject({ code: 0 });
});

it('docs/incident.md: from the outage to the report', async () => {
  const cluster = await startDemoCluster('--scenario', 'quorum-loss', '--speed', '4');
  onTestFinished(cluster.stop);
  // The recordings of other tests would be part of the report.
  const env = { XDG_STATE_HOME: dirname(cluster.configFile) };
  const session = openConsole({ args: ['--config', cluster.configFile], columns: 120, rows: 40, env });
  onTestFinished(session.dispose);
  const press = walker('docs/incident.md', session);

  await session.until(LOST, 60_000);
  await session.until(GIVEN_UP, 60_000);
  await session.until(
    /NEXT +1 [\s\S]*│ Chainfire {2}✖ down[\s\S]*❯├─▸ chainfire[\s\S]*LAST HOUR[\s\S]*last log lines/u,
  );
  await press('!', /6 more ok/u);
  await press('!', /k8shost +● ok/u);

  await press('l', /▾ chainfire/u);
  await press('n', /❯\W+node02/u);
  await press('enter', /^ chainfire on node02 {2}✖ down[\s\S]*Check[\s\S]*exit/mu);
  await press('2', /❯node01/u);
  await press('enter', /disks[\s\S]*memory[\s\S]*load[\s\S]*Last hour/u);
  await press('1', TREE);
  await press('h', /❯├─▾ chainfire/u);
  await press('L', /node02 [\s\S]*node03 /u);
  await press('l', /info\+/u);
  await press('6', /New VMs +lost[\s\S]*Running VMs +works/u);
  await press('N', /❯1 /u);
  await press('1', TREE);
  await press('w', /What if chainfire/u);
  await press('1', TREE);

  await press(
    'F',
    /Fix the cluster[\s\S]*user impact[\s\S]*bring up node02[\s\S]*systemctl[\s\S]*Ctrl-Y yes/u,
  );
  await press('y', /Ctrl-Y is yes: this key may be part of a text/u);
  expect(await cluster.audit()).toEqual([]);
  await sayYes(session);
  await session.until(/\d of 4 .*4 actions/u);
  await press('4', /rerun chainfire@node02 .*recovered in/u);
  await session.until(/All 9 services on 3 nodes are healthy[\s\S]*fix the cluster .*4 steps done/u, 90_000);

  await press('3', /flaredb@node02 +● starting → ok/u);
  await press('b', /PAST/u);
  await press('0', / live$/mu);
  const report = await runProgram(['report', '--since', '3h', '--config', cluster.configFile], { env });
  expect(report.stdout, report.stderr).toMatch(/lost its quorum[\s\S]*rerun/u);
  expect((await cluster.run('audit', '--since', '2h')).stdout).toContain('chainfire@node03');
});
