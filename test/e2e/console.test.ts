/** Follows one incident in the console, in a pty against the simulated cluster, with the real ssh client. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sayYes } from './answer.ts';
import { type DemoCluster, startDemoCluster } from './demo-cluster.ts';
import { openConsole, type Session } from './driver.ts';

const SERVICES = [
  'chainfire',
  'flaredb',
  'iam',
  'plasmavmc',
  'novanet',
  'flashdns',
  'fiberlb',
  'lightningstor',
  'k8shost',
];

/** The row of a service in the tree. */
const row = (text: string, service: string): string =>
  text.split('\n').find((line) => new RegExp(`^...[▸▾] ${service} `).test(line)) ?? '';

const healthy = (text: string): boolean => /All 9 services on 3 nodes are healthy/.test(text);

describe('the console in an incident', () => {
  let cluster: DemoCluster;
  let session: Session;

  beforeAll(async () => {
    cluster = await startDemoCluster('--speed', '5');
    session = openConsole({ args: ['--config', cluster.configFile], columns: 80, rows: 24 });
  });
  afterAll(async () => {
    session?.dispose();
    await cluster?.stop();
  });

  it('shows nine healthy services on three nodes', async () => {
    // The emulator may show an incomplete frame, so wait for all rows.
    const text = await session.until(
      (now) => healthy(now) && SERVICES.every((name) => /●.*●.*●.*●/.test(row(now, name))),
    );
    expect(text).toMatch(/SERVICE +STATE +(?:node)?01 +(?:node)?02 +(?:node)?03/);
    // The first frame was drawn before Ink was loaded. Nothing of it may remain.
    expect(text.split('\n')[0]).toMatch(/^ demo {2}3 nodes {2}● 27 +\d\d:\d\d:\d\d {2}live$/);
    expect(session.alternate()).toBe(true);
    expect(session.cursorShown()).toBe(false);
  });

  it('shows a service that was stopped over plain ssh, and its dependants as blocked', async () => {
    const stopped = await cluster.ssh('node02', 'sudo systemctl stop chainfire');
    expect(stopped).toEqual({ exitCode: 0, output: '' });
    const text = await session.until(
      (now) => /chainfire on node02/i.test(now) && /⊘/.test(row(now, 'flaredb')) && /⊘/.test(row(now, 'iam')),
    );
    expect(row(text, 'chainfire')).toContain('✖');
    expect(text).not.toContain('lost its quorum');
    expect((await cluster.run('status')).exitCode).toBe(1);
  });

  it('selects the stopped service, shows what a restart would do, and sends nothing after a no', async () => {
    session.type('g');
    await session.until(/❯.*chainfire/);
    session.type('right', 'down', 'down');
    await session.until(/❯.*node02 +✖ down/);
    session.type('r');
    const dialog = await session.until(/Restart chainfire on node02/);
    // The command may be wrapped anywhere.
    expect(dialog).toMatch(/ssh -F \S+ssh_config\W+node02 --\W+sudo -n\W+systemctl\W+restart/);
    expect(dialog).toContain('chainfire.service');
    expect(dialog).toMatch(/flaredb/);
    session.type('enter');
    await session.until((now) => !now.includes('Restart chainfire on node02'));
    expect(await cluster.audit()).toEqual([]);
  });

  it('restarts the service, tracks it until it is healthy, and writes two audit records', async () => {
    session.type('r');
    await session.until(/Restart chainfire on node02/);
    await sayYes(session);
    await session.until(/recovered in/, 60_000);
    const lines = await cluster.audit();
    expect(lines.map(({ phase }) => phase)).toEqual(['intent', 'outcome']);
    expect(lines[0]).toMatchObject({
      node: 'node02',
      unit: 'chainfire.service',
      verb: 'restart',
      cluster: 'demo',
    });
    expect(lines[1]).toMatchObject({ outcome: 'succeeded', exitCode: 0 });
    expect((await cluster.ssh('node02', 'systemctl is-active chainfire')).output).toContain('active');
  });

  it('lists the failure of the service in the events view', async () => {
    // Esc and 3 in one go would be read as Alt-3.
    session.type('esc');
    await session.until((now) => !now.includes('recovered in'));
    session.type('3');
    await session.until(/chainfire@node02 .*down/);
    session.type('1');
    await session.until(/SERVICE/);
  });

  it('survives small and large windows, and control characters from the keyboard', async () => {
    // With a detail pane; cells as symbols only; very wide; too small for rows; as at the start.
    for (const [columns, rows, drawn] of [
      [120, 40, /SERVICE.*│/],
      [40, 15, /chainfire +[●◐✖⊘ ]+/],
      [200, 60, /SERVICE.{100,}│/],
      [20, 5, /small|too/i],
      [80, 24, /SERVICE +STATE +node01 +node02 +node03$/m],
    ] as const) {
      session.resize(columns, rows);
      // Until the program redraws, the emulator shows the rest of the old frame.
      await session.until(drawn);
    }
    session.type(
      '\u001b[200~rm -rf /\r\u0000\u001b]52;c;x\u0007\u001b[201~',
      '\u001b[999;999H',
      '\u0000\u0001',
      '語',
    );
    session.type('/', 'iam');
    await session.until((text) => row(text, 'iam') !== '' && row(text, 'novanet') === '');
    session.type('esc');
    await session.until((text) => row(text, 'novanet') !== '');
  });

  it('restores the terminal at q', async () => {
    session.type('q');
    expect(await session.exited).toEqual({ code: 0, signal: undefined });
    expect(session.alternate()).toBe(false);
    expect(session.cursorShown()).toBe(true);
  });
});
