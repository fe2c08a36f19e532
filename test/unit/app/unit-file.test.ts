/** Tests the pages that show a unit and compare its unit file across nodes, with fake ssh connections. */

import { expect, test } from 'vitest';
import { readPage } from '../../../src/app/remote-pages/read.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const FILE = '# /lib/systemd/system/iam.service\n[Service]\nExecStart=/bin/iam\n';
const DROP_IN = '\n# /etc/systemd/system/iam.service.d/nice.conf\n[Service]\nNice=1\n';

test.each([
  [FILE, 'The unit file is identical on all 3 nodes.', false],
  [FILE + DROP_IN, 'The unit file has 2 versions across all 3 nodes: ', true],
  [undefined, 'The unit file is identical on the 2 of 3 nodes that were read.', false],
])(
  'the unit file page begins by saying whether the file is identical on all nodes (file on node02: %j)',
  async (fileOnNode02, expectedSummary, hasDiff) => {
    const fakeConnection = (node: string) => {
      const stdout = node === 'node02' ? fileOnNode02 : FILE;
      const run = async () => ({ ok: true, exitCode: 0, stdout, stderr: '', truncated: false });
      return stdout === undefined
        ? undefined
        : ({ node, run, spareChannels: () => 1 } as unknown as SshConnection);
    };
    const request = { kind: 'unit-file', service: 'iam', node: undefined } as const;
    const lines = (await readPage(request, sampleStore('healthy').getState().cluster, fakeConnection)).map(
      ({ text }) => text,
    );
    expect(lines[0]).toContain(expectedSummary);
    expect(lines.includes('+Nice=1')).toBe(hasDiff);
    expect(lines.filter((line) => line === 'ExecStart=/bin/iam')).toHaveLength(1);
  },
);

test.each(['unit-file', 'unit'] as const)('the %s page masks passwords', async (kind) => {
  const fakeConnection = (node: string) => {
    const stdout = `Environment=DB_PASSWORD=MARKER-${node}\nExecStart=/bin/iam --password MARKER5 -password MARKER6\n`;
    const run = async () => ({ ok: true, exitCode: 0, stdout, stderr: '', truncated: false });
    return { node, run, spareChannels: () => 1 } as unknown as SshConnection;
  };
  const request = { kind, service: 'iam', node: kind === 'unit' ? 'node01' : undefined };
  const lines = await readPage(request, sampleStore('healthy').getState().cluster, fakeConnection);
  const page = lines.map(({ text }) => text).join('\n');
  expect(page).toContain('\nExecStart=/bin/iam --password *** -password ***');
  expect(page).not.toContain('MARKER');
  expect(page.includes('The unit file has 3 versions')).toBe(kind === 'unit-file');
});
