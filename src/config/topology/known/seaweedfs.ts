import type { KnownSoftware } from './known-software.ts';

export const seaweedfs: KnownSoftware = {
  units: ['seaweedfs-master', 'weed-master', 'seaweedfs'],
  title: 'SeaweedFS master',
  purpose: 'tells clients where their files are',
  start: '10s',
  checks: [
    // Not /cluster/status, which answers 200 without a leader, too.
    { id: 'leader', kind: 'http', port: 9333, path: '/cluster/healthz' },
  ],
  quorum: {},
  loss: 'No file can be written or found',
};
