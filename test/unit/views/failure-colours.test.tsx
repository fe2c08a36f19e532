/** Tests that hypothetical failures are shown without the failure colours, which are reserved for real failures. */

import type { ReactNode } from 'react';
import { describe, expect, it } from 'vitest';
import { createTheme, type Tone } from '../../../src/hooks/screen/theme.ts';
import type { AppState } from '../../../src/state/state.ts';
import { ImpactSections } from '../../../src/views/detail/impact-sections.tsx';
import { SubjectPage } from '../../../src/views/detail/subject-page.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const PLAIN = createTheme({ ascii: false, color: 'none' });
const FAILURE_TONES: readonly Tone[] = ['degraded', 'late', 'down', 'blocked', 'alarm'];

/** Returns the rendered text, and the failure tones that the render used. */
const renderWithTones = (node: ReactNode, state: AppState) => {
  const usedTones = new Set<Tone>();
  const styles = new Proxy(PLAIN.styles, {
    get: (all, tone: Tone) => {
      usedTones.add(tone);
      return all[tone];
    },
  });
  const text = textOf(node, state, { columns: 100, theme: { ...PLAIN, styles } });
  return { text, failureTones: FAILURE_TONES.filter((tone) => usedTones.has(tone)) };
};

describe('the colours of failures', () => {
  it('the page of a failed service uses a failure colour', () => {
    const state = sampleStore('quorum-lost').getState();
    expect(renderWithTones(<SubjectPage id="service:chainfire" />, state).failureTones).toContain('down');
  });

  it('the section about the impact of a hypothetical service failure uses no failure colours', () => {
    const state = sampleStore('healthy').getState();
    const sections = state.topology.services.map((service) => (
      <ImpactSections key={service.name} service={service} />
    ));
    const { text, failureTones } = renderWithTones(sections, state);
    expect(text).toMatch(/When Chainfire fails everywhere\n lost +Total cluster failure/u);
    expect(failureTones).toEqual([]);
  });
});
