/** Reads the keyboard, passes keys to the key table, and notifies the store when the keyboard is quiet. */

import { createInactivityTimer } from '../lib/active-time.ts';
import { debugError } from '../lib/debug-channel.ts';
import { pendingQuietWait } from '../state/dialog.ts';
import type { AppEvent } from '../state/events.ts';
import { createDecoder, type Keys, type MouseReport } from '../state/keys/decode.ts';
import { clickEvent, wheelEvent } from '../state/keys/mouse.ts';
import { paste, press } from '../state/keys/resolve.ts';
import type { AppState } from '../state/state.ts';
import type { StateStore } from '../state/store.ts';
import type { TargetAt } from './use-click.ts';

export type Keyboard = {
  /** Puts the terminal into raw mode, enables bracketed paste, and starts to read keys. */
  readonly take: () => void;
  /** Stops reading keys, and puts the terminal back into cooked mode. */
  readonly release: () => void;
};

type KeyboardOptions = {
  readonly store: StateStore;
  readonly stdin: NodeJS.ReadStream;
  readonly stdout: NodeJS.WritableStream;
  /** Resolves when the screen shows the store's current state. */
  readonly drawn: () => Promise<void>;
  /** False for a terminal that prints escape codes as text. */
  readonly supportsEscapeCodes: boolean;
  /** Says what is at a cell of the screen. Without it, the terminal keeps the mouse. */
  readonly targetAt?: TargetAt;
  /** Writes `KEYS_DRAWN` after each read. */
  readonly acksKeys?: boolean;
};

const PASTE_ON = '\u001b[?2004h';
const PASTE_OFF = '\u001b[?2004l';
/** Reports of the buttons and the wheel, in the format that works at any width. */
const MOUSE_ON = '\u001b[?1000h\u001b[?1006h';
const MOUSE_OFF = '\u001b[?1006l\u001b[?1000l';
/** Tells a test that the keys of one read are handled and drawn. It sets a mode that no terminal has. */
const KEYS_DRAWN = '\u001b[?7717h';
/** How long to wait for the rest of a key's sequence before an Esc counts as the Esc key. */
const ESC_MS = 20;

/**
 * Dispatches `quiet` when no key was pressed for the time that `pendingQuietWait` requires, counted from when the screen
 * shows the state. The caller must call `onKey` for each key.
 */
const createQuietDetector = (store: StateStore, drawn: () => Promise<void>) => {
  const timer = createInactivityTimer();
  /** Identifies what waits for the pause in typing, such as an open confirmation. */
  let waiter: unknown;
  let isDrawn = false;
  const restart = (): void => {
    const wait = pendingQuietWait(store.getState());
    if (wait !== undefined && isDrawn) timer.start(wait.ms, () => store.dispatch({ kind: 'quiet' }));
  };
  const onChange = (): void => {
    const wait = pendingQuietWait(store.getState());
    if (wait?.of === waiter) return;
    timer.stop();
    waiter = wait?.of;
    isDrawn = false;
    if (wait === undefined) return;
    drawn().then(
      () => {
        if (waiter !== wait.of) return;
        isDrawn = true;
        restart();
      },
      // The screen has crashed and is closing.
      () => {},
    );
  };
  const unsubscribe = store.subscribe(onChange);
  onChange();
  return {
    onKey: restart,
    end: () => {
      unsubscribe();
      timer.stop();
    },
  };
};

const SELECTION_HINT = 'To select text, hold Shift while you drag (Option in iTerm2, Fn in Terminal).';

/** Returns the handler of mouse reports. A click counts at its release, so that an attempt to drag selects no row. */
const createMouseHandler = (store: StateStore, targetAt: TargetAt | undefined) => {
  let pressed: MouseReport | undefined;
  const eventOf = ({ mouse, column, row }: MouseReport): AppEvent | undefined => {
    if (mouse === 'wheel-up' || mouse === 'wheel-down')
      return wheelEvent(store.getState(), mouse === 'wheel-up' ? -1 : 1);
    if (mouse === 'press' || pressed === undefined) return undefined;
    const isDrag = pressed.row !== row || Math.abs(pressed.column - column) > 1;
    return isDrag
      ? { kind: 'notice', text: SELECTION_HINT, tone: 'info' }
      : clickEvent(store.getState(), targetAt?.(column, row));
  };
  return (report: MouseReport): void => {
    const event = targetAt && eventOf(report);
    pressed = report.mouse === 'press' ? report : undefined;
    if (event !== undefined) store.dispatch(event);
  };
};

/** Passes the input of one read to the store. Keys without a paste or a click among them are passed together. */
const dispatchKeys = (
  store: StateStore,
  keys: Keys['keys'],
  onMouse: (report: MouseReport) => void,
): void => {
  const hasPaste = keys.some((key) => typeof key === 'object' && 'pasted' in key);
  const previousState = store.getState();
  const pendingChords: string[] = [];
  const flush = (): void => {
    if (pendingChords.length > 0) press(store, pendingChords.splice(0));
  };
  try {
    for (const key of keys) {
      if (typeof key === 'string') pendingChords.push(key);
      // A key acts on the row that was selected before a later click.
      if (hasPaste || typeof key !== 'string') flush();
      if (typeof key === 'string') continue;
      if ('pasted' in key) paste(store, key.pasted);
      else onMouse(key);
    }
    flush();
  } catch (error) {
    // A view whose rows throw also makes its keys throw. The error is safe to drop only if nothing changed.
    if (store.getState() !== previousState) throw error;
    debugError('key', error);
    store.dispatch({
      kind: 'notice',
      text: 'this key failed and did nothing: a bug to report',
      tone: 'bad',
    });
  }
};

export const createKeyboard = (options: KeyboardOptions): Keyboard => {
  const { store, stdin, stdout, drawn, supportsEscapeCodes, targetAt, acksKeys } = options;
  let stopListening: (() => void) | undefined;
  const listen = (): (() => void) => {
    const decoder = createDecoder();
    const onMouse = createMouseHandler(store, targetAt);
    const escTimer = createInactivityTimer();
    const quietDetector = createQuietDetector(store, drawn);
    /** The state before the last Esc, as long as that Esc may turn out to be the start of another key. */
    let beforeEsc: AppState | undefined;
    const handleKeys = ({ keys, isEscUndone }: Keys): void => {
      if (isEscUndone && beforeEsc !== undefined) store.dispatch({ kind: 'esc-undone', before: beforeEsc });
      dispatchKeys(store, keys, onMouse);
      quietDetector.onKey();
      if (acksKeys && keys.length > 0)
        void drawn().then(
          () => stdout.write(KEYS_DRAWN),
          () => {},
        );
    };
    const onData = (chunk: string): void => {
      escTimer.stop();
      handleKeys(decoder.read(chunk, performance.now()));
      if (!decoder.endsInEsc()) return;
      escTimer.start(ESC_MS, () => {
        beforeEsc = store.getState();
        handleKeys(decoder.takeEsc(performance.now()));
      });
    };
    stdin.setEncoding('utf8');
    stdin.on('data', onData);
    return () => {
      stdin.off('data', onData);
      escTimer.stop();
      quietDetector.end();
    };
  };
  return {
    take: () => {
      if (stopListening !== undefined) return;
      stdin.setRawMode(true);
      if (supportsEscapeCodes) stdout.write(targetAt ? `${PASTE_ON}${MOUSE_ON}` : PASTE_ON);
      stopListening = listen();
      stdin.resume();
    },
    release: () => {
      if (stopListening === undefined) return;
      stopListening();
      stopListening = undefined;
      if (supportsEscapeCodes) stdout.write(targetAt ? `${MOUSE_OFF}${PASTE_OFF}` : PASTE_OFF);
      stdin.setRawMode(false);
      stdin.pause();
    },
  };
};
