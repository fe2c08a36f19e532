import type { KnownSoftware } from './known-software.ts';

export const minio: KnownSoftware = {
  units: ['minio'],
  programs: ['minio'],
  title: 'MinIO',
  purpose: 'keeps files for programs',
  start: '5s',
  checks: [
    // "live" answers 200 even when too many disks are lost to write anything.
    { id: 'cluster', kind: 'http', port: 9000, path: '/minio/health/cluster' },
  ],
  loss: 'Programs cannot read or write their files',
};
