/** Tests the tabs above the views. */
import { describe, expect, it } from 'vitest';
import { mount } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

describe('the tabs', () => {
  const tabLineOf = (frame: string): string => frame.split('\n').find((line) => line.startsWith('─')) ?? '';

  it.each(['healthy', 'quorum-lost', 'unseen'] as const)(
    'the tabs list the same five views in the sample "%s", even next to a long filter',
    (situation) => {
      const screen = mount(sampleStore(situation), 74);
      const tabs = '─ 1 tree  2 nodes  3 units  4 events  5 boot ─';
      expect(tabLineOf(screen.text()).replace(/─+(?: ▼ needs \w+ ─)?$/u, '─')).toBe(tabs);
      expect(tabLineOf(screen.press('/', 'chainfire on node02 and more'))).toContain(
        `${tabs} filter chainfire`,
      );
    },
  );

  it('the tabs leave room for the text of an active filter in a narrow terminal', () => {
    expect(tabLineOf(mount(sampleStore('quorum-lost'), 40, 15).press('/', 'dns'))).toContain('filter dns');
  });
});
