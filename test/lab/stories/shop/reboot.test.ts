/** Tests the rolling reboot of docs/own-commands.yaml on a real etcd, while a client writes to it. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, inject, it, onTestFinished } from 'vitest';
import { sayYes } from '../../../e2e/answer.ts';
import { asked, configDesk, lab, nodes, onHost, ownDirectory } from '../../hosts.ts';
import { labDirectory, labScript, ownLab } from '../../script.ts';

/** etcd elects within two seconds, and a try that began before may hang for one more. */
const ELECTION_MS = 3000;

/** Prints the time of each write that a member has taken, until the file is gone. */
const WRITER = `while [ -e "$0" ]; do
  for host in 11 12 13; do
    curl -fs --noproxy '*' -m 1 -o /dev/null -d '{"key":"YQ==","value":"YQ=="}' http://10.77.0.$host:2379/v3/kv/put &&
      date +%s%3N && break
  done
  sleep 0.2
done`;

const boots = () => Promise.all(nodes.map((node) => onHost(node, 'cat', '/proc/sys/kernel/random/boot_id')));

it.skipIf(inject('whyNoLab') !== '')(
  'reboots the three members of etcd in turn, and a writer never fails for longer than an election',
  { timeout: 300_000 },
  async () => {
    const rule = 'echo "ops ALL=(root) NOPASSWD: /usr/bin/systemctl reboot" >/etc/sudoers.d/reboot';
    const prepare = `${rule}; systemctl reset-failed; systemctl start multi-user.target`;
    await Promise.all(nodes.map((node) => onHost(node, 'sh', '-c', prepare)));
    await lab('settled');
    const place = ownDirectory();
    const [file, writing] = [join(place, 'plasmatop.yaml'), join(place, 'writing')];
    const example = readFileSync(new URL('../../../../docs/own-commands.yaml', import.meta.url), 'utf8');
    const ssh = join(labDirectory(), 'ssh_config');
    writeFileSync(file, `${example}ssh: { config: ${ssh} }\naudit: { file: audit.jsonl }\n`);
    const at = configDesk(file);
    const before = await boots();
    const screen = await at.open();
    await screen.until(/▸ etcd +● 3\/3 leader/, 60_000);

    writeFileSync(writing, '');
    const writer = execa(labScript, ['jump', 'sh', '-c', WRITER, writing], { env: ownLab(), reject: false });
    onTestFinished(() => void writer.kill());
    screen.press('/', 'etcd', 'enter', 'g');
    const question = await asked(screen, 'B', 'Run reboot on 3 nodes');
    expect(question).toMatch(/etcd now 3\/3 · during 2\/3 holds/);
    await sayYes(screen);
    const end = () => at.audit().find(({ phase }) => phase === 'rollout-end');
    await expect.poll(end, { timeout: 240_000, interval: 500 }).toBeDefined();
    const endMs = Date.now();
    rmSync(writing);

    expect(end()).toMatchObject({ own: 'reboot', outcome: 'done' });
    const steps = at.audit().flatMap(({ node, phase }) => (node === undefined ? [] : [phase]));
    expect(steps).toEqual(nodes.flatMap(() => ['intent', 'outcome']));
    expect(new Set([...before, ...(await boots())]).size).toBe(6);
    const times = [...(await writer).stdout.split('\n').map(Number), endMs];
    const gaps = times.slice(1).map((time, index) => time - (times[index] ?? 0));
    expect(Math.max(...gaps)).toBeLessThan(ELECTION_MS);
  },
);
