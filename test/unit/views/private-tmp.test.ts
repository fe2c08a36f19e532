/** Tests the line of the confirmation about `PrivateTmp=`. */
import { expect, it } from 'vitest';
import { privateTmpEntries } from '../../../src/views/confirm/propagation-entries.ts';
import { planOn, settingsOf, smallCluster } from '../act/plan/small-cluster.ts';

it('says that a restart erases the private temporary folders, unlike a reload', () => {
  const cluster = smallCluster({
    services: { app: {}, web: {} },
    observations: [
      {
        kind: 'unitSettings',
        node: 'node01',
        response: [settingsOf('app.service', { PrivateTmp: ['yes'] }), settingsOf('web.service')],
      },
    ],
  });
  expect(privateTmpEntries([planOn(cluster, 'restart')], cluster)).toMatchObject([
    { text: 'the private /tmp and /var/tmp of app' },
  ]);
  expect(
    privateTmpEntries([planOn(cluster, 'reload'), planOn(cluster, 'restart', 'web@node01')], cluster),
  ).toEqual([]);
});
