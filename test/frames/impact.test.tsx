/**
 * Tests how the impact view is drawn. Each scene opens the view on the sample cluster in a `situation`, and expects
 * the texts in `shows`.
 */

import { openScreen } from '../helpers/frame.tsx';
import { paletteKeys } from '../helpers/keys.ts';
import { type Situation, sampleStore } from '../helpers/sample-cluster.ts';
import { ASCII, type Scene, testScenes } from './scenes.ts';

type ImpactScene = Scene & {
  readonly situation: Situation;
};

const SCENES: readonly ImpactScene[] = [
  {
    name: 'impact-steady',
    situation: 'healthy',
    hasSnapshot: true,
    shows: ['All 13 capabilities work.', 'Coordination → worker'],
  },
  {
    name: 'impact-quorum-lost',
    situation: 'quorum-lost',
    hasSnapshot: true,
    shows: ['New VMs lost Chainfire: quorum lost', 'A create-VM request fails at IAM'],
  },
  {
    name: 'impact-quorum-lost-ascii',
    situation: 'quorum-lost',
    theme: ASCII,
    shows: ['X New VMs lost', '|= # IAM'],
  },
  {
    name: 'impact-quorum-lost-large',
    situation: 'quorum-lost',
    size: [120, 48],
    hasSnapshot: true,
    shows: ['HTTPS 8080', 'mitigation IAM: Cached tokens', 'does not reach PlasmaVMC'],
  },
  {
    name: 'impact-node-lost',
    situation: 'node-lost',
    shows: ['at risk Chainfire: 2 of 3 votes', 'A create-VM request would succeed.'],
  },
  {
    name: 'impact-dns-lost',
    situation: 'dns-lost',
    shows: ['A create-VM request may fail at FlashDNS', 'DNS lookups degraded'],
  },
  {
    name: 'impact-starting',
    situation: 'starting',
    shows: ['9 starting, 4 work', 'does not succeed yet: FiberLB is starting.'],
  },
  {
    name: 'impact-unseen',
    situation: 'unseen',
    shows: ['? 13 unknown', 'It is not known if a create-VM request gets past FiberLB.'],
  },
];

testScenes(SCENES, async ({ situation, theme }, columns, rows) => {
  const screen = await openScreen(sampleStore(situation), columns, rows, theme);
  for (const key of paletteKeys('impact')) await screen.press(key);
  return screen;
});
