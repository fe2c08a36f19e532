/** Tests that read-only mode keeps an inspection from running as root. The lab's stories run the commands. */

import { expect, it } from 'vitest';
import { readPage } from '../../../src/app/remote-pages/read.ts';
import { diskUsageRequest } from '../../../src/state/inspections.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

it.each([
  ['silent', true],
  [undefined, false],
] as const)(
  'an inspection that needs root contacts a node only with a mode of sudo: %s',
  async (sudo, expected) => {
    const state = sampleStore('healthy', { source: 'live' }).getState();
    const request = diskUsageRequest(state);
    if (typeof request === 'string') throw new Error(request);
    const contactedNodes: string[] = [];
    const lines = await readPage(request, state.cluster, (node) => void contactedNodes.push(node), sudo);
    expect(contactedNodes.length > 0).toBe(expected);
    expect(lines.some(({ text }) => text.includes('read-only mode'))).toBe(!expected);
  },
);
