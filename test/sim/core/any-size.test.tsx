/** Property tests of the screen layout, with random cluster states, terminal sizes and key commands. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Command } from '../../../src/state/keys/bindings.ts';
import { reduce } from '../../../src/state/reduce.ts';
import { selectedRow } from '../../../src/state/rows.ts';
import { type AppState, topFrame } from '../../../src/state/state.ts';
import { createStoreFrom } from '../../../src/state/store.ts';
import { width } from '../../../src/views/text.ts';
import { watchBoot } from '../../helpers/boot-cluster.ts';
import { caseCount } from '../../helpers/cases.ts';
import { mount } from '../../helpers/mount.tsx';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { restartTitle } from '../../helpers/screen-text.ts';

const COMMANDS: readonly Command[] = [
  ...(['move-down', 'move-last', 'page-down', 'unfold', 'fold', 'unfold', 'next-problem'] as const),
  ...(['view-tree', 'view-nodes', 'view-events', 'view-first-boot', 'impact', 'next-steps'] as const),
  ...(['view-units', 'open', 'back', 'help', 'tree-mode', 'pause'] as const),
];

const bootAt = (toMs: number, options: Parameters<typeof watchBoot>[0]): AppState => {
  const boot = watchBoot({ ...options, endMs: toMs });
  boot.advanceTo(toMs);
  return reduce(boot.store.getState(), { kind: 'command', command: 'view-first-boot' }).state;
};

/** Built once, because evaluating two hundred nodes in every run would be slow. */
const STATES: readonly AppState[] = [
  ...(
    ['unseen', 'healthy', 'quorum-lost', 'node-lost', 'starting', 'wide-glyphs', 'two-hundred-nodes'] as const
  ).map((situation) => sampleStore(situation).getState()),
  bootAt(26_000, { nodes: 3 }),
  bootAt(60_000, { scenario: 'join-failure' }),
  bootAt(40_000, { nodes: 30 }),
  bootAt(2000, { scenario: 'steady' }),
];

/** Renders the screen after these commands, and expects it to fill the terminal without overflowing. */
const renderAndExpectFit = (state: AppState, commands: readonly Command[], columns: number, rows: number) => {
  const store = createStoreFrom(state);
  withPlanner(store);
  const screen = mount(store, columns, rows);
  for (const command of commands) store.dispatch({ kind: 'command', command });
  const lines = screen.text().split('\n');
  screen.unmount();
  expect(lines).toHaveLength(rows);
  expect(Math.max(...lines.map(width))).toBeLessThanOrEqual(columns);
  expect(lines.join('')).not.toMatch(/\p{Control}/u);
  return { lines, state: store.getState() };
};

it('every view shows the title, the footer and the selected row at any supported terminal size', async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom(...STATES),
      fc.array(fc.constantFrom(...COMMANDS), { maxLength: 12 }),
      fc.integer({ min: 40, max: 230 }),
      fc.integer({ min: 15, max: 70 }),
      (start, commands, columns, rows) => {
        const { lines, state } = renderAndExpectFit(start, commands, columns, rows);
        const screen = lines.join('\n');
        expect(lines[0], screen).toMatch(/live|no data|stale/u);
        // A dialog has its keys in its border.
        if (state.ui.dialog === undefined) expect(lines.at(-1), screen).toMatch(/^ \S/u);
        else expect(screen).toMatch(/╰─ .*esc \w+/u);
        const cursors = lines.filter((line) => /^│?❯/u.test(line));
        expect(cursors, `${topFrame(state.ui).view}\n${screen}`).toHaveLength(
          selectedRow(state) === undefined ? 0 : 1,
        );
      },
    ),
    { numRuns: caseCount(200) },
  );
});

it('the restart confirmation is visible on a wide but short terminal', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 120, max: 200 }), fc.integer({ min: 20, max: 32 }), (columns, rows) => {
      const healthy = sampleStore('healthy').getState();
      const { lines } = renderAndExpectFit(
        healthy,
        ['move-last', 'unfold', 'move-down', 'restart'],
        columns,
        rows,
      );
      expect(lines.join('\n')).toContain(restartTitle('k8shost', 'node01'));
    }),
    { numRuns: caseCount(100), examples: [20, 21, 22].map((rows) => [160, rows]) },
  );
});

it('the screen does not overflow a terminal that is too small', async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom(...STATES),
      fc.integer({ min: 1, max: 50 }),
      fc.integer({ min: 2, max: 14 }),
      (state, columns, rows) => {
        renderAndExpectFit(state, [], columns, rows);
      },
    ),
  );
});
