/** Tests a healthy cluster with wrong configurations. The console names the fault, and reports no service as down. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { createServers } from '../helpers/servers.ts';
import { type DemoCluster, runProgram, startDemoCluster } from './demo-cluster.ts';
import { openConsole, type Session } from './driver.ts';
import { type Variant, variantOf } from './variant.ts';

type Edits = NonNullable<Parameters<typeof variantOf>[1]>;

/** Nothing listens on this port, and only root may open it. */
const CLOSED_PORT = 1;
const ELSEWHERE = 'If it works for others, the fault is between this host and the nodes.';

describe('a healthy cluster', () => {
  const servers = createServers();
  let cluster: DemoCluster;
  let files: Variant | undefined;
  let session: Session | undefined;
  let plainPort = 0;
  beforeAll(async () => {
    cluster = await startDemoCluster();
    plainPort = (
      await servers.tcp((socket) => socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\n\r\n')))
    ).port;
  });
  afterAll(async () => {
    await cluster?.stop();
    await servers.closeAll();
  });
  afterEach(() => {
    session?.dispose();
    files?.remove();
    session = undefined;
  });

  const changed =
    (from: RegExp, to: () => string): NonNullable<Edits['config']> =>
    (text) => {
      const next = text.replaceAll(from, to);
      if (next === text) throw new Error(`nothing to spoil: ${from}`);
      return next;
    };

  it.each<[string, Edits, RegExp, string]>([
    [
      'a wrong port',
      { config: changed(/2379: \d+/gu, () => `2379: ${CLOSED_PORT}`) },
      /^demo: Chainfire cannot be checked: refused on port 1, all 3 nodes\.$/mu,
      'FlareDB, which needs it, is healthy: no known outage.',
    ],
    [
      'a port without TLS',
      { config: changed(/2379: \d+/gu, () => `2379: ${plainPort}`) },
      /^demo: Chainfire cannot be checked: its port answers without TLS on all 3 nodes\.$/mu,
      'FlareDB, which needs it, is healthy: no known outage.',
    ],
    [
      'a name that does not resolve',
      { config: changed(/address: 127\.0\.0\.1/gu, () => 'address: nodes.invalid') },
      /^demo: nodes\.invalid does not resolve on this host: 27 instances are not checked\.$/mu,
      ELSEWHERE,
    ],
    [
      'no authority',
      { config: changed(/ca: "[^"]+", /gu, () => '') },
      /^demo: No certificate is trusted between this host and all 3 nodes\.$/mu,
      ELSEWHERE,
    ],
    [
      'ports that refuse all of them',
      { config: changed(/(?<=\d: )\d{5}/gu, () => `${CLOSED_PORT}`) },
      /^demo: Every port on all 3 nodes refuses, but systemd reports active units\.$/mu,
      ELSEWHERE,
    ],
  ])('behind %s is not reported as down', async (_, edits, sentence, users) => {
    files = variantOf(cluster, edits);
    const { stdout, exitCode } = await runProgram(['status', '--config', files.configFile]);
    expect(stdout).toMatch(sentence);
    expect(stdout).toContain(users);
    expect(stdout).not.toMatch(/\b(?:down|lost|blocked)\b/u);
    // Exit code 3: too little is known.
    expect(exitCode).toBe(3);
  });

  it('behind a dead jump host is ok, and the ssh failure is shown', async () => {
    const jump = `Host jump\n  Port ${CLOSED_PORT}\n  ProxyJump none\n\nHost node0*\n  ProxyJump jump\n\n`;
    files = variantOf(cluster, { ssh: (text) => `${jump}${text}` });
    const { stdout, exitCode } = await runProgram(['status', '--config', files.configFile]);
    expect(stdout).toContain('ssh to all 3 nodes fails at the jump host · connection refused');
    expect(exitCode).toBe(0);
  });

  it('behind a wrong port leads to one next step, which corrects the port, and to no restart', async () => {
    files = variantOf(cluster, { config: changed(/2379: \d+/gu, () => `2379: ${CLOSED_PORT}`) });
    session = openConsole({ args: ['--config', files.configFile], columns: 80, rows: 24 });
    await session.until(/\? Chainfire cannot be checked/);
    session.type('N');
    await session.until(/NEXT {2}1 step, manual[\s\S]*correct the port of chainfire/);
    expect(session.text()).not.toMatch(/restart \w+ on/u);
  });
});
