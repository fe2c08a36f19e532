/**
 * Property tests that send random keys, pastes and events to the reducer. No action runs without a confirmation, and
 * Esc always leads back to the home view.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { planRequest } from '../../../../src/act/rollout/fix.ts';
import { pendingQuietWait, planOf } from '../../../../src/state/dialog.ts';
import type { Effect } from '../../../../src/state/effects.ts';
import type { AppEvent } from '../../../../src/state/events.ts';
import { BINDINGS } from '../../../../src/state/keys/bindings.ts';
import { type Chord, FORBIDDEN_CHORDS } from '../../../../src/state/keys/chords.ts';
import { createDecoder } from '../../../../src/state/keys/decode.ts';
import { paste, press } from '../../../../src/state/keys/resolve.ts';
import { reduce } from '../../../../src/state/reduce.ts';
import type { AppState, Dialog, Mode } from '../../../../src/state/state.ts';
import { caseCount, minMatchingCases } from '../../../helpers/cases.ts';
import { type Situation, sampleStore } from '../../../helpers/sample-cluster.ts';

const SITUATIONS = ['healthy', 'quorum-lost', 'node-lost', 'dns-lost', 'starting'] as const;
const sampleStates = new Map<Situation, AppState>(
  SITUATIONS.map((situation) => [situation, sampleStore(situation).getState()]),
);

/** Keys for commands of the palette, which random letters would hardly find. */
const KEYS = new Map(
  Object.entries({
    stop: ['x'],
    start: ['s'],
    'bring-up': ['u'],
    'reset-failed': ['c'],
    shell: ['S'],
    'next-steps': ['N'],
  }),
);

/** Random keys: all that have a meaning, some that have none, and more often those that act or answer. */
const chord: fc.Arbitrary<Chord> = fc.oneof(
  { weight: 6, arbitrary: fc.constantFrom(...new Set(BINDINGS.flatMap(({ chords }) => chords))) },
  {
    weight: 4,
    arbitrary: fc.constantFrom('l', 'j', 'r', 'x', 's', 'R', 'S', 'ctrl-y', 'y', 'enter', ' ', '2'),
  },
  { weight: 1, arbitrary: fc.constantFrom(...FORBIDDEN_CHORDS, 'alt-x', 'left', '\u0000', '🙂') },
);
type Input =
  | { readonly kind: 'chunk'; readonly chords: readonly Chord[] }
  | { readonly kind: 'pasted'; readonly text: string }
  /** Types the text that the dialog asks for, if it asks for one. */
  | { readonly kind: 'response' }
  | { readonly kind: 'event'; readonly event: AppEvent };
const events = fc.constantFrom<AppEvent>(
  { kind: 'tick', nowMs: 2_000_000_000_000 },
  { kind: 'resized', bodyRows: 1 },
  { kind: 'resized', bodyRows: 30 },
  { kind: 'measured', lines: 3 },
  { kind: 'notice', text: 'said', tone: 'info' },
  { kind: 'quiet' },
);
const input: fc.Arbitrary<Input> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant('chunk'),
      chords: fc.array(chord, { minLength: 1, maxLength: 3 }),
    }),
  },
  {
    weight: 4,
    arbitrary: chord.map((one): Input => ({ kind: 'chunk', chords: [one] })),
  },
  { weight: 2, arbitrary: fc.constant<Input>({ kind: 'response' }) },
  {
    weight: 1,
    arbitrary: fc
      .oneof(fc.string(), fc.constantFrom('y\ry\r', 'chainfire\r'))
      .map((text): Input => ({ kind: 'pasted', text })),
  },
  { weight: 1, arbitrary: events.map((event): Input => ({ kind: 'event', event })) },
);
/** Keys that arrive in one read. */
const chunk = (...chords: readonly Chord[]): Input => ({ kind: 'chunk', chords });
/** The inputs of an action: select a row, choose a verb, fill in the dialog and confirm. Steps may be left out. */
const actionInputs: fc.Arbitrary<readonly Input[]> = fc
  .tuple(
    fc.constantFrom(chunk('esc', 'esc', '1', 'g', 'l', 'l'), chunk('2', 'l', 'l'), chunk('N'), chunk(' ')),
    fc.constantFrom('r', 'x', 's', 'R', 'u', 'c', 'S', 'enter').map((verb) => chunk(verb)),
    fc.constant<Input>({ kind: 'response' }),
    fc.constant<Input>({ kind: 'response' }),
    fc.constant<Input>({ kind: 'event', event: { kind: 'quiet' } }),
    fc.constantFrom('ctrl-y', 'ctrl-y', 'y', 'enter').map((yes) => chunk(yes)),
  )
  .chain((allSteps) => fc.subarray(allSteps, { minLength: 2 }));
const inputs = fc
  .array(
    fc.oneof({ weight: 4, arbitrary: input.map((one) => [one]) }, { weight: 3, arbitrary: actionInputs }),
    {
      maxLength: 30,
    },
  )
  .map((inputList) => inputList.flat());
const situation = fc.constantFrom(...SITUATIONS);

/** An effect, the dialog that was open before its input, that input, and the dialog that the key closed. */
type EffectRecord = {
  readonly effect: Effect;
  readonly dialogBefore: Dialog | undefined;
  readonly trigger: Input;
  readonly closedDialog: Dialog | undefined;
};

/** A console without a cluster. It plans actions, and what it runs in the foreground ends at once. */
const createConsole = (initialSituation: Situation, mode: Partial<Mode>) => {
  const initialState = sampleStates.get(initialSituation);
  if (initialState === undefined) throw new Error(initialSituation);
  let state: AppState = { ...initialState, mode: { ...initialState.mode, keys: KEYS, ...mode } };
  const effectLog: EffectRecord[] = [];
  let dialogBefore: Dialog | undefined;
  let trigger: Input = { kind: 'response' };
  const handleEffect = (effect: Effect): void => {
    const { topology, inventory, cluster, facts, options } = state;
    const planInput = { topology, inventory, cluster, facts, options, sudo: true };
    if (effect.kind === 'plan') {
      dispatch({ kind: 'planned', plan: planRequest({ ...effect.request, ...planInput }) });
    } else if (['shell', 'page', 'suspend', 'log-in'].includes(effect.kind)) dispatch({ kind: 'returned' });
  };
  const dispatch = (event: AppEvent): void => {
    const { dialog: closedDialog } = state.ui;
    const outcome = reduce(state, event);
    state = outcome.state;
    for (const effect of outcome.effects) {
      effectLog.push({ effect, dialogBefore, trigger, closedDialog });
      handleEffect(effect);
    }
  };
  const target = { getState: () => state, dispatch };
  const fillInDialog = (): void => {
    const { dialog } = state.ui;
    if (dialog === undefined) return;
    const isReason = dialog.why?.given === false;
    const requiredText = isReason ? 'a reason' : planOf(dialog)?.confirmationText;
    if (requiredText !== undefined) paste(target, requiredText);
    if (isReason) press(target, ['enter']);
  };
  const sendInput = (one: Input): void => {
    dialogBefore = state.ui.dialog;
    trigger = one;
    if (one.kind === 'chunk') press(target, one.chords);
    else if (one.kind === 'pasted') paste(target, one.text);
    else if (one.kind === 'response') fillInDialog();
    else dispatch(one.event);
  };
  return { sendInput, effectLog, target };
};

/** Text that contains the keys of actions, names of services and answers, and any other printable text. */
const printableText = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.constantFrom(
      ...[
        'recovery',
        'query',
        'y',
        'yes',
        'ry',
        'r yes',
        'ryes',
        'Sudo systemctl restart chainfire',
        'N',
        '4P',
      ],
      ...[
        'chainfire',
        'node01',
        'because',
        ':restart chain',
        ':shell',
        '2 l',
        'llr',
        'lljr',
        'xy',
        'sy',
        'uy',
      ],
    ),
  },
  { weight: 2, arbitrary: fc.string({ minLength: 1, maxLength: 8 }) },
  { weight: 2, arbitrary: fc.constant('\r') },
);
/** Text as it arrives over a connection: cut anywhere, with pauses between the parts. */
const fragmentedText = fc.array(
  fc.record({
    text: printableText,
    cuts: fc.array(fc.nat(40), { maxLength: 4 }),
    gapMs: fc.constantFrom(0, 90, 450, 2500),
  }),
  { minLength: 1, maxLength: 6 },
);

const NODE_CHANGING_EFFECTS: readonly Effect['kind'][] = ['run-plan', 'control-rollout', 'shell'];

/** Splits a text at `cuts` into the reads in which it arrives. */
const splitIntoReads = ({ text, cuts, gapMs }: { text: string; cuts: readonly number[]; gapMs: number }) => {
  const offsets = [...new Set([0, ...cuts.map((cut) => cut % text.length), text.length])];
  offsets.sort((one, other) => one - other);
  return offsets.slice(1).map((end, index) => ({ text: text.slice(offsets[index], end), gapMs }));
};

/** Asserts that a shell or a plan was started only by completing its dialog. Other effects are ignored. */
const expectConfirmed = (
  { effect, dialogBefore, trigger, closedDialog }: EffectRecord,
  needsReason: boolean,
): void => {
  if (effect.kind === 'shell') {
    expect(dialogBefore).toMatchObject({ kind: 'shell', node: effect.node });
  } else if (effect.kind === 'run-plan') {
    if (dialogBefore?.kind !== 'confirm') throw new Error('no confirmation was open');
    expect(effect.plan).toBe(dialogBefore.plan);
    expect(effect.plan.refusals).toEqual([]);
    if (dialogBefore.plan.confirmationText !== undefined)
      expect(closedDialog).toMatchObject({ typed: dialogBefore.plan.confirmationText });
  } else return;
  // Only Ctrl-Y as a single key confirms, and no text contains it.
  expect(trigger).toEqual({ kind: 'chunk', chords: ['ctrl-y'] });
  if (needsReason) expect(effect.reason?.trim()).toBeTruthy();
};

describe('random key sequences', () => {
  it('random key sequences plan and run nothing in read-only mode', async () => {
    await fc.assert(
      fc.property(situation, inputs, fc.boolean(), (initialSituation, inputList, needsReason) => {
        const { sendInput, effectLog } = createConsole(initialSituation, { readOnly: true, needsReason });
        for (const one of inputList) sendInput(one);
        const kinds = effectLog.map(({ effect }) => effect.kind);
        expect(
          kinds.filter((kind) => NODE_CHANGING_EFFECTS.includes(kind) || kind.startsWith('plan')),
        ).toEqual([]);
      }),
      { numRuns: caseCount(150) },
    );
  });

  it('random key sequences never run an action unless its dialog was filled in and confirmed with Ctrl-Y', async () => {
    let runCount = 0;
    await fc.assert(
      fc.property(situation, inputs, fc.boolean(), (initialSituation, inputList, needsReason) => {
        const { sendInput, effectLog } = createConsole(initialSituation, { needsReason });
        for (const one of inputList) sendInput(one);
        for (const record of effectLog) expectConfirmed(record, needsReason);
        runCount += effectLog.filter(({ effect }) => effect.kind === 'run-plan').length;
      }),
      { numRuns: caseCount(500) },
    );
    // With fewer actions, the test would prove nothing.
    expect(runCount).toBeGreaterThan(minMatchingCases(10));
  });

  it('after any random key sequence, pressing Esc repeatedly leads back to the home view', async () => {
    await fc.assert(
      fc.property(situation, inputs, fc.boolean(), (initialSituation, inputList, needsReason) => {
        const { sendInput, target } = createConsole(initialSituation, { needsReason });
        for (const one of inputList) sendInput(one);
        const depth = target.getState().ui.stack.length;
        // Esc closes a dialog, an input and each page. At home it clears notices of ended actions, marks, and what
        // hides rows.
        for (let pressed = 0; pressed < depth + 6; pressed += 1) press(target, ['esc']);
        const { ui, logs } = target.getState();
        expect(ui.stack.map(({ view }) => view)).toEqual(['tree']);
        expect(ui).toMatchObject({
          dialog: undefined,
          palette: undefined,
          filter: { text: '', editing: false },
        });
        expect(ui.marks.size).toBe(0);
        expect(logs).toBeUndefined();
      }),
      { numRuns: caseCount(150) },
    );
  });

  it('typing printable text never runs a command on a node, however the text is split and timed', async () => {
    const plan = planRequest({
      verb: 'restart',
      name: 'chainfire on 1 node',
      batch: 1,
      sudo: true,
      targets: [{ kind: 'instance', service: 'chainfire', node: 'node01' }],
      ...(sampleStates.get('healthy') ?? sampleStore('healthy').getState()),
    });
    const rollout = {
      id: '1',
      plan,
      state: 'paused',
      pendingRequest: 'pause',
      startedAtMs: 0,
      message: '',
      steps: [],
    } as const;
    let openDialogCount = 0;
    await fc.assert(
      fc.property(
        situation,
        fc.boolean(),
        fc.boolean(),
        fragmentedText,
        (initialSituation, needsReason, isSudden, parts) => {
          const { effectLog, target } = createConsole(initialSituation, { needsReason });
          target.dispatch({ kind: 'rollout', rollout });
          if (isSudden) target.dispatch({ kind: 'returned', isSudden });
          const decoder = createDecoder();
          let nowMs = 0;
          for (const { text, gapMs } of parts.flatMap(splitIntoReads)) {
            nowMs += gapMs;
            const { keys } = decoder.read(text, nowMs);
            press(
              target,
              keys.filter((key) => typeof key === 'string'),
            );
            if (target.getState().ui.dialog !== undefined) openDialogCount += 1;
            if (gapMs >= (pendingQuietWait(target.getState())?.ms ?? 0)) target.dispatch({ kind: 'quiet' });
          }
          // Pausing a rollout needs no confirmation and sends nothing to a node.
          const sentEffects = effectLog.filter(
            ({ effect }) =>
              NODE_CHANGING_EFFECTS.includes(effect.kind) &&
              !(effect.kind === 'control-rollout' && effect.how === 'pause'),
          );
          expect(sentEffects).toEqual([]);
        },
      ),
      { numRuns: caseCount(1000) },
    );
    // With fewer unwanted dialogs, the test would prove nothing.
    expect(openDialogCount).toBeGreaterThan(minMatchingCases(300));
  });
});
