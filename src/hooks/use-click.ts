/** Finds the component under the mouse pointer. The screen begins at the terminal's top left cell. */

import { type DOMElement, measureElement } from 'ink';
import { createContext, type RefObject, use, useLayoutEffect, useRef } from 'react';
import type { ClickTarget } from '../state/events.ts';

/** Says what is at a cell of a box, counted from its top left corner. */
export type TargetAt = (column: number, row: number) => ClickTarget | undefined;

type ClickArea = { readonly ref: RefObject<DOMElement | null>; readonly targetAt: TargetAt };

export type ClickAreas = Set<ClickArea>;

export const ClickAreasContext = createContext<ClickAreas | undefined>(undefined);

/** Makes the box that gets the ref clickable. */
export const useClick = (targetAt: TargetAt): RefObject<DOMElement | null> => {
  const areas = use(ClickAreasContext);
  const ref = useRef<DOMElement>(null);
  useLayoutEffect(() => {
    const area = { ref, targetAt };
    areas?.add(area);
    return () => void areas?.delete(area);
  }, [areas, targetAt]);
  return ref;
};

/** What is at this cell of the screen. A box that is scrolled out at its top lies hidden behind those that begin lower. */
export const clickTargetAt = (areas: ClickAreas, column: number, row: number): ClickTarget | undefined => {
  const [hit] = [...areas]
    .flatMap(({ ref, targetAt }) => (ref.current ? { ...measureElement(ref.current), targetAt } : []))
    .filter(({ x, y, width, height }) => column >= x && column < x + width && row >= y && row < y + height)
    .toSorted((one, other) => other.y - one.y);
  return hit?.targetAt(column - hit.x, row - hit.y);
};
