/**
 * Tests how the help and the detail and next-steps pages are drawn. Each scene opens the sample cluster in a
 * `situation`, presses `keys`, and expects the texts in `shows`.
 */

import { paletteKeys } from '../helpers/keys.ts';
import { withPlanner } from '../helpers/planner.ts';
import { readLogStep } from '../helpers/screen-text.ts';
import { DOWN_TO_NODE02, ENTER, testSampleScenes, withoutFeeds } from './sample-scenes.ts';
import { ASCII } from './scenes.ts';

testSampleScenes([
  {
    name: 'help',
    situation: 'healthy',
    keys: ['?'],
    hasSnapshot: true,
    shows: ['HELP enter explains keys', 'Maintain', ':drain'],
  },
  {
    name: 'help-in-full',
    situation: 'healthy',
    keys: ['?', ENTER],
    shows: ['In this view', 'Off now: nothing is broken.'],
  },
  {
    name: 'detail-instance',
    situation: 'quorum-lost',
    keys: [...DOWN_TO_NODE02, ENTER],
    hasSnapshot: true,
    shows: ['affects 7 instances: chainfire@node01', 'began 14:01:51 ± 1 s', 'state failed (failed)'],
  },
  {
    name: 'detail-instance-check',
    situation: 'quorum-lost',
    keys: [...DOWN_TO_NODE02, ENTER],
    size: [120, 60],
    shows: ['connect ECONNREFUSED', 'last good 14:01:50'],
  },
  {
    name: 'detail-instance-end',
    situation: 'quorum-lost',
    keys: [...DOWN_TO_NODE02, ENTER, 'G'],
    shows: [
      '◐ k8shost (Wants=) degraded: needs chainfire',
      'When Chainfire fails everywhere',
      'mitigation Stored data is replicated.',
    ],
  },
  {
    name: 'detail-two-checks',
    situation: 'degraded-dns',
    keys: ['n', 'l', 'j', 'j', ENTER],
    shows: ['dig @10.0.0.2 -p 53 health.local A', 'result SERVFAIL', 'schedule every 2 s'],
  },
  {
    name: 'detail-service',
    situation: 'quorum-lost',
    keys: [ENTER],
    hasSnapshot: true,
    shows: ['votes 1 of 3, 2 needed: the quorum is lost', 'fault no leader'],
  },
  { name: 'detail-service-end', situation: 'healthy', keys: [ENTER, 'G'], shows: ['NoNewPrivileges=true'] },
  {
    name: 'detail-level',
    situation: 'quorum-lost',
    keys: ['k', ENTER],
    shows: ['Level 1: Foundation ✖ down', '⊘ flaredb blocked by chainfire'],
  },
  {
    name: 'detail-instance-late',
    situation: 'node-late',
    keys: ['g', 'l', 'j', 'j', ENTER],
    shows: ['← node02: ssh answers', '← node02: slow link, filtered ports, or the node hangs'],
  },
  {
    name: 'detail-node',
    situation: 'node-lost',
    keys: ['2', 'j', ENTER],
    hasSnapshot: true,
    shows: ['Node node02 ✖ down', 'Is the node up? Try its console.'],
  },
  {
    name: 'detail-node-without-feeds',
    situation: 'healthy',
    keys: ['2', ENTER],
    prepare: withoutFeeds,
    shows: [
      'systemd-stdio-bridge is not there; polled every 2 s',
      'blind spot errors in the logs',
      '1234 lines dropped',
    ],
  },
  {
    name: 'next-steps',
    situation: 'quorum-lost',
    keys: [...paletteKeys('next steps'), 'j'],
    hasSnapshot: true,
    shows: ['4 steps, 1 manual.', 'restores the quorum of chainfire', 'last resort'],
  },
  {
    name: 'next-steps-ascii',
    situation: 'quorum-lost',
    keys: [...paletteKeys('next steps')],
    theme: ASCII,
    shows: [`*1 ${readLogStep('chainfire on node02')}`],
  },
  {
    name: 'next-steps-by-hand',
    situation: 'node-lost',
    keys: [...paletteKeys('next steps'), ENTER],
    prepare: withPlanner,
    shows: ['how manual', 'this step must be done manually'],
  },
  {
    name: 'next-steps-none',
    situation: 'healthy',
    keys: [],
    // The view stays open when the cluster recovers.
    prepare: (store) => store.dispatch({ kind: 'command', command: 'next-steps' }),
    shows: ['Nothing is broken: there is nothing to do.'],
  },
]);
