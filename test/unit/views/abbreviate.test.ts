/** Tests the short headings of the services in the nodes view. */
import { expect, it } from 'vitest';
import { abbreviate } from '../../../src/views/nodes/abbreviate.ts';

it.each([
  [
    ['haproxy', 'nginx', 'iam'],
    ['hap', 'ngi', 'iam'],
  ],
  [
    ['flaredb', 'flashdns'],
    ['flr', 'fls'],
  ],
  [
    ['ceph-mon', 'ceph-mgr', 'ceph-osd'],
    ['mon', 'mgr', 'osd'],
  ],
  [
    ['redis', 'redis-sentinel'],
    ['red', 'sen'],
  ],
])('shortens %j to different headings', (names, headings) => {
  expect(names.map((name) => abbreviate(name, names, 3))).toEqual(headings);
});
