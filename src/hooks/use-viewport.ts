/** Tells components how much space they have, so that they can choose what to show. Flexbox places it. */
import { type DOMElement, measureElement } from 'ink';
import { createContext, type RefObject, use, useLayoutEffect, useRef, useState } from 'react';
import type { Size, Viewport } from '../views/layout.ts';
import { useAppState } from './use-store.ts';

export const ViewportContext = createContext<Viewport>({ columns: 80, rows: Infinity, compact: false });

/** The size of the nearest `<Region>`. Its rows are infinite where nothing scrolls: in a report, or read aloud. */
export const useViewport = (): Viewport => use(ViewportContext);

/**
 * The size of the box that gets the ref; undefined until it has been laid out. Unlike Ink's `useBoxMetrics`, it is
 * known before the frame is shown, and in `renderToString`. The size must not depend on what is done with it.
 */
export const useSize = (): readonly [RefObject<DOMElement | null>, Size | undefined] => {
  // Only these two change the layout, of the box or of its neighbours.
  useAppState();
  useViewport();
  const ref = useRef<DOMElement>(null);
  const [size, setSize] = useState<Size>();
  useLayoutEffect(() => {
    if (ref.current === null) return;
    const { width: columns, height: rows } = measureElement(ref.current);
    if (columns !== size?.columns || rows !== size.rows) setSize({ columns, rows });
  });
  return [ref, size];
};
