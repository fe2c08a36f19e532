/** Decides the widths of the nodes view's columns, and abbreviates their titles. */
import type { Viewport } from '../../hooks/screen/layout.ts';
import { mainServices } from '../../model/topology/graph.ts';
import { HOST_FIGURES } from '../../state/figures.ts';
import { type AppState, shown, topFrame } from '../../state/state.ts';
import { clip, width } from '../text.ts';

type NodeWidths = {
  readonly name: number;
  readonly state: number;
  readonly link: number;
  /** 0 if the services are left out. */
  readonly cell: number;
  /** Each of the host's figures, with its bar; 0 if there is no space for them. */
  readonly host: number;
};

const NAME_MAX = 18;
/** From this width on, a cell has a word beside its mark. */
export const WORDS_FROM = 8;
const CELL_MAX = 12;
/** A figure of the host with a bar of 10, 5 or 3 columns, and the narrowest cells that may be left beside it. */
const HOST_BESIDE_WORDS = [
  [17, 10],
  [12, 10],
] as const;
const HOST_BESIDE_MARKS = [...HOST_BESIDE_WORDS, [12, 5], [10, 3]] as const;
/** Blanks after each figure of the host but the last. */
export const HOST_GAP = 2;

/** Column widths: name, state and link come first, and the services share the rest. */
export const nodeWidths = (state: AppState, viewport: Viewport): NodeWidths => {
  const longest = Math.max(4, ...state.inventory.nodes.map((node) => width(node.name)));
  const name = Math.min(viewport.compact ? 10 : NAME_MAX, longest);
  const { cluster, facts } = shown(state);
  const isSorted = topFrame(state.ui).sort !== undefined;
  // While all is well, the cells need no words.
  const isQuiet =
    facts.hosts.size > 0 && [...cluster.nodes.values()].every(({ verdict }) => verdict === 'ok');
  const fixed = viewport.compact ? { name, state: 2, link: 0 } : { name, state: isQuiet ? 6 : 11, link: 10 };
  const left = viewport.columns - 1 - name - 1 - fixed.state - fixed.link;
  const services = mainServices(state.topology);
  const count = Math.max(1, services.length);
  const beside = (host: number): number =>
    Math.floor((left - Math.max(0, HOST_FIGURES.length * host - HOST_GAP)) / count);
  const choices = isQuiet || isSorted ? HOST_BESIDE_MARKS : HOST_BESIDE_WORDS;
  const [host = 0] = viewport.compact ? [] : (choices.find(([one, least]) => beside(one) >= least) ?? []);
  // The figures that were asked for take the place of the services.
  if (isSorted && host === 0)
    return { ...fixed, host: Math.min(12, Math.floor(left / HOST_FIGURES.length)), cell: 0 };
  const cell = beside(host);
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
