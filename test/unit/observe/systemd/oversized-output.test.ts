/** Tests that the parser of systemd snapshots limits what it accepts from a node that prints too much. */
import { expect, it } from 'vitest';
import { parseSnapshot } from '../../../../src/observe/systemd/snapshot.ts';

const unitText = (name: string): string =>
  `Id=${name}.service\nLoadState=loaded\nActiveState=active\nSubState=running\n`;
const snapshotWith = (units: string) =>
  parseSnapshot(
    `plasmatop:begin\nplasmatop:manager\nVersion=257\nplasmatop:units\n${units}plasmatop:jobs\nplasmatop:end\n`,
    ['iam.service'],
    0,
  );

it('ignores duplicate units and units that were not requested', () => {
  const units = ['other', 'iam', 'iam', 'more'].map(unitText).join('\n');
  expect(snapshotWith(units)).toMatchObject({ snapshot: { units: [{ unit: 'iam.service' }] } });
});

it('accepts output with 1,000 lines, but rejects output with 100,000 lines as truncated', () => {
  expect(snapshotWith(`${unitText('iam')}${'\n'.repeat(1000)}`)).toMatchObject({ ok: true });
  expect(snapshotWith(`${unitText('iam')}${'\n'.repeat(100_000)}`)).toEqual({
    ok: false,
    detail: 'the answer was cut short',
  });
});
