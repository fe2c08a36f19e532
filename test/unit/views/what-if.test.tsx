/** Checks that pages tell hypothetical failures in text only: the failure colours are for current failures. */
import type { ReactNode } from 'react';
import { describe, expect, it } from 'vitest';
import { createTheme, type Tone } from '../../../src/hooks/screen/theme.ts';
import type { AppState } from '../../../src/state/state.ts';
import { ImpactSections } from '../../../src/views/detail/impact-sections.tsx';
import { SubjectPage } from '../../../src/views/detail/subject-page.tsx';
import { WhatIfView } from '../../../src/views/what-if/what-if-view.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const PLAIN = createTheme({ ascii: false, color: 'none' });
const OF_FAILURES: readonly Tone[] = ['degraded', 'late', 'down', 'blocked', 'alarm'];

/** The text, and the failure tones whose styles were asked for. */
const drawn = (node: ReactNode, state: AppState) => {
  const used = new Set<Tone>();
  const styles = new Proxy(PLAIN.styles, {
    get: (all, tone: Tone) => {
      used.add(tone);
      return all[tone];
    },
  });
  const text = textOf(node, state, { columns: 100, theme: { ...PLAIN, styles } });
  return { text, failureTones: OF_FAILURES.filter((tone) => used.has(tone)) };
};

describe('the colours of failures', () => {
  it('are on the page of a service that has failed', () => {
    const state = sampleStore('quorum-lost').getState();
    expect(drawn(<SubjectPage id="service:chainfire" />, state).failureTones).toContain('down');
  });

  it('are not in the impact of a service', () => {
    const state = sampleStore('healthy').getState();
    const sections = state.topology.services.map((service) => (
      <ImpactSections key={service.name} service={service} />
    ));
    const { text, failureTones } = drawn(sections, state);
    expect(text).toMatch(/When Chainfire fails everywhere\n lost +Total cluster failure/u);
    expect(failureTones).toEqual([]);
  });

  it('are not in the what-if view of a healthy cluster', () => {
    const store = sampleStore('healthy');
    store.dispatch({ kind: 'command', command: 'what-if' });
    const { text, failureTones } = drawn(<WhatIfView />, store.getState());
    expect(text).toContain('What if chainfire stopped everywhere?  harm');
    expect(text).toMatch(/New VMs +works → lost/u);
    expect(failureTones).toEqual([]);
  });
});
