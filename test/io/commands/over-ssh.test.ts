/** Tests a node whose ports this host does not reach: its checks go over a real sshd. */
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../e2e/in-process.ts';
import { createServers } from '../../helpers/servers.ts';
import { startSshd } from '../../helpers/sshd.ts';
import { missingToolReason } from '../../helpers/tool.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

const VIA_SSH = 'via: ssh';
const JUMP = 'ProxyJump=jump';

/** A proxy that opens the connection only after this time: longer than a check may take. */
const SLOW_MS = 2500;
const CONNECT = `setTimeout(() => { const s = require("net").connect(process.argv[2], process.argv[1]); process.stdin.pipe(s).pipe(process.stdout); }, ${SLOW_MS})`;
const SLOW_PROXY = `ProxyCommand ${process.execPath} -e '${CONNECT}' %h %p`;

type SetupOptions = {
  readonly configLine?: string;
  /** A further ssh option. */
  readonly options?: string;
  /** A further line of ssh_config. */
  readonly client?: string;
  /** The number of failures after which the check counts as down. */
  readonly fall?: number;
  /** Further lines of sshd_config. */
  readonly sshd?: readonly string[];
};

/** Writes a configuration for one service. This host does not know the address of its node. */
const configure = async ({
  configLine = '',
  options = '',
  client = '',
  fall = 2,
  sshd: settings = [],
}: SetupOptions): Promise<string> => {
  const sshd = await startSshd(...settings);
  appendFileSync(sshd.configFile, `${client}\n`);
  const { port } = await servers.tcp((socket) => socket.resume());
  const directory = mkdtempSync(join(tmpdir(), 'pt-over-'));
  onTestFinished(async () => {
    await sshd.close();
    rmSync(directory, { recursive: true, force: true });
  });
  const service = `{ name: store, unit: store.service, checks: [{ id: port, kind: tcp, port: ${port}, fall: ${fall} }] }`;
  writeFileSync(join(directory, 'topology.yaml'), `name: one\nservices: [${service}]\n`);
  const file = join(directory, 'plasmatop.yaml');
  const lines = [
    'topology: topology.yaml',
    'nodes: [{ name: node01, address: node01.invalid, ssh: node01 }]',
    `ssh: { config: ${sshd.configFile}, options: [ConnectTimeout=30, ${options}] }`,
    configLine,
  ];
  writeFileSync(file, lines.join('\n'));
  return file;
};

describe.skipIf(missingToolReason('sshd') !== undefined)('a node that only ssh reaches', () => {
  it.each<[string, SetupOptions]>([
    ['with "via: ssh" configured', { configLine: VIA_SSH }],
    ['automatically behind a jump host', { options: JUMP }],
  ])(
    'status and doctor check services over ssh when there is no direct route to the node (%s)',
    async (_, setup) => {
      const file = await configure(setup);
      const status = JSON.parse((await runInProcess(['status', '--json', '--config', file])).stdout);
      expect(status).toMatchObject({
        instances: [{ id: 'store@node01', checks: [{ id: 'store@node01#port', verdict: 'ok' }] }],
        nodes: [{ via: 'ssh' }],
      });
      const text = await runInProcess(['status', '--config', file]);
      expect(text.stdout.includes('Checked over ssh, as there is no direct route: node01')).toBe(
        setup.configLine === undefined,
      );
      const { stdout } = await runInProcess(['doctor', '--config', file]);
      expect(stdout).toMatch(/✓ store +port, port \d+, over ssh/u);
      expect(stdout).toMatch(/✓ name +node01\.invalid is not known here/u);
    },
  );

  it('when the ssh login takes longer than the check timeout, status waits and reports the check over ssh as ok', async () => {
    const file = await configure({ client: SLOW_PROXY, fall: 1 });
    const status = JSON.parse((await runInProcess(['status', '--json', '--config', file])).stdout);
    expect(status).toMatchObject({
      instances: [{ checks: [{ id: 'store@node01#port', verdict: 'ok' }] }],
      nodes: [{ via: 'ssh' }],
    });
  });

  it('when sshd forbids the port forwarding that checks need, status and doctor suggest "AllowTcpForwarding local"', async () => {
    const file = await configure({ configLine: VIA_SSH, sshd: ['AllowTcpForwarding no'] });
    const { stdout } = await runInProcess(['status', '--config', file]);
    expect(stdout).toMatch(/ssh does not forward the checks to node01/u);
    expect(stdout).toMatch(/set AllowTcpForwarding local/u);
    const doctor = await runInProcess(['doctor', '--config', file]);
    expect(doctor.stdout.replace(/\s+/gu, ' ')).toMatch(
      /✗ store port, port .* set AllowTcpForwarding local/u,
    );
  });
});
