/** Replays the minute before the fault of a trace, in which a Ceph gateway acknowledges a message of an OSD. */
import { expect, test } from 'vitest';
import { readTrace } from '../../../bench/traces/files.ts';
import { replay } from '../../../bench/traces/replay.ts';
import { observedHops } from '../../../src/diagnose/signals/waits.ts';

const { entries, timeline } = readTrace('storage-host-loses-power');
const clusters = [
  ...replay(entries)
    .filter(({ nowMs }) => nowMs < (timeline.event?.fromMs ?? 0))
    .map(({ cluster }) => cluster),
];

test('an application-level acknowledgement is no sign of a fault', () => {
  const signs = clusters.flatMap(({ findings }) => findings.filter(({ kind }) => kind === 'first-sign'));
  expect(new Set(signs.map(({ summary }) => summary))).toEqual(new Set());
});

test('a port is attributed to the unit that listens on it on the node of the peer', () => {
  // Port 6800 belongs to the manager on node01, and to the OSD on node02.
  const peers = clusters
    .flatMap((cluster) => [...observedHops(cluster).values()].flat())
    .filter(({ to, wait }) => wait.port === 6800 && to?.node === 'node02')
    .map(({ to }) => to?.service);
  expect(new Set(peers)).toEqual(new Set(['ceph-osd']));
});
