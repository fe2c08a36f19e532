/**
 * Tests the invariants of the default key table. A chord is one key press, and a scope is a view or an input mode.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { keysDocument } from '../../../../scripts/generate-keys-doc.ts';
import type { Scope } from '../../../../src/state/keys/binding.ts';
import { BINDINGS } from '../../../../src/state/keys/bindings.ts';
import { FORBIDDEN_CHORDS } from '../../../../src/state/keys/chords.ts';
import { press } from '../../../../src/state/keys/resolve.ts';
import { VIEWS } from '../../../../src/views/registry.ts';
import { withPlanner } from '../../../helpers/planner.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

const scopes = [...new Set(BINDINGS.flatMap((binding) => binding.scopes))];
const chordsIn = (scope: Scope): string[] =>
  BINDINGS.filter((binding) => binding.scopes.includes(scope)).flatMap((binding) => binding.chords);

describe('the key table', () => {
  it.each(scopes)('the default key table binds no chord twice within a scope: %s', (scope) => {
    const chords = chordsIn(scope);
    expect(chords.filter((chord, index) => chords.indexOf(chord) !== index)).toEqual([]);
  });

  it.each(Object.keys(VIEWS))(
    'a view has at most 36 commands with keys, including global commands: %s',
    (view) => {
      const live = BINDINGS.filter((binding) =>
        binding.scopes.some((scope) => scope === view || scope === 'view'),
      );
      expect(live.filter(({ chords }) => chords.length > 0).length).toBeLessThanOrEqual(36);
    },
  );

  it('the default key table gives a key the same command in all views', () => {
    const viewBindings = BINDINGS.filter((binding) =>
      binding.scopes.some((scope) => scope === 'view' || scope in VIEWS),
    );
    for (const { chords, command } of viewBindings) {
      const otherChords = viewBindings
        .filter((binding) => binding.command !== command)
        .flatMap((binding) => binding.chords);
      expect(chords.filter((chord) => otherChords.includes(chord))).toEqual([]);
    }
  });

  it('the default key table uses no key that terminals or tmux intercept', () => {
    const usedChords = new Set(BINDINGS.flatMap((binding) => binding.chords));
    expect(FORBIDDEN_CHORDS.filter((chord) => usedChords.has(chord))).toEqual([]);
  });

  it('the default key table binds Ctrl-C in views, filters and confirmations', () => {
    for (const scope of ['view', 'filter', 'confirm', 'confirm-typed'] as const) {
      expect(chordsIn(scope)).toContain('ctrl-c');
    }
  });

  it.each(['confirm', 'confirm-typed'] as const)(
    'no key other than Ctrl-Y confirms a dialog (scope %s)',
    (scope) => {
      const store = sampleStore('healthy');
      withPlanner(store);
      press(store, ['l', 'l']);
      press(store, ['r']);
      store.dispatch({ kind: 'quiet' });
      const confirmBindings = BINDINGS.filter(
        ({ scopes: live, command, enabled }) =>
          live.includes(scope) && command === 'confirm' && enabled?.(store.getState()) === true,
      );
      expect(confirmBindings.flatMap(({ chords }) => chords)).toEqual(['ctrl-y']);
    },
  );

  it('the default key table marks restart, confirm and shell as risky', () => {
    const riskyBindings = BINDINGS.filter(({ command }) =>
      ['act', 'restart', 'confirm', 'shell'].includes(command),
    );
    expect(riskyBindings.every((binding) => binding.risk)).toBe(true);
    expect(riskyBindings.length).toBeGreaterThan(0);
  });

  it('the default key table matches docs/keys.md', () => {
    const file = readFileSync(new URL('../../../../docs/keys.md', import.meta.url), 'utf8');
    expect(file, 'run npm run generate').toBe(keysDocument());
  });
});
