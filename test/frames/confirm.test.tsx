/**
 * Tests how confirmation dialogs are drawn. Each scene opens the sample cluster in a `situation`, presses `keys`, and
 * expects the texts in `shows`. `withPlanner` lets the store plan actions.
 */

import { paletteKeys } from '../helpers/keys.ts';
import { withPlanner } from '../helpers/planner.ts';
import { READY_FOR_YES, restartStep, restartTitle } from '../helpers/screen-text.ts';
import { DOWN_TO_NODE02, ENTER, testSampleScenes, withPendingJob } from './sample-scenes.ts';

const REASON_REQUIRED = { needsReason: true } as const;
const ARROW_DOWN = '\u001b[B';

testSampleScenes([
  {
    name: 'confirm-rollout',
    situation: 'healthy',
    keys: ['r'],
    prepare: withPlanner,
    hasSnapshot: true,
    shows: ['one at a time?', '1 node02 (follower) no outage', '2 node03 (follower)', '3 node01 (leader)'],
  },
  {
    name: 'confirm-rollout-stop',
    situation: 'healthy',
    keys: [' ', ...paletteKeys('stop')],
    prepare: withPlanner,
    shows: [
      'Stop 3 marked?',
      'LOST for chainfire and flaredb: 3 votes now and 0 ║ ║ afterwards',
      'Ctrl-Y after the name',
    ],
  },
  {
    name: 'confirm-rollout-recent',
    situation: 'quorum-lost',
    keys: ['g', 'j', 'r'],
    prepare: (store) => withPlanner(store, ['alice restarted flaredb@node02 3 min ago: recovered in 6 s']),
    shows: ['alice restarted flaredb@node02 3 min ago'],
  },
  {
    name: 'confirm-rollout-partly',
    situation: 'quorum-lost',
    keys: ['2', 'l', ' ', 'j', ' ', 'j', ' ', ...paletteKeys('stop')],
    prepare: withPlanner,
    shows: [
      'Stop chainfire on 2 of 3 nodes?',
      'more warning',
      'LOST for flaredb: 3 votes now and 1 afterwards',
    ],
  },
  {
    name: 'confirm-rollout-refused',
    situation: 'node-lost',
    keys: ['2', 'j', 'l', ' ', 'l', ' ', 'r'],
    prepare: withPlanner,
    shows: ['Restart 2 marked, one at a time?', 'It cannot run now.'],
  },
  {
    name: 'confirm-offered',
    situation: 'degraded-dns',
    keys: ['n', 'r'],
    prepare: withPlanner,
    shows: [`${restartTitle('flashdns', 'node02')}?`, 'the only one of 3 that is'],
  },
  {
    name: 'confirm-safer',
    situation: 'quorum-lost',
    keys: ['2', 'j', 'l', 'l', 'r'],
    prepare: withPlanner,
    shows: [`Safer: ${restartStep('chainfire', 'node02')} first: flaredb waits for it`],
  },
  {
    name: 'fix-confirm',
    situation: 'quorum-lost',
    keys: ['F'],
    prepare: withPlanner,
    hasSnapshot: true,
    shows: [
      'Fix: run 4 steps?',
      `1 ${restartStep('chainfire', 'node02')}`,
      'will not fix flashdns on node02',
    ],
  },
  {
    name: 'next-steps-confirm',
    situation: 'quorum-lost',
    keys: [...paletteKeys('next steps'), 'j', ENTER],
    prepare: withPlanner,
    shows: ['Restart chainfire on node02?', 'Safer: read its log first', 'If it fails'],
  },
  {
    name: 'confirm',
    situation: 'healthy',
    keys: [...DOWN_TO_NODE02, 'r'],
    prepare: withPlanner,
    hasSnapshot: true,
    shows: [
      `${restartTitle('chainfire', 'node02')}?`,
      'No impact is expected, because the quorum holds without it.',
      `${READY_FOR_YES}, run it`,
    ],
  },
  {
    name: 'confirm-refused',
    situation: 'node-lost',
    keys: ['g', 'l', 'j', 'j', 'r', 'y'],
    prepare: withPlanner,
    hasSnapshot: true,
    shows: ['Refused: node02 is unreachable', 'It cannot run now.', 'esc close'],
  },
  {
    name: 'confirm-pending',
    situation: 'healthy',
    keys: [...DOWN_TO_NODE02, 'r'],
    prepare: withPendingJob,
    shows: ['Pending: start of flaredb, job 812, waiting'],
  },
  {
    name: 'confirm-reason-stop-node',
    situation: 'quorum-lost',
    keys: ['2', ...paletteKeys('stop'), 'disk', ENTER, 'node'],
    prepare: withPlanner,
    mode: REASON_REQUIRED,
    shows: ['why disk', 'Type "node01" to continue: node▏'],
  },
  {
    name: 'confirm-start',
    situation: 'quorum-lost',
    keys: ['2', 'j', 'l', ...paletteKeys('start')],
    prepare: withPlanner,
    shows: ['Users lose nothing', 'Quorum would be regained for chainfire.'],
  },
  {
    name: 'confirm-reset-failed',
    situation: 'quorum-lost',
    keys: ['2', 'j', ...paletteKeys('reset failed')],
    prepare: withPlanner,
    shows: ['it does not start by itself', 'systemctl reset-failed -- chainfire.service'],
  },
  {
    name: 'confirm-stop',
    situation: 'quorum-lost',
    keys: ['2', 'l', ...paletteKeys('stop'), 'chain'],
    prepare: withPlanner,
    shows: ['To undo: bring up node01, or start only chainfire', 'to continue: chain▏'],
  },
  {
    name: 'confirm-stop-node',
    situation: 'quorum-lost',
    keys: ['2', ...paletteKeys('stop'), 'node'],
    prepare: withPlanner,
    hasSnapshot: true,
    shows: ['Stop all services on node01?', 'chainfire.service +8 units', 'Type "node01" to continue: node▏'],
  },
  {
    name: 'confirm-typed',
    situation: 'node-lost',
    keys: ['g', 'l', 'j', 'r', 'chainf'],
    prepare: withPlanner,
    hasSnapshot: true,
    shows: [
      'LOST for chainfire and flaredb: 2 votes now, 1 during ║ ║ the action',
      'Users will have an outage for about 30 s: new VMs',
      'Type "chainfire" to continue: chainf▏',
      'Ctrl-Y after the name',
    ],
  },
  {
    name: 'confirm-typed-more',
    situation: 'node-lost',
    keys: ['g', 'l', 'j', 'r', 'chainf', ARROW_DOWN],
    prepare: withPlanner,
    size: [60, 16],
    hasSnapshot: true,
    shows: ['LOST for chainfire', 'to continue: chainf▏'],
  },
  {
    name: 'confirm-reason',
    situation: 'healthy',
    keys: [...DOWN_TO_NODE02, 'r', 'new certif'],
    prepare: withPlanner,
    mode: REASON_REQUIRED,
    hasSnapshot: true,
    shows: ['why new certif▏', 'A reason is required; the audit keeps it.', 'enter continue'],
  },
  {
    name: 'confirm-reason-required',
    situation: 'healthy',
    keys: [...DOWN_TO_NODE02, 'r', ENTER],
    prepare: withPlanner,
    mode: REASON_REQUIRED,
    shows: ['a reason is required (audit.reason)'],
  },
  {
    name: 'confirm-reason-typed',
    situation: 'node-lost',
    keys: ['g', 'l', 'j', 'r', 'new certificate', ENTER, 'chainf'],
    prepare: withPlanner,
    mode: REASON_REQUIRED,
    shows: ['why new certificate', 'Type "chainfire" to continue: chainf▏'],
  },
  {
    name: 'confirm-banner',
    situation: 'healthy',
    keys: ['l', 'l', 'r'],
    prepare: withPlanner,
    mode: { banner: 'PRODUCTION' },
    shows: [`PRODUCTION ${restartTitle('chainfire', 'node01')}?`],
  },
  {
    name: 'confirm-reason-rollout',
    situation: 'healthy',
    keys: ['r', 'new certificate', ENTER],
    prepare: withPlanner,
    mode: REASON_REQUIRED,
    shows: ['+2 more', 'why new certificate', READY_FOR_YES],
  },
  {
    name: 'confirm-reason-shell',
    situation: 'healthy',
    keys: ['2', ...paletteKeys('shell'), 'disk'],
    mode: REASON_REQUIRED,
    shows: ['Shell on node01?', 'why disk▏'],
  },
]);
