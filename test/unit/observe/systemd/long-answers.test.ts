/** A node that answers far more than it was asked. */
import { expect, it } from 'vitest';
import { parseSnapshot } from '../../../../src/observe/systemd/snapshot.ts';

const block = (name: string): string =>
  `Id=${name}.service\nLoadState=loaded\nActiveState=active\nSubState=running\n`;
const snapshotWith = (units: string) =>
  parseSnapshot(
    `plasmatop:begin\nplasmatop:manager\nVersion=257\nplasmatop:units\n${units}plasmatop:jobs\nplasmatop:end\n`,
    ['iam.service'],
    0,
  );

it('is believed only about the units that were asked for', () => {
  const units = ['other', 'iam', 'iam', 'more'].map(block).join('\n');
  expect(snapshotWith(units)).toMatchObject({ snapshot: { units: [{ unit: 'iam.service' }] } });
});

it('is not read to the end of countless lines', () => {
  expect(snapshotWith(`${block('iam')}${'\n'.repeat(1000)}`)).toMatchObject({ ok: true });
  expect(snapshotWith(`${block('iam')}${'\n'.repeat(100_000)}`)).toEqual({
    ok: false,
    detail: 'the answer was cut short',
  });
});
