/** Tells components how much space they have, so that they can choose what to show. Flexbox places it. */
import { type DOMElement, measureElement } from 'ink';
import { createContext, type RefObject, use, useLayoutEffect, useRef, useState } from 'react';
import type { Size } from './screen/layout.ts';
import { useAppState } from './use-store.ts';

export const ViewportContext = createContext<Size>({ columns: 80, rows: Infinity });

/** Returns the size of the nearest `<Area>` or `<Region>`. `rows` is Infinity in reports and for screen readers. */
export const useViewport = (): Size => use(ViewportContext);

/** Limits repeated measurements, because React throws after 50 nested updates. */
const CORRECTIONS_MAX = 10;

/**
 * The size of the box that gets the ref; undefined until it has been laid out. Unlike Ink's `useBoxMetrics`, it is
 * known before the frame is shown, and in `renderToString`. The size must not depend on what is done with it.
 */
export const useSize = (): readonly [RefObject<DOMElement | null>, Size | undefined] => {
  // Subscribe to the state and the viewport, because only they change the layout of the box or its neighbours.
  const state = useAppState();
  useViewport();
  const ref = useRef<DOMElement>(null);
  const [size, setSize] = useState<Size>();
  // If a size does depend on itself, stop correcting it: a pane that is one row off is better than a crash.
  const corrections = useRef({ state, count: 0 });
  useLayoutEffect(() => {
    if (corrections.current.state !== state) corrections.current = { state, count: 0 };
    if (ref.current === null || corrections.current.count >= CORRECTIONS_MAX) return;
    const { width: columns, height: rows } = measureElement(ref.current);
    const isSettled = columns === size?.columns && rows === size.rows;
    corrections.current.count = isSettled ? 0 : corrections.current.count + 1;
    if (!isSettled) setSize({ columns, rows });
  });
  return [ref, size];
};
