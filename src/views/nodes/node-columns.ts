import type { Viewport } from '../../hooks/screen/layout.ts';
import { mainServices } from '../../model/topology/graph.ts';
import type { AppState } from '../../state/state.ts';
import { clip, width } from '../text.ts';

export type Columns = {
  readonly name: number;
  readonly state: number;
  readonly link: number;
  readonly cell: number;
  /** 0 if there is no space for what the host needs. */
  readonly host: number;
};

const NAME_MAX = 18;
/** From this width on, a cell has a word beside its mark. */
export const WORDS_FROM = 8;
const CELL_MAX = 12;
/** Fits "disk 100 %  memory 100 %  load 12.34". */
const HOST_COLUMNS = 36;
/** The host gives way to cells that are narrower than this. */
const CELL_BESIDE_HOST = 10;

/** Column widths: name, state and link come first, and the services share the rest. */
export const nodeColumns = (state: AppState, viewport: Viewport): Columns => {
  const longest = Math.max(4, ...state.inventory.nodes.map((node) => width(node.name)));
  const name = Math.min(viewport.compact ? 10 : NAME_MAX, longest);
  const fixed = viewport.compact ? { name, state: 2, link: 0 } : { name, state: 11, link: 10 };
  const left = viewport.columns - 1 - name - 1 - fixed.state - fixed.link;
  const services = mainServices(state.topology);
  const count = Math.max(1, services.length);
  const besideHost = Math.floor((left - HOST_COLUMNS) / count);
  const host = !viewport.compact && besideHost >= CELL_BESIDE_HOST ? HOST_COLUMNS : 0;
  const cell = host > 0 ? besideHost : Math.floor(left / count);
  const most = Math.max(CELL_MAX, ...services.map(({ title }) => width(title) + 1));
  return { ...fixed, host, cell: Math.min(most, Math.max(2, cell)) };
};

/** From this width on, a long title is cut. In fewer columns a cut title says nothing, so it is abbreviated. */
const CUT_FROM = 7;

/**
 * Abbreviates titles so that no two are alike: FDNS for FlashDNS by its capitals and digits, otherwise the first
 * letters. If that is taken, the first letter and another one.
 */
export const shortTitles = (titles: readonly string[], columns: number): readonly string[] => {
  if (columns >= CUT_FROM) return titles.map((title) => clip(title, columns));
  const taken = new Set<string>();
  return titles.map((title) => {
    const capitals = title.replace(/[^\p{Lu}\d]/gu, '');
    const letters = capitals.length >= 2 ? capitals : title;
    const others = [...letters.slice(1), ...title.slice(1)].map(
      (letter) => `${letters.slice(0, 1)}${letter}`,
    );
    const tries =
      width(title) <= columns ? [title] : [letters.slice(0, columns), ...(columns < 2 ? [] : others)];
    const short = tries.find((one) => !taken.has(one)) ?? tries[0] ?? '';
    taken.add(short);
    return short.slice(0, Math.max(1, columns));
  });
};
